import { align8, type AlignedBytes } from './aligned-bytes.ts';
import { MINI_BLOCK, packedWordCount } from './bit-packing.ts';
import { Encoding } from './column-format.ts';
import { readPackedHeader, type PackedHeader } from './packed-integers.ts';

/** Reads row ranges of the body of an encoded column. */
export interface BodyReader {
  /** Writes rows `[from, to)` to `out`, from index `outAt` on. */
  read(from: number, to: number, out: Float64Array, outAt: number): void;
}

/** Whether `bodyReader` takes this encoding. PLAIN values must be 64-bit integers. */
export function hasBodyReader(encoding: number): boolean {
  return (
    encoding === Encoding.PACKED || encoding === Encoding.LINEAR || encoding === Encoding.PLAIN
  );
}

/** A reader of the body at `at`. */
export function bodyReader(
  source: AlignedBytes,
  at: number,
  encoding: number,
  rows: number,
): BodyReader {
  if (encoding === Encoding.PACKED) return new PackedReader(source, at, rows);
  return encoding === Encoding.LINEAR ? linearReader(source, at) : plainReader(source, at);
}

/** The offset after the packed body at `at`. */
export function packedEnd(source: AlignedBytes, at: number, rows: number): number {
  const { widthsAt, wordsAt } = readPackedHeader(source, at, rows);
  const packed = { words: source.words, at: wordsAt, widths: source.bytes, widthsAt };
  return align8((wordsAt + packedWordCount(packed, rows)) << 2);
}

function linearReader(source: AlignedBytes, at: number): BodyReader {
  const first = source.doubles[at >> 3]!;
  const step = source.doubles[(at >> 3) + 1]!;
  return {
    read(from, to, out, outAt) {
      // Adding 0 would turn a constant -0 into 0. For row 0, see `Encoding.LINEAR`.
      for (let row = from; row < to; row++)
        out[outAt++] = step === 0 || row === 0 ? first : first + row * step;
    },
  };
}

function plainReader(source: AlignedBytes, at: number): BodyReader {
  return {
    read(from, to, out, outAt) {
      const { words } = source;
      for (let row = from, low = (at >> 2) + 2 * from; row < to; row++, low += 2)
        out[outAt++] = words[low + 1]! * 2 ** 32 + (words[low]! >>> 0);
    },
  };
}

/**
 * Reads packed integers (`packed-integers.ts`) with one loop for all widths and orders. It is slower
 * per value than the kernels, but copies nothing, which suits a few rows. Deltas are added up
 * from where the last read ended, so ascending ranges take one pass.
 */
class PackedReader implements BodyReader {
  readonly #source: AlignedBytes;
  readonly #header: PackedHeader;
  /** The end of the last read, and the distance and delta of its last row. */
  #row: number;
  #distance = 0;
  #delta = 0;

  constructor(source: AlignedBytes, at: number, rows: number) {
    this.#source = source;
    this.#header = readPackedHeader(source, at, rows);
    this.#row = rows + 1; // the first read starts anew
  }

  read(from: number, to: number, out: Float64Array, outAt: number): void {
    const { words, bytes } = this.#source;
    const { origin, order, first, firstDelta, widthsAt, wordsAt } = this.#header;
    // In order 2 a delta builds on the one before it.
    const carriedBits = order === 2 ? -1 : 0;
    let row = this.#row;
    let distance = this.#distance;
    let delta = this.#delta;
    if (from < row) {
      row = 0;
      distance = (first - firstDelta) | 0;
      delta = firstDelta;
    }
    if (order === 0) row = from;
    for (let begin = 0, widthAt = widthsAt, wordAt = wordsAt; begin < to; begin += MINI_BLOCK) {
      const width = bytes[widthAt++]!;
      const mask = width === 32 ? -1 : ~(-1 << width);
      const end = Math.min(to, begin + MINI_BLOCK);
      for (let bit = (row - begin) * width; row < end; row++, bit += width) {
        const word = wordAt + (bit >> 5);
        const x = ((words[word]! >>> bit) | ((words[word + 1]! << 1) << ~bit)) & mask;
        delta = ((delta & carriedBits) + ((x >>> 1) ^ -(x & 1))) | 0;
        distance = (distance + delta) | 0;
        if (row >= from) out[outAt++] = origin + ((order === 0 ? x : distance) >>> 0);
      }
      wordAt += (MINI_BLOCK >> 5) * width;
    }
    this.#row = row;
    this.#distance = distance;
    this.#delta = delta;
  }
}
