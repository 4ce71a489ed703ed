import { lowerBound } from '../functions/ranges.ts';

/** Both ends are included. */
export interface ClosedRange {
  readonly low: number;
  readonly high: number;
}

/** The same numbers as ascending ranges that do not overlap. */
export function disjointRanges(ranges: readonly ClosedRange[]): ClosedRange[] {
  const merged: { low: number; high: number }[] = [];
  const ascending = ranges.filter(({ low, high }) => low <= high).sort((a, b) => a.low - b.low);
  for (const { low, high } of ascending) {
    const last = merged.at(-1);
    if (last !== undefined && low <= last.high) last.high = Math.max(last.high, high);
    else merged.push({ low, high });
  }
  return merged;
}

/** Tests numbers against a union of ranges. */
export class RangeList {
  readonly #lows: Float64Array;
  readonly #highs: Float64Array;

  constructor(ranges: readonly ClosedRange[]) {
    // The last range matches nothing, and ends every search.
    const all = [...disjointRanges(ranges), { low: NaN, high: Infinity }];
    this.#lows = Float64Array.from(all, ({ low }) => low);
    this.#highs = Float64Array.from(all, ({ high }) => high);
  }

  /**
   * Sets `mask` to 1 for the rows in a range, and to 0 for the others. Ascending values, such as
   * times, rarely need a search.
   */
  mark(data: Float64Array, mask: Uint8Array, from: number, to: number): void {
    const highs = this.#highs;
    for (let row = from; row < to;) {
      const first = data[row]!;
      const at = lowerBound(highs, first, 0, highs.length - 1);
      const low = this.#lows[at]!;
      const high = highs[at]!;
      do mask[row] = +(data[row]! >= low);
      while (++row < to && data[row]! >= first && data[row]! <= high);
    }
  }
}
