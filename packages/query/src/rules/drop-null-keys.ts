/** Removes the keys that place NULL where there is none, so that an order of time can be recognized. */
import { SqlType } from '@tdnode/common';
import type { Expr } from '../logical/expr.ts';
import type { LogicalNode, SortKey } from '../logical/nodes.ts';
import { isNeverNull } from '../logical/properties.ts';
import { findScalar } from '../scalar/table.ts';
import type { Rule } from './rule.ts';

export const dropNullKeys: Rule = (node) => {
  if (node.kind !== 'sort' && node.kind !== 'window') return undefined;
  const all = node.kind === 'sort' ? node.keys : node.orderBy;
  const keys = all.filter((key, i) => !isIdle(key, all[i + 1], node.input));
  if (keys.length === all.length) return undefined;
  return node.kind === 'sort' ? { ...node, keys } : { ...node, orderBy: keys };
};

function isIdle({ expr }: SortKey, next: SortKey | undefined, input: LogicalNode): boolean {
  const tested = expr.kind === 'call' && expr.name === 'is null' ? expr.args[0] : undefined;
  return tested !== undefined && tested === next?.expr && isNullInAllOrNone(input, tested);
}

/** Besides a field without NULL, that holds for a time that is computed from one, such as its bucket. */
function isNullInAllOrNone(node: LogicalNode, expr: Expr): boolean {
  if (expr.kind === 'constant' || isNeverNull(node, expr)) return true;
  if (expr.type !== SqlType.TIMESTAMP) return false;
  if (expr.kind === 'call')
    return (
      findScalar(expr.name)!.trend !== 'none' &&
      expr.args.every(
        (arg) =>
          arg.kind === 'constant' || (arg.type === expr.type && isNullInAllOrNone(node, arg)),
      )
    );
  if (node.kind === 'filter') return isNullInAllOrNone(node.input, expr);
  if (node.kind !== 'aggregate') return false;
  return node.keys.some((key) => key.field === expr && isNullInAllOrNone(node.input, key.expr));
}
