/**
 * The subset of Arrow's IPC metadata (format/Schema.fbs and Message.fbs, version 5) needed for flat
 * tables of numbers, timestamps and strings. The numeric literals are the field slots and union
 * tags of those schemas.
 */
import { type SqlType, sqlTypes, type Precision } from '@tdnode/common';
import { Builder } from 'flatbuffers';

/** A field of the Arrow schema. */
export interface ArrowColumn {
  readonly name: string;
  readonly type: SqlType;
  /** Used for TIMESTAMP columns only. */
  readonly precision: Precision;
}

const VERSION_5 = 4;
const Header = { schema: 1, recordBatch: 3 } as const;
const TypeTag = { int: 2, float: 3, binary: 4, utf8: 5, bool: 6, timestamp: 10 } as const;
const units: { readonly [P in Precision]: number } = { ms: 1, us: 2, ns: 3 };

/** Encodes the schema message that starts a stream. */
export function schemaMessage(columns: readonly ArrowColumn[]): Uint8Array {
  const builder = new Builder(1024);
  const fields = columns.map((column) => field(builder, column));
  const list = offsets(builder, fields);
  builder.startObject(4);
  builder.addFieldOffset(1, list, 0);
  const schema = builder.endObject();
  return message(builder, Header.schema, schema, 0);
}

/** The layout of a record batch's body. Buffer lengths exclude padding. */
export interface BatchLayout {
  readonly rows: number;
  /** One per column. */
  readonly nullCounts: readonly number[];
  readonly buffers: readonly { readonly offset: number; readonly length: number }[];
  readonly bodyBytes: number;
}

/** Encodes the metadata that precedes a record batch's body. */
export function batchMessage({ rows, nullCounts, buffers, bodyBytes }: BatchLayout): Uint8Array {
  const builder = new Builder(1024);
  const bufferList = pairs(
    builder,
    buffers.map(({ offset, length }) => [offset, length]),
  );
  const nodes = pairs(
    builder,
    nullCounts.map((nulls) => [rows, nulls]),
  );
  builder.startObject(4);
  builder.addFieldInt64(0, BigInt(rows), 0n);
  builder.addFieldOffset(1, nodes, 0);
  builder.addFieldOffset(2, bufferList, 0);
  const batch = builder.endObject();
  return message(builder, Header.recordBatch, batch, bodyBytes);
}

/**
 * Frames a message: `u32 0xffffffff`, `i32` length, the flatbuffer, and zero padding to a multiple
 * of 8.
 */
function message(builder: Builder, tag: number, header: number, bodyBytes: number): Uint8Array {
  builder.startObject(5);
  builder.addFieldInt16(0, VERSION_5, 0);
  builder.addFieldInt8(1, tag, 0);
  builder.addFieldOffset(2, header, 0);
  builder.addFieldInt64(3, BigInt(bodyBytes), 0n);
  builder.finish(builder.endObject());
  const table = builder.asUint8Array();
  const length = (table.length + 7) & ~7;
  const bytes = new Uint8Array(8 + length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, 0xffffffff, true);
  view.setInt32(4, length, true);
  bytes.set(table, 8);
  return bytes;
}

function field(builder: Builder, column: ArrowColumn): number {
  const name = builder.createString(column.name);
  const [tag, type] = typeOf(builder, column);
  const children = offsets(builder, []);
  builder.startObject(7);
  builder.addFieldOffset(0, name, 0);
  builder.addFieldInt8(1, 1, 0);
  builder.addFieldInt8(2, tag, 0);
  builder.addFieldOffset(3, type, 0);
  builder.addFieldOffset(5, children, 0);
  return builder.endObject();
}

function typeOf(builder: Builder, { type, precision }: ArrowColumn): [tag: number, type: number] {
  const { family, width } = sqlTypes[type];
  // A string cannot be built while an object is open.
  const zone = family === 'timestamp' ? builder.createString('UTC') : 0;
  builder.startObject(2);
  switch (family) {
    case 'timestamp':
      builder.addFieldInt16(0, units[precision], 0);
      builder.addFieldOffset(1, zone, 0);
      return [TypeTag.timestamp, builder.endObject()];
    case 'bytes':
      return [TypeTag.binary, builder.endObject()];
    case 'string':
    case 'json':
      return [TypeTag.utf8, builder.endObject()];
    case 'bool':
      return [TypeTag.bool, builder.endObject()];
    case 'float':
      builder.addFieldInt16(0, width === 4 ? 1 : 2, 0);
      return [TypeTag.float, builder.endObject()];
    case 'signed':
    case 'unsigned':
      builder.addFieldInt32(0, width * 8, 0);
      builder.addFieldInt8(1, family === 'signed' ? 1 : 0, 0);
      return [TypeTag.int, builder.endObject()];
  }
}

function offsets(builder: Builder, list: readonly number[]): number {
  builder.startVector(4, list.length, 4);
  for (const offset of list.toReversed()) builder.addOffset(offset);
  return builder.endVector();
}

/** Builds a vector of structs of two 64-bit integers. */
function pairs(builder: Builder, list: readonly (readonly [number, number])[]): number {
  builder.startVector(16, list.length, 8);
  for (const [first, second] of list.toReversed()) {
    builder.addInt64(BigInt(second));
    builder.addInt64(BigInt(first));
  }
  return builder.endVector();
}
