/**
 * Lowers the logical plan to the physical one, from the root down. Each node produces only the
 * values that its parent needs, so unused columns are never read, and expressions are computed as
 * close to the data as possible.
 */
import { MAX_BATCH_ROWS } from '@tdnode/common';
import { isRepresentable } from '@tdnode/codec';
import { BUILD_LEVEL, fragmentShape } from '@tdnode/contracts';
import { differenceIn } from '../logical/differences.ts';
import { canFail, fieldsIn, newField, type Expr, type Exprs } from '../logical/expr.ts';
import type {
  FillNode,
  FilterNode,
  LimitNode,
  LogicalNode,
  ProjectNode,
  ScanNode,
  SequenceNode,
  SetNode,
  ValuesNode,
  WindowNode,
} from '../logical/nodes.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import { canInline } from '../rules/lift-projection.ts';
import { BIGINT } from '../scalar/value-types.ts';
import { lowerAggregate } from './lower-aggregate.ts';
import { lowerJoin } from './lower-join.ts';
import { lowerPivot } from './lower-pivot.ts';
import { lowerSort, pushTop } from './lower-sort.ts';
import {
  Layout,
  columnsOf,
  overFields,
  partitioningOf,
  projected,
  type Lowering,
  type PushDown,
} from './lowering.ts';
import { targetsOfPlan, type FillRole, type PhysicalNode } from './nodes.ts';
import { pushAggregate } from './push-aggregate.ts';
import { pushDistinctOn } from './push-distinct-on.ts';
import { pushScan } from './push-scan.ts';
import { pushSeries } from './push-series.ts';
import { pushTableCount } from './push-table-count.ts';
import { MAX_NARROW_ROW_BYTES } from '../tuning/thresholds.ts';
import { named, unlessOff } from '../tuning/rule-switches.ts';

const PUSH_DOWNS = named<PushDown>({
  lowerPivot,
  pushAggregate,
  pushTableCount,
  pushSeries,
  pushTop,
  pushDistinctOn,
});

/** The physical planning of one statement. */
export function loweringOf(environment: PlanEnvironment, exprs: Exprs): Lowering {
  const lowering: Lowering = {
    environment,
    exprs,
    lower: (node, wanted) => lower(node, wanted, lowering),
  };
  return lowering;
}

function lower(node: LogicalNode, wanted: readonly Expr[], lowering: Lowering): PhysicalNode {
  for (const { name, rule } of PUSH_DOWNS) {
    const pushed = unlessOff(name, rule(node, wanted, lowering));
    if (pushed !== undefined && runsInVnodes(pushed, lowering)) return pushed;
  }
  const { exprs } = lowering;
  switch (node.kind) {
    case 'scan':
      return lowerScan(node, wanted, lowering);
    case 'values':
      return wanted.some(({ kind }) => kind === 'call') || node.rows.length > 1
        ? overFields(wanted, exprs, (fields) => lowerValues(node, fields))
        : lowerValues(node, wanted);
    case 'project':
      return lowerProject(node, wanted, lowering);
    case 'filter':
      return overFields(wanted, exprs, (fields) => lowerFilter(node, fields, lowering));
    case 'sort':
      return lowerSort(node, wanted, lowering);
    case 'limit':
      // An interval costs more to make and to move than the times that it is made of.
      return wanted.some((expr) => canFail(expr) || differenceIn(expr))
        ? overFields(wanted, exprs, (fields) => lowerLimit(node, fields, lowering))
        : lowerLimit(node, wanted, lowering);
    case 'aggregate':
      return overFields(wanted, exprs, (fields) => lowerAggregate(node, fields, lowering));
    case 'window':
      return lowerWindow(node, wanted, lowering);
    case 'sequence':
      return lowerSequence(node, wanted, lowering);
    case 'fill':
      return lowerFill(node, wanted, lowering);
    case 'join':
      return overFields(wanted, exprs, (fields) => lowerJoin(node, fields, lowering));
    case 'set':
      return lowerSet(node, wanted, lowering);
  }
}

