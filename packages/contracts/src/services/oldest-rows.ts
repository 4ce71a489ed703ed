/** What the mnode learns from a vnode in order to keep a database within its `max_size`. */
import { f64, list, optional, string, struct, type ObjectOf, type TypeOf } from '@tdnode/codec';

/** A vnode joins neighbouring bins beyond this number. */
export const MAX_ROW_BINS = 4096;

/**
 * A cut always leaves rows up to now of at least this fraction of the limit, even if future rows,
 * rollups and table definitions fill the rest and the database stays too large.
 */
export const NEWEST_SHARE = 1 / 4;
/** A table's load of old rows counts as ended after a pause of this length. Until then, no cut divides its current window. */
export const OPEN_LOAD_MS = 60_000;
/** The most that `vnode.cutSchemas` returns. */
export const MAX_CUT_SCHEMAS = 1000;

/** The estimated bytes of the rows after the previous bin, up to and including `lastMs`. */
const rowBin = struct({
  lastMs: f64,
  removableBytes: f64,
  /** The rollup states that `rowBytes` includes. Only release 0.7.0 includes any. */
  stateBytes: f64,
});
export type RowBin = TypeOf<typeof rowBin>;

/** The response to `vnode.oldestRows`. */
export const oldestRows = struct({
  /** As `VnodeSpace.sizeBytes`. */
  sizeBytes: f64,
  /** What removing all rows up to now would free. A vnode stops counting once any cut would leave `NEWEST_SHARE`. */
  rowBytes: f64,
  /** Oldest first. */
  bins: list(rowBin, MAX_ROW_BINS),
});
export type OldestRows = TypeOf<typeof oldestRows>;

/** Which cuts a pipe wants to know of. */
export const cutSearch = {
  /** Those that may have removed a row of this or a later WAL version, */
  offset: f64,
  /** and were ordered at or after this time. */
  sinceMs: f64,
  /** Default: all supertables and normal tables. */
  supertable: optional(string),
};
export type CutSearch = ObjectOf<typeof cutSearch>;

/** A supertable or normal table that has lost rows before a time. */
export const cutSchema = struct({ name: string, beforeMs: f64 });
export type CutSchema = TypeOf<typeof cutSchema>;
