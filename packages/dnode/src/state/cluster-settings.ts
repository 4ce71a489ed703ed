import {
  RETIRED_SETTINGS,
  SharedSettings,
  UNSET,
  VALUES_AFTER_UPGRADE,
  clusterSettingNames,
  configOfSettings,
  errorMessageOf,
  isOverridable,
  overriddenConfig,
  settingValuesOf,
  type Config,
  type LoadedConfig,
  type Logger,
  type ReloadableRemotes,
  type RequestConfig,
  type SettingValue,
} from '@tdnode/common';
import type { SentSettings, SettingsReport } from '@tdnode/contracts';
import type { MnodeConfig, SettingsHost } from '@tdnode/mnode';
import type { IdentityFiles } from './identity.ts';
import { mnodeConfig } from './mnode-config.ts';

/** The version before the mnode has sent any settings, and of those that release 0.3.0 saved. */
const UNSTORED = 0;

type SettingsFile = Pick<IdentityFiles, 'readSettings' | 'writeSettings'>;

/**
 * This dnode's copy of the cluster's settings, which override its taos.cfg. The copy is saved,
 * because after a restart replicas elect leaders and trim their WAL before the mnode responds.
 */
export class ClusterSettings implements SettingsHost {
  readonly file: readonly SettingValue[];
  readonly shared = new SharedSettings();
  /** Updated in place, so that the mnode reads the current values. */
  readonly mnodeConfig: MnodeConfig;
  readonly #own: Config;
  readonly #setByFile: LoadedConfig['set'];
  readonly #remotes: ReloadableRemotes | undefined;
  readonly #saved: SettingsFile;
  readonly #logger: Logger;
  readonly #listeners: ((config: Config) => void)[] = [];
  #config: Config;
  /** What `alter local` has set. */
  #local: Partial<RequestConfig> = {};
  /** What the mnode has sent since the start. */
  #received: SentSettings | undefined;

  constructor(
    { config: own, set }: Pick<LoadedConfig, 'config' | 'set'>,
    saved: SettingsFile,
    logger: Logger,
    remotes?: ReloadableRemotes,
  ) {
    this.#remotes = remotes;
    this.#own = own;
    this.#setByFile = set;
    this.#config = own;
    this.#saved = saved;
    this.#logger = logger;
    this.file = [...settingValuesOf(own), ...RETIRED_SETTINGS];
    this.mnodeConfig = mnodeConfig(own, remotes);
    this.#apply(this.#readSaved());
  }

  /** taos.cfg with the cluster's values. */
  get config(): Config {
    return this.#config;
  }

  /** `config` with what `alter local` has set. */
  get values(): Config {
    return { ...this.#config, ...this.shared.current() };
  }

  get report(): SettingsReport {
    return { version: this.#received?.version ?? UNSTORED, file: this.file };
  }

  /** Calls `listener` now and after each change. */
  follow(listener: (config: Config) => void): void {
    this.#listeners.push(listener);
    listener(this.#config);
  }

  /** Overrides settings of requests on this dnode, until it restarts. */
  setLocal(values: Partial<RequestConfig>): void {
    this.#local = values;
    this.shared.set({ ...this.#config, ...values });
  }

  adopt({ version, values }: SentSettings): void {
    const settings = { version, values: values.map(({ name, value }) => ({ name, value })) };
    if (JSON.stringify(settings) === JSON.stringify(this.#received)) return;
    const before = this.#received === undefined ? this.#own : this.#config;
    this.#received = settings;
    this.#apply(settings);
    this.#saved.writeSettings(settings);
    this.#logChanges(before);
  }

  /** `settings` is undefined for a dnode that has never had any. */
  #apply(settings: SentSettings | undefined): void {
    const { version = UNSTORED, values = [] } = settings ?? {};
    // The mnode of an earlier release stores no `driverDialect`, and all dnodes must agree with it.
    const implied = { name: 'driverDialect', value: VALUES_AFTER_UPGRADE.get('driverDialect')! };
    const overrides = configOfSettings(settings === undefined ? [] : [implied, ...values]);
    // If the cluster leaves a setting to its default, this dnode's file does not set it either.
    const unset = values.filter(({ value }) => value === UNSET).map(({ name }) => name);
    this.#config = overriddenConfig(
      this.#own,
      this.#setByFile.difference(new Set(unset)),
      overrides,
    );
    this.setLocal(this.#local);
    if (version !== UNSTORED)
      Object.assign(this.mnodeConfig, mnodeConfig(this.#config, this.#remotes));
    for (const listener of this.#listeners) listener(this.#config);
  }

  #readSaved(): SentSettings | undefined {
    try {
      return this.#saved.readSettings();
    } catch (error) {
      this.#logger.warn(
        'DND',
        `taos.cfg applies until the mnode responds: ${errorMessageOf(error)}`,
      );
      return undefined;
    }
  }

  #logChanges(before: Config): void {
    for (const name of clusterSettingNames) {
      if (this.#config[name] === before[name]) continue;
      const text = `${name} is '${this.#config[name]}' in the cluster`;
      const isLeftToCluster = !this.#setByFile.has(name) && VALUES_AFTER_UPGRADE.has(name);
      const followsOthers = this.#own.unset.includes(name) && this.#config.unset.includes(name);
      if (isOverridable(name))
        this.#logger.info('DND', `${name} is '${this.#config[name]}' on this dnode`);
      else if (this.#config[name] === this.#own[name] || isLeftToCluster || followsOthers)
        this.#logger.info('DND', text);
      else
        this.#logger.warn(
          'DND',
          `${text}, which overrides '${this.#own[name]}' of this dnode's taos.cfg; it changes with alter cluster, or when every taos.cfg is edited`,
        );
    }
  }
}
