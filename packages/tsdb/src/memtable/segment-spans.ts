import { lowerBound, seek } from '../cursor/search.ts';
import type { GroupPool } from './group-pool.ts';
import { grownFloat64 } from './grow.ts';
import { RunList } from './run-list.ts';

/**
 * The time spans of one table's segments (its rows in one submit group), in write order. They find
 * the rows at given times without sorting the table, which a write could not afford.
 */
export class SegmentSpans {
  /** The memtable appends the segments, and `find` measures the new ones. */
  readonly segments = new RunList(1);
  /** The memtable's number of the last one. */
  lastSegment = 0;
  #measured = 0;
  #first = new Float64Array(1);
  #last = new Float64Array(1);
  /** The newest time up to each segment. It ascends, so a slightly late row skips most segments. */
  #newest = new Float64Array(1);

  /** Forgets the segments, to serve another table. */
  clear(): this {
    this.segments.count = 0;
    this.lastSegment = 0;
    this.#measured = 0;
    return this;
  }

  /** Appends the rows that have one of the ascending `times` to `found`, in write order. */
  find(pool: GroupPool, times: Float64Array, found: RunList): void {
    this.#measure(pool);
    const { count } = this.segments;
    const from = times[0]!;
    const to = times[times.length - 1]!;
    const first = this.#first;
    const last = this.#last;
    for (let i = lowerBound(this.#newest, from, 0, count); i < count; i++)
      if (Math.max(first[i]!, from) <= Math.min(last[i]!, to)) this.#collect(pool, i, times, found);
  }

  #collect(pool: GroupPool, segment: number, times: Float64Array, found: RunList): void {
    const group = this.segments.group[segment]!;
    const end = this.segments.to[segment]!;
    const from = this.segments.from[segment]!;
    let row = from;
    let at = lowerBound(times, this.#first[segment]!, 0, times.length);
    while (row < end && at < times.length) {
      const time = pool.ts(group, row);
      if (time < times[at]!) row++;
      else if (time > times[at]!) at = seek(times, time, at, times.length);
      else found.pushRow(group, row++, from);
    }
  }

  #measure(pool: GroupPool): void {
    const { group, from, to, count } = this.segments;
    if (count > this.#first.length) {
      this.#first = grownFloat64(this.#first, count);
      this.#last = grownFloat64(this.#last, count);
      this.#newest = grownFloat64(this.#newest, count);
    }
    for (let i = this.#measured; i < count; i++) {
      const last = pool.ts(group[i]!, to[i]! - 1);
      this.#first[i] = pool.ts(group[i]!, from[i]!);
      this.#last[i] = last;
      this.#newest[i] = i === 0 ? last : Math.max(last, this.#newest[i - 1]!);
    }
    this.#measured = count;
  }
}
