/**
 * Binds calls of aggregate and series functions: the function, its input and its constant
 * parameters.
 */
import { SqlType, invalidOperation, syntaxError } from '@tdnode/common';
import type { Call, Expression } from '@tdnode/sql';
import type { FunctionDefinition } from '../functions/aggregator.ts';
import { tolerantIncrease } from '../functions/consecutive.ts';
import { histogramQuantile } from '../functions/histogram-quantile.ts';
import { valueAtLast } from '../functions/row-value.ts';
import { findFunction } from '../functions/table.ts';
import type { Expr, Exprs } from '../logical/expr.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import { BIGINT, DOUBLE, NULL, isTemporal, isText, typeOf } from '../scalar/value-types.ts';
import { asNumberLiteral, foldNumber } from './constant.ts';
import type { BoundCall, Site } from './context.ts';
import { bindConjuncts, bindExpression } from './expression.ts';
import { hasParametersOf } from './open-parameters.ts';
import { bindParameters, checkCount } from './parameters.ts';
import { sortKeysOf } from './sort-keys.ts';
import { comparedForm } from './equal-intervals.ts';

/** Binds a call of a function in `functions/table.ts`; `site` is that of its arguments. */
export function bindAggregateCall(call: Call, site: Site): BoundCall {
  return (site.context.dialect.aggregate ?? bindPlainCall)(call, site);
}

/** The same with the meaning that the name has in that table. */
export function bindPlainCall(written: Call, site: Site): BoundCall {
  const call = withFractionLast(withoutWithinGroup(written, site), site);
  const { context, scope } = site;
  const { keepsNullRows } = context.dialect;
  const definition = formOf(call, keepsNullRows);
  if (call.ignoresNulls && definition.seesNull)
    throw invalidOperation('invalid parameters', `${call.name} takes no ignore nulls: use where`);
  const [argument] = call.args;
  const constants = call.args.slice(definition.packs === 'number pair' ? 2 : 1);
  if (call.name === 'count' && call.args.length !== 1)
    throw invalidOperation('invalid parameters', 'use count(*) or count(column)');
  checkCount(definition, constants.length);
  if (argument === undefined)
    throw invalidOperation('invalid parameters', `${definition.name} requires a column`);
  if (definition.needsTime === true && scope.time === undefined)
    throw invalidOperation(
      `${definition.name} needs timestamps, and the subquery returns none`,
      'also select a timestamp column in the subquery',
    );
  const first = bindArgument(argument, definition, site);
  const whole = first && packed(first, call, definition, site);
  const condition = context.exprs.and(bindConjuncts(call.filter, site, 'filter'));
  if (condition !== undefined && definition.family === 'last_row')
    return lastRowWhere(condition, whole!, context.exprs);
  if (condition !== undefined && findFunction(call.name)!.seesNull)
    throw invalidOperation('invalid parameters', `${call.name} takes no filter: use where`);
  const input = condition === undefined ? whole : withFilter(whole, condition, context.exprs);
  const parameters = bindParameters(definition, constants, context.environment);
  const given = (definition.packs === undefined ? input : first) ?? BIGINT;
  const own = intervalForm(definition, given);
  if (own !== undefined) return { definition: own, input, parameters, result: typeOf(given) };
  const keepsFrom = keepsNullRows ? definition.keepsFrom?.(parameters) : undefined;
  return { definition, input, parameters, result: resultOf(definition, given), keepsFrom };
}

function intervalForm(
  { name }: FunctionDefinition,
  { logical }: ValueType,
): FunctionDefinition | undefined {
  return logical === 'interval' ? findFunction(`pg interval ${name}`) : undefined;
}

/** A function that returns one of its values keeps their logical type. */
function resultOf(definition: FunctionDefinition, given: ValueType): ValueType {
  const result = definition.result(given.type, given.bytes);
  if (given.logical === undefined) return result;
  const ofText = definition.accepts(SqlType.BINARY, false)
    ? definition.result(SqlType.BINARY, 1)
    : undefined;
  if (definition.isSelector || ofText?.type === SqlType.BINARY)
    return result.type === given.type ? typeOf({ ...result, logical: given.logical }) : result;
  // What also takes strings only counts its values. Any other function would compute with their storage.
  if (ofText !== undefined || !isTemporal(given)) return result;
  throw invalidOperation(
    'not support column types',
    `${definition.name} does not take the type ${given.logical}`,
  );
}

function formOf({ name, distinct, args }: Call, keepsNullRows: boolean): FunctionDefinition {
  if (name === 'increase' && !distinct && args.length > 1) return tolerantIncrease;
  if (!distinct || findFunction(name)!.splits === 'idempotent')
    return findFunction(name === 'unique' && keepsNullRows ? 'unique with null' : name)!;
  const form = findFunction(`${name} distinct`);
  if (form !== undefined) return form;
  throw invalidOperation(
    'invalid parameters',
    `${name} takes no distinct: apply it to a subquery with select distinct`,
  );
}

