/**
 * The physical plan: a tree of operators that run at the coordinator, whose leaves gather fragments
 * from vnodes. It is plain data and can be sent to another thread. Columns are known by position,
 * and times between operators are ticks.
 */
import type { Precision, TagValue } from '@tdnode/common';
import type {
  AggregateFragment,
  Condition,
  Fragment,
  IntervalWindow,
  Program,
} from '@tdnode/contracts';
import type { JoinPeriods } from '../logical/join-periods.ts';
import type {
  AggregateOrder,
  FillMethod,
  FillRange,
  Frame,
  JoinType,
  PlanColumn,
  PlanTable,
  RowLimit,
} from '../types/metadata.ts';
import type { TimeMatch } from '../types/time-match.ts';

/** A planned query. */
export interface QueryPlan {
  readonly columns: readonly PlanColumn[];
  readonly precision: Precision;
  readonly root: PhysicalNode;
  readonly memoryBudgetBytes: number;
  /** Another where clause, or another run, changes only the scan's filter and the range of a fill. */
  readonly isReusable?: true;
  /** The planner has asked for its result, and cannot do without it. */
  readonly isRequired?: true;
}

export type PhysicalNode =
  | Gather
  | Values
  | Filter
  | Project
  | Limit
  | Fill
  | Sequence
  | Pivot
  | Sort
  | Aggregate
  | WindowFunctions
  | HashJoin
  | MergeJoin
  | SetOperation;

interface Operator {
  readonly columns: readonly PlanColumn[];
}

interface UnaryOperator extends Operator {
  readonly input: PhysicalNode;
}

/** Where one fragment runs. */
export interface PlanTarget {
  readonly vgId: number;
  readonly fragment: Fragment;
}

/** Runs a fragment in vnodes and merges what they send. */
export interface Gather extends Operator {
  readonly kind: 'gather';
  readonly table: PlanTable;
  readonly targets: readonly PlanTarget[];
  /** The number of vgroups before a condition on tags ruled some out. */
  readonly chosenFrom?: number;
  /** The part of the fragment's filter that is not from the where clause; the plan cache keeps it. */
  readonly addedFilter?: Condition | undefined;
  readonly merge: { readonly kind: 'concat' } | OrderedMerge | AggregateMerge;
}

/** Streams that are ordered by their last column, which is not passed on. */
export interface OrderedMerge {
  readonly kind: 'ordered';
  readonly descending: boolean;
  /** The most rows that are needed. */
  readonly limit: number | undefined;
}

/** Partial states, merged by group and window. */
export interface AggregateMerge {
  readonly kind: 'aggregate';
  readonly shape: AggregateShape;
  readonly outputs: readonly AggregateOutput[];
  readonly order: AggregateOrder;
  readonly dropsEmptyRows: boolean;
  readonly needsInput: boolean;
}

/** What the fragments of an aggregate have in common. */
export type AggregateShape = Pick<
  AggregateFragment,
  'functions' | 'groupBy' | 'window' | 'companions' | 'companionOf'
>;

/** Where a column of an aggregate's result comes from. */
export type AggregateOutput =
  /** The bounds of the window, and the time of the row that a selector took. */
  | { readonly kind: 'start' | 'end' | 'time' }
  | { readonly kind: 'function' | 'group' | 'companion'; readonly index: number };

export interface Values extends Operator {
  readonly kind: 'values';
  readonly rows: readonly (readonly (TagValue | string)[])[];
}

/** See `SequenceNode`. The value follows the input columns `shown`. */
export interface Sequence extends UnaryOperator {
  readonly kind: 'sequence';
  readonly shown: readonly number[];
  readonly start: number;
  readonly stop: number;
  /** The column of the amount, or the program of the next value. */
  readonly step: number | Program;
}

/**
 * Its input has the keys, then a label, then results, and at most one row for each group and label.
 * It returns the keys and the cells of each group, in ascending order of the keys.
 */
export interface Pivot extends UnaryOperator {
  readonly kind: 'pivot';
  readonly keyCount: number;
  /** All labels that the input can have. */
  readonly labels: readonly TagValue[];
  readonly cells: readonly PivotCell[];
  /** There is a row even if the input has none. */
  readonly hasOneGroup: boolean;
}

/** An input column, in the row whose label has this position in `labels`. */
export interface PivotCell {
  readonly column: number;
  readonly label: number;
  readonly ofNoRows: 0 | null;
}

/** In programs of operators, the colId of a column is its position in the input. */
export interface Filter extends UnaryOperator {
  readonly kind: 'filter';
  readonly condition: Program;
  /** The input columns that are passed on. */
  readonly shown: readonly number[];
}

export interface Project extends UnaryOperator {
  readonly kind: 'project';
  readonly outputs: readonly (number | Program)[];
}

export interface Limit extends UnaryOperator {
  readonly kind: 'limit';
  readonly keys: readonly number[];
  readonly rows: RowLimit;
  readonly groups: RowLimit;
}

export interface Fill extends UnaryOperator {
  readonly kind: 'fill';
  readonly window: IntervalWindow;
  readonly range: FillRange;
  readonly isForced: boolean;
  /** The role of each column. */
  readonly roles: readonly FillRole[];
}

export type FillRole =
  | { readonly kind: 'key' | 'start' | 'end' }
  | { readonly kind: 'filled'; readonly mode: FillMethod; readonly value: TagValue };

