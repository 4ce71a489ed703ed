/**
 * Encodes rows as the raw blocks that TDengine 3's connectors read over WebSocket, little endian:
 *
 *   i32 1   i32 length   i32 rows   i32 columns   u32 0x80000000   u64 0
 *   columns × { i8 type, i32 bytes }   columns × i32 length of the data
 *   fixed-width column: bitmap (high bit first, 1 = NULL), values
 *   string column:      i32 offsets (-1 = NULL), { u16 length, bytes }
 *   u8 0
 *
 * NCHAR is UTF-32 and JSON is UTF-8. Timestamps are ticks of the result's precision.
 */
import { SqlType, isStringType, typeWidth, type Batch, type Precision } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import type { Members } from './messages.ts';
import { dataBytes, nullBytes, writeColumn, type Output, type RowRange } from './raw-column.ts';

const HEADER_BYTES = 28;
const FLAGS = 0x80000000;
const PRECISION_CODES: Readonly<Record<Precision, number>> = { ms: 0, us: 1, ns: 2 };

/** Encodes a batch, or a range of its rows, as a block. */
export function rawBlockOf(
  batch: Batch,
  resultColumns: readonly ResultColumn[],
  range: RowRange = { from: 0, to: batch.rows },
): Uint8Array {
  const bytes = new Uint8Array(rawBlockBytes(batch, resultColumns, range));
  writeRawBlock({ bytes, view: new DataView(bytes.buffer), at: 0 }, batch, resultColumns, range);
  return bytes;
}

/** The exact size of the block of some rows of a batch. */
export function rawBlockBytes(
  { columns }: Batch,
  resultColumns: readonly ResultColumn[],
  range: RowRange,
): number {
  let bytes = HEADER_BYTES + resultColumns.length * 9 + 1;
  for (let i = 0; i < resultColumns.length; i++)
    bytes += nullBytes(columns[i]!, range) + dataBytes(columns[i]!, resultColumns[i]!.type, range);
  return bytes;
}

/** Appends the block of some rows of a batch. Throws TaosError if a value is too long for the format. */
export function writeRawBlock(
  output: Output,
  { columns }: Batch,
  resultColumns: readonly ResultColumn[],
  range: RowRange,
): void {
  const { view, at: start } = output;
  const typesAt = start + HEADER_BYTES;
  const lengthsAt = typesAt + resultColumns.length * 5;
  output.at = lengthsAt + resultColumns.length * 4;
  for (let i = 0; i < resultColumns.length; i++) {
    const column = resultColumns[i]!;
    view.setInt8(typesAt + i * 5, column.type);
    view.setInt32(typesAt + i * 5 + 1, widthOf(column), true);
    view.setInt32(lengthsAt + i * 4, writeColumn(output, columns[i]!, column, range), true);
  }
  output.at++;
  view.setInt32(start, 1, true);
  view.setInt32(start + 4, output.at - start, true);
  view.setInt32(start + 8, range.to - range.from, true);
  view.setInt32(start + 12, resultColumns.length, true);
  view.setUint32(start + 16, FLAGS, true);
}

/** The number by which the protocol names a precision. */
export function precisionCode(precision: Precision): number {
  return PRECISION_CODES[precision];
}

/** The members of a response that describe the columns of its blocks. */
export function fieldsOf(columns: readonly ResultColumn[], precision: Precision): Members {
  return {
    fields_count: columns.length,
    fields_names: columns.map(({ name }) => name),
    fields_types: columns.map(({ type }) => type),
    fields_lengths: columns.map((column) =>
      isStringType(column.type) ? column.bytes : widthOf(column),
    ),
    precision: precisionCode(precision),
    fields_precisions: columns.map(() => 0),
    fields_scales: columns.map(() => 0),
  };
}

/** A block's number of rows, and the bytes of each column's data. */
export function sizesOf(block: Uint8Array): { readonly rows: number; readonly lengths: number[] } {
  const view = new DataView(block.buffer, block.byteOffset, block.length);
  const columns = view.getInt32(12, true);
  const lengths = Array.from({ length: columns }, (_, i) =>
    view.getInt32(HEADER_BYTES + columns * 5 + i * 4, true),
  );
  return { rows: view.getInt32(8, true), lengths };
}

/**
 * Returns a column's width as the protocol reports it: strings include their length prefix, and
 * NCHAR is UTF-32.
 */
export function widthOf({ type, bytes }: ResultColumn): number {
  if (type === SqlType.NCHAR) return bytes * 4 + 2;
  return isStringType(type) ? bytes + 2 : typeWidth(type);
}