/** The one input of a call, given its first argument. */
function packed(
  first: Expr,
  { name, args, within }: Call,
  definition: FunctionDefinition,
  site: Site,
): Expr {
  const { exprs } = site.context;
  const { packs, doc } = definition;
  if (packs === 'keyed text') {
    const keys = (within ?? [])
      .flatMap((item) => sortKeysOf(item, bindExpression(item.expression, site), site.context))
      .flatMap(({ expr, descending }) => [expr, exprs.boolean(descending)]);
    return exprs.call(packs, [first, ...keys]);
  }
  if (within !== undefined)
    throw invalidOperation('invalid parameters', `${name} takes no order by`);
  if (packs === undefined)
    return definition.name === 'count distinct' ? comparedForm(first, site.context) : first;
  if (args[1] === undefined) throw invalidOperation('invalid parameters', `usage: ${doc.usage}`);
  const pair = [first, bindArgument(args[1], definition, site)!];
  // Text that is no number becomes NULL in every dialect, so that its row is skipped.
  const numbers = pair.map((one) => (isText(one) ? exprs.call('cast', [one], DOUBLE) : one));
  return exprs.call(packs, numbers);
}

/** `histogram_quantile` has its fraction first, as in PromQL, but constants must follow the columns. */
function withFractionLast(call: Call, { context }: Site): Call {
  if (call.name !== histogramQuantile.name) return call;
  const [fraction, ...columns] = call.args;
  const isConstant =
    fraction !== undefined &&
    (hasParametersOf('float8', fraction, context.environment) ||
      foldNumber(asNumberLiteral(fraction, context.environment)) !== undefined);
  if (isConstant && columns.length === 2) return { ...call, args: [...columns, fraction] };
  throw invalidOperation(
    'invalid parameters',
    `usage: ${histogramQuantile.doc.usage}, with a constant fraction such as 0.99`,
  );
}

/** Makes the key of `within group` an argument: `percentile_cont(0.9)` of x is `percentile(x, 90)`. */
function withoutWithinGroup(call: Call, { context }: Site): Call {
  const { name, args, start, end } = call;
  const isMode = name === 'mode' && args.length === 0;
  if (!isMode && name !== 'percentile_cont' && name !== 'percentile_disc') return call;
  const { within: keys, ...plain } = call;
  const key = keys?.length === 1 ? keys[0] : undefined;
  if (isMode) {
    if (key?.descending === false) return { ...plain, args: [key.expression] };
    throw invalidOperation('invalid parameters', `usage: ${findFunction(name)!.doc.usage}`);
  }
  const share =
    args.length === 1
      ? Number(foldNumber(asNumberLiteral(args[0]!, context.environment))?.value)
      : NaN;
  if (key === undefined || !(share >= 0 && share <= 1))
    throw invalidOperation(
      'invalid parameters',
      `usage: ${name}(0.5) within group (order by x), with a fraction from 0 to 1`,
    );
  const { expression, descending } = key;
  const literal = (n: number): Expression => ({
    kind: 'number',
    form: 'float',
    text: String(n),
    start,
    end,
  });
  if (name === 'percentile_disc')
    return { ...plain, args: [expression, literal(share), literal(Number(descending))] };
  return {
    ...plain,
    name: 'percentile',
    args: [expression, literal((descending ? 1 - share : share) * 100)],
  };
}

function bindArgument(
  argument: Expression,
  definition: FunctionDefinition,
  site: Site,
): Expr | undefined {
  const { scope } = site;
  const isCount = definition.name === 'count';
  if (argument.kind === 'star') {
    if (!isCount && definition.parameters.length > (definition.optional ?? 0))
      throw syntaxError('* is not a column here', argument.start);
    if (!isCount)
      throw invalidOperation('invalid parameters', `${definition.name} requires a column`);
    if (argument.table === undefined) return undefined;
    if (!scope.hasDatabaseOf(argument))
      throw invalidOperation(
        'invalid column name',
        `${argument.db}.${argument.table} is not in the from clause`,
      );
    const member = scope.members.find(({ qualifier }) => qualifier === argument.table);
    if (member === undefined)
      throw invalidOperation('illegal column name', `${argument.table} is not in the from clause`);
    // In an outer join, count only the rows in which this table matched.
    return member.presence;
  }
  const quoted = scope.quotedName(argument);
  if (quoted !== undefined)
    throw invalidOperation(isCount ? 'illegal column name' : 'invalid parameters', quoted);
  const { dialect, exprs } = site.context;
  const written = bindExpression(argument, site);
  const wide = dialect.widensDifferences ? definition.widened?.(written.type) : undefined;
  const input =
    wide === undefined || wide === written.type
      ? written
      : exprs.call('cast', [written], { type: wide, bytes: 8 });
  if (isCount && input.kind === 'constant' && input.value !== null) return undefined;
  const isTime = scope.times.some(({ expr }) => expr === input);
  if (!(intervalForm(definition, input) ?? definition).accepts(input.type, isTime))
    throw invalidOperation(
      definition.refusal?.(input.type) ?? 'not support column types',
      `${definition.name.split(' ')[0]} does not take ${input.kind === 'field' ? input.name : 'this expression'}`,
    );
  return input;
}

/**
 * `last_row` with a filter. It packs the value, so that a NULL value differs from a row that fails
 * the filter.
 */
function lastRowWhere(condition: Expr, value: Expr, exprs: Exprs): BoundCall {
  const input = withFilter(exprs.call('row value', [exprs.boolean(true), value]), condition, exprs);
  return { definition: valueAtLast, input, parameters: [value.type], result: typeOf(value) };
}

/** `f(x) filter (where c)` is `f(case when c then x end)`. */
function withFilter(input: Expr | undefined, condition: Expr, exprs: Exprs): Expr {
  return exprs.call('case', [
    condition,
    input ?? exprs.constant(1, BIGINT),
    exprs.constant(null, NULL),
  ]);
}
