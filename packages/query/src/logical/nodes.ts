/**
 * The logical plan: a tree of relational operators with standard SQL meaning, whatever the dialect.
 * The binder builds it, rules rewrite it, and `physical/` decides what runs where. `properties.ts`
 * derives each node's fields, nullability and order.
 */
import type { Member } from '@tdnode/codec';
import type { TagValue } from '@tdnode/common';
import type {
  NearRows,
  Interpolation,
  IntervalWindow,
  TimeRange,
  Window,
  WindowLimit,
} from '@tdnode/contracts';
import type {
  AggregateOrder,
  FillMethod,
  FillRange,
  Frame,
  JoinType,
  PlanTable,
  RowLimit,
} from '../types/metadata.ts';
import type { TimeMatch } from '../types/time-match.ts';
import type { Expr, Exprs, Field, Named } from './expr.ts';

export type LogicalNode =
  | ScanNode
  | ValuesNode
  | FilterNode
  | ProjectNode
  | AggregateNode
  | WindowNode
  | FillNode
  | SequenceNode
  | JoinNode
  | SortNode
  | LimitNode
  | SetNode;

/** The origin of a field's values in a table. */
export type Source =
  | { readonly kind: 'time' | 'tbname' }
  | { readonly kind: 'column' | 'tag'; readonly colId: number };

/**
 * The rows of a table or supertable. The binder sets only the first three properties; rules push
 * the others into it.
 */
export interface ScanNode {
  readonly kind: 'scan';
  readonly table: PlanTable;
  readonly sources: ReadonlyMap<Expr, Source>;
  /** One row per table instead, with its tags and name. */
  readonly tagsOnly: boolean;
  readonly filter: Expr | undefined;
  /** By the time or by the table's name. */
  readonly order: SortKey | undefined;
  /** The most rows that are needed: in total, and per table. */
  readonly limit: number | undefined;
  readonly tableLimit: number | undefined;
  /** A join above needs only these rows, but the scan may also return others. */
  readonly near?: NearRows;
}

/** Rows that are known at planning. */
export interface ValuesNode {
  readonly kind: 'values';
  readonly fields: readonly Field[];
  readonly rows: readonly (readonly (TagValue | string)[])[];
}

export interface FilterNode {
  readonly kind: 'filter';
  readonly input: LogicalNode;
  readonly condition: Expr;
}

/** Its outputs replace the fields of its input. An output may pass a field on as itself. */
export interface ProjectNode {
  readonly kind: 'project';
  readonly input: LogicalNode;
  readonly outputs: readonly Named[];
}

/**
 * One row per group and time window, or per entry for functions such as `top`. Without keys and
 * windows, there is always one group.
 */
export interface AggregateNode {
  readonly kind: 'aggregate';
  readonly input: LogicalNode;
  readonly keys: readonly Named[];
  readonly window: TimeWindow | undefined;
  readonly calls: readonly AggregateCall[];
  /** Values of the row that the first selector takes. */
  readonly companions: readonly Named[];
  /** The time that orders the rows of a group; undefined for arrival order. */
  readonly time: Expr | undefined;
  /** A row in which no call has a result is left out; a count of 0 is no result. */
  readonly dropsEmptyRows: boolean;
  /** If the input has no rows, the aggregate has no group, even without keys and windows. */
  readonly needsInput: boolean;
  readonly order: AggregateOrder;
  readonly windowLimit: WindowLimit | undefined;
  /**
   * The rows are those of stored tables: functions of consecutive rows follow each table from group
   * to group, and rows of equal times have no order.
   */
  readonly followsTables: boolean;
  readonly interp: Interpolation | undefined;
  /** Only rows of this range are aggregated, but calls may use the last row before it. */
  readonly lookBack: LookBack | undefined;
}

export interface LookBack extends TimeRange {
  /** A row follows only rows with equal values of these; see `series.ts`. */
  readonly series: readonly Expr[];
  /** The time up to which the last value is held; undefined: it ends with the last row. */
  readonly heldTo: number | undefined;
}

