/**
 * The rows of a message as `fetch_raw` and `fetch_raw_data` return them, little endian:
 *
 *   2 × { u8 1, i64 offset }   i32 blocks   u8 has table names   u8 1 (has schemas)
 *   blocks × { varint length, { i64 1, i64 rows, u8 0, u8 precision, block of raw-block.ts }, schema, table name if any }
 *   schema: zigzag columns, zigzag version, columns × { u8 type, u8 flags, zigzag bytes, zigzag id, name }
 *   name: varint length, UTF-8 ending in a zero byte
 *
 * Pure.
 */
import type { StrVector } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import type { FeedMessage } from '@tdnode/coordinator';
import { precisionCode, rawBlockBytes, widthOf, writeRawBlock } from '../raw-block.ts';
import { writeBytes, type Output, type RowRange } from '../raw-column.ts';

const HEADER_BYTES = 24;
const BLOCK_PREFIX_BYTES = 18;
const WAL_OFFSET = 1;
const VARINT_BYTES_MAX = 5;

/** The rows of each block of a message: one range per run of a table's rows, or a single one without `tables`. */
export function blockRanges(rows: number, tables: StrVector | undefined): RowRange[] {
  const ranges: RowRange[] = [];
  let from = 0;
  if (tables !== undefined)
    for (let row = 1; row < rows; row++) {
      if (equalsPrevious(tables, row)) continue;
      ranges.push({ from, to: row });
      from = row;
    }
  ranges.push({ from, to: rows });
  return ranges;
}

/**
 * Encodes a message after `reserved` zero bytes, which are for the response header. Throws
 * TaosError if a value is too long.
 */
export function messageData(message: FeedMessage, reserved: number): Uint8Array {
  const { batch, columns, tables } = message;
  const schema = schemaOf(columns);
  const ranges = blockRanges(batch.rows, tables);
  const lengths = ranges.map((range) => BLOCK_PREFIX_BYTES + rawBlockBytes(batch, columns, range));
  let size = reserved + HEADER_BYTES;
  ranges.forEach(({ from }, i) => {
    size += varintBytes(lengths[i]!) + lengths[i]! + schema.length;
    if (tables !== undefined) size += nameBytes(tables.offsets[from + 1]! - tables.offsets[from]!);
  });
  const output = outputOf(size, reserved);
  const { bytes, view } = output;
  const precision = precisionCode(message.precision);
  writeHeader(output, message, ranges.length);
  ranges.forEach((range, i) => {
    const { from, to } = range;
    writeVarint(output, lengths[i]!);
    bytes[output.at] = 1;
    view.setUint32(output.at + 8, to - from, true);
    bytes[output.at + 17] = precision;
    output.at += BLOCK_PREFIX_BYTES;
    writeRawBlock(output, batch, columns, range);
    bytes.set(schema, output.at);
    output.at += schema.length;
    if (tables !== undefined)
      writeName(output, tables.bytes, tables.offsets[from]!, tables.offsets[from + 1]!);
  });
  return bytes;
}

function equalsPrevious({ offsets, bytes }: StrVector, row: number): boolean {
  const start = offsets[row]!;
  const length = offsets[row + 1]! - start;
  if (start - offsets[row - 1]! !== length) return false;
  for (let i = start + length - 1; i >= start; i--)
    if (bytes[i] !== bytes[i - length]) return false;
  return true;
}

function outputOf(size: number, at: number): Output {
  const bytes = new Uint8Array(size);
  return { bytes, view: new DataView(bytes.buffer), at };
}

function writeHeader(output: Output, { offset, tables }: FeedMessage, blocks: number): void {
  const { bytes, view, at } = output;
  for (const offsetAt of [at, at + 9]) {
    bytes[offsetAt] = WAL_OFFSET;
    view.setBigInt64(offsetAt + 1, BigInt(offset), true);
  }
  view.setInt32(at + 18, blocks, true);
  bytes[at + 22] = tables === undefined ? 0 : 1;
  bytes[at + 23] = 1;
  output.at += HEADER_BYTES;
}

/** The zigzag form of a number that is not negative is twice the number. */
function schemaOf(columns: readonly ResultColumn[]): Uint8Array {
  const names = columns.map(({ name }) => Buffer.from(name));
  const most = names.reduce(
    (sum, { length }) => sum + 2 + 2 * VARINT_BYTES_MAX + nameBytes(length),
    2 * VARINT_BYTES_MAX,
  );
  const output = outputOf(most, 0);
  writeVarint(output, columns.length * 2);
  writeVarint(output, 0);
  columns.forEach((column, i) => {
    output.bytes[output.at] = column.type;
    output.at += 2;
    writeVarint(output, widthOf(column) * 2);
    writeVarint(output, (i + 1) * 2);
    writeName(output, names[i]!, 0, names[i]!.length);
  });
  return output.bytes.subarray(0, output.at);
}

function nameBytes(length: number): number {
  return varintBytes(length + 1) + length + 1;
}

function writeName(output: Output, source: Uint8Array, start: number, end: number): void {
  writeVarint(output, end - start + 1);
  writeBytes(output, source, start, end);
  output.at++;
}

function varintBytes(value: number): number {
  return Math.ceil((32 - Math.clz32(value | 1)) / 7);
}

function writeVarint(output: Output, value: number): void {
  let rest = value;
  for (; rest >= 0x80; rest >>>= 7) output.bytes[output.at++] = rest | 0x80;
  output.bytes[output.at++] = rest;
}
