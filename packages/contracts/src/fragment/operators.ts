/**
 * The operators of a physical plan, without their inputs. Columns are known by position: in a
 * program, the colId of a column is its position in the operator's input.
 */
import {
  advisory,
  bool,
  count,
  f64,
  list,
  mapped,
  maybe,
  oneOf,
  optional,
  string,
  struct,
  union,
  variant,
  type Shape,
  type TypeOf,
  type UnionOf,
} from '@tdnode/codec';
import { sqlType, tagValue } from '../values.ts';
import { aggregateFragment, aggregateShape } from './fragment.ts';
import { program, type Program } from './program.ts';
import { intervalWindow } from './window.ts';

/** The columns that an operator produces. */
export const columns = list(struct({ name: string, type: sqlType, bytes: f64 }));
const positions = list(count);

/** The position of a column, or another value. */
function positionOr<Other extends object | string>(other: Shape<Other>): Shape<number | Other> {
  return mapped(
    'position or',
    struct({ position: count, other: maybe(other) }),
    (value: number | Other) =>
      typeof value === 'number'
        ? { position: value, other: undefined }
        : { position: 0, other: value },
    (pair) => pair.other ?? pair.position,
  );
}

const sortColumn = struct({
  column: count,
  descending: bool,
  /** NULL counts as greater than all values, instead of less. */
  nullsHigh: optional(bool),
});
export type SortColumn = TypeOf<typeof sortColumn>;

/** An undefined `limit` is none. */
const rowLimit = struct({ limit: maybe(f64), offset: f64 });
export type RowLimit = TypeOf<typeof rowLimit>;

/** The arrangement that an operator requires: rows with equal `keys` are contiguous, and sorted by `order`. */
const partitioning = struct({
  keys: positions,
  order: list(sortColumn),
  /** The keys whose equal values already arrive together, so that not all rows have to be buffered. */
  contiguous: positions,
  /** The input has the whole arrangement already. */
  isArranged: bool,
});
export type Partitioning = TypeOf<typeof partitioning>;

/** The order of an aggregate's rows. */
const aggregateOrder = struct({
  groups: oneOf('ascending', 'descending', 'appearance'),
  windowsDescending: bool,
  /**
   * The order of the entries of functions such as `top` within a window; later keys break ties.
   * Empty means by time.
   */
  entries: list(struct({ by: oneOf('time', 'value'), descending: bool })),
  /** Nothing above depends on this order, so the rows may come in any other. */
  isFree: advisory(40, bool),
});
export type AggregateOrder = TypeOf<typeof aggregateOrder>;

/** Where a column of an aggregate's result comes from. */
const aggregateOutput = union({
  /** The bounds of the window. */
  start: variant(0, {}),
  end: variant(1, {}),
  /** The time of the row that a selector took. */
  time: variant(2, {}),
  function: variant(3, { index: count }),
  group: variant(4, { index: count }),
  companion: variant(5, { index: count }),
});
export type AggregateOutput = TypeOf<typeof aggregateOutput>;

const aggregateMerge = {
  aggregate: variant(2, {
    shape: aggregateShape,
    outputs: list(aggregateOutput),
    order: aggregateOrder,
    dropsEmptyRows: bool,
    needsInput: bool,
  }),
};
/** Partial states, merged by group and window. */
export type AggregateMerge = UnionOf<typeof aggregateMerge>;

/** How the batches of fragments become rows. */
export const merge = union({
  concat: variant(0, {}),
  /** Streams that are ordered by their last column, which is not passed on. At most `limit` rows are needed. */
  ordered: variant(1, { descending: bool, limit: maybe(f64) }),
  ...aggregateMerge,
});
export type Merge = TypeOf<typeof merge>;

/**
 * How a column is filled. `near` takes the nearer of `prev` and `next`. `linear` interpolates all
 * NULLs, and `linear between rows` only the windows without a row, between the adjacent rows.
 */
const fillMethod = oneOf(
  'none',
  'null',
  'value',
  'prev',
  'next',
  'linear',
  'near',
  'linear between rows',
);
export type FillMethod = TypeOf<typeof fillMethod>;

/**
 * The times whose windows are filled. If `from` is `MIN_TIME`, each group starts at its first
 * window; if `to` is `MAX_TIME`, it ends at its last.
 */
const fillRange = struct({
  from: f64,
  to: f64,
  /** The query has no upper bound: `to` is now, and windows extend to the last row if that is later. */
  isOpen: bool,
  /** `fill(null_open)` and similar modes: a query without any bound is filled up to now too. */
  reachesNow: bool,
});
export type FillRange = TypeOf<typeof fillRange>;

