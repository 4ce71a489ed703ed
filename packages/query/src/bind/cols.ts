import { invalidOperation } from '@tdnode/common';
import type { Call } from '@tdnode/sql';
import { valueAtFirst, valueAtLast, valueAtLeast } from '../functions/row-value.ts';
import { valueAtMode } from '../functions/value-at-mode.ts';
import type { Expr, Exprs } from '../logical/expr.ts';
import { typeOf } from '../scalar/value-types.ts';
import { bindAggregateCall } from './aggregate-call.ts';
import type { BoundCall, Site } from './context.ts';
import { bindExpression } from './expression.ts';
import { definitionOf } from './syntax.ts';

/** Binds `cols(max(v), value)`: the value in the row that the selector takes. */
export function bindCols({ args, filter, within, ignoresNulls }: Call, site: Site): BoundCall {
  const { exprs } = site.context;
  const [call, written] = args;
  const isPlain = args.length === 2 && (filter ?? within ?? ignoresNulls) === undefined;
  if (!isPlain || call?.kind !== 'call' || definitionOf(call) === undefined) refuse();
  if (site.scope.members.length === 0) refuse();
  const selector = bindAggregateCall(call, site);
  const value = bindExpression(written!, site);
  const result = typeOf(value);
  const parameters = [value.type];
  const selected = selector.input!;
  const { name } = selector.definition;
  switch (name) {
    case 'last_row':
      return { ...selector, input: value, result };
    case 'first':
    case 'last': {
      const input = exprs.call('row value', [selected, value]);
      return {
        definition: name === 'first' ? valueAtFirst : valueAtLast,
        input,
        parameters,
        result,
      };
    }
    case 'min':
    case 'max': {
      const keys = [selected, exprs.boolean(name === 'max')];
      // Among equal values, the earliest row wins.
      if (site.scope.time !== undefined) keys.push(site.scope.time.expr, exprs.boolean(false));
      const input = exprs.call('row value', [selected, value, ...keys]);
      return { definition: valueAtLeast, input, parameters, result };
    }
    case 'mode':
      return {
        definition: valueAtMode,
        input: rowAtMode(exprs, selected, value),
        parameters,
        result,
      };
    default:
      return refuse();
  }
}

/** The input of `value at mode`: `value`, with the `counted` expression as its only sort key. */
export function rowAtMode(exprs: Exprs, counted: Expr, value: Expr): Expr {
  const ascending = [counted, exprs.boolean(false)];
  return exprs.call('row value', [counted, value, ...ascending]);
}

function refuse(): never {
  throw invalidOperation(
    'invalid parameters',
    'usage: cols(max(v), value, ...) over a table, with min, max, first, last, last_row or mode; within an expression it takes one value',
  );
}