export interface SortColumn {
  readonly column: number;
  readonly descending: boolean;
  /** NULL counts as greater than all values, instead of less. */
  readonly nullsHigh?: boolean;
}

export interface Sort extends UnaryOperator {
  readonly kind: 'sort';
  readonly keys: readonly SortColumn[];
  readonly shown: readonly number[];
  readonly limit: number | undefined;
}

/**
 * The arrangement that an operator requires: rows with equal `keys` are contiguous, and sorted by
 * `order`.
 */
export interface Partitioning {
  readonly keys: readonly number[];
  readonly order: readonly SortColumn[];
  /**
   * The keys whose equal values already arrive together, so that not all rows have to be buffered.
   */
  readonly contiguous: readonly number[];
}

/** Runs an aggregate fragment at the coordinator. The colId of a column, or of a tag, is its position in the input. */
export interface Aggregate extends UnaryOperator {
  readonly kind: 'aggregate';
  readonly fragment: AggregateFragment;
  readonly merge: AggregateMerge;
  /** The column that orders the rows; undefined: they are numbered as they arrive. */
  readonly time: number | undefined;
  /** Each partition is presented as one table. Undefined: the functions can take their rows in pieces. */
  readonly partitioning: Partitioning | undefined;
  /** Columns that tell series apart. The query fails if a partition has more than one. */
  readonly series: readonly number[];
}

/** Appends the result of each call to the input columns. */
export interface WindowFunctions extends UnaryOperator {
  readonly kind: 'window';
  readonly partitioning: Partitioning;
  readonly calls: readonly WindowFunctionCall[];
}

export interface WindowFunctionCall {
  readonly name: string;
  readonly args: readonly number[];
  readonly parameters: readonly number[];
  readonly frame: Frame;
}

interface Join extends Operator {
  readonly left: PhysicalNode;
  readonly right: PhysicalNode;
  /** Columns that must be equal, and not NULL. */
  readonly leftKeys: readonly number[];
  readonly rightKeys: readonly number[];
  /** Positions among the left columns followed by the right ones, or one of the join's own columns. */
  readonly outputs: readonly (number | 'mark' | 'rowNumber')[];
}

/** Looks up the right rows of each left row by its keys and time. Rows keep the order of the left input. */
export interface HashJoin extends Join {
  readonly kind: 'hashJoin';
  /**
   * What it tries to keep in memory: all right rows, all left rows, or, of inputs that are both in
   * time order, the rows near the current time.
   */
  readonly holds: 'right' | 'left' | 'nearby';
  readonly type: JoinType;
  /** Over the left columns followed by the right ones. A mark is NULL if no pair passes and one gives NULL. */
  readonly condition: Program | undefined;
  readonly near:
    | { readonly left: number; readonly right: number; readonly match: TimeMatch }
    | undefined;
  /** Instead of `near`: only rows whose periods overlap are candidates for the condition. */
  readonly periods: JoinPeriods<number> | undefined;
  readonly limit: number | undefined;
  /** A NULL in the only key makes the mark NULL instead of false, as `in` requires. */
  readonly isNullAware: boolean;
}

/** An inner join of two streams that are sorted by their first column, a time. */
export interface MergeJoin extends Join {
  readonly kind: 'mergeJoin';
  readonly outputs: readonly number[];
  readonly descending: boolean;
  /** Whether no two rows of the left, and of the right, have the same time. */
  readonly areUnique: readonly [left: boolean, right: boolean];
}

export interface SetOperation extends Operator {
  readonly kind: 'set';
  readonly operator: 'union' | 'except' | 'intersect';
  readonly all: boolean;
  readonly inputs: readonly PhysicalNode[];
}

/** The operators that a node reads from. */
export function inputsOf(node: PhysicalNode): readonly PhysicalNode[] {
  if ('input' in node) return [node.input];
  if ('left' in node) return [node.left, node.right];
  return node.kind === 'set' ? node.inputs : [];
}

/** A copy of the operators with other leaves. */
export function mapGathers(node: PhysicalNode, map: (gather: Gather) => Gather): PhysicalNode {
  if (node.kind === 'gather') return map(node);
  if ('input' in node) return { ...node, input: mapGathers(node.input, map) };
  if ('left' in node)
    return { ...node, left: mapGathers(node.left, map), right: mapGathers(node.right, map) };
  if (node.kind === 'values') return node;
  return { ...node, inputs: node.inputs.map((input) => mapGathers(input, map)) };
}

/** All targets of a plan, in the same order for a copy of the plan. */
export function targetsOfPlan({ root }: Pick<QueryPlan, 'root'>): readonly PlanTarget[] {
  return targetsBelow(root);
}

function targetsBelow(node: PhysicalNode): readonly PlanTarget[] {
  if (node.kind === 'gather') return node.targets;
  return 'input' in node ? targetsBelow(node.input) : inputsOf(node).flatMap(targetsBelow);
}

/** The plans whose concatenated results are the result of this one. */
export function partsOfPlan(plan: QueryPlan): readonly QueryPlan[] {
  const { root } = plan;
  if (root.kind !== 'set' || root.operator !== 'union') return [plan];
  return root.inputs.map((input) => ({ ...plan, root: input }));
}

/** Whether the coordinator does no more than pass on what vnodes send, or what the plan holds. */
export function isPassedThrough({ root }: QueryPlan): boolean {
  const node = root.kind === 'limit' && root.keys.length === 0 ? root.input : root;
  return node.kind === 'values' || (node.kind === 'gather' && node.merge.kind === 'concat');
}
