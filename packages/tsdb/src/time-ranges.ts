/** Sets of times, as ranges that ascend and do not overlap. The lists are immutable. Pure. */
import { nextTime } from '@tdnode/common';
import type { TimeRange } from './manifest/manifest.ts';

/** Returns the set that some ranges cover. They may overlap and come in any order. */
export function unite(ranges: readonly TimeRange[]): TimeRange[] {
  const united: TimeRange[] = [];
  for (const range of ranges.toSorted((a, b) => a.from - b.from)) {
    const last = united.at(-1);
    if (last === undefined || range.from > last.to) united.push(range);
    else if (range.to > last.to) united[united.length - 1] = { from: last.from, to: range.to };
  }
  return united;
}

/** The position of the first range that ends at or after a time. */
export function firstReaching(ranges: readonly TimeRange[], time: number): number {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (ranges[middle]!.to >= time) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Whether the set has a time in `[from, to]`. */
export function intersects(ranges: readonly TimeRange[], from: number, to: number): boolean {
  const range = ranges[firstReaching(ranges, from)];
  return range !== undefined && range.from <= to;
}

/** Returns the parts of `ranges` that are not in the set `cuts`. */
export function subtractRanges(
  ranges: readonly TimeRange[],
  cuts: readonly TimeRange[],
): readonly TimeRange[] {
  if (cuts.length === 0) return ranges;
  const left: TimeRange[] = [];
  for (const { from, to } of ranges) {
    let next = from;
    let isCovered = false;
    for (let at = firstReaching(cuts, from); at < cuts.length && cuts[at]!.from <= to; at++) {
      const cut = cuts[at]!;
      if (cut.from > next) left.push({ from: next, to: nextTime(cut.from, -1) });
      next = nextTime(cut.to, 1);
      isCovered = cut.to >= to;
    }
    if (!isCovered) left.push({ from: next, to });
  }
  return left;
}

/** Returns the parts of the set that lie within a range. */
export function clipRanges(ranges: readonly TimeRange[], { from, to }: TimeRange): TimeRange[] {
  const parts: TimeRange[] = [];
  for (let at = firstReaching(ranges, from); at < ranges.length && ranges[at]!.from <= to; at++)
    parts.push({ from: Math.max(from, ranges[at]!.from), to: Math.min(to, ranges[at]!.to) });
  return parts;
}
