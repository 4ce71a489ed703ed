/**
 * Bit packing in mini-blocks: 128 values share one bit width, so an outlier widens only its own
 * mini-block.
 *
 * A mini-block starts at a 32-bit word. Its value i occupies bits [i·width, (i+1)·width), counted
 * from the low bit of the first word.
 */
import { CHUNK_VALUES, MINI_BLOCK, ownChunk } from '@tdnode/kernels';
import { UnknownEncoding } from './column-format.ts';
import { packerOf } from './packers.ts';

export { MINI_BLOCK };

/** The number of mini-blocks needed for `rows` values. */
export function miniBlocks(rows: number): number {
  return (rows + MINI_BLOCK - 1) >>> 7;
}

/** The number of bits needed for `value`, read as unsigned. */
export function bitWidth(value: number): number {
  return 32 - Math.clz32(value);
}

/** The location of packed words and of their mini-blocks' bit widths. */
export interface PackedWords {
  readonly words: Int32Array;
  /** Index of the first word. */
  readonly at: number;
  /** Width of mini-block i is `widths[widthsAt + i]`. */
  readonly widths: Uint8Array;
  readonly widthsAt: number;
}

/** The number of words that `rows` packed values occupy. */
export function packedWordCount(target: PackedWords, rows: number): number {
  let words = 0;
  for (let from = 0, block = target.widthsAt; from < rows; from += MINI_BLOCK, block++) {
    words += (Math.min(MINI_BLOCK, rows - from) * target.widths[block]! + 31) >>> 5;
  }
  return words;
}

/** Packs `values[0..rows)`; returns the index after the last word. Values must fit their widths. */
export function pack(target: PackedWords, values: Int32Array, rows: number): number {
  const { words, widths, widthsAt } = target;
  let at = target.at;
  for (let from = 0, block = widthsAt; from < rows; from += MINI_BLOCK, block++) {
    const to = Math.min(from + MINI_BLOCK, rows);
    const width = widths[block]!;
    if (width === 0) continue;
    if (to - from === MINI_BLOCK) {
      packerOf(width)(words, at, values, from);
      at += (MINI_BLOCK >>> 5) * width;
      continue;
    }
    let word = 0;
    let bit = 0;
    for (let i = from; i < to; i++) {
      const value = values[i]!;
      word |= value << bit;
      bit += width;
      if (bit >= 32) {
        words[at++] = word;
        bit -= 32;
        // Shift in two steps, because JavaScript treats a shift by 32 as a shift by 0.
        word = (value >>> 1) >>> (width - bit - 1);
      }
    }
    if (bit > 0) words[at++] = word;
  }
  return at;
}

/** Unpacks to plain values, zero-extended; returns the index after the last word. */
export function unpack(source: PackedWords, out: Int32Array, rows: number): number {
  let { at } = source;
  for (let from = 0; from < rows; from += CHUNK_VALUES) {
    const count = Math.min(CHUNK_VALUES, rows - from);
    at = unpackChunk(source, at, from, count);
    out.set(ownChunk().integers.subarray(0, count), from);
  }
  return at;
}

/**
 * Unpacks `count` values into the thread's chunk. The first is value `from`, which begins a
 * mini-block at word `at`. Returns the index after their last word.
 */
export function unpackChunk(source: PackedWords, at: number, from: number, count: number): number {
  const chunk = ownChunk();
  const widthsAt = source.widthsAt + from / MINI_BLOCK;
  let end = at;
  for (let block = 0, left = count; left > 0; block++, left -= MINI_BLOCK) {
    const width = source.widths[widthsAt + block]!;
    if (!(width <= 32)) throw new UnknownEncoding(`integers of ${width} bits`);
    chunk.widths[block] = width;
    end += (Math.min(MINI_BLOCK, left) * width + 31) >>> 5;
  }
  chunk.unpack(source.words.subarray(at, end), count);
  return end;
}
