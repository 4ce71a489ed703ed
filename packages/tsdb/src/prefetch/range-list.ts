import type { FileRange } from '@tdnode/common';

/**
 * The widest gap that is read to join two ranges. A disk reads this much faster than it serves
 * another request.
 */
const MAX_GAP_BYTES = 128 << 10;
/** The system reads whole pages of this size, so a smaller gap costs nothing. */
const PAGE_BYTES = 4096;

/**
 * Which gaps between ranges are read too. `wide` gives the fewest requests. `narrow` adds at most
 * half to the bytes, since a query of one table would otherwise read its neighbours' rows.
 */
export type Gaps = 'wide' | 'narrow';

/** Collects ranges to load, and joins each with the one before if they lie close together. */
export class RangeList {
  /** With the gaps that were joined. */
  bytes = 0;
  readonly #gaps: Gaps;
  #ranges: FileRange[] = [];

  constructor(gaps: Gaps) {
    this.#gaps = gaps;
  }

  get count(): number {
    return this.#ranges.length;
  }

  /** The ranges of a file may ascend or descend. */
  add(range: FileRange): void {
    const last = this.#ranges.at(-1);
    const joined = last?.path === range.path ? this.#join(last, range) : undefined;
    if (joined !== undefined) this.bytes -= this.#ranges.pop()!.length;
    this.#ranges.push(joined ?? range);
    this.bytes += (joined ?? range).length;
  }

  /** Returns the ranges, and empties the list. */
  take(): FileRange[] {
    const ranges = this.#ranges;
    this.#ranges = [];
    this.bytes = 0;
    return ranges;
  }

  #join(last: FileRange, next: FileRange): FileRange | undefined {
    const position = Math.min(last.position, next.position);
    const length = Math.max(last.position + last.length, next.position + next.length) - position;
    const gap = length - last.length - next.length;
    const allowed = this.#gaps === 'wide' ? MAX_GAP_BYTES : Math.max(PAGE_BYTES, next.length / 2);
    return gap <= Math.min(MAX_GAP_BYTES, allowed) ? { ...last, position, length } : undefined;
  }
}
