/**
 * Rows as TDengine 3's connectors read them over WebSocket, little endian:
 *
 *   i32 1   i32 length   i32 rows   i32 columns   u32 0x80000000   u64 0
 *   columns × { i8 type, i32 bytes }   columns × i32 length of the data
 *   a column of fixed width: bits (high bit first, 1 = NULL), values;   of texts: i32 offsets (-1 = NULL), { u16 length, bytes }
 *   u8 0
 *
 * NCHAR is UTF-32, JSON is UTF-8 text; times are ticks of the result's precision. Pure.
 */
import {
  SqlType,
  isNullString,
  ticksOfStored,
  typeWidth,
  vectorValue,
  isStringType,
  type Batch,
  type StrVector,
  type Vector,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/rpc';

const HEAD_BYTES = 28;
const FLAGS = 0x80000000;

/** One batch as a block. */
export function rawBlockOf({ rows, columns }: Batch, heads: readonly ResultColumn[]): Uint8Array {
  const data = heads.map(({ type }, i) => {
    const vector = columns[i]!;
    return vector.kind === 'str' ? texts(vector, rows, type) : numbers(vector, rows, type);
  });
  const headBytes = HEAD_BYTES + heads.length * 9;
  const length = data.reduce(
    (sum, column) => sum + column.head.length + column.body.length,
    headBytes + 1,
  );
  const block = new Uint8Array(length);
  const view = new DataView(block.buffer);
  view.setInt32(0, 1, true);
  view.setInt32(4, length, true);
  view.setInt32(8, rows, true);
  view.setInt32(12, heads.length, true);
  view.setUint32(16, FLAGS, true);
  heads.forEach((head, i) => {
    view.setInt8(HEAD_BYTES + i * 5, head.type);
    view.setInt32(HEAD_BYTES + i * 5 + 1, widthOf(head), true);
    view.setInt32(HEAD_BYTES + heads.length * 5 + i * 4, data[i]!.body.length, true);
  });
  let at = headBytes;
  for (const { head, body } of data) {
    block.set(head, at);
    block.set(body, at + head.length);
    at += head.length + body.length;
  }
  return block;
}

/** A block's number of rows, and the bytes of each column's data. */
export function sizesOf(block: Uint8Array): { readonly rows: number; readonly lengths: number[] } {
  const view = new DataView(block.buffer, block.byteOffset, block.length);
  const columns = view.getInt32(12, true);
  const lengths = Array.from({ length: columns }, (_, i) =>
    view.getInt32(HEAD_BYTES + columns * 5 + i * 4, true),
  );
  return { rows: view.getInt32(8, true), lengths };
}

/** Bytes of a value as connectors step over it: texts with their length, NCHAR in UTF-32. */
export function widthOf({ type, bytes }: ResultColumn): number {
  if (type === SqlType.NCHAR) return bytes * 4 + 2;
  return isStringType(type) ? bytes + 2 : typeWidth(type);
}

interface ColumnBytes {
  readonly head: Uint8Array;
  readonly body: Uint8Array;
}

function numbers(vector: Vector, rows: number, type: SqlType): ColumnBytes {
  const width = typeWidth(type);
  const nulls = new Uint8Array((rows + 7) >> 3);
  const body = new Uint8Array(rows * width);
  const view = new DataView(body.buffer);
  for (let row = 0; row < rows; row++) {
    const value = vectorValue(vector, row);
    if (value === null || value instanceof Uint8Array) nulls[row >> 3]! |= 0x80 >> (row & 7);
    else setNumber(view, row * width, type, value);
  }
  return { head: nulls, body };
}

function setNumber(view: DataView, at: number, type: SqlType, value: number | bigint): void {
  switch (type) {
    case SqlType.FLOAT:
      return view.setFloat32(at, Number(value), true);
    case SqlType.DOUBLE:
      return view.setFloat64(at, Number(value), true);
    case SqlType.TIMESTAMP:
      return view.setBigInt64(at, typeof value === 'bigint' ? value : ticksOfStored(value), true);
    case SqlType.BIGINT:
    case SqlType.UBIGINT:
      return view.setBigInt64(at, BigInt.asIntN(64, BigInt(value)), true);
    case SqlType.INT:
    case SqlType.UINT:
      return view.setInt32(at, Number(value), true);
    case SqlType.SMALLINT:
    case SqlType.USMALLINT:
      return view.setInt16(at, Number(value), true);
    default:
      return view.setInt8(at, Number(value));
  }
}

function texts(vector: StrVector, rows: number, type: SqlType): ColumnBytes {
  const head = new Uint8Array(rows * 4);
  const offsets = new DataView(head.buffer);
  const parts: Uint8Array[] = [];
  let end = 0;
  for (let row = 0; row < rows; row++) {
    if (isNullString(vector, row)) {
      offsets.setInt32(row * 4, -1, true);
      continue;
    }
    offsets.setInt32(row * 4, end, true);
    const utf8 = vector.bytes.subarray(vector.offsets[row], vector.offsets[row + 1]);
    const value = type === SqlType.NCHAR ? utf32(utf8) : utf8;
    parts.push(Uint8Array.of(value.length & 0xff, value.length >> 8), value);
    end += value.length + 2;
  }
  return { head, body: Buffer.concat(parts, end) };
}

function utf32(utf8: Uint8Array): Uint8Array {
  const points = Array.from(Buffer.from(utf8).toString(), (character) => character.codePointAt(0)!);
  const bytes = new Uint8Array(points.length * 4);
  const view = new DataView(bytes.buffer);
  points.forEach((point, i) => view.setUint32(i * 4, point, true));
  return bytes;
}
