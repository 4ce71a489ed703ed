/** Rollups, as a select learns of them with its database. */
import { advisory, bool, count, f64, list, optional, struct, type TypeOf } from '@tdnode/codec';
import { COLUMNS_MAX } from '@tdnode/common';
import { name, sqlDialect, sqlType } from '../values.ts';
import { feedOffsets } from './feed-position.ts';

/** The most rollups of one database. Every select receives them all. */
export const MAX_ROLLUPS = 64;

/** The `sourceColId` of `count(*)`. */
export const NO_SOURCE_COLUMN = -1;

/** A column of a state supertable, with the function and the source's column that it stores. */
const state = struct({
  name,
  sourceColId: f64,
  colId: count,
  type: sqlType,
  /** Windows that begin before this stored time lack this state. */
  from: advisory(38, f64),
});

/** The shape of a `RollupBase`. */
export const rollupBase = struct({
  /** The uid of the base's state supertable. */
  uid: f64,
  /** The base may never have computed earlier windows, which were older than its `keep`. */
  computedFrom: f64,
  /** The base's own `sourceFrom`. */
  sourceFrom: optional(f64),
});
/** The rollup that a recursive one is computed from. */
export type RollupBase = TypeOf<typeof rollupBase>;

/** The shape of a `RollupMeta`. */
export const rollupMeta = struct({
  name,
  /** The uid and the name of the state supertable. */
  uid: f64,
  table: name,
  /** The uid of the supertable or normal table that it summarizes. */
  sourceUid: f64,
  /** The id of the tag `source`. */
  sourceTagId: count,
  /** A literal such as `1h`. With the zone and the dialect, it gives the windows. */
  interval: name,
  timezone: name,
  dialect: sqlDialect,
  /** The retention in force, of the states and of the source's rows. */
  keepDays: count,
  sourceKeepDays: count,
  /** Whether `max_size` may have removed rows of the source, however young. */
  hasSizeLimit: advisory(40, bool),
  /** The stored time before which its states came from a dump, without their raw rows. */
  sourceFrom: optional(f64),
  /** `count(*)` comes first. */
  states: list(state, COLUMNS_MAX),
  /**
   * Omitted until its continuous query has run, also after a restore or an undrop, and while it has
   * windows to recalculate.
   */
  progress: optional(struct({ offsets: feedOffsets, completeBefore: f64 })),
  /** It has no states of the rows before this stored time, which were gone when it was created. */
  statesFrom: advisory(38, f64),
  base: advisory(38, rollupBase),
});
export type RollupMeta = TypeOf<typeof rollupMeta>;
