/** The values that a client has bound to one `?`, a value a row, as the bytes that it sent. Pure. */
import { SqlType, invalidOperation, isStringType, typeName } from '@tdnode/common';
import type { Literal } from '@tdnode/sql';

/** Values as sent, little endian. */
export interface BoundColumn {
  readonly type: SqlType;
  readonly rows: number;
  /** One byte a row; 1: NULL. */
  readonly nulls: Uint8Array;
  /** Fixed width: a value a row, NULLs too. Strings: UTF-8. */
  readonly data: Uint8Array;
  /** Of strings: the bytes of each are `[ends[row - 1], ends[row])`. */
  readonly ends?: Uint32Array;
}

/** What one `exec` writes into one table, or, of a query, its parameters. */
export interface BoundTable {
  /** undefined: the statement names it. */
  readonly name: string | undefined;
  /** One row each. */
  readonly tags: readonly BoundColumn[];
  readonly columns: readonly BoundColumn[];
}

const numbers: ReadonlySet<number> = new Set(Object.values(SqlType));

/** The type of that number; throws 512 for those that only TDengine 3 has. */
export function boundType(type: number): SqlType {
  if (numbers.has(type)) return type as SqlType;
  throw invalidOperation(
    'invalid type',
    `values of type ${type} cannot be bound: the type is not supported`,
  );
}

/** Reads the numbers of a column: exact up to 2⁵³, the others by `bigValueAt`. */
export function numberAt(view: DataView, type: SqlType, row: number): number {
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
    default:
      return view.getInt32(row * 8 + 4, true) * 2 ** 32 + view.getUint32(row * 8, true);
  }
}

/** A 64-bit value that a double would round. */
export function bigValueAt(view: DataView, type: SqlType, row: number): bigint {
  return type === SqlType.UBIGINT
    ? view.getBigUint64(row * 8, true)
    : view.getBigInt64(row * 8, true);
}

/** A view of the column's values. */
export function viewOf({ data }: BoundColumn): DataView {
  return new DataView(data.buffer, data.byteOffset, data.byteLength);
}

/** One value as it would stand in a statement; throws 512 where it can stand in none. */
export function literalAt(column: BoundColumn, row: number): Pick<Literal, 'form' | 'text'> {
  const { type, nulls, data, ends } = column;
  if (nulls[row] === 1) return { form: 'null', text: 'null' };
  if (isStringType(type)) {
    const text = Buffer.from(data.subarray(row === 0 ? 0 : ends![row - 1], ends![row])).toString();
    return { form: 'string', text };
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
