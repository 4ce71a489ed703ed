/** Translates casts. A string literal that is no value of the type is refused, as in PostgreSQL. */
import { nativeType, type Cast, type Expression, type StringLiteral } from '@tdnode/sql';
import { timeOfText } from '../types/times.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { OBJECT_TYPES, objectColumn, objectName } from './catalog-objects.ts';
import { intervalText, intervalValue } from './intervals.ts';
import { invalidInput, literal, literalText } from './nodes.ts';
import type { Scope } from './scope.ts';
import { asCondition, asNumber } from './untyped.ts';

const INTEGER_BITS = new Map(Object.entries({ tinyint: 8n, smallint: 16n, int: 32n, bigint: 64n }));

/** Translates a cast to anything but an array. */
export function translateCast(cast: Cast, scope: Scope): Expression {
  const named = nativeType(cast.type) === 'nchar' ? objectName(cast.operand, scope) : undefined;
  if (cast.type === 'interval') {
    const text = intervalText(cast, scope);
    return text === null ? literal(null, cast) : intervalValue(text, cast);
  }
  return castOf(cast, named ?? scope.translate(cast.operand), scope);
}

/** Applies a cast to a translated value. */
export function castOf(cast: Cast, written: Expression, scope: Scope): Expression {
  const type = nativeType(cast.type);
  const { length } = cast;
  if (OBJECT_TYPES.has(type)) return objectColumn('oid', type, written, scope);
  if (type === 'regproc') return scope.expand("replace(_1, 'pg_catalog.', '')", [written]);
  const isRead =
    written.kind === 'string' &&
    !cast.isTry &&
    !(isTime(type) && scope.session.hasPlaceholder?.(written));
  const operand = isRead ? valueOf(written, cast.type) : written;
  if (!cast.isTry) checkRange(operand, type);
  if (operand.kind === 'bool' && type === 'bool') return operand;
  if (type === 'numeric')
    return scope.expand(length === undefined ? '_1 + 0' : 'round(_1 + 0, _2)', [
      operand,
      literal(length ?? 0, cast),
    ]);
  if (operand.kind === 'string' && length === undefined) {
    if (type === 'nchar' || type === 'uuid') return literal(operand.value, cast);
    if (type === 'json') return scope.expand('to_json(_1)', [operand]);
  }
  return {
    ...cast,
    operand,
    type,
    length: type === 'timestamp' && length === 6 ? undefined : length,
  };
}

function isTime(type: string): boolean {
  return type === 'timestamp' || type === 'date';
}

/** Reads a string as PostgreSQL's type of this name does. */
function valueOf(string: StringLiteral, name: string): Expression {
  const type = nativeType(name);
  if (type === 'bool') return asCondition(string);
  if (type === 'float' || type === 'double' || type === 'numeric') return asNumber(string);
  if (isTime(type)) {
    const text = timeOfText(string.value, name as 'date' | 'timestamp' | 'timestamptz');
    if (text === undefined) throw invalidInput(string, name);
    return literal(text, string);
  }
  if (!INTEGER_BITS.has(type)) return string;
  if (!/^[+-]?\d+$/.test(string.value.trim())) throw invalidInput(string, type);
  return asNumber(string);
}

/** The cast of an integer literal that does not fit would be NULL. So would the smallest value of each type. */
function checkRange(value: Expression, type: string): void {
  const bits = INTEGER_BITS.get(type);
  const [text, digits] = (bits !== undefined && /^-?(\d+)$/.exec(literalText(value) ?? '')) || [];
  if (digits !== undefined && (digits.length > 40 || BigInt(digits) >= 2n ** (bits! - 1n)))
    throw new PostgresError(
      SqlState.numericValueOutOfRange,
      `${text} is out of range for ${type}`,
      { position: value.start },
    );
}
