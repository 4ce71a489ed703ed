/**
 * The SQL types and their numbers, as the `column_meta` of a REST response prints them. In an array
 * of a type's own width, NULL is a reserved value (docs/internals/decisions/0002-three-vectors.md):
 * the minimum of signed integers and TIMESTAMP, the maximum of unsigned ones, 2 for BOOL, and NaN
 * for FLOAT and DOUBLE. The string types have a null bitmap instead.
 */
export const SqlType = {
  BOOL: 1,
  TINYINT: 2,
  SMALLINT: 3,
  INT: 4,
  BIGINT: 5,
  FLOAT: 6,
  DOUBLE: 7,
  BINARY: 8,
  TIMESTAMP: 9,
  NCHAR: 10,
  UTINYINT: 11,
  USMALLINT: 12,
  UINT: 13,
  UBIGINT: 14,
  JSON: 15,
  VARBINARY: 16,
} as const;
/** The number of a type. */
export type SqlType = (typeof SqlType)[keyof typeof SqlType];

/** NULL of BOOL. */
export const NULL_BOOL = 2;
/** NULL of TINYINT. */
export const NULL_TINYINT = -128;
/** NULL of SMALLINT. */
export const NULL_SMALLINT = -32768;
/** NULL of INT. */
export const NULL_INT = -2147483648;
/** NULL of TINYINT UNSIGNED. */
export const NULL_UTINYINT = 255;
/** NULL of SMALLINT UNSIGNED. */
export const NULL_USMALLINT = 65535;
/** NULL of INT UNSIGNED. */
export const NULL_UINT = 4294967295;
/** NULL of BIGINT and TIMESTAMP. */
export const NULL_BIGINT = -(2n ** 63n);
/** NULL of BIGINT UNSIGNED. */
export const NULL_UBIGINT = 2n ** 64n - 1n;

/**
 * The kinds of values that types hold. `string` is text, `bytes` is not, and `json` is canonical
 * JSON text (json-tag.ts).
 */
export type TypeFamily =
  | 'bool'
  | 'signed'
  | 'unsigned'
  | 'float'
  | 'string'
  | 'bytes'
  | 'json'
  | 'timestamp';

/** Everything that code outside the codecs needs to know about a type. */
export interface TypeInfo {
  /** As `describe` prints it. */
  readonly name: string;
  readonly family: TypeFamily;
  /** Bytes of a value in files and memory; 0 where lengths vary. */
  readonly width: 0 | 1 | 2 | 4 | 8;
  /**
   * The number that represents NULL in a typed array of this type's values. For 64-bit integers it
   * is NaN, because such arrays hold them as doubles. It has no meaning for string types.
   */
  readonly nullNumber: number;
  /**
   * The least and greatest value of an integer, BOOL or TIMESTAMP type. Types of 64 bits lack the
   * value that is reserved for NULL. The narrower ones have it; see `isExtreme`.
   */
  readonly range: readonly [min: bigint, max: bigint] | undefined;
}

function signed(name: string, width: 1 | 2 | 4 | 8, nullNumber: number): TypeInfo {
  const max = 2n ** BigInt(width * 8 - 1) - 1n;
  const min = width === 8 ? -max : -max - 1n;
  return { name, family: 'signed', width, nullNumber, range: [min, max] };
}

function unsigned(name: string, width: 1 | 2 | 4 | 8, nullNumber: number): TypeInfo {
  const allOnes = 2n ** BigInt(width * 8) - 1n;
  const max = width === 8 ? allOnes - 1n : allOnes;
  return { name, family: 'unsigned', width, nullNumber, range: [0n, max] };
}

function float(name: string, width: 4 | 8): TypeInfo {
  return { name, family: 'float', width, nullNumber: NaN, range: undefined };
}

function string(name: string): TypeInfo {
  return { name, family: 'string', width: 0, nullNumber: 0, range: undefined };
}

