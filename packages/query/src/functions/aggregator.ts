/**
 * The contract of aggregate functions: a `FunctionDefinition` (argument types, result type, which
 * calls it combines with) and an `Aggregator`.
 */
import type { CodedColumn, SqlType, Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { ColumnStats, BlockSummary } from '../scan.ts';
import { newDoubles, newInts } from './short-arrays.ts';

/** Rows `[from, to)` of an input and their times. Reused by the caller. */
export interface RowRange {
  ts: Float64Array;
  from: number;
  to: number;
}

/** Ascending ranges of rows, none empty: the k-th is `[from[k], to[k])`, and belongs to `slots[k]`. */
export interface SlotRanges {
  readonly from: Int32Array;
  readonly to: Int32Array;
  readonly slots: Int32Array;
  readonly count: number;
}

/** Rows `[from, to)` of an input, of which row r belongs to `slots[r]`. Reused by the caller. */
export interface RowSlots {
  readonly slots: Int32Array;
  readonly from: number;
  readonly to: number;
}

/**
 * Marks a head and a tail in the rows of one of several overlapping windows. Each row is in the
 * head of exactly one window (the last that has it), and in the tail of exactly one (the first).
 */
export interface WindowEnds {
  /** The end of the head: the rows before this one are in no later window. */
  readonly headTo: number;
  /** The start of the tail: the rows from this one on are in no earlier window. */
  readonly tailFrom: number;
}

/** The bounds `[start, end)` of a slot's window. */
export type SlotBounds = (slot: number) => readonly [start: number, end: number];

/**
 * The state of one call for all groups and windows, as arrays indexed by slot.
 *
 * In a fragment the calls are `grow`, any mix of `addStats` and `add`, then `partial`. At the
 * coordinator they are `grow`, `merge` for every row of every fragment, then `result`. Merging the
 * partial states of any split of the rows gives the result of a single aggregator, up to
 * floating-point rounding. So a state must tell "no value" from every value, including the
 * infinities, and from the NaN that arithmetic on them can give.
 *
 * Slots are dense from 0. `add` gets rows that all passed the filter, ascending in time. Arguments
 * must not be retained: values that are needed later are copied.
 */
export interface Aggregator {
  /** Allocates state for slots `[0, slots)`. */
  grow(slots: number): void;
  /** For functions that keep tables apart: the following rows are those of the table with this uid. */
  startTable?(uid: number): void;
  /** Adds rows of one table. `origin` identifies that table in `origins`. */
  add(slot: number, input: Vector, range: RowRange, origin: number): void;
  /**
   * Like `add` for each range, in one loop. Returns false, and does nothing, if there is no such
   * loop for this input.
   */
  addRanges?(input: Vector, ranges: SlotRanges): boolean;
  /**
   * Adds each row to its own slot, in one loop. Returns false, and does nothing, if there is no such
   * loop for this input.
   */
  addRows?(input: Vector, rows: RowSlots): boolean;
  /**
   * Replaces the other `add` methods if the block has the input as a dictionary. For functions that
   * gain from handling each distinct value only once.
   */
  addCoded?(input: CodedColumn, rows: RowSlots): void;
  /**
   * Adds rows by the sum of their values, which are non-NULL integers. Omitted if a sum is not
   * enough.
   */
  addSum?(slot: number, sum: number, rows: number): void;
  /** For functions that have `linkOverlapping`: called after `add`, with the same range. */
  addEnds?(slot: number, input: Vector, range: RowRange, ends: WindowEnds): void;
  /** For functions of spans: adds a value that held for `ticks`. */
  addSpan?(slot: number, value: number, ticks: number): void;
  /**
   * Adds a whole block from its statistics. If it returns false, the caller must `add` the rows
   * instead.
   */
  addStats(
    slot: number,
    stats: ColumnStats | undefined,
    block: BlockSummary,
    origin: number,
  ): boolean;
  /**
   * The state of slots `[0, slots)`, one row per slot (or per entry, see `entrySlots`). `isPiece`
   * means that further states of the same slots may follow, even if `isWhole` says that this
   * fragment sees all rows.
   */
  partial(slots: number, isPiece?: boolean): Vector[];
  /**
   * Merges row `row` of another aggregator's `partial`. Returns true if a value was taken from it,
   * so the caller must keep `origin`.
   */
  merge(slot: number, partial: readonly Vector[], row: number, origin: number): boolean;
  /**
   * Like `merge` for each row, in one loop. It is not used for a selector whose row has companions.
   * Returns false, and does nothing, if there is no such loop for these states.
   */
  mergeRows?(partial: readonly Vector[], rows: RowSlots): boolean;
  /** Whether the slot has a result. A row in which no call has one may be dropped. */
  hasResult(slot: number): boolean;
  /** The results of slots `[0, slots)`, one per slot (or per entry). */
  result(slots: number): Vector;
  /** `top`, `bottom`: the slot of each entry, in the order of `partial` and `result`. */
  entrySlots?(slots: number): Uint32Array;
  /** For selectors: the time of the selected row, per slot or entry. */
  times?(slots: number): Float64Array;
  /** For selectors: the `origin` of the selected row, per slot or entry. */
  origins?(slots: number): Int32Array;
  /**
   * For functions of adjacent windows: called at the coordinator before `result`, once per group,
   * with the group's slots in time order and the bounds `[start, end)` of their windows.
   */
  link?(slots: readonly number[], bounds: SlotBounds): void;
  /** Called instead of `link` if the windows overlap. */
  linkOverlapping?(slots: readonly number[], bounds: SlotBounds): void;
  /** Called at the coordinator after the last merge. State that only merging needs may be freed. */
  settle?(): void;
  /** For functions that retain values: bytes used beyond the fixed state per slot. */
  heldBytes?(): number;
  /** The `heldBytes` at which a fragment sends its states, if that is not `MAX_HELD_BYTES`. */
  maxHeldBytes?(): number;
  /**
   * Frees the retained values at once. Neither the aggregator nor the vectors from its `partial`
   * may be used afterwards.
   */
  free?(): void;
}

/** The state of a series function for one table. */
export interface Series {
  /** Consumes the next non-NULL value. Returns NaN if this row has no result. */
  next(value: number | bigint, time: number): number | bigint;
}

export type FunctionFamily = 'aggregate' | 'last_row' | 'entries' | 'series' | 'interp';

/**
 * The kind of a constant argument. In order: 1 to 100 entries, 0 to 100 skipped entries, 1 to 1000
 * rows, a percentage, any number, 0 or 1, a duration in ticks, the index of a comparison operator,
 * and an algorithm name, which is ignored.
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
  | 'algorithm'
  /** Any string, for a function that has `parse`. */
  | 'text';

/** A function's entry in the SQL reference. */
export interface FunctionDoc {
  readonly usage: string;
  readonly description: string;
  /** How it uses block statistics to avoid decoding. */
  readonly statistics: string;
  /** A statement over the reference's example tables; tests run it. */
  readonly example: string;
}

/** What a function needs of the order of its rows. */
export type RowOrder =
  /** Nothing: any order gives the same result, and one range may even hold rows of several tables. */
  | 'any'
  /** The result may depend on the order, as among ties, but that need not be one of time. */
  | 'given'
  /** It takes the row at that end of time, in whichever order the blocks arrive. */
  | 'oldest'
  | 'newest'
  /** Ascending time. */
  | 'time'
  /** Ascending time, and the nearest rows of the adjacent windows. */
  | 'adjacent';

/** How a call follows from results over parts of its rows; see `rules/split-calls.ts`. */
export type Split =
  | 'no'
  /** It does not, but it ignores duplicates. */
  | 'distinct'
  /** It ignores duplicates, and is applied to its own results. */
  | 'idempotent'
  /** It is applied to its own results, at the times of their rows. */
  | 'edge'
  | 'count'
  | 'sum'
  | 'mean';

/** How a function is computed from the results that a rollup stores. */
export interface StateRecipe {
  /** The functions whose results it needs, over the same column. */
  readonly needs: readonly string[];
  /**
   * Further functions whose results a rollup of this function stores. Dumps rely on their order.
   */
  readonly extras?: readonly string[];
  /** Without this flag, a rollup of the function accepts only numeric columns. */
  readonly takesAnyType?: true;
  /**
   * Converts the stored results of `needs`, in that order, to a partial state. For `sum`, the
   * stored count may follow them.
   */
  readonly partialOf: (stored: readonly Vector[], rows: number, call: FunctionCall) => Vector[];
  /**
   * The entry of `needs` whose stored value scales with the number of ticks, and so depends on the
   * database's precision.
   */
  readonly inTicks?: string;
  /** Whether a row of those results gives the exact state. If not, raw rows are preferred. Default: all do. */
  readonly isExact?: (stored: readonly Vector[], row: number, call: FunctionCall) => boolean;
  /**
   * A second recipe, for a rollup that lacks `needs` but stores equivalent results. For example,
   * `avg` can be computed from `sum` and `count`.
   */
  readonly substitute?: StateRecipe;
}

export interface FunctionDefinition {
  readonly name: string;
  /** Other names for the same function. */
  readonly aliases?: readonly string[];
  /** Returns the value of one of its rows, so that row's time and tags may be selected with it. */
  readonly isSelector: boolean;
  /** Calls of one family may be combined in a select; an `entries` call must be the only one. */
  readonly family: FunctionFamily;
  /** Several arguments, or `*`, expand to one call per column. */
  readonly isExpandable: boolean;
  /** The function of `scalar/packing.ts` that makes one input of its arguments. */
  readonly packs?: 'number pair' | 'keyed text';
  /** The constant arguments after the column. */
  readonly parameters: readonly ParameterKind[];
  /** How many trailing parameters may be omitted. */
  readonly optional?: number;
  /** Replaces `parameters`: converts all constant arguments to numbers. Throws TaosError. */
  readonly parse?: (texts: readonly (string | number)[]) => readonly number[];
  /**
   * The type to which the input is converted in a dialect with `widensDifferences`. Undefined
   * leaves the input as it is.
   */
  readonly widened?: (type: SqlType) => SqlType | undefined;
  /**
   * The name of the function that replaces this one if windows overlap, in a dialect with
   * `linksSlidingWindows`.
   */
  readonly sliding?: string | undefined;
  /** It uses the timestamps of its rows, which a subquery may lack. */
  readonly needsTime?: boolean;
  readonly order: RowOrder;
  /** A row whose value is NULL is not the same as no row, so it takes no `filter`. */
  readonly seesNull: boolean;
  /** The result over an empty input. */
  readonly ofNoRows: 0 | null;
  /** Under `fill(locf)`, a value that stays the same counts as one row with this value. */
  readonly carries: boolean;
  readonly splits: Split;
  /** Its implementation over rollups, if it has one. */
  readonly stored?: StateRecipe | undefined;
  /** Its implementation in `window/ranked-frames.ts`, if it has one. */
  readonly ranked?: 'distinct' | 'percentile' | 'least' | 'greatest' | undefined;
  /** It takes the steps between a table's consecutive values, or each value with how long it held, instead of rows. */
  readonly consecutive?: 'steps' | 'spans';
  /**
   * Unless this is `yes`, the function must get all rows of a group in time order. Dialect 2 then
   * refuses a supertable without `partition by`, except that `by-name` also allows
   * `group by tbname`.
   */
  readonly onSupertables: 'yes' | 'no' | 'by-name';
  /**
   * The name of the function that replaces this one if a group may have several series. If it is
   * set, every dialect accepts the function over supertables.
   */
  readonly bySeries?: string | undefined;
  /**
   * The function knows each row's series, so rows need to be in time order only within a series.
   */
  readonly takesSeries?: true;
  /**
   * The function treats the values of a group's different series as one series, unless the
   * binder keeps them apart. `plan/series-checks.ts` finds the groups that have several.
   */
  readonly mixesSeries?: true | undefined;
  /** It needs all digits of 64-bit integers, so a call on those `hasWideState`. */
  readonly subtractsValues?: true;
  readonly doc: FunctionDoc;
  /**
   * Whether it accepts a column of this type. `isTime` is true for the primary timestamp column.
   */
  accepts(type: SqlType, isTime: boolean): boolean;
  /** A specific error message for a rejected type, in place of the generic one. */
  refusal?(type: SqlType): string | undefined;
  /** The type and width of the result, given those of the column. */
  result(type: SqlType, bytes: number): { readonly type: SqlType; readonly bytes: number };
  /** The number of columns that `partial` returns. */
  readonly partialColumns: number | ((call: FunctionCall) => number);
  /** The function returns the time of the row that the named selector chooses. */
  readonly timeOf?: 'first' | 'last';
  create(call: FunctionCall): Aggregator;
  /**
   * Computes results directly from a `partial` that covers all rows of its slots, with NaN for no
   * result. If omitted, the state must be merged first.
   */
  readonly resultOf?: (state: readonly Vector[], rows: number) => Vector | undefined;
  /** For series functions: creates the state for one table. */
  readonly start?: (call: FunctionCall) => Series;
  /**
   * For series functions, in a dialect that keeps rows of NULL: the position in a series from which
   * a row without a result is returned. Undefined: none is.
   */
  readonly keepsFrom?: (parameters: readonly number[]) => number | undefined;
}

/** Whether the result depends on neither the times nor the order of the rows. */
export function ignoresOrder({ order }: FunctionDefinition): boolean {
  return order === 'any';
}

/** Whether a window's result needs only its own rows, whose blocks may be read in any order. */
export function takesBlocksInAnyOrder(definition: FunctionDefinition): boolean {
  const { order } = definition;
  return ignoresOrder(definition) || order === 'oldest' || order === 'newest';
}

/** Arrays grow fourfold up to this length, since the allocation costs more than the space. */
const SHORT = 1024;

/** The new length of an array that must grow to at least `slots`. */
export function grownLength(length: number, slots: number): number {
  const least = Math.max(slots, length < SHORT ? Math.min(4 * length, SHORT) : 2 * length, 16);
  // Long arrays have few different lengths, so that an `ArrayArena` can reuse them.
  return least <= SHORT ? least : 2 ** Math.ceil(Math.log2(least));
}

/** The array if it has at least `slots` elements; otherwise a longer copy, padded with `empty`. */
export function grown(array: Float64Array, slots: number, empty: number): Float64Array {
  if (slots <= array.length) return array;
  const larger = newDoubles(grownLength(array.length, slots));
  if (array.length > 0) larger.set(array);
  if (empty !== 0) larger.fill(empty, array.length);
  return larger;
}

/** Like `grown` for 32-bit integers, padded with -1. */
export function grownInts(array: Int32Array, slots: number): Int32Array {
  if (slots <= array.length) return array;
  const larger = newInts(grownLength(array.length, slots));
  if (array.length > 0) larger.set(array);
  larger.fill(-1, array.length);
  return larger;
}
