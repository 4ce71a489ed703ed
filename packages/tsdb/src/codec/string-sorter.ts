import type { DistinctStrings } from './distinct-strings.ts';

/** A range of fewer strings is sorted by insertion. */
const FEW_STRINGS = 8;
/** A digit is a byte plus one, or 0 after the end of a string. */
const DIGITS = 257;

/**
 * Sorts distinct strings by their bytes, with a radix sort that begins at the first byte. That also
 * tells how many bytes each string shares with the one before it. A sorter reuses its memory.
 */
export class StringSorter {
  /** The codes of the strings in ascending order, and the shared bytes of each, by position. */
  order = new Int32Array(0);
  prefixes = new Int32Array(0);
  #digits = new Int32Array(0);
  #spare = new Int32Array(0);
  /** All zero between splits. */
  readonly #counts = new Int32Array(DIGITS);
  /** The unsorted ranges of `order`: for each its start, its end, and the bytes that its strings share. */
  readonly #pending: number[] = [];
  #bytes: Uint8Array = new Uint8Array(0);
  #starts: Int32Array = new Int32Array(0);
  #ends: Int32Array = new Int32Array(0);

  /**
   * Returns the size of the suffixes, which are the bytes that are not shared. As soon as that
   * exceeds `maxSuffixBytes`, it gives up and returns undefined.
   */
  sort(bytes: Uint8Array, strings: DistinctStrings, maxSuffixBytes: number): number | undefined {
    this.#begin(bytes, strings);
    const pending = this.#pending;
    let suffixBytes = 0;
    while (pending.length > 0 && suffixBytes <= maxSuffixBytes) {
      const depth = pending.pop()!;
      const to = pending.pop()!;
      const from = pending.pop()!;
      if (to - from < FEW_STRINGS) suffixBytes += this.#sortFew(from, to, depth);
      else this.#split(from, to, this.#sharedByAll(from, to, depth));
    }
    // Drop the reference, so that the sorter does not keep the column's memory alive.
    this.#bytes = new Uint8Array(0);
    return suffixBytes <= maxSuffixBytes ? suffixBytes : undefined;
  }

  #begin(bytes: Uint8Array, { count, starts, ends }: DistinctStrings): void {
    if (this.order.length < count) {
      this.order = new Int32Array(2 * count);
      this.prefixes = new Int32Array(2 * count);
      this.#digits = new Int32Array(2 * count);
      this.#spare = new Int32Array(2 * count);
    }
    this.#bytes = bytes;
    this.#starts = starts;
    this.#ends = ends;
    for (let code = 0; code < count; code++) this.order[code] = code;
    this.prefixes[0] = 0;
    this.#pending.length = 0;
    this.#pending.push(0, count, 0);
  }

  /** Divides a range by the byte at `depth`, in which its strings first differ. */
  #split(from: number, to: number, depth: number): void {
    const { order, prefixes } = this;
    const bytes = this.#bytes;
    const digits = this.#digits;
    const counts = this.#counts;
    const spare = this.#spare;
    let least = DIGITS;
    let most = 0;
    for (let i = from; i < to; i++) {
      const code = order[i]!;
      const at = this.#starts[code]! + depth;
      const digit = at < this.#ends[code]! ? bytes[at]! + 1 : 0;
      spare[i] = code;
      digits[i] = digit;
      counts[digit]!++;
      if (digit < least) least = digit;
      if (digit > most) most = digit;
    }
    // Each count becomes the position of its digit's next string.
    for (let digit = least, at = from; digit <= most; digit++) {
      const count = counts[digit]!;
      if (count === 0) continue;
      if (at > from) prefixes[at] = depth;
      this.#pending.push(at, at + count, depth + 1);
      counts[digit] = at;
      at += count;
    }
    for (let i = from; i < to; i++) order[counts[digits[i]!]!++] = spare[i]!;
    counts.fill(0, least, most + 1);
  }

  /** Finishes a range, and returns the size of its suffixes. */
  #sortFew(from: number, to: number, depth: number): number {
    const { order, prefixes } = this;
    for (let i = from + 1; i < to; i++) {
      const code = order[i]!;
      let at = i;
      for (; at > from && this.#precedes(code, order[at - 1]!, depth); at--)
        order[at] = order[at - 1]!;
      order[at] = code;
    }
    let suffixBytes = 0;
    for (let i = from; i < to; i++) {
      const code = order[i]!;
      const length = this.#lengthOf(code);
      if (i > from) prefixes[i] = this.#shared(code, order[i - 1]!, depth, length);
      suffixBytes += length - prefixes[i]!;
    }
    return suffixBytes;
  }

  #precedes(code: number, other: number, depth: number): boolean {
    const length = this.#lengthOf(code);
    const shared = this.#shared(code, other, depth, length);
    if (shared === length) return true;
    if (shared === this.#lengthOf(other)) return false;
    return this.#bytes[this.#starts[code]! + shared]! < this.#bytes[this.#starts[other]! + shared]!;
  }

  #sharedByAll(from: number, to: number, depth: number): number {
    const { order } = this;
    const first = order[from]!;
    let shared = this.#lengthOf(first);
    for (let i = from + 1; i < to && shared > depth; i++)
      shared = this.#shared(first, order[i]!, depth, shared);
    return shared;
  }

  /** How many of the first `most` bytes of a string another one shares. `depth` are known to be equal. */
  #shared(code: number, other: number, depth: number, most: number): number {
    const bytes = this.#bytes;
    const start = this.#starts[code]!;
    const otherStart = this.#starts[other]!;
    const limit = Math.min(most, this.#lengthOf(other));
    let shared = depth;
    while (shared < limit && bytes[start + shared] === bytes[otherStart + shared]) shared++;
    return shared;
  }

  #lengthOf(code: number): number {
    return this.#ends[code]! - this.#starts[code]!;
  }
}
