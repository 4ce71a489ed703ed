/**
 * Columns as they travel between clusters, arranged so that gzip compresses them well. Unlike the
 * encodings of segment files, these can be decoded from any bytes, and take at least a byte per value.
 */
import {
  SqlType,
  f64Vector,
  isNullString,
  isStringType,
  isUnsignedType,
  type ByteReader,
  type ByteWriter,
  type StrVector,
  type Vector,
} from '@tdnode/common';

/** A numeric column begins with its number of decimal places, or with one of these. */
const DOUBLE_BITS = 254;
const INTEGER_BITS = 255;
const SCALES = [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7];

/** The codes of a decimal column. Higher ones are differences. */
const NULL_CODE = 0;
const VERBATIM_CODE = 1;
const FIRST_DIFFERENCE = 2;
/** Keeps every code below 2⁵³. */
const SCALED_MAX = 2 ** 51 - 2;
const VALUE_BYTES_MAX = 9;
const SAMPLES = 64;

/** Appends the first `rows` values of a vector. */
export function writeColumn(out: ByteWriter, vector: Vector, type: SqlType, rows: number): void {
  if (vector.kind === 'str') return writeStrings(out, vector, rows);
  const isFloat = type === SqlType.FLOAT;
  const form = vector.kind === 'i64' ? INTEGER_BITS : placesOf(vector.data, rows, isFloat);
  out.u8(form);
  if (vector.kind === 'i64' || form === DOUBLE_BITS) writeBits(out, vector.data, rows);
  else writeDecimals(out, vector.data.subarray(0, rows), SCALES[form]!, isFloat);
}

/** Reads what `writeColumn` wrote. Invalid bytes set the reader's error. */
export function readColumn(reader: ByteReader, type: SqlType, rows: number): Vector {
  if (rows > reader.remaining) reader.fail(`${rows} values in ${reader.remaining} bytes`);
  if (reader.error !== undefined) return f64Vector(new Float64Array(0));
  if (isStringType(type)) return readStrings(reader, rows);
  const form = reader.u8();
  if (form === DOUBLE_BITS) return f64Vector(new Float64Array(readBits(reader, rows)));
  if (form === INTEGER_BITS) {
    const data = new BigInt64Array(readBits(reader, rows));
    return { kind: 'i64', data, unsigned: isUnsignedType(type), nullCount: -1 };
  }
  if (form >= SCALES.length) reader.fail(`unknown form ${form} of a column`);
  return f64Vector(readDecimals(reader, rows, SCALES[form] ?? 1, type === SqlType.FLOAT));
}

/** Reads a column that must consist of doubles, as times and uids do. */
export function readDoubles(reader: ByteReader, rows: number): Float64Array {
  const vector = readColumn(reader, SqlType.DOUBLE, rows);
  if (vector.kind === 'f64') return vector.data;
  reader.fail('64-bit integers in a column of doubles');
  return new Float64Array(0);
}

function unscaled(scaled: number, scale: number, isFloat: boolean): number {
  const value = scale === 1 ? scaled : scaled / scale;
  return isFloat ? Math.fround(value) : value;
}

/** Returns the integer from which `unscaled` gives exactly this value, or NaN. */
function scaledOf(value: number, scale: number, isFloat: boolean): number {
  const scaled = Math.floor(value * scale + 0.5);
  const isExact = unscaled(scaled, scale, isFloat) === value && !Object.is(value, -0);
  return isExact && Math.abs(scaled) <= SCALED_MAX ? scaled : NaN;
}

/** Chooses the form by a sample: a decimal place costs about 3.3 bits per value, a verbatim value 64. */
function placesOf(data: Float64Array, rows: number, isFloat: boolean): number {
  const sample: number[] = [];
  for (let row = 0; row < rows; row++) {
    if (Number.isNaN(data[row])) continue;
    sample.push(data[row]!);
    row += Math.floor(rows / SAMPLES);
  }
  let [best, fewestBits] = [DOUBLE_BITS, sample.length * 40 + 1];
  for (const [places, scale] of SCALES.entries()) {
    let bits = sample.length * places * 3.3;
    for (const value of sample) if (Number.isNaN(scaledOf(value, scale, isFloat))) bits += 64;
    if (bits < fewestBits) [best, fewestBits] = [places, bits];
  }
  return best;
}

