/** Records about rollups. */
import {
  bool,
  f64,
  list,
  optional,
  since,
  string,
  struct,
  variant,
  type TypeOf,
} from '@tdnode/codec';

/** A function of one column of the source, or of `NO_SOURCE_COLUMN`. */
const call = struct({
  name: string,
  sourceColId: f64,
  /**
   * Windows that begin before this stored time have no state for this function, because their rows
   * were gone when the function was added.
   */
  from: since(38, f64),
});
export type RollupCall = TypeOf<typeof call>;

/** What makes a continuous query a rollup. Its name and its `keep` are those of its state supertable. */
const rollup = struct({
  /** The uid of the supertable or normal table that it summarizes. */
  sourceUid: f64,
  /** For a recursive rollup, the uid of its base's state supertable. */
  baseUid: optional(f64),
  /** A literal such as `1h`. */
  interval: string,
  /** As the user listed them. */
  functions: list(call),
  /** One for each column of the state supertable after the time. */
  states: list(call),
  /** The stored time before which the source lacks rows whose states were restored from a dump. */
  sourceFrom: optional(f64),
  /** It has no states of the rows before this stored time, which were gone when it was created. */
  statesFrom: since(38, f64),
  /**
   * Set for a recursive rollup whose bases were ordered, at its creation, to compute all windows
   * that it needs, including those older than their own `keep`.
   */
  hasWholeBase: since(38, bool),
});
export type StoredRollup = TypeOf<typeof rollup>;

/** The rollup variants of `sdbRecord`. */
export const rollupRecords = {
  /** Follows the `putStream` of a rollup. */
  setRollup: variant(113, { db: string, uid: f64, rollup }, { since: 37 }),
};
