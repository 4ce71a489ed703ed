/** Where PostgreSQL's and TimescaleDB's aggregates differ from TDnode's of the same name. */
import { invalidOperation, SqlType } from '@tdnode/common';
import {
  someExpression,
  type Call,
  type Expression,
  type SelectBranch,
  type SelectItem,
} from '@tdnode/sql';
import { bindPlainCall } from '../../bind/aggregate-call.ts';
import { bindCols } from '../../bind/cols.ts';
import type { BoundCall, Site } from '../../bind/context.ts';
import { bindExpression } from '../../bind/expression.ts';
import { comparedForm } from '../../bind/equal-intervals.ts';
import type { Scope } from '../../bind/scope.ts';
import { fieldsOfRow } from '../../bind/syntax.ts';
import { isIntegral } from '../../functions/types.ts';
import { literalText } from '../../scalar/literals.ts';
import { isTemporal } from '../../scalar/value-types.ts';
import { orderItem } from '../shared.ts';

const OF_SAMPLE: ReadonlyMap<string, string> = new Map([
  ['stddev', 'stddev_samp'],
  ['variance', 'var_samp'],
]);

/** Of integers and decimals, these give a `numeric`. */
const STATISTICS = /^(?:sum|avg|(?:stddev|var)_(?:pop|samp))$/u;

export function bindPostgresAggregate(written: Call, site: Site): BoundCall {
  const call = restated(withLiteral(written, site), site.scope);
  if (call.name === 'cols') return bindCols(call, site);
  const bound = bindPlainCall(call, call.name === 'count' ? countingRows(call, site) : site);
  const { input, result } = bound;
  if (input === undefined || !STATISTICS.test(call.name)) return bound;
  const isSmallSum = call.name === 'sum' && input.bytes < 8 && input.type !== SqlType.UINT;
  const isDecimal = input.logical === 'numeric' || (isIntegral(input.type) && !isSmallSum);
  return isDecimal ? { ...bound, result: { ...result, logical: 'numeric' } } : bound;
}

/** For `count(distinct (a, b))`: binds the row value to bytes that are equal if no fields are distinct. */
function countingRows({ args: [row] }: Call, site: Site): Site {
  const fields = row && fieldsOfRow(row);
  if (fields === undefined) return site;
  const { exprs } = site.context;
  const flag = exprs.boolean(false);
  const keys = fields.flatMap((field) => [
    comparedForm(bindExpression(field, site), site.context),
    flag,
  ]);
  const packed = exprs.call('row value', [flag, flag, ...keys]);
  return { ...site, special: (part) => (part === row ? packed : site.special(part)) };
}

/** The argument that TDnode's function reads from the syntax. */
const CONSTANT_AT: ReadonlyMap<string, number> = new Map([
  ['percentile_cont', 0],
  ['percentile_disc', 0],
  ['string_agg', 1],
]);

/** Replaces a constant such as `chr(10)` or `0.5::float8` by its value. */
function withLiteral(call: Call, site: Site): Call {
  const at = CONSTANT_AT.get(call.name) ?? NaN;
  const written = call.args[at];
  if (written === undefined || someExpression(written, ({ kind }) => kind === 'parameter'))
    return call;
  const bound = bindExpression(written, site);
  if (bound.kind !== 'constant' || isTemporal(bound)) return call;
  const { start, end } = written;
  const value = bound.value === null ? '' : literalText(bound.value);
  return { ...call, args: call.args.with(at, { kind: 'string', value, start, end }) };
}

function restated(call: Call, scope: Scope): Call {
  const { name, args, distinct, within } = call;
  if (isKeyedEdge(call)) return byKey(call, scope);
  // PostgreSQL finds distinct values by sorting, and programs rely on that order.
  if (name === 'string_agg' && distinct && within === undefined && args[0] !== undefined)
    return { ...call, within: [orderItem(args[0], false)] };
  return OF_SAMPLE.has(name) ? { ...call, name: OF_SAMPLE.get(name)! } : call;
}

/** `first(value, key)` or `last(value, key)`. A number in second place is TDnode's flag. */
function isKeyedEdge({ name, args }: Call): boolean {
  return (name === 'first' || name === 'last') && args.length === 2 && args[1]!.kind !== 'number';
}

function byKey(call: Call, scope: Scope): Call {
  const [value, key] = call.args as [Expression, Expression];
  const { name, start, end, over: _, ...clauses } = call;
  const isStoredTime =
    scope.table !== undefined && scope.find(key)?.role === 'time' && call.over === undefined;
  // Vnodes find a table's newest row without a scan.
  if (name === 'last' && isStoredTime && value.kind === 'column' && call.filter === undefined)
    return { ...call, name: 'last_row', args: [value] };
  const extreme = name === 'last' ? 'max' : 'min';
  const selector: Call = {
    ...clauses,
    name: isStoredTime ? name : extreme,
    args: [key],
    start,
    end,
  };
  return { kind: 'call', name: 'cols', args: [selector, value], start, end };
}

/** Restates the items. In `group by`, parentheses only enclose keys. */
export function withPostgresItems(select: SelectBranch, scope: Scope): SelectBranch {
  return {
    ...select,
    items: select.items.map((item) => restatedItem(item, scope)),
    groupBy: select.groupBy.flatMap(keysIn),
  };
}

/** A number among them would be a position, which only the parser can tell. */
function keysIn(key: Expression): readonly Expression[] {
  const fields = fieldsOfRow(key);
  return fields?.every(({ kind }) => kind !== 'number') === true ? fields : [key];
}

/** Without an alias or a time, `last(a, b)` stays TDnode's two columns. */
function restatedItem(item: SelectItem, scope: Scope): SelectItem {
  const { expression, alias } = item;
  if (someExpression(expression, (part) => part.kind === 'call' && part.name === 'regexp_matches'))
    throw invalidOperation(
      'invalid function',
      'regexp_matches returns arrays: use regexp_like or regexp_substr',
    );
  if (expression.kind !== 'call' || expression.over !== undefined || !isKeyedEdge(expression))
    return item;
  const isByTime = scope.find(expression.args[1]!)?.expr.type === SqlType.TIMESTAMP;
  if (alias === undefined && !isByTime) return item;
  return { ...item, expression: byKey(expression, scope), alias: alias ?? expression.name };
}