/** The descriptor of every type. */
export const sqlTypes: { readonly [T in SqlType]: TypeInfo } = {
  [SqlType.BOOL]: {
    name: 'BOOL',
    family: 'bool',
    width: 1,
    nullNumber: NULL_BOOL,
    range: [0n, 1n],
  },
  [SqlType.TINYINT]: signed('TINYINT', 1, NULL_TINYINT),
  [SqlType.SMALLINT]: signed('SMALLINT', 2, NULL_SMALLINT),
  [SqlType.INT]: signed('INT', 4, NULL_INT),
  [SqlType.BIGINT]: signed('BIGINT', 8, NaN),
  [SqlType.FLOAT]: float('FLOAT', 4),
  [SqlType.DOUBLE]: float('DOUBLE', 8),
  [SqlType.BINARY]: string('BINARY'),
  [SqlType.TIMESTAMP]: { ...signed('TIMESTAMP', 8, NaN), family: 'timestamp' },
  [SqlType.NCHAR]: string('NCHAR'),
  [SqlType.UTINYINT]: unsigned('TINYINT UNSIGNED', 1, NULL_UTINYINT),
  [SqlType.USMALLINT]: unsigned('SMALLINT UNSIGNED', 2, NULL_USMALLINT),
  [SqlType.UINT]: unsigned('INT UNSIGNED', 4, NULL_UINT),
  [SqlType.UBIGINT]: unsigned('BIGINT UNSIGNED', 8, NaN),
  [SqlType.JSON]: { ...string('JSON'), family: 'json' },
  [SqlType.VARBINARY]: { ...string('VARBINARY'), family: 'bytes' },
};

/** Whether an untrusted number is a valid type. */
export function isSqlType(type: number): type is SqlType {
  return Object.hasOwn(sqlTypes, type);
}

/** The name of a type as `describe` prints it. */
export function typeName(type: SqlType): string {
  return sqlTypes[type].name;
}

/** Bytes of a value in files and memory; 0 where lengths vary. */
export function typeWidth(type: SqlType): 0 | 1 | 2 | 4 | 8 {
  return sqlTypes[type].width;
}

/** Whether values are byte strings of varying length: text, VARBINARY or JSON. */
export function isStringType(type: SqlType): boolean {
  return sqlTypes[type].width === 0;
}

/** Whether values are text: BINARY or NCHAR. */
export function isTextType(type: SqlType): boolean {
  return sqlTypes[type].family === 'string';
}

/** Whether a definition gives a length, as in `binary(8)`. */
export function hasLength(type: SqlType): boolean {
  return isStringType(type) && type !== SqlType.JSON;
}

/** A type as a definition spells it: `INT`, `BINARY(8)`. */
export function declaredType({
  type,
  bytes,
}: {
  readonly type: SqlType;
  readonly bytes: number;
}): string {
  return hasLength(type) ? `${typeName(type)}(${bytes})` : typeName(type);
}

/** Whether values are floating point numbers. */
export function isFloatType(type: SqlType): boolean {
  return sqlTypes[type].family === 'float';
}

/** Whether values are unsigned integers. */
export function isUnsignedType(type: SqlType): boolean {
  return sqlTypes[type].family === 'unsigned';
}

/** Whether this is a 64-bit integer type or TIMESTAMP, whose values may be outside ±2⁵³. */
export function isWideType(type: SqlType): boolean {
  const { width, family } = sqlTypes[type];
  return width === 8 && family !== 'float';
}

/**
 * Whether a value is the *extreme* of an integer type of up to 32 bits, such as -128 or 255. An
 * array of the type's own width would read it as NULL, so a write that has one sends doubles.
 */
export function isExtreme(type: SqlType, value: unknown): boolean {
  const { family, nullNumber } = sqlTypes[type];
  return value === nullNumber && (family === 'signed' || family === 'unsigned');
}

/** Whether values are integers or floating point numbers. BOOL and TIMESTAMP are neither. */
export function isNumberType(type: SqlType): boolean {
  const { family } = sqlTypes[type];
  return family === 'signed' || family === 'unsigned' || family === 'float';
}

/** Whether `from` has 64-bit integers and `to` is DOUBLE, which holds those within ±2⁵³ exactly. */
export function widensIfValuesFit(from: SqlType, to: SqlType): boolean {
  return to === SqlType.DOUBLE && isNumberType(from) && isWideType(from);
}

/** Whether `modify column` can give a column of type `from` the type `to`. */
export function mayWiden(from: SqlType, to: SqlType): boolean {
  return widensExactly(from, to) || widensIfValuesFit(from, to);
}

/** Whether both are number types, and `to` is another one that holds every value of `from` exactly. */
export function widensExactly(from: SqlType, to: SqlType): boolean {
  if (!isNumberType(from) || !isNumberType(to)) return false;
  // More bytes are also enough for FLOAT and DOUBLE, whose 24 and 53 bits exceed half their width.
  if (typeWidth(to) <= typeWidth(from)) return false;
  if (isFloatType(from)) return isFloatType(to);
  return isUnsignedType(from) || !isUnsignedType(to);
}
