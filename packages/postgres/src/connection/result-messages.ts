/** RowDescription and DataRow. */
import { hash } from 'node:crypto';
import type { Batch } from '@tdnode/common';
import type { ResultShape } from '../statements/statement.ts';
import {
  NULL_VALUE,
  announcedType,
  type Format,
  type ValueEncoder,
} from '../types/value-encoder.ts';
import { protocolViolation } from '../wire/errors.ts';
import type { MessageWriter } from '../wire/message-writer.ts';

/** Each prepared statement keeps a signature, and `select *` can have thousands of columns. */
const MAX_SIGNATURE_LENGTH = 128;
const DATA_ROW = 68;
/** The type, the length and the column count. */
const ROW_HEADER_BYTES = 7;

/** Expands the formats of a Bind message, which has none for text, or one for all, or one for each. */
export function formatsOf(
  formats: readonly Format[],
  count: number,
  what: 'columns' | 'parameters',
): readonly Format[] {
  if (formats.length === count) return formats;
  if (formats.length > 1)
    throw protocolViolation(`the Bind message has ${formats.length} formats for ${count} ${what}`);
  return Array<Format>(count).fill(formats[0] ?? 'text');
}

/** Writes a RowDescription, or NoData. */
export function writeDescription(
  out: MessageWriter,
  shape: ResultShape | undefined,
  formats: readonly Format[],
): void {
  if (shape === undefined) return void out.begin('n').end();
  const each = formatsOf(formats, shape.columns.length, 'columns');
  out.begin('T').int16(each.length);
  shape.columns.forEach((column, i) => {
    const { oid, length, typmod } = announcedType(column);
    out.string(column.name).int32(0).int16(0); // not from a table
    out
      .int32(oid)
      .int16(length)
      .int32(typmod)
      .int16(each[i] === 'text' ? 0 : 1);
  });
  out.end();
}

/** A short text that is equal for shapes with the same names and types. */
export function signatureOf(shape: ResultShape | undefined): string {
  let text = '';
  for (const column of shape?.columns ?? [])
    text += `${announcedType(column).oid} ${column.name}\0`;
  return text.length <= MAX_SIGNATURE_LENGTH ? text : hash('sha256', text);
}

/** Writes a DataRow for each row. If it throws, it has written nothing. */
export function writeRows(
  writer: MessageWriter,
  { rows, columns }: Batch,
  encoders: readonly ValueEncoder[],
): void {
  if (rows === 0) return;
  const width = encoders.length;
  let maxBytes = rows * (ROW_HEADER_BYTES + width * 4);
  for (let c = 0; c < width; c++) maxBytes += encoders[c]!.bind(columns[c]!, rows);
  const out = writer.reserve(maxBytes);
  const view = new DataView(out.buffer, out.byteOffset, out.length);
  let at = writer.length;
  for (let row = 0; row < rows; row++) {
    out[at++] = DATA_ROW;
    const lengthAt = at;
    view.setUint16(at + 4, width);
    at += 6;
    for (let c = 0; c < width; c++) {
      const end = encoders[c]!.put(out, at + 4, row);
      view.setInt32(at, end === NULL_VALUE ? NULL_VALUE : end - at - 4);
      at = end === NULL_VALUE ? at + 4 : end;
    }
    view.setInt32(lengthAt, at - lengthAt);
  }
  writer.length = at;
}