/** Whether every dnode of the cluster has the operators and functions of these fragments. */
function runsInVnodes(node: PhysicalNode, { environment }: Lowering): boolean {
  const { featureLevel = BUILD_LEVEL } = environment;
  return (
    featureLevel >= BUILD_LEVEL ||
    targetsOfPlan({ root: node }).every(({ fragment }) =>
      isRepresentable(fragmentShape, fragment, featureLevel),
    )
  );
}

/** The vnodes compute the wanted values if they can, and otherwise send the columns for them. */
function lowerScan(scan: ScanNode, wanted: readonly Expr[], lowering: Lowering): PhysicalNode {
  const pushed = pushScan(scan, wanted, lowering);
  if (runsInVnodes(pushed, lowering)) return pushed;
  return overFields(wanted, lowering.exprs, (fields) => pushScan(scan, fields, lowering));
}

/** Each wanted value is a field or a constant. */
function lowerValues({ fields, rows }: ValuesNode, wanted: readonly Expr[]): PhysicalNode {
  const layout = new Layout(fields);
  const places = wanted.map((expr) => (expr.kind === 'constant' ? expr : layout.add(expr)));
  // Copying the rows of a large system table would be a long pause.
  if (rows.length > MAX_BATCH_ROWS && places.every((at) => typeof at === 'number'))
    return { kind: 'values', rows, cells: places, columns: columnsOf(wanted) };
  return {
    kind: 'values',
    rows: rows.map((row) =>
      places.map((at) => (typeof at === 'number' ? (row[at] ?? null) : at.value)),
    ),
    columns: columnsOf(wanted),
  };
}

function lowerSequence(
  node: SequenceNode,
  wanted: readonly Expr[],
  lowering: Lowering,
): PhysicalNode {
  const { field, step } = node;
  const { exprs } = lowering;
  const passed = fieldsIn(wanted).filter((one) => one !== field);
  const layout = new Layout(passed);
  const result = new Layout([...passed, field]);
  const sequence: PhysicalNode = {
    kind: 'sequence',
    shown: passed.map((_, i) => i),
    start: layout.add(node.start),
    stop: layout.add(node.stop),
    step:
      'amount' in step ? layout.add(step.amount) : new Layout([field]).program(step.next, exprs),
    input: lowering.lower(node.input, layout.exprs),
    columns: columnsOf(result.exprs),
  };
  return projected(sequence, result, wanted, exprs);
}

function lowerProject(
  node: ProjectNode,
  wanted: readonly Expr[],
  { exprs, lower: lowerInput }: Lowering,
): PhysicalNode {
  const inline = exprs.inliner(node.outputs);
  const ask = (values: readonly Expr[]): PhysicalNode => lowerInput(node.input, values.map(inline));
  return canInline(node) ? ask(wanted) : overFields(wanted, exprs, ask);
}

function lowerFilter(
  { input, condition }: FilterNode,
  fields: readonly Expr[],
  lowering: Lowering,
): PhysicalNode {
  const layout = new Layout([...fields, ...fieldsIn([condition])]);
  const program = layout.program(condition, lowering.exprs);
  return {
    kind: 'filter',
    input: lowering.lower(input, layout.exprs),
    condition: program,
    shown: fields.map((_, i) => i),
    columns: columnsOf(fields),
  };
}

function lowerLimit(
  { input, keys: groupKeys, rows, groups }: LimitNode,
  wanted: readonly Expr[],
  lowering: Lowering,
): PhysicalNode {
  const layout = new Layout(wanted);
  const keys = groupKeys.map((key) => layout.add(key));
  const columns = keys.length === 0 ? wanted : layout.exprs;
  const limit: PhysicalNode = {
    kind: 'limit',
    input: lowering.lower(input, columns),
    keys,
    rows,
    groups,
    columns: columnsOf(columns),
  };
  return keys.length === 0 ? limit : projected(limit, layout, wanted, lowering.exprs);
}

