/**
 * The rules for which operators can run in the vnodes, below the gather that collects their rows.
 *
 *     select * from (select ts, v - lag(v) over (partition by dev order by ts) as d from st)
 *     where d > 1
 *
 * Without its projections, the plan changes like this:
 *
 *     filter d > 1                            gather
 *       window lag(v) by dev          =>        filter d > 1              in each vgroup
 *         gather                                  window lag(v) by dev    in each vgroup
 *           vgroup 2: rows of st                    vgroup 2: rows of st
 *           vgroup 3: rows of st                    vgroup 3: rows of st
 *
 * A node has a *distribution* if each vgroup can compute its share of the node's rows alone. It is
 * derived from the gather upwards, by one rule per operator. The filter looks at one row at a time, so
 * it has one if its input has. The window has one only if no value of `dev` occurs in two vgroups.
 *
 * The schema does not say that, so the rule asks a *question*: how far do the rows with equal values
 * of the tag `dev` reach, among the tables that are read? The answer is their *span*:
 *
 *     vgroup 2   vgroup 3   span
 *     dev 1, 2   dev 3, 4   `table`    the window moves
 *     dev 1, 1   dev 3, 4   `vgroup`   the window moves
 *     dev 1, 2   dev 2, 4   `any`      the window stays at the coordinator, and so does the filter
 *
 * An answer costs requests to the vnodes, and a new table can make it wrong, so a distribution lists
 * the questions that it relies on. `partition by tbname` needs none: its span is always `table`.
 *
 * The result must also keep its order. Where one vgroup cannot simply follow the other, `sortedBy` has
 * the columns by which the gather interleaves them. Those that an operator would drop are passed on
 * after its own, as *hidden* columns. `distribute.ts` rewrites the plan by these rules.
 */
import { batchBytes, timeArithmetic } from '@tdnode/common';
import type { PartOperator, Program, SentRows } from '@tdnode/contracts';
import {
  followsAppearance,
  keyPositionsOf,
  retainsValues,
  takesRowsAsGiven,
} from '../physical/aggregate-shape.ts';
import type {
  Aggregate,
  Fill,
  Gather,
  HashJoin,
  Partitioning,
  PhysicalNode,
  Sort,
  SortColumn,
  WindowFunctions,
} from '../physical/nodes.ts';
import { valueBatches } from '../physical/value-batches.ts';
import { findScalar } from '../scalar/table.ts';
import { keepsRightRows } from '../types/metadata.ts';
import { spanOfKeys, tableKeyOf, type Distribution } from './distribution.ts';
import { groupOrderOf, groupsInOrder, orderOfTables } from './groups.ts';
import type { SpanLookup, TagSpan } from './tag-spans.ts';
import { windowCutter } from '../operators/window.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import { MAX_FILLED_WINDOWS, MAX_SENT_INPUT_BYTES } from '../tuning/thresholds.ts';

/** What the operator above a node needs. */
export interface Demand {
  /** False if the order among the rows of different vgroups does not matter. */
  readonly keepsOrder: boolean;
  readonly lookUp: SpanLookup;
}

/** Undefined if the node needs the rows of several vgroups together. */
export function distributionOf(node: PhysicalNode, demand: Demand): Distribution | undefined {
  switch (node.kind) {
    case 'gather':
      return ofGather(node, demand);
    case 'filter':
    case 'project':
    case 'sequence':
      return ofRowOperator(node, demand);
    case 'limit':
    case 'fill':
      return ofGroupOperator(node, demand);
    case 'sort':
      return node.limit === undefined ? ofSort(node, demand) : undefined;
    case 'window':
      return ofWindow(node, demand);
    case 'aggregate':
      return ofAggregate(node, demand);
    case 'hashJoin':
      return ofJoin(node, demand);
    default:
      return undefined;
  }
}

function needsOrder({ targets }: Gather, { keepsOrder }: Demand): boolean {
  return keepsOrder && targets.length > 1;
}

