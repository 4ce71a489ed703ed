import type { Config, SettingValue } from '@tdnode/common';
import type { StoredSettings } from '@tdnode/contracts';

/** The local dnode's part in the settings. */
export interface SettingsHost {
  /** The values of its taos.cfg. */
  readonly file: readonly SettingValue[];
  /** The values in effect. */
  readonly values: Partial<Config>;
  /** Puts committed settings into effect, which includes the mnode's `config`. */
  adopt(settings: StoredSettings): void;
}
