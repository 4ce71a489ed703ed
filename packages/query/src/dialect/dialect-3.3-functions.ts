/** The functions that dialect 3.3 adds, or whose results it prints differently from dialect 3. */
import {
  invalidOperation,
  isTextType,
  SqlType,
  timeArithmetic,
  timeZoneLabel,
} from '@tdnode/common';
import { mapParts, someExpression } from '@tdnode/sql';
import type { Call, Expression, SelectBranch } from '@tdnode/sql';
import { bindPlainCall } from '../bind/aggregate-call.ts';
import { textConstant } from '../bind/comparison.ts';
import type { BoundCall, Site } from '../bind/context.ts';
import { bindCommonExpression, bindExpression } from '../bind/expression.ts';
import type { Scope } from '../bind/scope.ts';
import { definitionOf } from '../bind/syntax.ts';
import { findFunction } from '../functions/table.ts';
import type { Expr } from '../logical/expr.ts';

/** The TDengine release whose recorded results this dialect reproduces. */
const RECORDED_VERSION = '3.3.6.0';

/**
 * An internal function that prints its arguments, which are percentiles, as a list. The space keeps
 * its name apart from every name in SQL text.
 */
const PERCENTILE_LIST = 'percentile list';
/** Six decimals, after up to 30 digits. */
const LISTED_NUMBER = `FM${'9'.repeat(29)}0.000000`;
const LISTED_BYTES = 40;
const MD5_BYTES = 32;
const ASCII_CODE = { type: SqlType.UTINYINT, bytes: 1 };

/** The forms that return a row of NULL for a group or window without values. */
const NULL_FORMS: ReadonlyMap<string, string> = new Map([
  ['bottom', 'bottom or null'],
  ['sample', 'sample or null'],
  ['top', 'top or null'],
]);

/** Binds the call of an aggregate. */
export function bindRecordedAggregate(call: Call, site: Site): BoundCall {
  const bound = bindPlainCall(call, site);
  // With `filter`, keep the plain form: a rejected row must not count as a row whose value is NULL.
  const form = call.filter === undefined ? NULL_FORMS.get(bound.definition.name) : undefined;
  return form === undefined ? bound : { ...bound, definition: findFunction(form)! };
}

/**
 * Rewrites a select's aggregates to behave as in TDengine 3.3. `irate` of no values is 0, and
 * `percentile` of several ranks is a list. `last(*)` ignores an alias, and the tags of joined
 * tables.
 */
export function withRecordedAggregates(select: SelectBranch, scope: Scope): SelectBranch {
  const isOfTables = select.from.length > 1 && select.from.every(({ kind }) => kind === 'table');
  const items = select.items.map((item) => {
    const { expression } = item;
    if (expression.kind === 'call' && takesAllColumns(expression)) {
      const call = isOfTables ? withoutTags(expression, scope) : expression;
      return { ...item, expression: call, alias: undefined };
    }
    return someExpression(expression, isRestated)
      ? { ...item, expression: restated(expression) }
      : item;
  });
  return { ...select, items };
}

function takesAllColumns(call: Call): boolean {
  const hasStar = call.args.some(({ kind }) => kind === 'star');
  return hasStar && definitionOf(call)?.isExpandable === true;
}

function withoutTags(call: Call, scope: Scope): Call {
  const args = call.args.flatMap((argument) => {
    const columns = argument.kind === 'star' ? scope.star(argument.table) : undefined;
    const untagged = columns?.filter(({ role }) => role !== 'tag');
    return untagged?.map((column) => scope.pin(column, argument)) ?? [argument];
  });
  return { ...call, args };
}

function isRestated(part: Expression): boolean {
  if (part.kind !== 'call' || part.over !== undefined) return false;
  return part.name === 'irate' || (part.name === 'percentile' && part.args.length > 2);
}

function restated(part: Expression): Expression {
  if (part.kind !== 'call' || !isRestated(part)) return mapParts(part, restated);
  const { start, end } = part;
  if (part.name === 'irate') {
    const zero: Expression = { kind: 'number', form: 'integer', text: '0', start, end };
    return { kind: 'call', name: 'coalesce', args: [part, zero], start, end };
  }
  const [value, ...ranks] = part.args;
  const args = ranks.map((rank) => ({ ...part, args: [value!, rank] }));
  return { kind: 'call', name: PERCENTILE_LIST, args, start, end };
}

/** Binds the scalar functions that differ from dialect 3. Undefined for any other expression. */
export function bindRecordedCall(call: Expression, site: Site): Expr | undefined {
  if (call.kind !== 'call' || call.over !== undefined) return undefined;
  const { context } = site;
  const { timeZone, now, precision } = context.environment;
  switch (call.name) {
    case 'server_version':
    case 'client_version':
      return call.args.length === 0 ? textConstant(RECORDED_VERSION, context) : undefined;
    case 'timezone':
      if (call.args.length > 0) return undefined;
      return textConstant(
        timeZoneLabel(timeZone.name, timeArithmetic(precision).toMs(now)),
        context,
      );
    case 'ascii':
      return context.exprs.call('cast', [bindCommonExpression(call, site)], ASCII_CODE);
    case 'md5':
      return bindMd5(call, site);
    case 'to_iso8601':
      return bindIso8601(call, site);
    case PERCENTILE_LIST:
      return bindNumberList(call, site);
    default:
      return undefined;
  }
}

function bindMd5({ args }: Call, site: Site): Expr {
  const text = args.length === 1 ? bindExpression(args[0]!, site) : undefined;
  if (text === undefined || !isTextType(text.type))
    throw invalidOperation('invalid parameters', 'usage: md5(text)');
  return site.context.exprs.call('pg md5', [text], { type: SqlType.BINARY, bytes: MD5_BYTES });
}

/**
 * Our `to_iso8601` prints an offset as `+0800`, but TDengine prints it as the argument has it. So
 * the offset is replaced in the result.
 */
function bindIso8601(call: Call, site: Site): Expr | undefined {
  const zone = call.args[1];
  if (zone?.kind !== 'string') return undefined;
  const offset = /^([+-]\d\d):?(\d\d)?$/u.exec(/^z$/iu.test(zone.value) ? '+00' : zone.value);
  if (offset === null) return undefined;
  const { context } = site;
  const printed = bindCommonExpression(call, site);
  const offsets = [offset[1]! + (offset[2] ?? '00'), zone.value];
  const args = [printed, ...offsets.map((text) => textConstant(text, context))];
  return context.exprs.call('replace', args, printed);
}

/** Prints the arguments as a list, such as `[1.900000, 2.800000]`. */
function bindNumberList({ args }: Call, site: Site): Expr {
  const { context } = site;
  const { exprs } = context;
  const format = [textConstant(LISTED_NUMBER, context), exprs.boolean(false)];
  const type = { type: SqlType.BINARY, bytes: LISTED_BYTES };
  const parts = args.flatMap((arg, i) => [
    textConstant(i === 0 ? '[' : ', ', context),
    exprs.call('pg number to_char', [bindExpression(arg, site), ...format], type),
  ]);
  const list = { type: SqlType.BINARY, bytes: args.length * (LISTED_BYTES + 2) };
  return exprs.call('concat', [...parts, textConstant(']', context)], list);
}
