/** An aggregate with a filter for each value of a tag runs as aggregates by that tag, and a pivot. */
import { findFunction } from '../functions/table.ts';
import { fieldsIn, type Constant, type Expr } from '../logical/expr.ts';
import type { AggregateNode } from '../logical/nodes.ts';
import { fieldsOf, orderOf } from '../logical/properties.ts';
import { filtersIntoGroups, hasOneGroup } from '../rules/filters-into-groups.ts';
import type { GroupsByValue, Part } from '../rules/filters-into-groups.ts';
import { neededCalls, needsWholeGroups } from './aggregate-shape.ts';
import { lowerAggregate } from './lower-aggregate.ts';
import { Layout, columnsOf, projected, type Lowering, type PushDown } from './lowering.ts';
import { mapGathers, type PhysicalNode, type Pivot, type PivotCell } from './nodes.ts';
import { pushAggregate } from './push-aggregate.ts';
import { openScan } from './push-scan.ts';

export const lowerPivot: PushDown = (written, wanted, lowering) => {
  if (written.kind !== 'aggregate' || !written.calls.some(({ input }) => input?.kind === 'call'))
    return undefined;
  const node = { ...written, calls: neededCalls(written, fieldsIn(wanted)) };
  // If the aggregate needs whole groups, it cannot be split by value: the rows of the other values
  // help to cut its windows, or to link them.
  if (needsWholeGroups(node, node.calls)) return undefined;
  const groups = filtersIntoGroups(node, lowering.exprs);
  if (groups === undefined) return undefined;
  const { window, calls } = node;
  const keys = node.keys.map(({ field }) => field);
  if (window !== undefined) keys.push(window.start);
  if (window !== undefined && fieldsIn(wanted).includes(window.end)) keys.push(window.end);
  const pivot = pivotOf(node, keys, groups, lowering);
  const layout = new Layout([...keys, ...calls.map(({ field }) => field)]);
  return projected(inOrder(pivot, node, layout), layout, wanted, lowering.exprs);
};

function pivotOf(
  node: AggregateNode,
  keys: readonly Expr[],
  { label, parts, cells }: GroupsByValue,
  lowering: Lowering,
): Pivot {
  const layout = new Layout([...keys, label]);
  const unlisted = lowering.exprs.constant(null, label);
  const labels = new Layout([unlisted]);
  const results = node.calls.map(({ field, name }): PivotCell => {
    const cell = cells.get(field) ?? { field, value: unlisted };
    const { ofNoRows } = findFunction(name)!;
    return { column: layout.add(cell.field), label: labels.add(cell.value), ofNoRows };
  });
  const inputs = parts.map((part) => lowerPart(part, layout.exprs, lowering));
  const columns = columnsOf(layout.exprs);
  return {
    kind: 'pivot',
    input:
      inputs.length === 1
        ? inputs[0]!
        : { kind: 'set', operator: 'union', all: true, inputs, columns },
    keyCount: keys.length,
    labels: labels.exprs.map((constant) => (constant as Constant).value),
    cells: results,
    hasOneGroup: hasOneGroup(node),
    columns: columnsOf([...keys, ...node.calls.map(({ field }) => field)]),
  };
}

/** Lowers one part to these `fields`. Those that the part lacks are NULL. */
function lowerPart(
  { node, tables }: Part,
  fields: readonly Expr[],
  lowering: Lowering,
): PhysicalNode {
  const { exprs } = lowering;
  const own = new Set<Expr>(fieldsOf(node));
  const layout = new Layout(fields.filter((field) => own.has(field)));
  for (const { field } of node.calls) layout.add(field);
  const groups =
    pushAggregate(node, layout.exprs, lowering) ?? lowerAggregate(node, layout.exprs, lowering);
  const padded = fields.map((field) => (own.has(field) ? field : exprs.constant(null, field)));
  const rows = projected(groups, layout, padded, exprs);
  if (tables === undefined || node.input.kind !== 'scan') return rows;
  const { condition } = openScan({ ...node.input, filter: tables }, lowering).filter;
  return mapGathers(rows, (gather) => ({ ...gather, addedFilter: condition }));
}

function inOrder(input: Pivot, node: AggregateNode, layout: Layout): PhysicalNode {
  const keys = layout.sortColumns(orderOf(node).keys);
  if (!keys.some(({ descending }) => descending)) return input;
  const { columns } = input;
  return {
    kind: 'sort',
    input,
    keys,
    shown: columns.map((_, at) => at),
    limit: undefined,
    columns,
  };
}
