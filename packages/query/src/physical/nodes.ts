/**
 * The physical plan: a tree of operators that run at the coordinator, whose leaves gather fragments
 * from vnodes. It is plain data and can be sent to another thread. Columns are known by position,
 * and times between operators are ticks. `contracts` declares the operators that vnodes can run too.
 */
import type { Batch, Precision, TagValue } from '@tdnode/common';
import type {
  Condition,
  Fragment,
  Merge,
  PartOperator,
  PlanPart,
  SentRows,
  SortColumn,
} from '@tdnode/contracts';
import type { PlanColumn, PlanTable } from '../types/metadata.ts';

export type {
  AggregateMerge,
  AggregateOutput,
  AggregateShape,
  FillRole,
  Partitioning,
  SortColumn,
  WindowFunctionCall,
} from '@tdnode/contracts';

/** A planned query. */
export interface QueryPlan {
  readonly columns: readonly PlanColumn[];
  readonly precision: Precision;
  readonly root: PhysicalNode;
  readonly memoryBudgetBytes: number;
  /** Another where clause, or another run, changes only the scan's filter and the range of a fill. */
  readonly isReusable?: true;
  /**
   * The planner has asked for this plan's result, and may have to refuse the statement without it.
   */
  readonly isRequired?: true;
  /** A warning that does not depend on the data. */
  readonly warning?: string;
  readonly seriesChecks?: readonly SeriesCheck[];
}

/** Finds out whether calls such as `irate` meet several series in one group. */
export interface SeriesCheck {
  /** The function of each call. */
  readonly names: readonly string[];
  /**
   * Gives a row for each series of each group, ordered by group. A row has the group's keys, and
   * then the number of values that each call gets from that series.
   */
  readonly plan: QueryPlan;
}

export type PhysicalNode =
  | Gather
  | Values
  | PartInput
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

/** The fields that `contracts` declares for this kind of operator. */
type Declared<Kind> = Omit<Extract<PartOperator, { kind: Kind }>, 'columns' | 'right'>;

interface UnaryOperator extends Operator {
  readonly input: PhysicalNode;
}

/** Where one fragment runs. */
export interface PlanTarget {
  readonly vgId: number;
  readonly fragment: Fragment;
  /** If set, the vnode runs this part, which has the fragment as its source. */
  readonly part?: PlanPart;
}

/** Runs a fragment in vnodes and merges what they send. */
export interface Gather extends Operator {
  readonly kind: 'gather';
  readonly table: PlanTable;
  readonly targets: readonly PlanTarget[];
  /** The number of vgroups before a condition on tags ruled some out. */
  readonly chosenFrom?: number;
  /** Sentences that `explain` prints below it, such as why a rollup is not used. */
  readonly notes?: readonly string[];
  /** The part of the fragment's filter that is not from the where clause; the plan cache keeps it. */
  readonly addedFilter?: Condition | undefined;
  /**
   * If set, each target's rows are sorted by these columns, and are interleaved in that order before
   * the merge. Columns that only serve as keys come last, and are dropped.
   */
  readonly sortedBy?: readonly SortColumn[];
  readonly merge: Merge;
}

export type OrderedMerge = Extract<Merge, { kind: 'ordered' }>;

export interface Values extends Operator {
  readonly kind: 'values';
  readonly rows: readonly (readonly (TagValue | string)[])[];
  /** The position of each column's value in a row. By default, a row has just the columns, in their order. */
  readonly cells?: readonly number[];
}

/**
 * A leaf of a part. It gives the rows that were `sent` with the part or, without those, the rows of
 * the part's fragment.
 */
export interface PartInput extends Operator {
  readonly kind: 'partInput';
  readonly sent: readonly Batch[] | undefined;
}

/**
 * Turns the rows of each group into one row. The input's columns are the keys, then a label (the
 * value that is pivoted on), then the aggregates' results, and it has at most one row for each
 * group and label. The output has the keys and `cells` of each group, in ascending order of the
 * keys.
 */
export interface Pivot extends UnaryOperator {
  readonly kind: 'pivot';
  readonly keyCount: number;
  /** All labels that the input can have. */
  readonly labels: readonly TagValue[];
  readonly cells: readonly PivotCell[];
  /** The result has one row even if the input has none. */
  readonly hasOneGroup: boolean;
}

/**
 * A result column: the value of input column `column` in the group's row with the label
 * `labels[label]`.
 */
export interface PivotCell {
  readonly column: number;
  readonly label: number;
  readonly ofNoRows: 0 | null;
}

export interface Sequence extends UnaryOperator, Declared<'sequence'> {}
export interface Filter extends UnaryOperator, Declared<'filter'> {}
export interface Project extends UnaryOperator, Declared<'project'> {}
export interface Limit extends UnaryOperator, Declared<'limit'> {}
export interface Fill extends UnaryOperator, Declared<'fill'> {}
export interface Sort extends UnaryOperator, Declared<'sort'> {}
export interface Aggregate extends UnaryOperator, Declared<'aggregate'> {}
export interface WindowFunctions extends UnaryOperator, Declared<'window'> {}

interface Join extends Operator {
  readonly left: PhysicalNode;
  readonly right: PhysicalNode;
}

export interface HashJoin extends Join, Declared<'hashJoin'> {}

/** An inner join of two streams that are sorted by their first column, a time. */
export interface MergeJoin extends Join, Pick<HashJoin, 'leftKeys' | 'rightKeys'> {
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

/** Applies `map` to a node's inputs. A node with a single input is copied only if that changes. */
export function mapInputs(
  node: PhysicalNode,
  map: (input: PhysicalNode) => PhysicalNode,
): PhysicalNode {
  if ('input' in node) {
    const input = map(node.input);
    return input === node.input ? node : { ...node, input };
  }
  if ('left' in node) return { ...node, left: map(node.left), right: map(node.right) };
  return node.kind === 'set' ? { ...node, inputs: node.inputs.map(map) } : node;
}

/** A copy of the operators with other leaves. */
export function mapGathers(node: PhysicalNode, map: (gather: Gather) => Gather): PhysicalNode {
  return node.kind === 'gather' ? map(node) : mapInputs(node, (input) => mapGathers(input, map));
}

/** The operators of a part, or of the rows sent with it, as a tree. */
export function treeOf(list: Pick<PlanPart, 'columns' | 'operators'> | SentRows): PhysicalNode {
  const sent = 'batches' in list ? list.batches : undefined;
  let node: PhysicalNode = { kind: 'partInput', columns: list.columns, sent };
  for (const operator of list.operators)
    node =
      operator.kind === 'hashJoin'
        ? { ...operator, left: node, right: treeOf(operator.right) }
        : { ...operator, input: node };
  return node;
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
export function branchesOfPlan(plan: QueryPlan): readonly QueryPlan[] {
  const { root } = plan;
  if (root.kind !== 'set' || root.operator !== 'union') return [plan];
  return root.inputs.map((input) => ({ ...plan, root: input }));
}

/** Whether the coordinator does no more than pass on what vnodes send, or what the plan holds. */
export function isPassedThrough({ root }: QueryPlan): boolean {
  const node = root.kind === 'limit' && root.keys.length === 0 ? root.input : root;
  if (node.kind !== 'gather') return node.kind === 'values';
  return node.merge.kind === 'concat' && node.sortedBy === undefined;
}
