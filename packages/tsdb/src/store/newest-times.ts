import type { SubmitGroup } from '@tdnode/common';
import { grownFloat64 } from '../memtable/grow.ts';

/**
 * For each table, a time after which it has no rows. It proves with one comparison that rows which
 * arrive in order are no duplicates. A bound may be too high, as after a delete, but never too low.
 */
export class NewestTimes {
  /** The bound of all rows that the store was opened with. */
  readonly #initial: number;
  #byTid = new Float64Array(0);

  constructor(initial: number) {
    this.#initial = initial;
  }

  of(tid: number): number {
    return tid < this.#byTid.length ? this.#byTid[tid]! : this.#initial;
  }

  /** Whether the table's bound is still the one that all tables began with. */
  isInitial(tid: number): boolean {
    return this.of(tid) === this.#initial;
  }

  set(tid: number, time: number): void {
    const { length } = this.#byTid;
    if (tid >= length) this.#byTid = grownFloat64(this.#byTid, tid + 1).fill(this.#initial, length);
    this.#byTid[tid] = time;
  }

  /** Raises the bounds to cover a group. `tids[i]` is the table of its segment i. */
  cover({ ts, rowFrom }: SubmitGroup, tids: Uint32Array): void {
    for (let i = 0; i < tids.length; i++) {
      const last = ts[rowFrom[i + 1]! - 1]!;
      if (last > this.of(tids[i]!)) this.set(tids[i]!, last);
    }
  }

  /** Counts the rows of a group's segments that do not begin after their table's bound. */
  lateRows({ ts, rowFrom }: SubmitGroup, tids: Uint32Array): number {
    let rows = 0;
    for (let i = 0; i < tids.length; i++)
      if (ts[rowFrom[i]!]! <= this.of(tids[i]!)) rows += rowFrom[i + 1]! - rowFrom[i]!;
    return rows;
  }
}
