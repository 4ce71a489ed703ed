/** The cluster's settings. Values are text, in the units of taos.cfg. */
import { f64, list, oneOf, string, struct, u32, variant, type TypeOf } from '@tdnode/codec';

const setting = struct({
  name: string,
  value: string,
  origin: oneOf('taos.cfg', 'alter cluster', 'restore cluster', 'upgrade'),
  /** The value in the taos.cfg of the dnode `fileOwner`. Only a change of it counts as an edit. */
  fileValue: string,
  fileOwner: u32,
});
export type StoredSetting = TypeOf<typeof setting>;

const settings = struct({
  /** Rises with each change. It is a time in ms, so that a takeover repeats none. */
  version: f64,
  values: list(setting),
});
export type StoredSettings = TypeOf<typeof settings>;

/** One record replaces all settings. */
export const settingsRecords = {
  putSettings: variant(78, { settings }, { since: 37 }),
};
