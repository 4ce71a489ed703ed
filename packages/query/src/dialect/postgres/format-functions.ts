/** Binds PostgreSQL's functions that print values of any type. */
import { isFloatType, SqlType } from '@tdnode/common';
import { textConstant } from '../../bind/comparison.ts';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import { badArgument } from '../../scalar/literals.ts';
import { maxBytes } from '../../scalar/packing.ts';
import { numberFormat } from '../../scalar/postgres/number-to-char.ts';
import { MAX_GROWTH, timeFormat, type TimeKind } from '../../scalar/postgres/time-to-char.ts';
import { INT, INTERVAL, isBool, isText, TIMESTAMP } from '../../scalar/value-types.ts';
import { asText, coerced } from './coercion.ts';
import { either, form, number, text, type Form, type Parameter } from './signatures.ts';
import { constantText } from './time-arguments.ts';
import { isDecimal } from './type-rules.ts';
import { zoneOf } from './time-operators.ts';
import { pad } from './text-functions.ts';
import { textOfBytes } from './text-results.ts';

/** A value as a client gets it. Only for a boolean does that differ from a cast to text. */
function printed(value: Expr, context: BindContext): Expr {
  const { exprs } = context;
  const whole = asText(value, context);
  return isBool(value) ? exprs.call('left', [whole, exprs.constant(1, INT)]) : whole;
}

function joined(separator: Expr, values: readonly Expr[], context: BindContext): Expr {
  return context.exprs.call(
    'pg concat_ws',
    [separator, ...values].map((value) => printed(value, context)),
  );
}

function quoted(name: 'quote_ident' | 'quote_literal', value: Expr, { exprs }: BindContext): Expr {
  return exprs.call(
    `pg ${name}`,
    [value],
    textOfBytes(name, maxBytes(value) + value.bytes + "E''".length),
  );
}

function quotedOrNull(context: BindContext, value: Expr): Expr {
  return context.exprs.call('coalesce', [
    quoted('quote_literal', value, context),
    textConstant('NULL', context),
  ]);
}

const FORMAT_PART = /[^%]+|%%|%(?:(\d{1,9})\$)?(-?)(\d{1,9})?([^]?)/gu;

const format: Form = ([first, ...values], context) => {
  const written = first && text(first, context);
  if (written === undefined) return undefined;
  const template = constantText(written, 'the first argument of format', context);
  if (template === undefined || template === '') return written;
  let last = 0;
  const parts = [...template.matchAll(FORMAT_PART)].map(([all, position, minus, width, letter]) => {
    if (letter === undefined) return textConstant(all === '%%' ? '%' : all, context);
    if (!/[sIL]/u.test(letter)) throw badArgument(`format takes %s, %I and %L, not ${all}`);
    last = position === undefined ? last + 1 : Number(position);
    const value = values[last - 1];
    if (value === undefined) throw badArgument(`format has no argument ${last} for ${all}`);
    let part = printed(value, context);
    if (letter === 'I') part = quoted('quote_ident', part, context);
    if (letter === 'L') part = quotedOrNull(context, part);
    return width === undefined ? part : aligned(part, Number(width), minus === '-', context);
  });
  return joined(textConstant('', context), parts, context);
};

function aligned(value: Expr, least: number, isLeft: boolean, context: BindContext): Expr {
  const { exprs } = context;
  const part = exprs.call('coalesce', [value, textConstant('', context)]);
  const width = exprs.constant(least, INT);
  const isShort = exprs.call('<', [exprs.call('char_length', [part]), width]);
  return exprs.call('case', [
    isShort,
    pad(context, isLeft ? 'pg rpad' : 'pg lpad', part, width),
    part,
  ]);
}

/** Only timestamps and intervals are printed. The other types of time are converted to these. */
const time: Parameter = (value, context) => {
  if (value.logical === 'time') return coerced(value, INTERVAL, context);
  if (value.logical === 'date' || isText(value)) return coerced(value, TIMESTAMP, context);
  return value.type === SqlType.TIMESTAMP || value.logical === 'interval' ? value : undefined;
};

function timeToChar(context: BindContext, value: Expr, written: Expr): Expr {
  const { exprs } = context;
  const template = constantText(written, 'the format of to_char', context);
  const type = textOfBytes('to_char', maxBytes(written) * MAX_GROWTH);
  if (template === undefined || template === '') return exprs.constant(null, type);
  const kind = (value.logical ?? 'timestamptz') as TimeKind;
  const zone = zoneOf(value, context);
  // An invalid format must fail now, even if there are no rows.
  timeFormat(template, kind, zone);
  return exprs.call('pg time to_char', [value, written, textConstant(kind, context)], type, zone);
}

function numberToChar(context: BindContext, value: Expr, written: Expr): Expr {
  const { exprs } = context;
  const template = constantText(written, 'the format of to_char', context);
  const type = textOfBytes('to_char', maxBytes(written) + '-'.length);
  if (template === undefined) return exprs.constant(null, type);
  numberFormat(template); // throws if it is invalid
  const isFloat = isFloatType(value.type) && !isDecimal(value);
  return exprs.call('pg number to_char', [value, written, exprs.boolean(isFloat)], type);
}

export const FORMAT_FUNCTIONS: Readonly<Record<string, Form>> = {
  concat: (args, context) =>
    args.length > 0 ? joined(textConstant('', context), args, context) : undefined,
  concat_ws: ([separator, ...values], context) =>
    values.length > 0 ? joined(separator!, values, context) : undefined,
  format,
  quote_ident: form([text], (context, value) => quoted('quote_ident', value, context)),
  quote_literal: form([asText], (context, value) => quoted('quote_literal', value, context)),
  quote_nullable: form([asText], quotedOrNull),
  to_char: either(form([time, text], timeToChar), form([number, text], numberToChar)),
};