function ofGather(source: Gather, demand: Demand): Distribution | undefined {
  const { merge, columns } = source;
  const fragment = source.targets[0]?.fragment;
  if (fragment?.kind === 'rows' || fragment?.kind === 'series') {
    // An ordered merge must stay if its order is needed, since its sort key is not among the columns.
    // It must also stay if it has a limit, which counts the rows of all vgroups together.
    if (merge.kind === 'ordered' && (needsOrder(source, demand) || merge.limit !== undefined))
      return undefined;
    // With `top`, the vnodes send only their best rows already, so moving operators would save nothing.
    if ('top' in fragment) return undefined;
    const tableKeys = columns.map((_, at) => tableKeyOf(fragment.outputs[at]!));
    const isByTable = merge.kind === 'concat';
    return { source, operators: [], columns, tableKeys, sortedBy: [], isByTable, questions: [] };
  }
  if (fragment?.kind !== 'aggregate' || merge.kind !== 'aggregate') return undefined;
  const keys = merge.shape.groupBy.map(tableKeyOf);
  // Ask for the span only if the partial states are large: one per window, or with retained values.
  // Smaller states cost no more to send than the tag values that would answer the question.
  const areLarge = merge.shape.window !== undefined || retainsValues(merge);
  const { span, questions } = spanOfKeys(source, keys, areLarge ? demand.lookUp : undefined);
  if (span === 'any') return undefined;
  const order = needsOrder(source, demand) ? groupOrderOf(merge, keys) : [];
  const { result, ...rows } = groupsInOrder({ merge, columns }, keys, order);
  return { source: { ...source, ...result }, operators: [], questions, ...rows };
}

/**
 * Appends an operator that keeps the order of its input. For each of its columns, `passed` has the
 * position of the input column that it copies, or something else if it is computed. `operatorOf` must
 * return the operator with the `hidden` input columns appended to its own.
 */
function followedBy(
  input: Distribution,
  node: Pick<PhysicalNode, 'columns'>,
  passed: readonly unknown[],
  operatorOf: (hidden: readonly number[]) => PartOperator,
): Distribution {
  const keys = new Set(input.sortedBy.map(({ column }) => column));
  const hidden = [...keys].filter((column) => !passed.includes(column));
  const all = [...passed, ...hidden];
  const columns = [...node.columns, ...hidden.map((at) => input.columns[at]!)];
  return {
    ...input,
    operators: [...input.operators, { ...operatorOf(hidden), columns }],
    columns,
    tableKeys: all.map((at) => (typeof at === 'number' ? input.tableKeys[at] : undefined)),
    sortedBy: input.sortedBy.map((key) => ({ ...key, column: all.indexOf(key.column) })),
  };
}

/**
 * Whether hidden columns follow the node's own. An operator that appends columns cannot be placed
 * on top then, because its columns would not be at the positions that the plan expects.
 */
function hasHiddenColumns(distribution: Distribution, node: PhysicalNode): boolean {
  return distribution.columns.length > node.columns.length;
}

function ofRowOperator(
  { input: below, ...node }: Extract<PhysicalNode, { kind: 'filter' | 'project' | 'sequence' }>,
  demand: Demand,
): Distribution | undefined {
  const input = distributionOf(below, demand);
  if (input === undefined) return undefined;
  if (node.kind === 'project')
    return followedBy(input, node, node.outputs, (hidden) => ({
      ...node,
      outputs: [...node.outputs, ...hidden],
    }));
  if (node.kind === 'filter')
    return followedBy(input, node, node.shown, (hidden) => ({
      ...node,
      shown: [...node.shown, ...hidden],
    }));
  if (!input.sortedBy.every(({ column }) => node.shown.includes(column))) return undefined;
  return followedBy(input, node, [...node.shown, undefined], () => node);
}

/** Adds the span of the `keys` columns to a distribution. Undefined if equal keys may lie in several vgroups. */
export function partitioned(
  input: Distribution | undefined,
  keys: readonly number[],
  lookUp: SpanLookup | undefined,
): (Distribution & { readonly span: TagSpan }) | undefined {
  if (input === undefined) return undefined;
  const tableKeys = keys.map((at) => input.tableKeys[at]);
  const { span, questions } = spanOfKeys(input.source, tableKeys, lookUp);
  if (span === 'any') return undefined;
  return { ...input, span, questions: [...input.questions, ...questions] };
}

