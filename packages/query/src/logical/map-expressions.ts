/** Replaces the expressions that a node evaluates over its input. */
import type { Expr, Field, Named } from './expr.ts';
import type { AggregateNode, LogicalNode, SortKey, WindowShape } from './nodes.ts';

type Mapping = (expr: Expr) => Expr;
type FieldMapping = (field: Field) => Field;

const sameField: FieldMapping = (field) => field;

/**
 * `mapField` replaces the fields that the node produces. Returns undefined for a node without a
 * single input, or whose expressions must stay fields.
 */
export function mapExpressions(
  node: LogicalNode,
  map: Mapping,
  mapField = sameField,
): Extract<LogicalNode, { input: LogicalNode }> | undefined {
  if (!('input' in node)) return undefined;
  switch (node.kind) {
    case 'project':
      return { ...node, outputs: mapNamed(node.outputs, map, mapField) };
    case 'filter':
      return { ...node, condition: map(node.condition) };
    case 'sort':
      return { ...node, keys: mapKeys(node.keys, map) };
    case 'limit':
      return { ...node, keys: node.keys.map(map) };
    case 'aggregate':
      return mapAggregate(node, map, mapField);
    case 'window':
      return {
        ...node,
        partitionBy: node.partitionBy.map(map),
        orderBy: mapKeys(node.orderBy, map),
        calls: node.calls.map((call) => ({
          ...call,
          field: mapField(call.field),
          args: call.args.map(map),
        })),
      };
    case 'fill':
    case 'sequence':
      return undefined;
  }
}

function mapNamed(list: readonly Named[], map: Mapping, mapField: FieldMapping): Named[] {
  return list.map(({ field, expr }) => ({ field: mapField(field), expr: map(expr) }));
}

function mapKeys(keys: readonly SortKey[], map: Mapping): SortKey[] {
  return keys.map(({ expr, descending }) => ({ expr: map(expr), descending }));
}

function mapAggregate(node: AggregateNode, map: Mapping, mapField: FieldMapping): AggregateNode {
  const { keys, calls, companions, time, window, lookBack } = node;
  return {
    ...node,
    keys: mapNamed(keys, map, mapField),
    calls: calls.map((call) => ({
      ...call,
      field: mapField(call.field),
      input: call.input && map(call.input),
    })),
    companions: mapNamed(companions, map, mapField),
    time: time && map(time),
    lookBack: lookBack && { ...lookBack, series: lookBack.series.map(map) },
    window: window && {
      ...window,
      start: mapField(window.start),
      end: mapField(window.end),
      shape: mapShape(window.shape, map),
    },
  };
}

function mapShape(shape: WindowShape, map: Mapping): WindowShape {
  if (shape.kind === 'state') return { kind: 'state', state: map(shape.state) };
  return shape.kind === 'event'
    ? { kind: 'event', opens: map(shape.opens), closes: map(shape.closes) }
    : shape;
}
