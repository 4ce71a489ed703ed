/**
 * Decodes the raw blocks (see `raw-block.ts`) in which the Go connector binds values. The input is
 * untrusted.
 */
import { SqlType, invalidOperation, isStringType, typeWidth } from '@tdnode/common';
import { boundType, type BoundColumn } from './prepared/bound-column.ts';

const HEADER_BYTES = 28;

/** Decodes the columns of a block. Throws TaosError 512 if it is malformed. */
export function readRawBlock(block: Uint8Array): BoundColumn[] {
  try {
    const view = new DataView(block.buffer, block.byteOffset, block.length);
    const rows = view.getUint32(8, true);
    const count = view.getUint32(12, true);
    let at = HEADER_BYTES + count * 9;
    if (at > block.length || rows > block.length) throw malformed();
    return Array.from({ length: count }, (_, i) => {
      const type = boundType(view.getUint8(HEADER_BYTES + i * 5));
      const length = view.getUint32(HEADER_BYTES + count * 5 + i * 4, true);
      const nullBytes = isStringType(type) ? rows * 4 : (rows + 7) >> 3;
      const dataAt = at + nullBytes;
      if (dataAt + length > block.length) throw malformed();
      const nullInfo = new DataView(block.buffer, block.byteOffset + at, nullBytes);
      const data = block.subarray(dataAt, dataAt + length);
      at = dataAt + length;
      return isStringType(type)
        ? readStrings(type, rows, nullInfo, data)
        : readNumbers(type, rows, nullInfo, data);
    });
  } catch (error) {
    if (error instanceof RangeError) throw malformed();
    throw error;
  }
}

function readNumbers(type: SqlType, rows: number, bits: DataView, data: Uint8Array): BoundColumn {
  if (data.length !== rows * typeWidth(type)) throw malformed();
  const nulls = new Uint8Array(rows);
  for (let row = 0; row < rows; row++)
    nulls[row] = (bits.getUint8(row >> 3) >> (7 - (row & 7))) & 1;
  return { type, rows, nulls, data };
}

function readStrings(
  type: SqlType,
  rows: number,
  offsets: DataView,
  data: Uint8Array,
): BoundColumn {
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  const nulls = new Uint8Array(rows);
  const ends = new Uint32Array(rows);
  const parts: Uint8Array[] = [];
  let end = 0;
  // Rows that shared a string could expand a small block to gigabytes.
  let unread = data.length;
  for (let row = 0; row < rows; row++) {
    const at = offsets.getInt32(row * 4, true);
    if (at < 0) nulls[row] = 1;
    else {
      const length = view.getUint16(at, true);
      unread -= 2 + length;
      if (at + 2 + length > data.length || unread < 0) throw malformed();
      const bytes = data.subarray(at + 2, at + 2 + length);
      const text = type === SqlType.NCHAR ? utf8(bytes) : bytes;
      parts.push(text);
      end += text.length;
    }
    ends[row] = end;
  }
  return { type, rows, nulls, data: Buffer.concat(parts, end), ends };
}

/** Converts an NCHAR value from UTF-32 to UTF-8. */
function utf8(bytes: Uint8Array): Uint8Array {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let text = '';
  for (let at = 0; at + 4 <= bytes.length; at += 4)
    text += String.fromCodePoint(view.getUint32(at, true)); // throws RangeError beyond Unicode
  return Buffer.from(text);
}

function malformed(): Error {
  return invalidOperation('invalid parameters', 'malformed bind block');
}
