/**
 * Encodes one column of one block. The encoding is chosen from the range of the values and a sample
 * of them, and is kept only if it is smaller than the plain encoding. The database's `comp` option
 * limits the choice:
 *
 * - comp 0: ALL_NULL, LINEAR, PLAIN and STRINGS, which decode at memory speed.
 * - comp 1: all encodings.
 * - comp 2: also deflates strings, XOR and 64-bit integers if that saves 10%. The other encodings
 *   are never deflated, because scans decode them in bulk, and nor is a sorted dictionary whose
 *   values differ by only a few bytes.
 *
 * An encoder reuses its working memory, so one per writer is enough.
 */
import { SqlType, f64Vector, isFloatType } from '@tdnode/common';
import type { StrVector, Vector } from '@tdnode/common';
import type { AlignedBytes } from './aligned-bytes.ts';
import {
  COLUMN_HEADER,
  Encoding,
  FLAG_INT64,
  FLAG_NULLS,
  FLAG_NULL_CODE,
} from './column-format.ts';
import { DOUBLE_DECIMALS, FLOAT_DECIMALS, guessPlaces, scale } from './decimals.ts';
import type { Scaled } from './decimals.ts';
import { deflateIfSmaller } from './deflate.ts';
import { measure, newMeasure } from './measure.ts';
import type { Measure } from './measure.ts';
import {
  appendNulls,
  appendStringNulls,
  countStringNulls,
  fillNulls,
  nullCountOf,
} from './nulls.ts';
import { appendPacked } from './packed-integers.ts';
import { appendPlain, appendPlainInt64, plainBytes } from './plain.ts';
import { RUN_VALUE_TYPE, appendRunDeltas } from './run-deltas.ts';
import type { SortBackoff } from './sort-backoff.ts';
import { appendSorted } from './sorted-strings.ts';
import { appendDictionary, appendStrings } from './strings.ts';
import { NO_UNIT, toDistances } from './ticks.ts';
import { MAX_SPREAD, appendWide } from './wide-integers.ts';
import { appendLane } from './xor.ts';

const WORTH_XOR = 0.95;
const TWO_32 = 2 ** 32;
/** Maps the encoding of the scaled integers to the encoding of the decimal column. */
const SCALED_AS = {
  [Encoding.PACKED]: Encoding.SCALED,
  [Encoding.WIDE]: Encoding.SCALED_WIDE,
  [Encoding.RUNS]: Encoding.SCALED_RUNS,
} as const;

/** One column of a block, and how to store it. */
export interface ColumnJob {
  readonly type: SqlType;
  readonly rows: number;
  readonly comp: 0 | 1 | 2;
  /**
   * Set for a shared block (one that holds several tables): the row count of each table's run of
   * rows.
   */
  readonly runs?: Uint16Array | undefined;
  /** Whether the values are stored nanosecond times, in a file whose format has TICKS. */
  readonly mayUseTicks?: boolean;
  /** Whether the file's format has SORTED. */
  readonly mayUseSorted?: boolean;
  /** How sorting went for the column's earlier blocks. Without it, every block is tried. */
  readonly backoff?: SortBackoff | undefined;
}