const fillRole = union({
  key: variant(0, {}),
  start: variant(1, {}),
  end: variant(2, {}),
  filled: variant(3, { mode: fillMethod, value: tagValue }),
});
export type FillRole = TypeOf<typeof fillRole>;

/**
 * The rows that a window function sees. Offsets are from the current row, negative before it, and
 * infinite if unbounded. Those of a `range` are in values of the last sort key, and 0 includes all
 * rows with equal keys.
 */
const frame = struct({ unit: oneOf('rows', 'range'), from: f64, to: f64 });
export type WindowFrame = TypeOf<typeof frame>;

const windowCall = struct({ name: string, args: positions, parameters: list(f64), frame });
export type WindowFunctionCall = TypeOf<typeof windowCall>;

/** The operators that compute each row from one row of their input. */
export const rowOperators = {
  /** `shown` are the input columns that are passed on. */
  filter: variant(0, { columns, condition: program, shown: positions }),
  project: variant(1, { columns, outputs: list(positionOr<Program>(program)) }),
};

/** The operators that have one input. */
export const unaryOperators = {
  ...rowOperators,
  limit: variant(2, { columns, keys: positions, rows: rowLimit, groups: rowLimit }),
  fill: variant(3, {
    columns,
    window: intervalWindow,
    range: fillRange,
    isForced: bool,
    /** The role of each column. */
    roles: list(fillRole),
  }),
  /** Repeats each row for a range of values. The value follows the input columns `shown`. */
  sequence: variant(4, {
    columns,
    shown: positions,
    start: count,
    stop: count,
    /** The column of the amount, or the program of the next value. */
    step: positionOr<Program>(program),
  }),
  sort: variant(5, { columns, keys: list(sortColumn), shown: positions, limit: maybe(f64) }),
  /** Runs an aggregate fragment over its input. The colId of a tag is a position too. */
  aggregate: variant(6, {
    columns,
    fragment: aggregateFragment,
    merge: union(aggregateMerge),
    /** The column that orders the rows; undefined: they are numbered as they arrive. */
    time: maybe(count),
    /** Each partition is presented as one table. Undefined: the functions can take their rows in pieces. */
    partitioning: maybe(partitioning),
    /** Columns that tell series apart. The query fails if a partition has more than one. */
    series: positions,
  }),
  /** Appends the result of each call to the input columns. */
  window: variant(7, { columns, partitioning, calls: list(windowCall) }),
};

/**
 * `anti`: the left rows without a match. `single`: a left join that fails if a row has several
 * matches. `mark`: each left row once, with whether it has a match. `right` arises only when the
 * planner exchanges the inputs of a left join.
 */
const joinType = oneOf('inner', 'left', 'right', 'full', 'anti', 'single', 'mark');
export type JoinType = TypeOf<typeof joinType>;

/** The nearest rows with `left op right` and at most `tolerance` away, or those within offsets. All are ticks. */
const timeMatch = union({
  asof: variant(0, { op: oneOf('>=', '>', '=', '<', '<='), tolerance: f64 }),
  window: variant(1, { from: f64, to: f64 }),
});
export type TimeMatch = TypeOf<typeof timeMatch>;

const period = struct({ start: count, end: count });

/** Looks up the right rows of each left row by its keys and time. Rows keep the order of the left input. */
export const hashJoinFields = {
  columns,
  /** Columns that must be equal, and not NULL. */
  leftKeys: positions,
  rightKeys: positions,
  /** Positions among the left columns followed by the right ones, or one of the join's own columns. */
  outputs: list(positionOr(oneOf('mark', 'rowNumber'))),
  /**
   * What it tries to keep in memory: all right rows, all left rows, or, of inputs that are both in
   * time order, the rows near the current time.
   */
  holds: oneOf('right', 'left', 'nearby'),
  type: joinType,
  /** Over the left columns followed by the right ones. A mark is NULL if no pair passes and one gives NULL. */
  condition: maybe(program),
  near: maybe(struct({ left: count, right: count, match: timeMatch })),
  /** Instead of `near`: only rows whose periods overlap are candidates for the condition. */
  periods: maybe(struct({ left: period, right: period })),
  limit: maybe(f64),
  /** A NULL in the only key makes the mark NULL instead of false, as `in` requires. */
  isNullAware: bool,
};
