/**
 * What an aggregate function is: one declaration (argument types, result type, what it shares with whom)
 * and an aggregator, the state of all groups of one call as arrays indexed by slot.
 *
 * Life of an aggregator in a fragment: `grow`, then any mix of `addStats` and `add`, then `partial`. At the
 * coordinator: `grow`, `merge` for every row of every fragment, then `result`. Merging the partial states
 * of any division of the rows gives what one aggregator would have given (up to rounding of doubles).
 *
 * Invariants: slots are dense from 0; `add` gets rows that all passed the filter, ascending in time;
 * nothing handed in is kept, values that must last are copied.
 */
import type { SqlType, Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { ColumnStats, ScanBlock } from '../scan.ts';

/** Rows `[from, to)` of an input and their times. Reused by the caller. */
export interface RowRange {
  ts: Float64Array;
  from: number;
  to: number;
}

/** Consecutive ranges of rows: the k-th is `[bounds[k], bounds[k + 1])`, and belongs to `slots[k]`. */
export interface SlotRanges {
  readonly bounds: Int32Array;
  readonly slots: Int32Array;
  readonly count: number;
}

export interface Aggregator {
  /** Makes room for slots `[0, slots)`. */
  grow(slots: number): void;
  /** Takes rows of one table. `origin` stands for that table in `origins`. */
  add(slot: number, input: Vector, range: RowRange, origin: number): void;
  /** Does what `add` does for each range, in one loop. Returns false, and does nothing, where it has no such loop. */
  addRanges?(input: Vector, ranges: SlotRanges): boolean;
  /** Takes rows by the sum of their values, whole numbers without NULL; left out: that says too little. */
  addSum?(slot: number, sum: number, rows: number): void;
  /** Of a function of spans: takes a value that held for so many ticks. */
  addSpan?(slot: number, value: number, ticks: number): void;
  /** Takes a whole block by its statistics; false: not possible, `add` its rows instead. */
  addStats(slot: number, stats: ColumnStats | undefined, block: ScanBlock, origin: number): boolean;
  /**
   * State of slots `[0, slots)`, one row a slot (or one an entry, see `entrySlots`). `isPiece`: other states of the same
   * slots come, even where `isWhole` says that all rows are here.
   */
  partial(slots: number, isPiece?: boolean): Vector[];
  /** Takes row `row` of another's `partial`. True: a value now comes from there, remember `origin`. */
  merge(slot: number, partial: readonly Vector[], row: number, origin: number): boolean;
  /** Whether the slot has anything to say: a row whose calls all say nothing is dropped. */
  hasResult(slot: number): boolean;
  /** Results of slots `[0, slots)`, one a slot (or one an entry). */
  result(slots: number): Vector;
  /** `top`, `bottom`: the slot of each entry, in the order of `partial` and `result`. */
  entrySlots?(slots: number): Uint32Array;
  /** Selectors: time of the row taken, one a slot or entry. */
  times?(slots: number): Float64Array;
  /** Selectors: `origin` of the row taken, one a slot or entry. */
  origins?(slots: number): Int32Array;
  /**
   * Functions of neighbouring windows: called at the coordinator before `result`, once a group, with the group's slots
   * in time order and the bounds `[start, end)` of their windows.
   */
  link?(slots: readonly number[], bounds: (slot: number) => readonly [number, number]): void;
  /** Called at the coordinator when all is merged: what was kept to merge with may go. */
  settle?(): void;
  /** Bytes held beyond the fixed room a slot; for functions that keep values. */
  heldBytes?(): number;
}

/** What a function of neighbouring rows remembers of one table. */
export interface Series {
  /** Takes the next value, which is not NULL; NaN: nothing comes of this row. */
  next(value: number | bigint, time: number): number | bigint;
}

export type FunctionFamily = 'aggregate' | 'last_row' | 'entries' | 'series' | 'interp';

/**
 * A constant argument: 1 to 100 entries, 0 to 100 of them left out, 1 to 1000 rows, a percentage, any number, 0 or 1, a
 * duration in ticks, the number of a comparison, the
 * name of a way to estimate, which says nothing here.
 */
export type ParameterKind =
  | 'entries'
  | 'skipped'
  | 'rows'
  | 'percent'
  | 'number'
  | 'flag'
  | 'duration'
  | 'operator'
  | 'algorithm';

/** What the user's reference says of a function. */
export interface FunctionDoc {
  readonly usage: string;
  readonly says: string;
  /** What of the blocks' statistics it answers from, without decoding. */
  readonly statistics: string;
  /** A statement over the reference's example tables; tests run it. */
  readonly example: string;
}

export interface FunctionDefinition {
  readonly name: string;
  /** Other names for the same function. */
  readonly aliases?: readonly string[];
  /** Takes values of one of its rows, so that time and tags of that row may be asked for. */
  readonly isSelector: boolean;
  /** Calls of one family may stand together; `entries` stands alone. */
  readonly family: FunctionFamily;
  /** Several arguments or `*`: one call a column. */
  readonly isExpandable: boolean;
  /** The constant arguments after the column. */
  readonly parameters: readonly ParameterKind[];
  /** How many of the last ones may be left out. */
  readonly optional?: number;
  /** In place of `parameters`: makes numbers of all constant arguments; throws TaosError. */
  readonly parse?: (texts: readonly (string | number)[]) => readonly number[];
  /** It reckons with the times of its rows, which those of an inner select may not have. */
  readonly needsTime?: boolean;
  /** Its aggregator takes ranges with rows of several tables, in any order of time. */
  readonly ignoresOrder?: boolean;
  /** It takes the steps between a table's consecutive values, or each value with how long it held, instead of rows. */
  readonly consecutive?: 'steps' | 'spans';
  /** Whether it may run over a stable; `by-name`: only grouped by tbname. */
  readonly onStables: 'yes' | 'no' | 'by-name';
  readonly doc: FunctionDoc;
  /** Which columns it takes; `isTime`: the primary time column. */
  accepts(type: SqlType, isTime: boolean): boolean;
  /** Says in its own words why a type is not accepted; else the words are the same for all functions. */
  refusal?(type: SqlType): string | undefined;
  /** Type and bytes of the result, given those of the column. */
  result(type: SqlType, bytes: number): { readonly type: SqlType; readonly bytes: number };
  /** How many columns `partial` has. */
  readonly partialColumns: number;
  create(call: FunctionCall): Aggregator;
  /** The results of slots whose rows are all in this one `partial`, NaN where there is none; left out: the state has to be merged first. */
  readonly resultOf?: (state: readonly Vector[], rows: number) => Vector | undefined;
  /** Of a function of neighbouring rows: begins with a table's first row. */
  readonly start?: (call: FunctionCall) => Series;
}

/** Short arrays grow four times at once: an allocation costs more than their numbers. */
const SHORT = 1024;

/** How long an array of that length becomes that must have room for `slots`. */
export function grownLength(length: number, slots: number): number {
  return Math.max(slots, length * (length < SHORT ? 4 : 2), 16);
}

/** A longer copy of a typed array with room for `slots`, filled with `empty` behind the old end. */
export function grown(array: Float64Array, slots: number, empty: number): Float64Array {
  if (slots <= array.length) return array;
  const larger = new Float64Array(grownLength(array.length, slots));
  larger.set(array);
  if (empty !== 0) larger.fill(empty, array.length);
  return larger;
}

/** The same for 32-bit integers, filled with -1. */
export function grownInts(array: Int32Array, slots: number): Int32Array {
  if (slots <= array.length) return array;
  const larger = new Int32Array(grownLength(array.length, slots));
  larger.set(array);
  larger.fill(-1, array.length);
  return larger;
}