function writeDecimals(out: ByteWriter, data: Float64Array, scale: number, isFloat: boolean): void {
  const bytes = out.reserve(data.length * VALUE_BYTES_MAX);
  let previous = 0;
  for (let row = 0; row < data.length; row++) {
    const value = data[row]!;
    const scaled = scaledOf(value, scale, isFloat);
    const step = scaled - previous;
    if (step >= -63 && step <= 62) {
      // The usual case, without a branch on the sign.
      bytes[out.length] = FIRST_DIFFERENCE + ((step << 1) ^ (step >> 31));
      out.advance(1);
      previous = scaled;
    } else if (scaled === scaled) {
      out.varint(FIRST_DIFFERENCE + (step < 0 ? -2 * step - 1 : 2 * step));
      previous = scaled;
    } else if (value !== value) {
      out.u8(NULL_CODE);
    } else {
      out.u8(VERBATIM_CODE);
      out.f64(value);
    }
  }
}

function readDecimals(
  reader: ByteReader,
  rows: number,
  scale: number,
  isFloat: boolean,
): Float64Array {
  const data = new Float64Array(rows);
  let scaled = 0;
  for (let row = 0; row < rows; row++) {
    const code = reader.varint();
    if (code < FIRST_DIFFERENCE) {
      data[row] = code === NULL_CODE ? NaN : reader.f64();
      continue;
    }
    const zigzag = code - FIRST_DIFFERENCE;
    if (zigzag < 2 ** 31) scaled += (zigzag >> 1) ^ -(zigzag & 1);
    else scaled += zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
    data[row] = unscaled(scaled, scale, isFloat);
  }
  return data;
}

/** The differences of the 64-bit patterns: the lowest byte of all, then the next, and so on. */
function writeBits(out: ByteWriter, data: Float64Array | BigInt64Array, rows: number): void {
  const words = new Uint32Array(data.buffer, data.byteOffset, rows * 2);
  const planes = out.reserve(rows * 8).subarray(out.length);
  for (let row = 0, low = 0, high = 0; row < rows; row++) {
    const lowStep = words[2 * row]! - low;
    const highStep = words[2 * row + 1]! - high - (lowStep < 0 ? 1 : 0);
    for (let byte = 0; byte < 4; byte++) {
      planes[byte * rows + row] = lowStep >>> (8 * byte);
      planes[(byte + 4) * rows + row] = highStep >>> (8 * byte);
    }
    low = words[2 * row]!;
    high = words[2 * row + 1]!;
  }
  out.advance(rows * 8);
}

function readBits(reader: ByteReader, rows: number): ArrayBuffer {
  const planes = reader.bytes(rows * 8);
  const words = new Uint32Array(planes.length / 4);
  for (let row = 0, low = 0, high = 0; 2 * row < words.length; row++) {
    for (let byte = 0; byte < 4; byte++) {
      low += (planes[byte * rows + row]! << (8 * byte)) >>> 0;
      high += planes[(byte + 4) * rows + row]! << (8 * byte);
    }
    words[2 * row + 1] = high = (high + (low > 0xffff_ffff ? 1 : 0)) >>> 0;
    words[2 * row] = low >>>= 0;
  }
  return words.buffer;
}

/** Each length plus 1, or 0 for NULL; then the bytes. */
function writeStrings(out: ByteWriter, vector: StrVector, rows: number): void {
  const { offsets, bytes } = vector;
  for (let row = 0; row < rows; row++)
    out.varint(isNullString(vector, row) ? 0 : offsets[row + 1]! - offsets[row]! + 1);
  let from = offsets[0]!;
  for (let row = 0; row < rows; row++) {
    if (!isNullString(vector, row) || offsets[row] === offsets[row + 1]) continue;
    out.bytes(bytes.subarray(from, offsets[row]));
    from = offsets[row + 1]!;
  }
  out.bytes(bytes.subarray(from, offsets[rows]));
}

function readStrings(reader: ByteReader, rows: number): StrVector {
  const offsets = new Uint32Array(rows + 1);
  const nulls = new Uint8Array((rows + 7) >> 3);
  let end = 0;
  for (let row = 0; row < rows; row++) {
    const code = reader.varint();
    if (code === 0) nulls[row >> 3]! |= 1 << (row & 7);
    else end += code - 1;
    offsets[row + 1] = end;
  }
  return { kind: 'str', offsets, bytes: reader.bytes(end), nulls, nullCount: -1 };
}
