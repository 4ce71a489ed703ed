/** Gives casts the type names that the binder reads, and looks up those to types such as `regclass`. */
import {
  durationOfInterval,
  inferFromCast,
  nativeType,
  type Cast,
  type Expression,
} from '@tdnode/sql';
import { OBJECT_TYPES, asOid, functionName, objectColumn, objectName } from './catalog-objects.ts';
import { literal } from './nodes.ts';
import type { Scope } from './scope.ts';

const MICROSECOND_DIGITS = 6;

/** Translates a cast to anything but an array. */
export function translateCast(written: Cast, scope: Scope): Expression {
  const { sentAs } = written;
  const cast = sentAs === undefined ? written : { ...written, type: sentAs };
  const named = nativeType(cast.type) === 'nchar' ? objectName(cast.operand, scope) : undefined;
  return castOf(cast, named ?? scope.translate(cast.operand), scope);
}

/** Applies a cast to a translated value. */
export function castOf(cast: Cast, operand: Expression, scope: Scope): Expression {
  const type = nativeType(cast.type);
  const { start, end } = cast;
  const isCharacter = /^char(?:acter)?$/.test(cast.type);
  const length = cast.length ?? (isCharacter ? 1 : undefined);
  if (operand.kind === 'parameter') {
    const types = scope.session.parameterTypes!;
    inferFromCast({ ...cast, operand }, types);
    // Like the strings below.
    if (type === 'json') return scope.expand('to_json(_1)', [operand]);
    const isText = type === 'nchar' && nativeType(types.get(operand) ?? 'text') === type;
    if (isText || type === 'uuid') return operand;
  }
  if (OBJECT_TYPES.has(type)) return objectColumn('oid', type, operand, scope);
  if (type === 'regproc') return functionName(operand, scope);
  if (cast.type === 'oid') return { ...cast, operand: asOid(operand, scope) };
  if (operand.kind === 'bool' && type === 'bool') return operand;
  if (operand.kind === 'string' && length === undefined) {
    if (type === 'nchar' || type === 'uuid') return literal(operand.value, cast);
    if (type === 'json') return scope.expand('to_json(_1)', [operand]);
    // TDnode's own functions and the plan cache read durations.
    const duration = type === 'interval' ? durationOfInterval(operand.value) : undefined;
    if (duration !== undefined) return { kind: 'duration', ...duration, start, end };
  }
  // The blanks that would pad it mean nothing in a comparison.
  if (isCharacter) return scope.expand('rtrim(_1)', [{ ...cast, operand, type, length }]);
  if (type !== 'timestamp') return { ...cast, operand, type, length };
  return { ...cast, operand, length: length === MICROSECOND_DIGITS ? undefined : length };
}
