/** Classes of argument types, and the types of results. */
import { isFloatType, isUnsignedType, SqlType, isTextType } from '@tdnode/common';
import { isIntegral, isNumeric } from '../functions/types.ts';
import { INTERVAL_BYTES } from '../types/interval.ts';
import type { ArgumentType, ValueType } from './scalar-function.ts';

export const DOUBLE: ValueType = { type: SqlType.DOUBLE, bytes: 8 };
export const BIGINT: ValueType = { type: SqlType.BIGINT, bytes: 8 };
export const UBIGINT: ValueType = { type: SqlType.UBIGINT, bytes: 8 };
export const BOOL: ValueType = { type: SqlType.BOOL, bytes: 1 };
export const TIMESTAMP: ValueType = { type: SqlType.TIMESTAMP, bytes: 8 };
export const INT: ValueType = { type: SqlType.INT, bytes: 4 };
export const NUMERIC: ValueType = { ...DOUBLE, logical: 'numeric' };
export const DATE: ValueType = { ...TIMESTAMP, logical: 'date' };
export const LOCAL_TIMESTAMP: ValueType = { ...TIMESTAMP, logical: 'timestamp' };
export const TIME: ValueType = { ...BIGINT, logical: 'time' };
export const INTERVAL: ValueType = {
  type: SqlType.VARBINARY,
  bytes: INTERVAL_BYTES,
  logical: 'interval',
};
/** The type of the literal NULL, which is compatible with every type. */
export const NULL: ValueType = { type: SqlType.BOOL, bytes: 0 };

export function isNullLiteral({ bytes, type }: ValueType): boolean {
  return bytes === 0 && type === SqlType.BOOL;
}

export function isNumber(value: ValueType): boolean {
  return isNumeric(value.type) || isNullLiteral(value);
}

export function isInteger(value: ValueType): boolean {
  return isIntegral(value.type) || isNullLiteral(value);
}

/** Whether all are unsigned. Beside a BIGINT UNSIGNED, an integer literal that is not negative counts as unsigned. */
export function areUnsigned(args: readonly ArgumentType[]): boolean {
  const hasWide = args.some(({ type }) => type === SqlType.UBIGINT);
  return args.every(
    ({ type, value }) =>
      isUnsignedType(type) || (hasWide && isIntegral(type) && Number(value ?? -1) >= 0),
  );
}

/** The type of an argument without its literal value, which must not leak into the result type. */
export function typeOf({ type, bytes, logical }: ValueType): ValueType {
  return logical === undefined || logical === 'unknown'
    ? { type, bytes }
    : { type, bytes, logical };
}

/** Whether it is a date, time or interval, whose storage type alone would give its values another meaning. */
export function isTemporal({ logical }: Pick<ValueType, 'logical'>): boolean {
  return (
    logical === 'date' || logical === 'timestamp' || logical === 'time' || logical === 'interval'
  );
}

export function isText(value: ValueType): boolean {
  return isTextType(value.type) || isNullLiteral(value);
}

export function isTime(value: ValueType): boolean {
  return value.type === SqlType.TIMESTAMP || isNullLiteral(value);
}

export function isBool(value: ValueType): boolean {
  return value.type === SqlType.BOOL;
}

/** The type that can represent the values of all of these; undefined if there is none. */
export function commonType(values: readonly ArgumentType[]): ValueType | undefined {
  const known = values.filter((value) => !isNullLiteral(value));
  const [first, ...more] = known;
  if (first === undefined) return NULL;
  const bytes = Math.max(...known.map((value) => value.bytes));
  const isOneLogical = more.every((value) => value.logical === first.logical);
  if (!isOneLogical && known.some(isTemporal)) return undefined;
  if (more.every((value) => value.type === first.type))
    return typeOf({ type: first.type, bytes, logical: isOneLogical ? first.logical : undefined });
  if (known.every(isText)) return { type: SqlType.NCHAR, bytes };
  if (!known.every((value) => isNumber(value) || isBool(value))) return undefined;
  const hasWide = known.some(({ type }) => type === SqlType.UBIGINT);
  if (hasWide && areUnsigned(known.filter((value) => !isBool(value)))) return UBIGINT;
  return known.some((value) => isFloatType(value.type)) || hasWide ? DOUBLE : BIGINT;
}

/** Whether these are integers that only a DOUBLE can hold all of: BIGINT UNSIGNED and signed ones. */
export function areMixedIntegers(values: readonly ArgumentType[]): boolean {
  return (
    !values.some(({ type }) => isFloatType(type)) && commonType(values)?.type === SqlType.DOUBLE
  );
}
