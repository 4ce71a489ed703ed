/**
 * Decodes one column of one block into scratch memory. The caller has already verified the CRC-32.
 * An invalid encoding throws `UnknownEncoding`, which the segment reader reports as corruption.
 */
import { SqlType, isStringType } from '@tdnode/common';
import type { CodedColumn, Vector } from '@tdnode/common';
import type { AlignedBytes } from './aligned-bytes.ts';
import {
  COLUMN_HEADER,
  Encoding,
  FLAG_INT64,
  FLAG_NULLS,
  UnknownEncoding,
} from './column-format.ts';
import type { ColumnScratch } from './column-scratch.ts';
import { unscaleDoubles, unscaler } from './decimals.ts';
import { inflate, isDeflated } from './deflate.ts';
import { readPackedValues } from './distances.ts';
import { bitmapBytes, restoreNulls } from './nulls.ts';
import { readPlain, readPlainInt64 } from './plain.ts';
import { RUN_VALUE_TYPE, readRunDeltas, type InnerDecoder } from './run-deltas.ts';
import { decodeCodedStrings, decodeStrings, hasDictionary } from './string-decoder.ts';
import { DISTANCES_AT, toTimes } from './ticks.ts';
import { readWide } from './wide-integers.ts';
import { readLane } from './xor.ts';

/** The column metadata that the index supplies to the decoder. */
export interface ColumnShape {
  readonly type: SqlType;
  readonly rows: number;
  readonly nullCount: number;
  /**
   * The caller reads rows `[skipped, wanted)`, by default all. Others may be left undecoded. For a
   * string column, a `wanted` of 0 asks only which rows are NULL.
   */
  readonly skipped?: number;
  readonly wanted?: number;
  /**
   * Set for a shared block (one that holds several tables): the row count of each table's run of
   * rows.
   */
  readonly runs?: Uint16Array | undefined;
}

/** Decodes the column at `at`, a multiple of 8. The vector is backed by `scratch`. */
export function decodeColumn(
  source: AlignedBytes,
  at: number,
  shape: ColumnShape,
  scratch: ColumnScratch,
): Vector {
  if (isDeflated(source, at)) {
    return decodeColumn(inflate(source, at), 0, shape, scratch);
  }
  const { type, rows, nullCount, skipped = 0, wanted = rows, runs } = shape;
  if (isStringType(type)) {
    return decodeStrings(source, at, { rows, nullCount, isNullsOnly: wanted === 0 }, scratch);
  }
  if ((source.bytes[at + 1]! & FLAG_INT64) !== 0) {
    return decodeInt64(source, at, shape, scratch);
  }
  const data = scratch.f64(rows);
  decodeDoubles(source, at, { type, rows, nullCount, skipped, wanted, runs, data }, scratch);
  return { kind: 'f64', data, nullCount: shape.nullCount };
}

/**
 * Decodes a column of strings to its dictionary and codes, backed by `scratch`. Returns undefined if
 * it is stored without a dictionary.
 */
export function decodeDictionary(
  source: AlignedBytes,
  at: number,
  rows: number,
  scratch: ColumnScratch,
): CodedColumn | undefined {
  if (!hasDictionary(source, at)) return undefined;
  if (isDeflated(source, at)) return decodeCodedStrings(inflate(source, at), 0, rows, scratch);
  return decodeCodedStrings(source, at, rows, scratch);
}

/** A column's header and body: `[at, end)` of `source`. */
export interface ColumnLocation {
  readonly source: AlignedBytes;
  readonly at: number;
  readonly end: number;
}

const PARTLY_DECODED: ReadonlySet<number> = new Set([
  Encoding.LINEAR,
  Encoding.PACKED,
  Encoding.SCALED,
  Encoding.RUNS,
  Encoding.SCALED_RUNS,
  Encoding.TICKS,
]);

/** Whether decoding some rows of the column at `at` takes as long as decoding all. */
export function isDecodedWhole(source: AlignedBytes, at: number): boolean {
  return !PARTLY_DECODED.has(source.bytes[at]!);
}

/** Decodes to doubles with NaN for NULL. */
function decodeDoubles(
  source: AlignedBytes,
  at: number,
  to: Required<ColumnShape> & { readonly data: Float64Array },
  scratch: ColumnScratch,
): void {
  const { rows, skipped, wanted, data } = to;
  const nullsAt = at + COLUMN_HEADER;
  const hasNulls = (source.bytes[at + 1]! & FLAG_NULLS) !== 0;
  const bodyAt = hasNulls ? nullsAt + bitmapBytes(rows) : nullsAt;
  const encoding = source.bytes[at]!;
  switch (encoding) {
    case Encoding.ALL_NULL:
      data.fill(NaN, skipped, wanted);
      return;
    case Encoding.LINEAR:
      fillLinear(
        data,
        skipped,
        wanted,
        source.doubles[bodyAt >> 3]!,
        source.doubles[(bodyAt >> 3) + 1]!,
      );
      return;
    case Encoding.PLAIN:
      readPlain(source, bodyAt, data, to);
      break;
    case Encoding.PACKED:
      readPackedValues(source, bodyAt, { rows, skipped, wanted, out: data, by: 1, isFloat: false });
      break;
    case Encoding.WIDE:
      readWide(source, bodyAt, data, wideScratch(scratch, rows));
      break;
    case Encoding.RUNS:
      decodeRuns(source, bodyAt, to);
      break;
    case Encoding.SCALED:
    case Encoding.SCALED_RUNS:
    case Encoding.SCALED_WIDE:
      decodeScaled(source, { at, bodyAt }, to, scratch);
      break;
    case Encoding.TICKS:
      decodeTicks(source, at, to, scratch);
      break;
    case Encoding.XOR:
      decodeXor(source, bodyAt, to, scratch);
      break;
    default:
      throw new UnknownEncoding(`encoding ${encoding} of a numeric column`);
  }
  if (hasNulls) restoreNulls(source, nullsAt, data, rows);
}