function ofGroupOperator(
  { input: below, ...node }: Extract<PhysicalNode, { kind: 'limit' | 'fill' }>,
  demand: Demand,
): Distribution | undefined {
  const all = node.columns.map((_, at) => at);
  const keys =
    node.kind === 'limit' ? node.keys : all.filter((at) => node.roles[at]!.kind === 'key');
  const input = partitioned(distributionOf(below, demand), keys, demand.lookUp);
  if (input === undefined) return undefined;
  const isAlone = input.source.targets.length === 1;
  if (node.kind === 'limit') {
    const countsGroups = node.groups.limit !== undefined || node.groups.offset > 0;
    return countsGroups && !isAlone ? undefined : followedBy(input, node, all, () => node);
  }
  if (!hasFewWindows(node)) return undefined;
  // A fill without an upper bound ends at the last row of all groups, which one of several vgroups
  // does not know. And a filled row copies only the keys, so no other column can give its order.
  if (
    (node.range.isOpen && !isAlone) ||
    !input.sortedBy.every(({ column }) => keys.includes(column))
  )
    return undefined;
  const passed = all.map((at) => (keys.includes(at) ? at : undefined));
  return followedBy(input, node, passed, () => node);
}

function hasFewWindows({ window, range: { from, to } }: Pick<Fill, 'window' | 'range'>): boolean {
  if (from === MIN_TIME || to === MAX_TIME || from > to) return false;
  const times = timeArithmetic(window.precision);
  const windows = windowCutter(window);
  const start = windows.first(from);
  return (
    times.between(from, to) <= MAX_FILLED_WINDOWS.value * times.between(start, windows.next(start))
  );
}

/** If the sort has a limit, each vgroup applies it to its own rows, and the caller must apply it to all. */
export function ofSort({ input: below, ...node }: Sort, demand: Demand): Distribution | undefined {
  const input = distributionOf(below, demand);
  if (input === undefined) return undefined;
  // The sort is stable, so the order of its input breaks ties.
  const sortedBy = needsOrder(input.source, demand) ? [...node.keys, ...input.sortedBy] : [];
  return followedBy({ ...input, sortedBy, isByTable: false }, node, node.shown, (hidden) => ({
    ...node,
    shown: [...node.shown, ...hidden],
  }));
}

/** If no partition spans two tables, and tables arrive one by one, the operator need buffer only one table. */
function tableByTable(
  partitioning: Partitioning,
  input: Distribution & { readonly span: TagSpan },
): Partitioning {
  if (partitioning.contiguous.length > 0 || input.span !== 'table' || !input.isByTable)
    return partitioning;
  const contiguous = partitioning.keys.filter((at) => input.tableKeys[at] !== undefined);
  const isArranged =
    contiguous.length === partitioning.keys.length && isOrderOfScan(partitioning.order, input);
  return { ...partitioning, contiguous, isArranged };
}

/** Whether the rows come straight from a scan that already returns each table's rows in `order`. */
function isOrderOfScan(order: readonly SortColumn[], { source, operators }: Distribution): boolean {
  const { fragment } = source.targets[0]!;
  if (fragment.kind !== 'rows' || operators.length > 0) return false;
  return order.every(
    ({ column, descending }) =>
      fragment.outputs[column]!.kind === 'time' && descending === fragment.descending,
  );
}

function ofWindow(
  { input: below, ...node }: WindowFunctions,
  demand: Demand,
): Distribution | undefined {
  const { keys } = node.partitioning;
  const input = partitioned(distributionOf(below, demand), keys, demand.lookUp);
  if (input === undefined || hasHiddenColumns(input, below)) return undefined;
  const isOneTable = input.span === 'table';
  // The window returns whole partitions, in the order of their first rows. The gather can restore
  // that order only if each column of `sortedBy` is constant within a partition.
  const isConstant = ({ column }: SortColumn): boolean =>
    keys.includes(column) || (isOneTable && input.tableKeys[column] !== undefined);
  if (!input.sortedBy.every(isConstant)) return undefined;
  const partitioning = tableByTable(node.partitioning, input);
  const passed = node.columns.map((_, at) => (at < below.columns.length ? at : undefined));
  const isByTable = input.isByTable && isOneTable;
  return followedBy({ ...input, isByTable }, node, passed, () => ({ ...node, partitioning }));
}

