/**
 * Decodes packed integers (`packed-integers.ts`) with the kernels. A distance is a value minus the
 * block's minimum.
 */
import { CHUNK_VALUES, ownChunk } from '@tdnode/kernels';
import { align8, type AlignedBytes } from './aligned-bytes.ts';
import { MINI_BLOCK, packedWordCount, unpackChunk, type PackedWords } from './bit-packing.ts';
import { readPackedHeader } from './packed-integers.ts';

/** Decodes the distances of one body into the thread's chunk, a chunk at a time. */
export class Distances {
  readonly origin: number;
  /** The rows that the chunk has now. */
  from = 0;
  to = 0;
  readonly #packed: PackedWords;
  readonly #order: number;
  #wordAt: number;
  /** The distance and the delta of the row before `to`. */
  #distance: number;
  #delta: number;

  /**
   * Decoding starts at the mini-block of row `skipped`, unless the body stores deltas, which must
   * be added up from row 0.
   */
  constructor(source: AlignedBytes, at: number, rows: number, skipped = 0) {
    const { origin, order, first, firstDelta, widthsAt, wordsAt } = readPackedHeader(
      source,
      at,
      rows,
    );
    this.origin = origin;
    this.#packed = { words: source.words, at: wordsAt, widths: source.bytes, widthsAt };
    this.#order = order;
    this.#distance = (first - firstDelta) | 0;
    this.#delta = firstDelta;
    this.to = order === 0 ? skipped - (skipped % MINI_BLOCK) : 0;
    this.#wordAt = wordsAt + packedWordCount(this.#packed, this.to);
  }

  /** The offset after the body, once its last row has been decoded. */
  get end(): number {
    return align8(this.#wordAt << 2);
  }

  /** Decodes the next rows before row `wanted`. Returns false if there are none. */
  next(wanted: number): boolean {
    const count = Math.min(CHUNK_VALUES, wanted - this.to);
    if (count <= 0) return false;
    const chunk = ownChunk();
    this.from = this.to;
    this.to += count;
    this.#wordAt = unpackChunk(this.#packed, this.#wordAt, this.from, count);
    if (this.#order === 2) this.#delta = chunk.addUp(count, this.#delta, true);
    if (this.#order !== 0) this.#distance = chunk.addUp(count, this.#distance, this.#order === 1);
    return true;
  }
}

/** Reads the distances (unsigned) of the body at `at` into `out`; returns the offset after the body. */
export function readPacked(
  source: AlignedBytes,
  at: number,
  out: Int32Array,
  rows: number,
): number {
  const distances = new Distances(source, at, rows);
  while (distances.next(rows))
    out.set(ownChunk().integers.subarray(0, distances.to - distances.from), distances.from);
  return distances.end;
}

/** A bit for each integer of a chunk. Used within one call only. */
const outliers = new Int32Array(CHUNK_VALUES / 32);
const MAX_DISTANCE = 2 ** 32 - 1;

/** As `readPacked`, but returns undefined if a distance is not below `size`. */
export function readCodes(
  source: AlignedBytes,
  at: number,
  out: Int32Array,
  rows: number,
  size: number,
): number | undefined {
  const chunk = ownChunk();
  const distances = new Distances(source, at, rows);
  while (distances.next(rows)) {
    const count = distances.to - distances.from;
    chunk.testRange(count, size, MAX_DISTANCE - size, outliers, 0);
    for (let word = 0; 32 * word < count; word++) if (outliers[word] !== 0) return undefined;
    out.set(chunk.integers.subarray(0, count), distances.from);
  }
  return distances.end;
}

/** The output of `readPackedValues`, and how integers are converted to values. */
export interface ValueTarget {
  readonly rows: number;
  /**
   * Rows outside `[skipped, wanted)` are unspecified. Unless `wanted` is `rows`, the returned offset
   * is not the end of the body.
   */
  readonly skipped: number;
  readonly wanted: number;
  readonly out: Float64Array;
  /** The scaling factor. A FLOAT is fround(integer · by), and any other value is integer / by. */
  readonly by: number;
  readonly isFloat: boolean;
}

/** Reads the body at `at` as doubles; returns the offset after it. */
export function readPackedValues(source: AlignedBytes, at: number, target: ValueTarget): number {
  const { rows, skipped, wanted, out, by, isFloat } = target;
  const distances = new Distances(source, at, rows, skipped);
  const scaling = { origin: distances.origin, by, isFloat };
  while (distances.next(wanted)) {
    const { from, to } = distances;
    if (to > skipped)
      ownChunk().toDoubles(Math.max(0, skipped - from), to - from, scaling, out, from);
  }
  return distances.end;
}
