/** Converts the raw values that a client has bound to placeholders into vectors and literals. */
import {
  SqlType,
  f64Vector,
  invalidOperation,
  isSqlType,
  isStringType,
  isWideType,
  typeName,
  vectorValue,
  stringText,
  unsupportedType,
  type Vector,
} from '@tdnode/common';
import type { BoundLiteral } from '@tdnode/sql';

/** TDengine 3's mark of an omitted value. Unlike NULL, it does not erase a stored one. */
export const NONE = 2;

/** The values bound to one placeholder, one per row, as the client sent them (little endian). */
export interface BoundColumn {
  readonly type: SqlType;
  readonly rows: number;
  /** One byte per row: 0 for a value, 1 for NULL, or `NONE`. */
  readonly nulls: Uint8Array;
  /**
   * For fixed-width types, one value per row, including NULL rows. For strings, concatenated UTF-8.
   */
  readonly data: Uint8Array;
  /** For strings: row `row` occupies the bytes `[ends[row - 1], ends[row])`. */
  readonly ends?: Uint32Array;
}

/** The values that one `exec` writes into one table, or the parameters of a query. */
export interface BoundTable {
  /** Undefined if the statement itself names the table. */
  readonly name: string | undefined;
  /** One row each. */
  readonly tags: readonly BoundColumn[];
  readonly columns: readonly BoundColumn[];
}

/** Validates a type code. Throws TaosError 512 if the type is not supported. */
export function boundType(type: number): SqlType {
  if (isSqlType(type)) return type;
  throw invalidOperation(
    'invalid type',
    `values of type ${type} cannot be bound: ${unsupportedType(type) ?? 'the type is not supported'}`,
  );
}

/** Reads a value as a number, which is exact up to 2⁵³. Use `bigValueAt` beyond that. */
function numberAt(view: DataView, type: SqlType, row: number): number {
  switch (type) {
    case SqlType.BOOL:
      return view.getUint8(row) === 0 ? 0 : 1;
    case SqlType.TINYINT:
      return view.getInt8(row);
    case SqlType.UTINYINT:
      return view.getUint8(row);
    case SqlType.SMALLINT:
      return view.getInt16(row * 2, true);
    case SqlType.USMALLINT:
      return view.getUint16(row * 2, true);
    case SqlType.INT:
      return view.getInt32(row * 4, true);
    case SqlType.UINT:
      return view.getUint32(row * 4, true);
    case SqlType.FLOAT:
      return view.getFloat32(row * 4, true);
    case SqlType.DOUBLE:
      return view.getFloat64(row * 8, true);
    case SqlType.UBIGINT:
      return view.getUint32(row * 8 + 4, true) * 2 ** 32 + view.getUint32(row * 8, true);
    case SqlType.BIGINT:
    case SqlType.BINARY:
    case SqlType.TIMESTAMP:
    case SqlType.NCHAR:
    case SqlType.JSON:
    case SqlType.VARBINARY:
      return view.getInt32(row * 8 + 4, true) * 2 ** 32 + view.getUint32(row * 8, true);
  }
}

/** Reads a 64-bit value exactly. */
function bigValueAt(view: DataView, type: SqlType, row: number): bigint {
  return type === SqlType.UBIGINT
    ? view.getBigUint64(row * 8, true)
    : view.getBigInt64(row * 8, true);
}

function viewOf({ data }: BoundColumn): DataView {
  return new DataView(data.buffer, data.byteOffset, data.byteLength);
}

/**
 * Converts a bound column to a vector. Throws TaosError 512 for a 64-bit value that vectors reserve
 * for NULL.
 */
export function vectorOf(column: BoundColumn): Vector {
  const { type, rows, nulls, data, ends } = column;
  if (isStringType(type)) {
    const offsets = new Uint32Array(rows + 1);
    offsets.set(ends!, 1);
    const bitmap = new Uint8Array((rows + 7) >> 3);
    for (let row = 0; row < rows; row++) if (nulls[row] !== 0) bitmap[row >> 3]! |= 1 << (row & 7);
    return { kind: 'str', offsets, bytes: data, nulls: bitmap, nullCount: -1 };
  }
  const view = viewOf(column);
  const numbers = new Float64Array(rows);
  let isExact = true;
  for (let row = 0; row < rows; row++) {
    numbers[row] = nulls[row] !== 0 ? NaN : numberAt(view, type, row);
    if (Math.abs(numbers[row]!) > Number.MAX_SAFE_INTEGER) isExact = false;
  }
  return isExact || !isWideType(type) ? f64Vector(numbers) : wideVector(column);
}

function wideVector({ type, rows, nulls, data }: BoundColumn): Vector {
  const unsigned = type === SqlType.UBIGINT;
  const reserved = unsigned ? -1n : -(2n ** 63n);
  const values = new BigInt64Array(new Uint8Array(data).buffer, 0, rows);
  for (let row = values.indexOf(reserved); row >= 0; row = values.indexOf(reserved, row + 1))
    if (nulls[row] === 0)
      throw invalidOperation(
        'invalid value',
        `row ${row + 1}: ${unsigned ? 2n ** 64n - 1n : reserved} is outside the range of ${typeName(type)}`,
      );
  for (let row = 0; row < rows; row++) if (nulls[row] !== 0) values[row] = reserved;
  return { kind: 'i64', data: values, unsigned, nullCount: -1 };
}

/** Returns the first value, for use as a tag. Throws TaosError 512 if there is none. */
export function tagValueOf(column: BoundColumn): ReturnType<typeof vectorValue> {
  if (column.rows === 0)
    throw invalidOperation('invalid parameters', 'a tag is bound without a value');
  return vectorValue(vectorOf(column), 0);
}

/**
 * Returns one value as an SQL literal. Throws TaosError 512 for NaN and infinity, which have none.
 */
export function literalAt(column: BoundColumn, row: number): BoundLiteral {
  const { type, nulls, data, ends } = column;
  if (nulls[row] !== 0) return { form: 'null', text: 'null' };
  if (isStringType(type)) {
    const bytes = data.subarray(row === 0 ? 0 : ends![row - 1], ends![row]);
    // Bound JSON has not been validated yet.
    return {
      form: 'string',
      text: stringText(bytes, type === SqlType.JSON ? SqlType.NCHAR : type),
    };
  }
  const view = viewOf(column);
  const value = numberAt(view, type, row);
  if (type === SqlType.BOOL) return { form: 'bool', text: String(value === 1) };
  if (type !== SqlType.FLOAT && type !== SqlType.DOUBLE) {
    const text = Number.isSafeInteger(value) ? value : bigValueAt(view, type, row);
    return { form: 'integer', text: String(text) };
  }
  if (Number.isFinite(value)) return { form: 'float', text: String(value) };
  throw invalidOperation('invalid value', `${typeName(type)} ${value} cannot be bound`);
}