/** Whether the rows can be divided in any way, and the partial states merged in any order, with the same results. */
export function ignoresDivision({ partitioning, fragment }: Aggregate): boolean {
  return partitioning === undefined && takesRowsAsGiven(fragment) && fragment.companionOf < 0;
}

function ofAggregate(aggregate: Aggregate, demand: Demand): Distribution | undefined {
  const { input: below, ...node } = aggregate;
  const { merge, time } = node;
  const isByAppearance = followsAppearance(merge);
  const positions = keyPositionsOf(node);
  // A partition can contain several groups, if a function compares consecutive rows across them.
  // The whole partition must then lie in one vgroup, so only the partition's keys are considered.
  const dividing = positions.filter((at) => node.partitioning?.keys.includes(at) ?? true);
  // If the vnodes can send partial states instead (`splitAggregate`), that works for any span. So no
  // question is asked, and the whole aggregate moves only if its span is known without one.
  const lookUp = ignoresDivision(aggregate) ? undefined : demand.lookUp;
  const keepsOrder = demand.keepsOrder && isByAppearance;
  const input = partitioned(distributionOf(below, { ...demand, keepsOrder }), dividing, lookUp);
  if (input === undefined) return undefined;
  const keys = positions.map((at) => input.tableKeys[at]);
  let order: readonly SortColumn[] | undefined = [];
  if (needsOrder(input.source, demand)) {
    // These groups are ordered by when they first appear among the rows of all vgroups, merged by
    // time. No column of the result has that order, so the gather could not restore it.
    if (isByAppearance && time !== undefined && node.partitioning === undefined) return undefined;
    order = isByAppearance ? orderOfTables(input, keys) : groupOrderOf(merge, keys);
  }
  if (order === undefined) return undefined;
  const { result, ...rows } = groupsInOrder(node, keys, order);
  const partitioning = node.partitioning && tableByTable(node.partitioning, input);
  return {
    ...input,
    ...rows,
    operators: [...input.operators, { ...node, ...result, partitioning }],
  };
}

function ofJoin(
  { left, right: small, ...node }: HashJoin,
  demand: Demand,
): Distribution | undefined {
  // Whether a right row has no match, and which number a row has, depend on the left rows of all vgroups.
  if (keepsRightRows(node.type) || node.outputs.includes('rowNumber')) return undefined;
  const input = distributionOf(left, demand);
  if (input === undefined || hasHiddenColumns(input, left)) return undefined;
  const right = sentRowsOf(small);
  if (right === undefined) return undefined;
  return followedBy(input, node, node.outputs, (hidden) => ({
    ...node,
    holds: 'right',
    right,
    outputs: [...node.outputs, ...hidden],
  }));
}

/**
 * Caches the batches of a `values` node, because its join is derived again for each operator above it
 * that stays at the coordinator.
 */
const batchesOfValues = new WeakMap<object, SentRows['batches']>();

/** A join's right input, to be sent to each vgroup. Undefined unless its rows are in the plan, and few. */
function sentRowsOf(node: PhysicalNode): SentRows | undefined {
  if (node.kind === 'filter' || node.kind === 'project') {
    const { input, ...operator } = node;
    const programs = operator.kind === 'filter' ? [operator.condition] : operator.outputs;
    // Each vgroup would evaluate a volatile function by itself, and so join with different rows.
    if (programs.some((one) => typeof one !== 'number' && isVolatile(one))) return undefined;
    const rows = sentRowsOf(input);
    return rows && { ...rows, operators: [...rows.operators, operator] };
  }
  if (node.kind !== 'values') return undefined;
  const batches = batchesOfValues.getOrInsertComputed(node, () => [...valueBatches(node)]);
  const bytes = batches.reduce((sum, batch) => sum + batchBytes(batch), 0);
  return bytes > MAX_SENT_INPUT_BYTES.value
    ? undefined
    : { columns: node.columns, batches, operators: [] };
}

function isVolatile({ steps }: Program): boolean {
  return steps.some((step) => step.kind === 'call' && findScalar(step.name)?.isVolatile === true);
}
