/** Moves a projection above the node that reads it, or merges it into that node, so that other rules see through subqueries. */
import { isVolatile } from '../logical/expr.ts';
import type { Expr, Named } from '../logical/expr.ts';
import type {
  AggregateNode,
  LogicalNode,
  ProjectNode,
  SortKey,
  WindowShape,
} from '../logical/nodes.ts';
import type { Rule } from './rule.ts';

/** Expressions are walked recursively, so inlining stops before they get this deep. */
const MAX_HEIGHT = 256;

type Inline = (expr: Expr) => Expr;

export const liftProjection: Rule = (node, exprs) => {
  if (!('input' in node) || node.input.kind !== 'project') return undefined;
  const copiesNothing = node.kind === 'limit' && node.keys.length === 0;
  if (!copiesNothing && !canInline(node.input)) return undefined;
  const { input, outputs } = node.input;
  const inline = exprs.inliner(outputs);
  const below = (inner: LogicalNode): ProjectNode => ({ kind: 'project', input: inner, outputs });
  switch (node.kind) {
    case 'project':
      return { kind: 'project', input, outputs: inlineNamed(node.outputs, inline) };
    case 'filter':
      return below({ kind: 'filter', input, condition: inline(node.condition) });
    case 'sort':
      return below({ ...node, input, keys: inlineKeys(node.keys, inline) });
    case 'limit':
      return below({ ...node, input, keys: node.keys.map(inline) });
    case 'aggregate':
      return inlineAggregate(node, input, inline);
    case 'window': {
      const calls = node.calls.map((call) => ({ ...call, args: call.args.map(inline) }));
      const window = {
        ...node,
        input,
        partitionBy: node.partitionBy.map(inline),
        orderBy: inlineKeys(node.orderBy, inline),
        calls,
      };
      return {
        kind: 'project',
        input: window,
        outputs: [...outputs, ...calls.map(({ field }) => ({ field, expr: field }))],
      };
    }
    case 'fill':
    case 'sequence':
      return undefined;
  }
};

/** Whether the projection's expressions may be copied to where its fields are used. */
export function canInline({ outputs }: ProjectNode): boolean {
  return outputs.every(
    ({ expr }) => expr.kind !== 'call' || (!isVolatile(expr) && expr.height <= MAX_HEIGHT),
  );
}

function inlineNamed(list: readonly Named[], inline: Inline): Named[] {
  return list.map(({ field, expr }) => ({ field, expr: inline(expr) }));
}

function inlineKeys(keys: readonly SortKey[], inline: Inline): SortKey[] {
  return keys.map(({ expr, descending }) => ({ expr: inline(expr), descending }));
}

function inlineAggregate(node: AggregateNode, input: LogicalNode, inline: Inline): AggregateNode {
  const { keys, calls, companions, time, window, lookBack } = node;
  return {
    ...node,
    input,
    keys: inlineNamed(keys, inline),
    calls: calls.map((call) => ({ ...call, input: call.input && inline(call.input) })),
    companions: inlineNamed(companions, inline),
    time: time && inline(time),
    lookBack: lookBack && { ...lookBack, series: lookBack.series.map(inline) },
    window: window && { ...window, shape: inlineShape(window.shape, inline) },
  };
}

function inlineShape(shape: WindowShape, inline: Inline): WindowShape {
  if (shape.kind === 'state') return { kind: 'state', state: inline(shape.state) };
  return shape.kind === 'event'
    ? { kind: 'event', opens: inline(shape.opens), closes: inline(shape.closes) }
    : shape;
}
