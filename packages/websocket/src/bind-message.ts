/**
 * Decodes the values that a connector binds to a prepared statement (binary action 9). Integers are
 * little endian. Offsets count from the start of `block`, and 0 means that the section is absent.
 *
 *   message := i32 column (-1: all)  block
 *   block   := u32 bytes  u32 tables  u32 tags  u32 columns
 *              u32 names offset  u32 tags offset  u32 columns offset
 *   names   := tables × u16 length, tables × zero-terminated string
 *   tags    := tables × u32 length, tables × tags × values      (columns: the same)
 *   values  := u32 bytes  u32 type  u32 rows  rows × u8 is NULL
 *              u8 has lengths  [rows × u32 length]  u32 length  data
 *
 * The input is untrusted: a malformed message throws TaosError 512.
 */
import { invalidOperation, isStringType, typeWidth } from '@tdnode/common';
import { boundType, type BoundColumn, type BoundTable } from './prepared/bound-column.ts';

const HEADER_BYTES = 28;
const ALL_COLUMNS = -1;

/** Decodes the body of a bind message, which follows its header. */
export function readBindMessage(body: Uint8Array): BoundTable[] {
  try {
    const column = new DataView(body.buffer, body.byteOffset, body.length).getInt32(0, true);
    if (column !== ALL_COLUMNS) throw malformed('columns must be bound together');
    return readBlock(body.subarray(4));
  } catch (error) {
    if (error instanceof RangeError) throw malformed('it is truncated');
    throw error;
  }
}

function readBlock(block: Uint8Array): BoundTable[] {
  const view = new DataView(block.buffer, block.byteOffset, block.length);
  const [bytes, tables, tagCount, columnCount, namesAt, tagsAt, columnsAt] = Array.from(
    { length: HEADER_BYTES / 4 },
    (_, i) => view.getUint32(i * 4, true),
  ) as [number, number, number, number, number, number, number];
  if (bytes !== block.length) throw malformed(`it has ${block.length} bytes but declares ${bytes}`);
  if (tables * 4 > bytes) throw malformed(`it is too short for ${tables} tables`);
  const names = namesAt === 0 ? [] : readNames(block, view, namesAt, tables);
  const tags = readSection(block, view, { at: tagsAt, tables, count: tagCount });
  const columns = readSection(block, view, { at: columnsAt, tables, count: columnCount });
  return Array.from({ length: tables }, (_, i) => ({
    name: names[i],
    tags: tags[i] ?? [],
    columns: columns[i] ?? [],
  }));
}

function readNames(block: Uint8Array, view: DataView, from: number, tables: number): string[] {
  let at = from + tables * 2;
  return Array.from({ length: tables }, (_, i) => {
    const end = at + view.getUint16(from + i * 2, true);
    if (end > block.length || end <= at + 1)
      throw malformed('the name of a table is truncated or empty');
    const name = Buffer.from(block.buffer, block.byteOffset + at, end - 1 - at).toString();
    at = end;
    return name;
  });
}

function readSection(
  block: Uint8Array,
  view: DataView,
  { at, tables, count }: { readonly at: number; readonly tables: number; readonly count: number },
): BoundColumn[][] {
  if (at === 0) return [];
  let next = at + tables * 4;
  return Array.from({ length: tables }, () => {
    const columns: BoundColumn[] = [];
    for (let i = 0; i < count; i++) {
      columns.push(readColumn(block, view, next));
      next += view.getUint32(next, true);
    }
    return columns;
  });
}

function readColumn(block: Uint8Array, view: DataView, at: number): BoundColumn {
  const end = at + view.getUint32(at, true);
  const type = boundType(view.getUint32(at + 4, true));
  const rows = view.getUint32(at + 8, true);
  if (end > block.length || end < at + 17 + rows) throw malformed('a column is truncated');
  const nulls = block.subarray(at + 12, at + 12 + rows);
  const lengthsAt = at + 13 + rows;
  const hasLengths = view.getUint8(lengthsAt - 1) !== 0;
  const dataAt = lengthsAt + (hasLengths ? rows * 4 : 0) + 4;
  const data = block.subarray(dataAt, end);
  if (dataAt > end || view.getUint32(dataAt - 4, true) !== data.length)
    throw malformed('a column has the wrong length');
  if (!isStringType(type))
    return { type, rows, nulls, data: fixedWidthData(data, rows * typeWidth(type), nulls) };
  if (!hasLengths && rows > 0) throw malformed('strings without lengths');
  const ends = new Uint32Array(rows);
  let textEnd = 0;
  for (let row = 0; row < rows; row++) {
    if (nulls[row] === 0) textEnd += view.getUint32(lengthsAt + row * 4, true);
    if (textEnd > data.length) throw malformed('a string is truncated');
    ends[row] = textEnd;
  }
  return { type, rows, nulls, data, ends };
}

/** Checks the size of fixed-width data. Connectors may omit it if all values are NULL. */
function fixedWidthData(data: Uint8Array, bytes: number, nulls: Uint8Array): Uint8Array {
  if (data.length === bytes) return data;
  if (data.length === 0 && nulls.every((one) => one !== 0)) return new Uint8Array(bytes);
  throw malformed(`${data.length} bytes of values where ${bytes} are expected`);
}

function malformed(why: string): Error {
  return invalidOperation('invalid parameters', `malformed bind message: ${why}`);
}
