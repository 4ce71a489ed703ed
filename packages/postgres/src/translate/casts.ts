/** Translates casts. A string literal that is no value of the type is refused, as in PostgreSQL. */
import { parseTimestamp, timeZone } from '@tdnode/common';
import { nativeType, type Cast, type Expression, type StringLiteral } from '@tdnode/sql';
import { lookUp } from './functions.ts';
import { intervalValue } from './intervals.ts';
import { castTo, literal, refusal, requireText } from './nodes.ts';
import type { Scope } from './scope.ts';

/** The types of oids that are written as names. */
const OBJECT_TYPES: ReadonlySet<string> = new Set([
  'regclass',
  'regnamespace',
  'regrole',
  'regtype',
]);
const INTEGER = /^\s*[+-]?\d+\s*$/;
const NUMBER = /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?\s*$/i;
const TRUE = /^\s*(?:t|true|y|yes|on|1)\s*$/i;
const FALSE = /^\s*(?:f|false|n|no|off|0)\s*$/i;

/** Translates a cast to anything but an array. */
export function translateCast(cast: Cast, scope: Scope): Expression {
  const named = nativeType(cast.type) === 'nchar' ? objectName(cast.operand, scope) : undefined;
  if (cast.type === 'interval') {
    const text = intervalText(cast, scope);
    return text === null ? literal(null, cast) : intervalValue(text, cast);
  }
  return castOf(cast, named ?? scope.translate(cast.operand), scope);
}

/** The text of a cast to `interval`. */
export function intervalText({ operand }: Cast, scope: Scope): string | null {
  if (operand.kind === 'duration') return `${operand.amount}${operand.unit}`;
  if (operand.kind === 'cast' && operand.type === 'interval') return intervalText(operand, scope);
  return requireText(scope.translate(operand), 'a cast to interval');
}

/** Applies a cast to a translated value. */
export function castOf(cast: Cast, operand: Expression, scope: Scope): Expression {
  const type = nativeType(cast.type);
  const { length } = cast;
  if (OBJECT_TYPES.has(type)) return objectColumn('oid', type, operand, scope);
  if (type === 'regproc') return scope.expand("replace(_1, 'pg_catalog.', '')", [operand]);
  if (operand.kind === 'string' && !cast.isTry && !scope.session.hasPlaceholder?.(operand)) {
    if (!isValueOf(type, operand))
      throw refusal(`'${operand.value}' is not a valid ${cast.type} value`, operand);
    if (type === 'bool') return literal(TRUE.test(operand.value), cast);
    if (type === 'numeric' && INTEGER.test(operand.value)) return wholeNumber(operand);
  }
  if (type === 'numeric')
    return scope.expand(length === undefined ? '_1 + 0' : 'round(_1 + 0, _2)', [
      operand,
      literal(length ?? 0, cast),
    ]);
  if (operand.kind === 'string' && length === undefined) {
    if (type === 'nchar' || type === 'uuid') return operand;
    if (type === 'json') return scope.expand('to_json(_1)', [operand]);
  }
  return {
    ...cast,
    operand,
    type,
    length: type === 'timestamp' && length === 6 ? undefined : length,
  };
}

function wholeNumber({ value, start, end }: StringLiteral): Expression {
  const operand: Expression = {
    kind: 'number',
    form: 'integer',
    text: value.replaceAll(/\D/g, ''),
    start,
    end,
  };
  return value.includes('-') ? { kind: 'unary', op: '-', operand, start, end } : operand;
}

function isValueOf(type: string, { value }: StringLiteral): boolean {
  if (type === 'bool') return TRUE.test(value) || FALSE.test(value);
  if (/^(?:tiny|small|big)?int\b/.test(type)) return INTEGER.test(value);
  if (type === 'float' || type === 'double' || type === 'numeric') return NUMBER.test(value);
  if (type === 'timestamp' || type === 'date')
    return !Number.isNaN(parseTimestamp(value.trim(), 'ms', timeZone('UTC')));
  return true;
}

/**
 * The name that a cast such as `x::regclass` shows in a result or as text. Everywhere else it is an
 * oid. Undefined for any other expression.
 */
export function objectName(expression: Expression, scope: Scope): Expression | undefined {
  if (expression.kind !== 'cast' || !OBJECT_TYPES.has(expression.type)) return undefined;
  return objectColumn('name', expression.type, scope.translate(expression.operand), scope);
}

function objectColumn(
  column: 'oid' | 'name',
  type: string,
  key: Expression,
  scope: Scope,
): Expression {
  if (key.kind === 'null') return key;
  const { publicSchema } = scope.session;
  const text =
    key.kind === 'string' ? literal(objectKey(key.value, publicSchema), key) : castTo('nchar', key);
  return scope.expand(lookUp(column, `_${type}`, 'spelling'), [text]);
}

function objectKey(written: string, publicSchema = 'public'): string {
  const parts = identifiersOf(written);
  return (parts[0] === 'public' ? parts.with(0, publicSchema) : parts).join('.');
}

/** The parts of a name such as `Power."My table"`, as the catalog has them. */
export function identifiersOf(written: string): string[] {
  return Array.from(written.matchAll(/\s*"((?:[^"]|"")*)"\s*|[^."]+/g), ([bare, quoted]) =>
    quoted === undefined
      ? bare.trim().replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase())
      : quoted.replaceAll('""', '"'),
  );
}
