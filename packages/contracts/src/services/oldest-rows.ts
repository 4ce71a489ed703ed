/** What the mnode learns from a vnode in order to keep a database within its `max_size`. */
import { f64, list, struct, type TypeOf } from '@tdnode/codec';

/** A vnode joins neighbouring bins beyond this number. */
export const MAX_ROW_BINS = 4096;

/** The estimated bytes of the rows after the previous bin, up to and including `lastMs`. */
const rowBin = struct({
  lastMs: f64,
  removableBytes: f64,
  /** Rollup states, which the limit does not remove. */
  stateBytes: f64,
});
export type RowBin = TypeOf<typeof rowBin>;

/** The response to `vnode.oldestRows`. */
export const oldestRows = struct({
  /** As `VnodeSpace.sizeBytes`. */
  sizeBytes: f64,
  /** The part of `sizeBytes` that is rows and states in files. */
  rowBytes: f64,
  /** Oldest first. */
  bins: list(rowBin, MAX_ROW_BINS),
});
export type OldestRows = TypeOf<typeof oldestRows>;
