/** Writes one column of a block (`raw-block.ts`), without allocating per value. Pure. */
import {
  SqlType,
  invalidOperation,
  isNullString,
  isStoredNanoseconds,
  ticksOfStored,
  typeWidth,
  vectorValue,
  type I64Vector,
  type StrVector,
  type Vector,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';

/** Zeroed memory that is being filled; `view` covers the same bytes as `bytes`. */
export interface Output {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** Where the next byte goes. */
  at: number;
}

/** The rows `[from, to)` of a batch. */
export interface RowRange {
  readonly from: number;
  readonly to: number;
}

const VALUE_BYTES_MAX = 0xffff;
/** Longer strings are copied faster through a view than byte by byte. */
const SHORT_STRING_BYTES = 64;
const REPLACEMENT_CHARACTER = 0xfffd;

/** The size of a column's NULL information: offsets for strings, otherwise a bitmap. */
export function nullBytes(vector: Vector, { from, to }: RowRange): number {
  return vector.kind === 'str' ? (to - from) * 4 : (to - from + 7) >> 3;
}

/** The size of a column's values. */
export function dataBytes(vector: Vector, type: SqlType, { from, to }: RowRange): number {
  if (vector.kind !== 'str') return (to - from) * typeWidth(type);
  const { offsets, bytes } = vector;
  let size = 0;
  for (let row = from; row < to; row++) {
    if (isNullString(vector, row)) continue;
    const start = offsets[row]!;
    const end = offsets[row + 1]!;
    size += 2 + (type === SqlType.NCHAR ? characters(bytes, start, end) * 4 : end - start);
  }
  return size;
}

/** Appends a column and returns the size of its values. Throws TaosError if one is too long for its 16-bit length. */
export function writeColumn(
  output: Output,
  vector: Vector,
  column: ResultColumn,
  range: RowRange,
): number {
  const { type } = column;
  const nullsAt = output.at;
  const dataAt = nullsAt + nullBytes(vector, range);
  output.at = dataAt;
  if (vector.kind === 'str') {
    writeStrings(output, nullsAt, vector, column, range);
    return output.at - dataAt;
  }
  if (vector.kind === 'i64' && typeWidth(type) === 8 && type !== SqlType.DOUBLE)
    writeBigIntegers(output, nullsAt, vector, range);
  else {
    const values = vector.kind === 'f64' ? vector.data : doublesOf(vector, range);
    markNulls(output.bytes, nullsAt, values, range);
    writeNumbers(output, values, type, range);
  }
  output.at += dataBytes(vector, type, range);
  return output.at - dataAt;
}

function doublesOf(vector: I64Vector, { from, to }: RowRange): Float64Array {
  const values = new Float64Array(to);
  for (let row = from; row < to; row++) values[row] = Number(vectorValue(vector, row) ?? NaN);
  return values;
}

function markNulls(
  bytes: Uint8Array,
  at: number,
  values: Float64Array,
  { from, to }: RowRange,
): void {
  for (let i = 0; i < to - from; i++)
    if (Number.isNaN(values[from + i])) bytes[at + (i >> 3)]! |= 0x80 >> (i & 7);
}

/** NULL is written as 0, which is what the integer setters make of NaN. */
function writeNumbers(output: Output, values: Float64Array, type: SqlType, range: RowRange): void {
  const { view } = output;
  const { from, to } = range;
  let { at } = output;
  switch (type) {
    case SqlType.FLOAT:
      for (let row = from; row < to; row++, at += 4)
        if (!Number.isNaN(values[row])) view.setFloat32(at, values[row]!, true);
      return;
    case SqlType.DOUBLE:
      for (let row = from; row < to; row++, at += 8)
        if (!Number.isNaN(values[row])) view.setFloat64(at, values[row]!, true);
      return;
    case SqlType.TIMESTAMP:
    case SqlType.BIGINT:
    case SqlType.UBIGINT:
      return writeWideIntegers(output, values, type === SqlType.TIMESTAMP, range);
    case SqlType.INT:
    case SqlType.UINT:
      for (let row = from; row < to; row++, at += 4) view.setInt32(at, values[row]!, true);
      return;
    case SqlType.SMALLINT:
    case SqlType.USMALLINT:
      for (let row = from; row < to; row++, at += 2) view.setInt16(at, values[row]!, true);
      return;
    case SqlType.BOOL:
    case SqlType.TINYINT:
    case SqlType.BINARY:
    case SqlType.NCHAR:
    case SqlType.UTINYINT:
    case SqlType.JSON:
    case SqlType.VARBINARY:
      for (let row = from; row < to; row++, at++) view.setInt8(at, values[row]!);
  }
}

function writeWideIntegers(
  output: Output,
  values: Float64Array,
  isTime: boolean,
  { from, to }: RowRange,
): void {
  const { view } = output;
  for (let row = from, { at } = output; row < to; row++, at += 8) {
    const value = values[row]!;
    if (isTime && isStoredNanoseconds(value)) view.setBigInt64(at, ticksOfStored(value), true);
    else {
      const whole = Math.trunc(value);
      view.setInt32(at, whole, true);
      view.setInt32(at + 4, Math.floor(whole / 2 ** 32), true);
    }
  }
}

function writeBigIntegers(
  output: Output,
  nullsAt: number,
  { data, unsigned }: I64Vector,
  { from, to }: RowRange,
): void {
  const { bytes, view, at } = output;
  const halves = new Int32Array(data.buffer, data.byteOffset + from * 8, (to - from) * 2);
  const nullLow = unsigned ? -1 : 0;
  const nullHigh = unsigned ? -1 : -(2 ** 31);
  for (let i = 0; i < to - from; i++) {
    const low = halves[i * 2]!;
    const high = halves[i * 2 + 1]!;
    if (low === nullLow && high === nullHigh) bytes[nullsAt + (i >> 3)]! |= 0x80 >> (i & 7);
    else {
      view.setInt32(at + i * 8, low, true);
      view.setInt32(at + i * 8 + 4, high, true);
    }
  }
}

function writeStrings(
  output: Output,
  offsetsAt: number,
  vector: StrVector,
  { name, type }: ResultColumn,
  { from, to }: RowRange,
): void {
  const { view, at: dataAt } = output;
  const { offsets, bytes } = vector;
  for (let row = from; row < to; row++) {
    const isNull = isNullString(vector, row);
    const lengthAt = output.at;
    view.setInt32(offsetsAt + (row - from) * 4, isNull ? -1 : lengthAt - dataAt, true);
    if (isNull) continue;
    output.at += 2;
    if (type === SqlType.NCHAR) writeUtf32(output, bytes, offsets[row]!, offsets[row + 1]!);
    else writeBytes(output, bytes, offsets[row]!, offsets[row + 1]!);
    const length = output.at - lengthAt - 2;
    if (length > VALUE_BYTES_MAX)
      throw invalidOperation(
        'value too long for the WebSocket protocol',
        `a value of ${name} takes ${length} bytes, and the limit is ${VALUE_BYTES_MAX}`,
      );
    view.setUint16(lengthAt, length, true);
  }
}

/** Appends `source[start, end)`. */
export function writeBytes(output: Output, source: Uint8Array, start: number, end: number): void {
  const { bytes, at } = output;
  if (end - start > SHORT_STRING_BYTES) bytes.set(source.subarray(start, end), at);
  else for (let i = start; i < end; i++) bytes[at + i - start] = source[i]!;
  output.at += end - start;
}

function isContinuation(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

/** Counts as `writeUtf32` decodes: a character is any byte with the continuation bytes after it. */
function characters(utf8: Uint8Array, start: number, end: number): number {
  let count = start < end ? 1 : 0;
  for (let i = start + 1; i < end; i++) if (!isContinuation(utf8[i]!)) count++;
  return count;
}

function writeUtf32(output: Output, utf8: Uint8Array, start: number, end: number): void {
  const { view } = output;
  let { at } = output;
  for (let i = start; i < end; at += 4) {
    const first = i++;
    const lead = utf8[first]!;
    const ones = Math.clz32(~(lead << 24));
    let point = lead & (0x7f >> ones);
    for (; i < end && isContinuation(utf8[i]!); i++) point = (point << 6) | (utf8[i]! & 0x3f);
    const isValid = ones !== 1 && ones <= 4 && i - first === (ones || 1) && point <= 0x10ffff;
    view.setUint32(at, isValid ? point : REPLACEMENT_CHARACTER, true);
  }
  output.at = at;
}