export interface AggregateCall {
  readonly field: Field;
  readonly name: string;
  /** Undefined: `count(*)`. */
  readonly input: Expr | undefined;
  readonly parameters: readonly number[];
  /** A window without a value takes the last known one. */
  readonly carries: boolean;
}

/** How the rows of a group are cut by time. Windows that depend on the rows start and end with a row. */
export interface TimeWindow {
  readonly shape: WindowShape;
  readonly start: Field;
  readonly end: Field;
  /** Only the windows that start in this range have all their rows; see `boundWindows`. */
  readonly starts?: TimeRange;
}

export type WindowShape =
  | IntervalWindow
  | Member<Window, 'session'>
  | Member<Window, 'count'>
  | { readonly kind: 'state'; readonly state: Expr }
  | { readonly kind: 'event'; readonly opens: Expr; readonly closes: Expr };

/** Window functions with one partitioning and order. It adds their results to the fields of its input. */
export interface WindowNode {
  readonly kind: 'window';
  readonly input: LogicalNode;
  readonly partitionBy: readonly Expr[];
  readonly orderBy: readonly SortKey[];
  readonly calls: readonly WindowCall[];
  /** A row in which every result is NULL is dropped, as series functions such as `diff` require. */
  readonly dropsEmptyRows: boolean;
  /** From this position in each partition on, such rows are kept all the same. */
  readonly keepsFrom: number | undefined;
  /** The most rows that are needed per partition. */
  readonly limit: number | undefined;
}

export interface WindowCall {
  readonly field: Field;
  readonly name: string;
  readonly args: readonly Expr[];
  readonly parameters: readonly number[];
  readonly frame: Frame;
}

/** Repeats each row for every value of `field` from `start` up or down to `stop`. */
export interface SequenceNode {
  readonly kind: 'sequence';
  readonly input: LogicalNode;
  readonly field: Field;
  readonly start: Expr;
  readonly stop: Expr;
  /** An amount to add, or the next value as an expression that reads only `field`. */
  readonly step: { readonly amount: Expr } | { readonly next: Expr };
}

/** Adds a row for each missing window of each group. Its input has each group's windows together and ascending. */
export interface FillNode {
  readonly kind: 'fill';
  readonly input: LogicalNode;
  readonly keys: readonly Field[];
  readonly window: TimeWindow & { readonly shape: IntervalWindow };
  readonly range: FillRange;
  /** Without keys, there are rows even if the input has none. */
  readonly isForced: boolean;
  /** Other fields are NULL in added rows. */
  readonly filled: ReadonlyMap<Field, { readonly mode: FillMethod; readonly value: TagValue }>;
}

/** The fields of both inputs, for the pairs of rows that meet the condition. Rows keep the order of the left input. */
export interface JoinNode {
  readonly kind: 'join';
  readonly type: JoinType;
  readonly left: LogicalNode;
  readonly right: LogicalNode;
  readonly condition: Expr | undefined;
  /** Asof and window joins: only rows that are near in time are candidates. */
  readonly near:
    | { readonly left: Expr; readonly right: Expr; readonly match: TimeMatch }
    | undefined;
  /** With `near`: the right rows keep their own time, instead of counting as values at the left one. */
  readonly keepsRightTime?: true;
  /** The most matches of one left row. */
  readonly limit: number | undefined;
  /** `mark`: whether the left row has a match; with `test`, the three-valued `or` of that over its matches. */
  readonly mark: { readonly field: Field; readonly test: Expr | undefined } | undefined;
  /** The number of the left row. */
  readonly rowNumber: Field | undefined;
  /** The left input is expected to be far smaller than the right one. */
  readonly isLeftSmall: boolean;
  /** Both inputs are sorted by these times, which the condition requires to be equal. */
  readonly merge:
    | { readonly left: Expr; readonly right: Expr; readonly descending: boolean }
    | undefined;
}

/** NULL sorts before all values. */
export interface SortKey {
  readonly expr: Expr;
  readonly descending: boolean;
}

/** A stable sort. */
export interface SortNode {
  readonly kind: 'sort';
  readonly input: LogicalNode;
  readonly keys: readonly SortKey[];
  /** The most rows that are needed. */
  readonly limit: number | undefined;
}

