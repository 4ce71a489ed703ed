/** What the tables of one vnode take, by supertable. */
import { f64, struct, type TypeOf } from '@tdnode/codec';

/** The owners that are not supertables. */
export const UsageOwner = {
  normalTables: -1,
  /** Tables that were dropped, or moved away by a split, and whose rows are still stored. */
  droppedTables: -2,
} as const;

/** The shape of a `DiskUsage`. */
export const diskUsage = struct({
  /** The uid of a supertable, or a `UsageOwner`. */
  owner: f64,
  /** In segment files, with their index. */
  bytes: f64,
  /** The part of `bytes` that is a share of blocks with other owners' rows. */
  sharedBytes: f64,
  rows: f64,
  unflushedRows: f64,
});
export type DiskUsage = TypeOf<typeof diskUsage>;
