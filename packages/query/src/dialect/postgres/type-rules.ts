/** PostgreSQL's view of types: their categories, and the one to which several values are converted. */
import {
  SqlType,
  invalidOperation,
  isTextType,
  postgresTypeOf,
  type TaosError,
} from '@tdnode/common';
import { isIntegral, isNumeric } from '../../functions/types.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import {
  BIGINT,
  DATE,
  DOUBLE,
  INT,
  LOCAL_TIMESTAMP,
  NUMERIC,
  TIMESTAMP,
  UBIGINT,
  isNullLiteral,
  typeOf,
} from '../../scalar/value-types.ts';

/** The types of one category convert to each other without a cast. `open`: NULL or a string literal. */
export type Category =
  | 'open'
  | 'number'
  | 'text'
  | 'bool'
  | 'datetime'
  | 'time'
  | 'interval'
  | 'bytes'
  | 'json';

/** The binder works out the width. */
export const TEXT: ValueType = { type: SqlType.NCHAR, bytes: 1 };
export const WHOLE_NUMERIC: ValueType = { ...BIGINT, logical: 'numeric' };
export const SMALLINT: ValueType = { type: SqlType.SMALLINT, bytes: 2 };
export const FLOAT: ValueType = { type: SqlType.FLOAT, bytes: 4 };
export const OID: ValueType = { ...BIGINT, logical: 'oid' };

export function categoryOf(value: ValueType): Category {
  const { type, logical } = value;
  if (logical === 'unknown' || isNullLiteral(value)) return 'open';
  if (logical === 'time' || logical === 'interval') return logical;
  if (isNumeric(type)) return 'number';
  if (isTextType(type)) return 'text';
  if (type === SqlType.TIMESTAMP) return 'datetime';
  if (type === SqlType.BOOL) return 'bool';
  return type === SqlType.JSON ? 'json' : 'bytes';
}

export function isOpen(value: ValueType): boolean {
  return categoryOf(value) === 'open';
}

/** Whether it is PostgreSQL's `numeric`, as which clients also see a BIGINT UNSIGNED. */
export function isDecimal({ type, logical }: ValueType): boolean {
  return logical === 'numeric' || type === SqlType.UBIGINT;
}

/** Whether it is a number that is held as an integer. */
export function isWhole(value: ValueType): boolean {
  return categoryOf(value) === 'number' && isIntegral(value.type);
}

/** Whether it has the type in which TDnode's own functions return a duration. */
export function mayBeTicks({ type, logical }: ValueType): boolean {
  return type === SqlType.BIGINT && logical === undefined;
}

/** The type to which all of these convert; undefined if their categories differ. None may be open. */
export function widestType(values: readonly ValueType[]): ValueType | undefined {
  const category = categoryOf(values[0]!);
  if (values.some((value) => categoryOf(value) !== category)) return undefined;
  if (category === 'number') return widestNumber(values);
  if (category !== 'datetime') return typeOf(values[0]!);
  return [TIMESTAMP, LOCAL_TIMESTAMP, DATE].find(({ logical }) =>
    values.some((value) => value.logical === logical),
  );
}

function widestNumber(values: readonly ValueType[]): ValueType {
  const has = (type: SqlType): boolean =>
    values.some((value) => value.type === type && value.logical === undefined);
  if (has(SqlType.DOUBLE)) return DOUBLE;
  if (has(SqlType.FLOAT)) return FLOAT;
  if (!values.every(isWhole)) return NUMERIC;
  if (values.some(({ type }) => type === SqlType.UBIGINT)) return UBIGINT;
  if (values.some(isDecimal)) return WHOLE_NUMERIC;
  if (values.some(({ logical }) => logical === 'oid')) return OID;
  const bytes = Math.max(...values.map(({ type }) => postgresTypeOf(type).length));
  return [SMALLINT, INT, BIGINT].find((type) => type.bytes === bytes)!;
}

/** PostgreSQL's name of a type, for messages. */
export function nameOfType(value: ValueType): string {
  return isOpen(value) ? 'unknown' : (value.logical ?? postgresTypeOf(value.type).sqlName);
}

/** The error for operands that an operator does not take. */
export function noOperator(op: string, left: ValueType | undefined, right: ValueType): TaosError {
  const written = `${left === undefined ? '' : `${nameOfType(left)} `}${op} ${nameOfType(right)}`;
  return invalidOperation(
    'not support column types',
    `there is no operator ${written}; add a cast`,
  );
}