function lowerWindow(node: WindowNode, wanted: readonly Expr[], lowering: Lowering): PhysicalNode {
  const { input, partitionBy, orderBy, keepsFrom } = node;
  const dropsEmptyRows = node.dropsEmptyRows && keepsFrom !== 0;
  const { exprs } = lowering;
  const read = new Set<Expr>(fieldsIn(wanted));
  const needed = node.calls.filter(({ field }) => dropsEmptyRows || read.has(field));
  const empties = needed.map(({ field }) => exprs.call('is null', [field]));
  if (dropsEmptyRows && keepsFrom !== undefined) {
    const field = newField('row', BIGINT);
    needed.push({ ...needed[0]!, field, name: 'row_number', args: [], parameters: [] });
    empties.push(exprs.call('<=', [field, exprs.constant(keepsFrom, BIGINT)]));
  }
  for (const { field } of needed) read.delete(field);
  const layout = new Layout([...read]);
  const partitioning = partitioningOf(input, partitionBy, orderBy, layout);
  const calls = needed.map(({ name, args, parameters, frame }) => ({
    name,
    args: args.map((arg) => layout.add(arg)),
    parameters,
    frame,
  }));
  const rows = lowering.lower(input, [...layout.exprs]);
  for (const { field } of needed) layout.add(field);
  const columns = columnsOf(layout.exprs);
  const window: PhysicalNode = { kind: 'window', input: rows, partitioning, calls, columns };
  if (!dropsEmptyRows) return projected(window, layout, wanted, exprs);
  const condition = layout.program(exprs.call('not', [exprs.and(empties)!]), exprs);
  return projected(
    { kind: 'filter', input: window, condition, shown: columns.map((_, i) => i), columns },
    layout,
    wanted,
    exprs,
  );
}

function lowerFill(
  { input, keys, window, range, isForced, filled }: FillNode,
  wanted: readonly Expr[],
  lowering: Lowering,
): PhysicalNode {
  const layout = new Layout([...fieldsIn(wanted), window.start, ...keys]);
  const roles = layout.exprs.map((field): FillRole => {
    if (field === window.start || field === window.end)
      return { kind: field === window.start ? 'start' : 'end' };
    if (keys.some((key) => key === field)) return { kind: 'key' };
    const { mode, value } = (field.kind === 'field' && filled.get(field)) || {
      mode: 'null',
      value: null,
    };
    return { kind: 'filled', mode, value };
  });
  const fill: PhysicalNode = {
    kind: 'fill',
    input: lowering.lower(input, layout.exprs),
    window: window.shape,
    range,
    isForced,
    roles,
    columns: columnsOf(layout.exprs),
  };
  return projected(fill, layout, wanted, lowering.exprs);
}

function lowerSet(node: SetNode, wanted: readonly Expr[], lowering: Lowering): PhysicalNode {
  const { operator, all, fields } = node;
  const build = (values: readonly Expr[]): PhysicalNode => {
    const inputs = node.inputs.map((_, i) => lowerSetInput(node, i, values, lowering));
    const columns = columnsOf(values);
    // A `values` list of narrow rows is one batch, not one for each row.
    const isNarrow =
      columns.reduce((sum, { bytes }) => sum + bytes, 0) <= MAX_NARROW_ROW_BYTES.value;
    if (operator === 'union' && isNarrow && inputs.every(hasOwnRows))
      return { kind: 'values', rows: inputs.flatMap(({ rows }) => rows), columns };
    return { kind: 'set', operator, all, inputs, columns };
  };
  // Rows are compared by all of their columns.
  return operator === 'union'
    ? overFields(wanted, lowering.exprs, build)
    : projected(build(fields), new Layout(fields), wanted, lowering.exprs);
}

/** One input of a set operation, for some of the operation's fields. */
export function lowerSetInput(
  { fields, inputs }: SetNode,
  index: number,
  wanted: readonly Expr[],
  lowering: Lowering,
): PhysicalNode {
  const { node, columns } = inputs[index]!;
  const layout = new Layout(fields);
  return lowering.lower(
    node,
    wanted.map((field) => columns[layout.add(field)]!),
  );
}

function hasOwnRows(node: PhysicalNode): node is Extract<PhysicalNode, { kind: 'values' }> {
  return node.kind === 'values' && node.cells === undefined;
}