/** Keeps `rows` of each group of rows with equal keys, and `groups` of the groups in order of appearance. */
export interface LimitNode {
  readonly kind: 'limit';
  readonly input: LogicalNode;
  readonly keys: readonly Expr[];
  readonly rows: RowLimit;
  readonly groups: RowLimit;
}

/** `union all` of any number of inputs, or `except` or `intersect` of two. */
export interface SetNode {
  readonly kind: 'set';
  readonly operator: 'union' | 'except' | 'intersect';
  readonly all: boolean;
  readonly fields: readonly Field[];
  readonly inputs: readonly SetInput[];
}

export interface SetInput {
  readonly node: LogicalNode;
  /** One for each field of the operation. */
  readonly columns: readonly Expr[];
}

export const NO_LIMIT: RowLimit = { limit: undefined, offset: 0 };

/** The rows of the input that meet all conditions. */
export function filtered(
  input: LogicalNode,
  conditions: readonly Expr[],
  exprs: Exprs,
): LogicalNode {
  const condition = exprs.and(conditions);
  return condition === undefined ? input : { kind: 'filter', input, condition };
}

export function sorted(input: LogicalNode, keys: readonly SortKey[]): LogicalNode {
  return keys.length === 0 ? input : { kind: 'sort', input, keys, limit: undefined };
}

export function limited(
  input: LogicalNode,
  keys: readonly Expr[],
  rows: RowLimit,
  groups: RowLimit = NO_LIMIT,
): LogicalNode {
  return isUnlimited(rows) && isUnlimited(groups)
    ? input
    : { kind: 'limit', input, keys, rows, groups };
}

export function isUnlimited({ limit, offset }: RowLimit): boolean {
  return limit === undefined && offset === 0;
}

/** An aggregate with standard meaning and no windows. */
export function aggregated(
  input: LogicalNode,
  keys: readonly Named[],
  calls: readonly AggregateCall[],
): AggregateNode {
  return {
    kind: 'aggregate',
    input,
    keys,
    window: undefined,
    calls,
    companions: [],
    time: undefined,
    dropsEmptyRows: false,
    needsInput: false,
    order: { groups: 'appearance', windowsDescending: false, entries: [] },
    windowLimit: undefined,
    followsTables: false,
    interp: undefined,
    lookBack: undefined,
  };
}

export function joined(
  type: JoinType,
  left: LogicalNode,
  right: LogicalNode,
  condition: Expr | undefined,
): JoinNode {
  return {
    kind: 'join',
    type,
    left,
    right,
    condition,
    near: undefined,
    limit: undefined,
    mark: undefined,
    rowNumber: undefined,
    isLeftSmall: false,
    merge: undefined,
  };
}

/** The node with `map(input)` for each of its inputs; the node itself if none changes. */
export function mapInputs(
  node: LogicalNode,
  map: (input: LogicalNode) => LogicalNode,
): LogicalNode {
  if (node.kind === 'scan' || node.kind === 'values') return node;
  if (node.kind === 'join') {
    const [left, right] = [map(node.left), map(node.right)];
    return left === node.left && right === node.right ? node : { ...node, left, right };
  }
  if (node.kind === 'set') {
    const inputs = node.inputs.map((input) => ({ node: map(input.node), columns: input.columns }));
    return inputs.every((input, i) => input.node === node.inputs[i]!.node)
      ? node
      : { ...node, inputs };
  }
  const input = map(node.input);
  return input === node.input ? node : { ...node, input };
}

/** The nodes that a node reads from. */
export function inputsOf(node: LogicalNode): readonly LogicalNode[] {
  if (node.kind === 'scan' || node.kind === 'values') return [];
  if (node.kind === 'join') return [node.left, node.right];
  return node.kind === 'set' ? node.inputs.map((input) => input.node) : [node.input];
}

/** All nodes of a plan, each once. */
export function nodesOf(root: LogicalNode): LogicalNode[] {
  const nodes = new Set([root]);
  for (const node of nodes) for (const input of inputsOf(node)) nodes.add(input);
  return [...nodes];
}
