import type { RowBits } from '@tdnode/kernels';
import { lowerBound } from '../functions/ranges.ts';
import { clearRows } from './row-bits.ts';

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
   * Marks the rows whose value is in one of the ranges. Ascending values, such as times, rarely
   * need a search.
   */
  mark(data: Float64Array, rows: RowBits): void {
    const { bits, from, to } = rows;
    clearRows(rows);
    const highs = this.#highs;
    for (let row = from; row < to;) {
      const first = data[row]!;
      const at = lowerBound(highs, first, 0, highs.length - 1);
      const low = this.#lows[at]!;
      const high = highs[at]!;
      do bits[row >> 5]! |= +(data[row]! >= low) << row;
      while (++row < to && data[row]! >= first && data[row]! <= high);
    }
  }
}