/** Encodes columns one at a time, reusing its scratch memory. */
export class ColumnEncoder {
  /** Statistics of the last encoded column: `nullCount` always, the rest only for f64 vectors. */
  readonly measured: Measure = newMeasure();
  /** Encodes the columns nested in RUNS and TICKS. */
  #inner: ColumnEncoder | undefined;
  #filled = new Float64Array(0);
  #low = new Int32Array(0);
  #high = new Int32Array(0);
  #scaled: Scaled = {
    scaled: new Float64Array(0),
    exceptions: new Uint16Array(0),
    exceptionCount: 0,
    min: 0,
    max: 0,
  };

  /** Appends the column to `out`. It starts and ends at a multiple of 8. */
  encode(out: AlignedBytes, vector: Vector, job: ColumnJob): void {
    this.#grow(job.rows);
    const start = out.size;
    out.reserve(COLUMN_HEADER);
    out.doubles[start >> 3] = 0;
    out.size += COLUMN_HEADER;
    if (vector.kind === 'str') return this.#encodeStrings(out, vector, job, start);
    if (vector.kind === 'f64') this.#encodeDoubles(out, vector.data, job, start);
    else this.#encodeInt64(out, vector.data, job, start);
    const isDeflatable = vector.kind === 'i64' || out.bytes[start] === Encoding.XOR;
    if (job.comp === 2 && isDeflatable) deflateIfSmaller(out, start);
  }

  #encodeDoubles(out: AlignedBytes, data: Float64Array, job: ColumnJob, start: number): void {
    const { rows, type, comp } = job;
    const stats = this.measured;
    measure(data, rows, stats);
    if (stats.nullCount === rows) return setEncoding(out, start, Encoding.ALL_NULL);
    const isFloat = isFloatType(type);
    const step = stats.nullCount === 0 ? stepOf(data, rows) : NaN;
    if (step === step) {
      out.reserve(16);
      out.doubles[out.size >> 3] = data[0]!;
      out.doubles[(out.size >> 3) + 1] = step;
      out.size += 16;
      return setEncoding(out, start, Encoding.LINEAR);
    }
    if (job.mayUseTicks === true && comp > 0 && this.#appendTicks(out, data, job, start)) return;
    let values = data;
    if (stats.nullCount > 0 && !(isFloat && comp === 0)) {
      out.bytes[start + 1]! |= FLAG_NULLS;
      appendNulls(out, data, rows);
      values = fillNulls(data, rows, this.#filled);
    }
    const bodyAt = out.size;
    if (comp > 0) {
      const isEncoded = isFloat
        ? this.#scaleOrXor(out, values, job, start)
        : this.#packIntegers(out, values, job, start);
      if (isEncoded && out.size - bodyAt < plainBytes(type, rows)) return;
    }
    out.size = bodyAt;
    if (stats.nullCount > 0 && isFloat) {
      // Plain floats store NULL as NaN, so they need no bitmap.
      out.size = start + COLUMN_HEADER;
      out.bytes[start + 1]! &= ~FLAG_NULLS;
      values = data;
    }
    appendPlain(out, values, rows, type);
    setEncoding(out, start, Encoding.PLAIN);
  }

  /** Returns false, and appends nothing, if the times cannot be converted. */
  #appendTicks(
    out: AlignedBytes,
    times: Float64Array,
    { rows, runs }: ColumnJob,
    start: number,
  ): boolean {
    const earliest = this.measured.min;
    const unit = toDistances(times, rows, earliest, this.#filled);
    if (unit === NO_UNIT) return false;
    setEncoding(out, start, Encoding.TICKS);
    out.bytes[start + 2] = unit;
    out.reserve(8);
    out.doubles[out.size >> 3] = earliest;
    out.size += 8;
    this.#inner ??= new ColumnEncoder();
    this.#inner.encode(out, f64Vector(this.#filled, 0), {
      type: SqlType.BIGINT,
      rows,
      comp: 1,
      runs,
    });
    return true;
  }

  /** Returns false if the range of the values is too wide to pack. */
  #packIntegers(out: AlignedBytes, values: Float64Array, job: ColumnJob, start: number): boolean {
    const { min, max } = this.measured;
    const encoding = this.#appendIntegers(out, values, job, { min, max });
    if (encoding === undefined) return false;
    setEncoding(out, start, encoding);
    return true;
  }

  #appendIntegers(
    out: AlignedBytes,
    values: Float64Array,
    { rows, runs }: ColumnJob,
    range: { readonly min: number; readonly max: number },
  ): keyof typeof SCALED_AS | undefined {
    const { min, max } = range;
    if (runs !== undefined) {
      const inner = (this.#inner ??= new ColumnEncoder());
      const encode = (data: Float64Array, count: number): void =>
        inner.encode(out, f64Vector(data, 0), { type: RUN_VALUE_TYPE, rows: count, comp: 1 });
      if (appendRunDeltas(out, { values, rows, runs, range: max - min }, encode))
        return Encoding.RUNS;
    }
    if (max - min < TWO_32) {
      appendPacked(out, values, rows, min);
      return Encoding.PACKED;
    }
    if (max - min > MAX_SPREAD) return undefined;
    // `appendWide` overwrites its input, so copy the values unless they are already in the scratch
    // array.
    const { scaled } = this.#scaled;
    if (values !== scaled) scaled.set(values.subarray(0, rows));
    appendWide(out, scaled, rows, { low: this.#low, high: this.#high });
    return Encoding.WIDE;
  }

  #scaleOrXor(out: AlignedBytes, values: Float64Array, job: ColumnJob, start: number): boolean {
    const { rows, type } = job;
    const bodyAt = out.size;
    const plain = plainBytes(type, rows);
    if (this.#scaleDecimals(out, values, job, start) && out.size - bodyAt < plain) return true;
    out.size = bodyAt;
    out.bytes[start + 2] = 0;
    out.words[(start >> 2) + 1] = 0;
    this.#appendXor(out, values, job);
    setEncoding(out, start, Encoding.XOR);
    return out.size - bodyAt < WORTH_XOR * plain;
  }

  #scaleDecimals(out: AlignedBytes, values: Float64Array, job: ColumnJob, start: number): boolean {
    const { rows, type } = job;
    const kind = type === SqlType.FLOAT ? FLOAT_DECIMALS : DOUBLE_DECIMALS;
    const s = this.#scaled;
    const column = {
      values,
      rows,
      isFloat: kind.isFloat,
      min: this.measured.min,
      max: this.measured.max,
    };
    let places = guessPlaces(values, rows, kind);
    // The sample may have missed values with more decimal places, so retry once with more.
    if (places >= 0 && !scale(column, places, s)) {
      places = guessPlaces(values, rows, kind, places + 1);
      if (places >= 0 && !scale(column, places, s)) places = -1;
    }
    if (places < 0) return false;
    const encoding = this.#appendIntegers(out, s.scaled, job, s);
    if (encoding === undefined) return false;
    if (s.exceptionCount > 0)
      appendExceptions(out, values, s.exceptions.subarray(0, s.exceptionCount));
    out.bytes[start + 2] = places;
    out.words[(start >> 2) + 1] = s.exceptionCount;
    setEncoding(out, start, SCALED_AS[encoding]);
    return true;
  }

  #appendXor(out: AlignedBytes, values: Float64Array, job: ColumnJob): void {
    const { rows, type } = job;
    if (type === SqlType.FLOAT) {
      const words = new Int32Array(Float32Array.from(values.subarray(0, rows)).buffer);
      appendLane(out, { words, offset: 0, stride: 1 }, rows, this.#low);
    } else {
      this.#appendLanes(out, values, rows);
    }
  }

  #appendLanes(out: AlignedBytes, values: Float64Array | BigInt64Array, rows: number): void {
    const words = new Int32Array(values.buffer, values.byteOffset, 2 * rows);
    appendLane(out, { words, offset: 0, stride: 2 }, rows, this.#low);
    appendLane(out, { words, offset: 1, stride: 2 }, rows, this.#low);
  }

  /** Encodes 64-bit integers bit for bit. NULL is stored as its reserved value. */
  #encodeInt64(out: AlignedBytes, data: BigInt64Array, job: ColumnJob, start: number): void {
    const { rows, type, comp } = job;
    this.measured.nullCount = nullCountOf(data, rows, type);
    out.bytes[start + 1]! |= FLAG_INT64;
    const bodyAt = out.size;
    if (comp > 0) {
      this.#appendLanes(out, data, rows);
      setEncoding(out, start, Encoding.XOR);
      if (out.size - bodyAt < WORTH_XOR * 8 * rows) return;
      out.size = bodyAt;
    }
    appendPlainInt64(out, data, rows);
    setEncoding(out, start, Encoding.PLAIN);
  }

  #encodeStrings(out: AlignedBytes, vector: StrVector, job: ColumnJob, start: number): void {
    const { rows, comp, mayUseSorted = false } = job;
    const nullCount = countStringNulls(vector, rows);
    this.measured.nullCount = nullCount;
    if (nullCount === rows) return setEncoding(out, start, Encoding.ALL_NULL);
    if (comp > 0 && mayUseSorted) {
      const trySorted = (): boolean => this.#appendSorted(out, vector, job, start);
      if (job.backoff?.attempt(vector, rows, trySorted) ?? trySorted()) return;
    }
    if (nullCount > 0) {
      out.bytes[start + 1]! |= FLAG_NULLS;
      appendStringNulls(out, vector, rows);
    }
    const distinct = comp > 0 && !mayUseSorted ? appendDictionary(out, vector, rows) : undefined;
    // Appending may replace `out.words`, so it comes before the assignment.
    const count = distinct ?? appendStrings(out, vector, rows);
    out.words[(start >> 2) + 1] = count;
    setEncoding(out, start, distinct === undefined ? Encoding.STRINGS : Encoding.DICTIONARY);
    if (comp === 2) deflateIfSmaller(out, start);
  }

  /** Returns false, and appends nothing, if the plain form is better. */
  #appendSorted(out: AlignedBytes, vector: StrVector, job: ColumnJob, start: number): boolean {
    const { nullCount } = this.measured;
    const mayBeDeflated = job.comp === 2;
    const sorted = appendSorted(out, vector, { rows: job.rows, nullCount }, mayBeDeflated);
    if (sorted === undefined) return false;
    setEncoding(out, start, Encoding.SORTED);
    if (nullCount > 0) out.bytes[start + 1]! |= FLAG_NULL_CODE;
    out.words[(start >> 2) + 1] = sorted.distinct;
    if (mayBeDeflated && sorted.hasLongSuffixes) deflateIfSmaller(out, start);
    return true;
  }

  #grow(rows: number): void {
    if (this.#low.length >= rows) return;
    const capacity = Math.max(4096, rows);
    this.#filled = new Float64Array(capacity);
    this.#low = new Int32Array(capacity);
    this.#high = new Int32Array(capacity);
    this.#scaled = {
      ...this.#scaled,
      scaled: new Float64Array(capacity),
      exceptions: new Uint16Array(capacity),
    };
  }
}

/** Appends the row numbers, and then the values of these rows. */
function appendExceptions(out: AlignedBytes, values: Float64Array, rows: Uint16Array): void {
  out.reserve(10 * rows.length + 16);
  new Uint16Array(out.bytes.buffer, out.size, rows.length).set(rows);
  out.size += 2 * rows.length;
  out.align();
  for (let i = 0; i < rows.length; i++) out.doubles[(out.size >> 3) + i] = values[rows[i]!]!;
  out.size += 8 * rows.length;
}

function setEncoding(out: AlignedBytes, start: number, encoding: Encoding): void {
  out.bytes[start] = encoding;
}

/**
 * Returns `step` if every value equals first + i·step bit for bit, as the decoder computes it, and
 * NaN otherwise. Evenly spaced nanosecond timestamps qualify too, although they store their ticks
 * in the bits of the double.
 */
function stepOf(values: Float64Array, rows: number): number {
  const first = values[0]!;
  let same = 1; // check constants first: the formula fails for -0 and infinities
  while (same < rows && Object.is(values[same], first)) same++;
  if (same === rows) return 0;
  const step = values[1]! - first;
  for (let i = 0; i < rows; i++) if (!Object.is(values[i], first + i * step)) return NaN;
  return step;
}
