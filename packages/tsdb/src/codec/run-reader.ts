import { align8, type AlignedBytes } from './aligned-bytes.ts';
import { bodyReader, hasBodyReader, packedEnd, type BodyReader } from './body-reader.ts';
import { COLUMN_HEADER, Encoding, FLAG_NULLS } from './column-format.ts';
import { unscaleDoubles } from './decimals.ts';
import { bitmapBytes } from './nulls.ts';
import { RUNS_HEADER } from './run-deltas.ts';
import { DISTANCES_AT, toTimes } from './ticks.ts';

/** The first value and the steps of a run. Used within one call only. */
let terms = new Float64Array(0);

/** Rows `[from, to)` of a block, all of one run. A run is the rows of one table. */
export interface RunPart {
  /** The run's number in its block, and its first row. */
  readonly run: number;
  readonly runBegin: number;
  readonly from: number;
  readonly to: number;
}

/** What the index knows of a shared block's column. */
export interface SharedShape {
  readonly isFloat: boolean;
  readonly rows: number;
  readonly runs: number;
}

/** Whether a `RunReader` can read the column at `at`, which has `rows` rows. */
export function hasRunReader(source: AlignedBytes, at: number, rows: number): boolean {
  const { bytes, words } = source;
  const encoding = bytes[at]!;
  if (encoding === Encoding.TICKS) return hasRunReader(source, at + DISTANCES_AT, rows);
  if ((bytes[at + 1]! & ~FLAG_NULLS) !== 0 || encoding === Encoding.PLAIN) return false;
  if (!hasSteps(encoding)) return encoding === Encoding.SCALED || hasBodyReader(encoding);
  const bodyAt = bodyOf(source, at, rows);
  const firstsAt = bodyAt + RUNS_HEADER;
  return hasBodyReader(bytes[firstsAt]!) && hasBodyReader(bytes[firstsAt + words[bodyAt >> 2]!]!);
}

function hasSteps(encoding: number): boolean {
  return encoding === Encoding.RUNS || encoding === Encoding.SCALED_RUNS;
}

function bodyOf({ bytes }: AlignedBytes, at: number, rows: number): number {
  return at + COLUMN_HEADER + (bytes[at + 1] === FLAG_NULLS ? bitmapBytes(rows) : 0);
}

/**
 * Decodes the rows of single tables from a numeric column of a shared block, directly into their
 * place in the result. `decodeColumn` is faster for most of a block.
 */
export class RunReader {
  readonly hasNulls: boolean;
  /** The values or, if there are steps, the first value of each run. */
  readonly #values: BodyReader;
  readonly #steps: BodyReader | undefined;
  readonly #source: AlignedBytes;
  readonly #at: number;
  /** Where the column begins if it has TICKS, whose distances are at `#at`. */
  readonly #ticksAt: number | undefined;
  readonly #isFloat: boolean;
  /** The decimal places, or -1 if the values are not scaled. */
  readonly #places: number;
  readonly #exceptionCount: number;
  readonly #exceptionsAt: number;

  /** The column must stay at `columnAt`. */
  constructor(source: AlignedBytes, columnAt: number, { isFloat, rows, runs }: SharedShape) {
    const { bytes, words } = source;
    this.#ticksAt = bytes[columnAt] === Encoding.TICKS ? columnAt : undefined;
    const at = this.#ticksAt === undefined ? columnAt : columnAt + DISTANCES_AT;
    const encoding = bytes[at]!;
    const isScaled = encoding === Encoding.SCALED || encoding === Encoding.SCALED_RUNS;
    const bodyAt = bodyOf(source, at, rows);
    this.hasNulls = bytes[at + 1] === FLAG_NULLS;
    this.#source = source;
    this.#at = at;
    this.#isFloat = isFloat;
    this.#places = isScaled ? bytes[at + 2]! : -1;
    this.#exceptionCount = words[(at >> 2) + 1]!;
    if (hasSteps(encoding)) {
      const firstsAt = bodyAt + RUNS_HEADER;
      const stepsAt = firstsAt + words[bodyAt >> 2]!;
      this.#values = bodyReader(source, firstsAt + COLUMN_HEADER, bytes[firstsAt]!, runs);
      this.#steps = bodyReader(source, stepsAt + COLUMN_HEADER, bytes[stepsAt]!, rows - runs);
      this.#exceptionsAt = stepsAt + words[(bodyAt >> 2) + 1]!;
      if (terms.length < rows) terms = new Float64Array(2 * rows);
    } else {
      this.#values = bodyReader(source, bodyAt, isScaled ? Encoding.PACKED : encoding, rows);
      this.#exceptionsAt = this.#exceptionCount > 0 ? packedEnd(source, bodyAt, rows) : 0;
    }
  }

  /** Writes a part to `out`, from index `outAt` on. */
  read(part: RunPart, out: Float64Array, outAt: number): void {
    const { run, runBegin, from, to } = part;
    if (this.#steps === undefined) this.#values.read(from, to, out, outAt);
    else {
      this.#values.read(run, run + 1, terms, 0);
      // The first row of each run has no step.
      this.#steps.read(runBegin - run, to - run - 1, terms, 1);
      writePrefixSums(terms, from - runBegin, to - runBegin, out, outAt);
    }
    if (this.#places >= 0)
      unscaleDoubles(out, outAt, outAt + to - from, this.#places, this.#isFloat);
    if (this.#ticksAt !== undefined)
      toTimes(this.#source, this.#ticksAt, out, outAt, outAt + to - from);
    if (this.#exceptionCount > 0) this.#restoreExceptions(part, out, outAt);
    if (this.hasNulls) this.#restoreNulls(part, out, outAt);
  }

  #restoreExceptions({ from, to }: RunPart, out: Float64Array, outAt: number): void {
    const { bytes, doubles } = this.#source;
    const rowsAt = this.#exceptionsAt;
    const valuesAt = align8(rowsAt + 2 * this.#exceptionCount) >> 3;
    for (let i = 0; i < this.#exceptionCount; i++) {
      const row = bytes[rowsAt + 2 * i]! | (bytes[rowsAt + 2 * i + 1]! << 8);
      if (row >= from && row < to) out[outAt + row - from] = doubles[valuesAt + i]!;
    }
  }

  #restoreNulls({ from, to }: RunPart, out: Float64Array, outAt: number): void {
    const { bytes } = this.#source;
    const bitmapAt = this.#at + COLUMN_HEADER;
    for (let row = from; row < to; row++)
      if ((bytes[bitmapAt + (row >> 3)]! & (1 << (row & 7))) !== 0) out[outAt + row - from] = NaN;
  }
}

/** Writes the sum of `terms[0..i]` for each i in `[from, to)`. */
function writePrefixSums(
  terms: Float64Array,
  from: number,
  to: number,
  out: Float64Array,
  outAt: number,
): void {
  let sum = 0;
  for (let i = 0; i < to; i++) {
    sum += terms[i]!;
    if (i >= from) out[outAt++] = sum;
  }
}