function fillLinear(
  out: Float64Array,
  from: number,
  to: number,
  first: number,
  step: number,
): void {
  if (step === 0) out.fill(first, from, to);
  else for (let i = from; i < to; i++) out[i] = first + i * step;
  if (from === 0) out[0] = first; // see `Encoding.LINEAR`
}

function wideScratch(scratch: ColumnScratch, rows: number) {
  return { rows, low: scratch.i32(rows), high: scratch.i32High(rows) };
}

function decodeScaled(
  source: AlignedBytes,
  { at, bodyAt }: { readonly at: number; readonly bodyAt: number },
  to: Required<ColumnShape> & { readonly data: Float64Array },
  scratch: ColumnScratch,
): void {
  const { rows, skipped, data } = to;
  const places = source.bytes[at + 2]!;
  const count = source.words[(at >> 2) + 1]!;
  const isFloat = to.type === SqlType.FLOAT;
  let end: number;
  if (source.bytes[at] === Encoding.SCALED) {
    const by = unscaler(places, isFloat);
    const wanted = count === 0 ? to.wanted : rows; // unscaled values follow the body, so find its end
    end = readPackedValues(source, bodyAt, { rows, skipped, wanted, out: data, by, isFloat });
  } else {
    end =
      source.bytes[at] === Encoding.SCALED_RUNS
        ? decodeRuns(source, bodyAt, to)
        : readWide(source, bodyAt, data, wideScratch(scratch, rows));
    unscaleDoubles(data, skipped, to.wanted, places, isFloat);
  }
  if (count === 0) return;
  const positions = new Uint16Array(source.bytes.buffer, end, count);
  const values = ((end + 2 * count + 7) & ~7) >> 3;
  for (let i = 0; i < count; i++) data[positions[i]!] = source.doubles[values + i]!;
}

function decodeTicks(
  source: AlignedBytes,
  at: number,
  { rows, skipped, wanted, runs, data }: Required<ColumnShape> & { readonly data: Float64Array },
  scratch: ColumnScratch,
): void {
  const distances = { type: SqlType.BIGINT, rows, nullCount: 0, skipped, wanted, runs, data };
  decodeDoubles(source, at + DISTANCES_AT, distances, scratch);
  toTimes(source, at, data, skipped, wanted);
}

/** Returns the offset after the body. */
function decodeRuns(
  source: AlignedBytes,
  at: number,
  to: Required<ColumnShape> & { readonly data: Float64Array },
): number {
  if (to.runs === undefined) throw new UnknownEncoding('runs in the block of one table');
  return readRunDeltas(source, at, to.runs, to, decodeInner);
}

const decodeInner: InnerDecoder = (source, at, { count: rows, from, to }, scratch) => {
  const data = scratch.f64(rows);
  const type = RUN_VALUE_TYPE;
  const target = { type, rows, nullCount: 0, skipped: from, wanted: to, runs: undefined, data };
  decodeDoubles(source, at, target, scratch);
  return data;
};

function decodeXor(
  source: AlignedBytes,
  at: number,
  to: ColumnShape & { readonly data: Float64Array },
  scratch: ColumnScratch,
): void {
  const { rows, data } = to;
  if (to.type !== SqlType.FLOAT) return decodeLanes(source, at, data, { rows, scratch });
  const words = scratch.i32High(rows);
  const work = scratch.i32(rows);
  readLane(source, at, { words, offset: 0, stride: 1 }, { rows, work });
  data.set(new Float32Array(words.buffer, 0, rows));
}

function decodeLanes(
  source: AlignedBytes,
  at: number,
  out: Float64Array | BigInt64Array,
  shape: { readonly rows: number; readonly scratch: ColumnScratch },
): void {
  const { rows, scratch } = shape;
  const words = new Int32Array(out.buffer, out.byteOffset, 2 * rows);
  const work = scratch.i32(rows);
  const next = readLane(source, at, { words, offset: 0, stride: 2 }, { rows, work });
  readLane(source, next, { words, offset: 1, stride: 2 }, { rows, work });
}

function decodeInt64(
  source: AlignedBytes,
  at: number,
  shape: ColumnShape,
  scratch: ColumnScratch,
): Vector {
  const data = scratch.i64(shape.rows);
  const encoding = source.bytes[at]!;
  if (encoding === Encoding.PLAIN) {
    readPlainInt64(source, at + COLUMN_HEADER, data, shape.rows);
  } else if (encoding === Encoding.XOR) {
    decodeLanes(source, at + COLUMN_HEADER, data, { rows: shape.rows, scratch });
  } else {
    throw new UnknownEncoding(`encoding ${encoding} of 64-bit integers`);
  }
  return {
    kind: 'i64',
    data,
    unsigned: shape.type === SqlType.UBIGINT,
    nullCount: shape.nullCount,
  };
}
