/** All that `vnode.query` can run. */
import {
  bool,
  count,
  f64,
  list,
  maybe,
  since,
  struct,
  union,
  variant,
  type Member,
  type TypeOf,
} from '@tdnode/codec';
import { MAX_LARGE_BYTES } from '../limits.ts';
import { batchOf, precision, sqlType, tagValue } from '../values.ts';
import { condition } from './condition.ts';
import { aggregateFragment, bounds, fragment, fragments } from './fragment.ts';
import { columns, hashJoinFields, merge, rowOperators, unaryOperators } from './operators.ts';

/** What is read of some supertables whose columns and tags have the same ids and types. */
const supertableGroup = struct({
  uids: list(f64),
  /** On tags only. */
  filter: maybe(condition),
  columns: list(struct({ colId: f64, type: sqlType })),
  tags: list(struct({ colId: f64, type: sqlType })),
});
export type SupertableGroup = TypeOf<typeof supertableGroup>;

/** Consecutive rows of one child table: their stored times, then the columns of its group. */
export const tableRows = struct({
  supertableUid: f64,
  tags: list(tagValue),
  batch: batchOf(MAX_LARGE_BYTES, { isTrusted: false }),
});
export type TableRows = TypeOf<typeof tableRows>;

const counted = {
  /** For `explain analyze`: its last batch is a row of scan counters. So is that of a part with this source. */
  counted: variant(255, { fragment }),
};

/** The small side of a join: rows, and the operators that the join reads them through. */
const sentRows = struct({
  columns,
  batches: list(batchOf(MAX_LARGE_BYTES, { isTrusted: false })),
  operators: list(union(rowOperators)),
});
export type SentRows = TypeOf<typeof sentRows>;

const partOperator = union({
  ...unaryOperators,
  hashJoin: variant(8, { ...hashJoinFields, right: sentRows }),
});
export type PartOperator = TypeOf<typeof partOperator>;

/** The first half of an aggregate operator that takes its rows in pieces. */
const partialAggregate = struct({
  fragment: aggregateFragment,
  time: maybe(count),
  /**
   * If set, the states are sorted by the first rows of their groups, and are followed by the time of
   * that row (0 without `time`) and by its values in these input columns.
   */
  firstOf: maybe(list(count)),
});
export type PartialAggregate = TypeOf<typeof partialAggregate>;

/** A fragment of a plan, or one of the others that a vnode runs in the same way. */
export const runnableFragment = union({
  ...fragments,
  /** A fragment with the operators above it that need no rows of other vgroups. */
  part: variant(
    253,
    {
      source: union({ ...fragments, ...counted }),
      /** How the batches of `source` become rows, and their columns. */
      merge,
      columns,
      /** Each reads the rows of the one before it. */
      operators: list(partOperator),
      /** If set, the partial states of this aggregate are sent in place of the rows. */
      partial: maybe(partialAggregate),
      precision,
      /** The share of the source's memory budget at which operators spill. */
      memoryShare: f64,
      /** With a `counted` source: one more batch follows the counters, with a row for each operator. */
      isMeasured: since(40, bool),
    },
    { since: 39 },
  ),
  /** The rows of many supertables. Each frame is a sequence of `tableRows` instead of a batch. */
  supertables: variant(
    254,
    { ...bounds, groups: list(supertableGroup), memoryBudgetBytes: f64 },
    { since: 36 },
  ),
  ...counted,
});
export type RunnableFragment = TypeOf<typeof runnableFragment>;
export type SupertablesFragment = Member<RunnableFragment, 'supertables'>;
export type CountedFragment = Member<RunnableFragment, 'counted'>;
export type PlanPart = Member<RunnableFragment, 'part'>;
/** A fragment that reads a vnode's tables directly, unlike a part, which has a `source`. */
export type ScanningFragment = Exclude<RunnableFragment, PlanPart>;
