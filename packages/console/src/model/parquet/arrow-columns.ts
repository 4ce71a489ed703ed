/** The types and values of the Arrow columns that REST sends (docs/connect/rest.md). Pure. */
import { SqlType, type Precision } from '@tdnode/common';
import type { Cell, WrittenColumn } from '@tdnode/parquet';
import type { FlatTable } from './flat-table.ts';

/** The field slots and union tags of Arrow's format/Schema.fbs. */
const Field = { name: 0, typeTag: 2, type: 3 } as const;
const TypeTag = { int: 2, float: 3, binary: 4, utf8: 5, bool: 6, timestamp: 10 } as const;
const Int = { bits: 0, isSigned: 1 } as const;
/** The only slot that matters in the other types: a float's width, or a timestamp's unit. */
const KIND_SLOT = 0;
const SINGLE_FLOAT = 1;
const PRECISIONS: Readonly<Record<number, Precision>> = { 1: 'ms', 2: 'us', 3: 'ns' };

/** By bits: the unsigned type, then the signed one. */
const INTEGERS: Readonly<Record<number, readonly [SqlType, SqlType]>> = {
  8: [SqlType.UTINYINT, SqlType.TINYINT],
  16: [SqlType.USMALLINT, SqlType.SMALLINT],
  32: [SqlType.UINT, SqlType.INT],
  64: [SqlType.UBIGINT, SqlType.BIGINT],
};

function sqlTypeOf(tag: number, type: FlatTable): SqlType {
  switch (tag) {
    case TypeTag.int: {
      const [unsigned, signed] = INTEGERS[type.byte(Int.bits)]!;
      return type.byte(Int.isSigned) === 0 ? unsigned : signed;
    }
    case TypeTag.float:
      return type.byte(KIND_SLOT) === SINGLE_FLOAT ? SqlType.FLOAT : SqlType.DOUBLE;
    case TypeTag.binary:
      return SqlType.VARBINARY;
    case TypeTag.utf8:
      return SqlType.NCHAR;
    case TypeTag.bool:
      return SqlType.BOOL;
    case TypeTag.timestamp:
      return SqlType.TIMESTAMP;
    default:
      throw new Error(`the response has the unknown Arrow type ${tag}; reload the page`);
  }
}

/** The column that a field of the schema describes. */
export function columnOfField(field: FlatTable): WrittenColumn {
  const arrowType = field.table(Field.type);
  const type = sqlTypeOf(field.byte(Field.typeTag), arrowType);
  const precision = type === SqlType.TIMESTAMP ? PRECISIONS[arrowType.byte(KIND_SLOT)]! : 'ms';
  return { name: field.text(Field.name), type, precision };
}

function hasBit(bits: Uint8Array, row: number): boolean {
  return (bits[row >> 3]! & (1 << (row & 7))) !== 0;
}

/** Takes a column's buffers after the validity bitmap, and returns the reader of its values. */
function valueReader(type: SqlType, nextBuffer: () => ArrayBuffer): (row: number) => Cell {
  const buffer = nextBuffer();
  const from = (values: ArrayLike<number | bigint>) => (row: number) => values[row]!;
  switch (type) {
    case SqlType.BOOL: {
      const bits = new Uint8Array(buffer);
      return (row) => hasBit(bits, row);
    }
    case SqlType.TINYINT:
      return from(new Int8Array(buffer));
    case SqlType.SMALLINT:
      return from(new Int16Array(buffer));
    case SqlType.INT:
      return from(new Int32Array(buffer));
    case SqlType.BIGINT:
    case SqlType.TIMESTAMP:
      return from(new BigInt64Array(buffer));
    case SqlType.UTINYINT:
      return from(new Uint8Array(buffer));
    case SqlType.USMALLINT:
      return from(new Uint16Array(buffer));
    case SqlType.UINT:
      return from(new Uint32Array(buffer));
    case SqlType.UBIGINT:
      return from(new BigUint64Array(buffer));
    case SqlType.FLOAT:
      return from(new Float32Array(buffer));
    case SqlType.DOUBLE:
      return from(new Float64Array(buffer));
    case SqlType.BINARY:
    case SqlType.NCHAR:
    case SqlType.JSON:
    case SqlType.VARBINARY: {
      const offsets = new Int32Array(buffer);
      const bytes = new Uint8Array(nextBuffer());
      return (row) => bytes.subarray(offsets[row], offsets[row + 1]);
    }
  }
}

/** Reads a column of a record batch. `nextBuffer` returns the batch's buffers in their order. */
export function readCells(type: SqlType, rows: number, nextBuffer: () => ArrayBuffer): Cell[] {
  const validity = new Uint8Array(nextBuffer());
  const valueAt = valueReader(type, nextBuffer);
  // Arrow allows an empty bitmap for a column without NULL.
  const isValid = (row: number): boolean => validity.length === 0 || hasBit(validity, row);
  return Array.from({ length: rows }, (_, row) => (isValid(row) ? valueAt(row) : null));
}
