/** Derives the distribution of a node's rows. It has one if every operator below it keeps vgroups apart. */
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
    // Its key is not among the columns, and its limit holds for all vgroups together.
    if (merge.kind === 'ordered' && (needsOrder(source, demand) || merge.limit !== undefined))
      return undefined;
    // The vnodes have already discarded what they can.
    if ('top' in fragment) return undefined;
    const tableKeys = columns.map((_, at) => tableKeyOf(fragment.outputs[at]!));
    const isByTable = merge.kind === 'concat';
    return { source, operators: [], columns, tableKeys, sortedBy: [], isByTable, questions: [] };
  }
  if (fragment?.kind !== 'aggregate' || merge.kind !== 'aggregate') return undefined;
  const keys = merge.shape.groupBy.map(tableKeyOf);
  // Other states are no larger than the tags that would have to be compared.
  const areLarge = merge.shape.window !== undefined || retainsValues(merge);
  const { span, questions } = spanOfKeys(source, keys, areLarge ? demand.lookUp : undefined);
  if (span === 'any') return undefined;
  const order = needsOrder(source, demand) ? groupOrderOf(merge, keys) : [];
  const { result, ...rows } = groupsInOrder({ merge, columns }, keys, order);
  return { source: { ...source, ...result }, operators: [], questions, ...rows };
}

/**
 * Appends an operator that keeps the order of its input. `passed` has the input column of each of
 * its own that is a copy. `operatorOf` must append the `hidden` input columns to those.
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

/** Hidden columns would shift those that an operator appends to its input. */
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

/** The input with the span of some of its columns. Undefined if equal values may lie in several vgroups. */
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
  // An open range ends with the last row of any group.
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

/** With a limit, the result has the first rows of each vgroup. */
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

/** If keys tell tables apart and those arrive one by one, only one table has to be buffered. */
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

/** Whether these are the rows of a scan, which has each table in this order. */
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
  // Partitions come in the order of their first rows, which all their rows must therefore tell.
  const isConstant = ({ column }: SortColumn): boolean =>
    keys.includes(column) || (isOneTable && input.tableKeys[column] !== undefined);
  if (!input.sortedBy.every(isConstant)) return undefined;
  const partitioning = tableByTable(node.partitioning, input);
  const passed = node.columns.map((_, at) => (at < below.columns.length ? at : undefined));
  const isByTable = input.isByTable && isOneTable;
  return followedBy({ ...input, isByTable }, node, passed, () => ({ ...node, partitioning }));
}

/** Whether the states of any division of the rows merge to the same results, in any order. */
export function ignoresDivision({ partitioning, fragment }: Aggregate): boolean {
  return partitioning === undefined && takesRowsAsGiven(fragment) && fragment.companionOf < 0;
}

function ofAggregate(aggregate: Aggregate, demand: Demand): Distribution | undefined {
  const { input: below, ...node } = aggregate;
  const { merge, time } = node;
  const isByAppearance = followsAppearance(merge);
  const positions = keyPositionsOf(node);
  // A partition may leave out keys, so that it has the steps between their groups.
  const dividing = positions.filter((at) => node.partitioning?.keys.includes(at) ?? true);
  // An aggregate that can be split needs no questions.
  const lookUp = ignoresDivision(aggregate) ? undefined : demand.lookUp;
  const keepsOrder = demand.keepsOrder && isByAppearance;
  const input = partitioned(distributionOf(below, { ...demand, keepsOrder }), dividing, lookUp);
  if (input === undefined) return undefined;
  const keys = positions.map((at) => input.tableKeys[at]);
  let order: readonly SortColumn[] | undefined = [];
  if (needsOrder(input.source, demand)) {
    // Groups would appear by time, across all vgroups.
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
  // Both depend on the left rows of all vgroups.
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

/** A join is derived once for each operator above it that stays at the coordinator. */
const batchesOfValues = new WeakMap<object, SentRows['batches']>();

/** Undefined unless the plan has the node's rows, and they are few. */
function sentRowsOf(node: PhysicalNode): SentRows | undefined {
  if (node.kind === 'filter' || node.kind === 'project') {
    const { input, ...operator } = node;
    const programs = operator.kind === 'filter' ? [operator.condition] : operator.outputs;
    // Each vgroup would draw other values.
    if (programs.some((one) => typeof one !== 'number' && isVolatile(one))) return undefined;
    const rows = sentRowsOf(input);
    return rows && { ...rows, operators: [...rows.operators, operator] };
  }
  if (node.kind !== 'values') return undefined;
  const batches = batchesOfValues.get(node) ?? valueBatches(node);
  batchesOfValues.set(node, batches);
  const bytes = batches.reduce((sum, batch) => sum + batchBytes(batch), 0);
  return bytes > MAX_SENT_INPUT_BYTES.value
    ? undefined
    : { columns: node.columns, batches, operators: [] };
}

function isVolatile({ steps }: Program): boolean {
  return steps.some((step) => step.kind === 'call' && findScalar(step.name)?.isVolatile === true);
}
