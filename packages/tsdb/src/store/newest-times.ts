import type { PayloadGroup } from '@tdnode/common';
import { grownFloat64 } from '../memtable/grow.ts';
import { NO_SLOT, TidSlots } from '../tid-slots.ts';

/**
 * For each table, a time after which it has no rows. It proves with one comparison that rows which
 * arrive in order are no duplicates. A bound may be too high, as after a delete, but never too low.
 */
export class NewestTimes {
  readonly #slots = new TidSlots();
  #times = new Float64Array(1);

  /** `initial` is the bound of all rows that the store was opened with. */
  constructor(initial: number) {
    this.#times[NO_SLOT] = initial;
  }

  of(tid: number): number {
    return this.#times[this.#slots.of(tid)]!;
  }

  /** Whether the table's bound is still the one that all tables began with. */
  isInitial(tid: number): boolean {
    return this.of(tid) === this.#times[NO_SLOT];
  }

  set(tid: number, time: number): void {
    const slot = this.#slots.add(tid);
    if (slot >= this.#times.length) this.#times = grownFloat64(this.#times, slot + 1);
    this.#times[slot] = time;
  }

  /** Forgets a dropped table. */
  drop(tid: number): void {
    this.#slots.remove(tid);
  }

  /** Raises the bounds to cover a group. `tids[i]` is the table of its segment i. */
  cover({ ts, rowFrom }: PayloadGroup, tids: Uint32Array): void {
    for (let i = 0; i < tids.length; i++) {
      const last = ts[rowFrom[i + 1]! - 1]!;
      const slot = this.#slots.of(tids[i]!);
      if (last <= this.#times[slot]!) continue;
      if (slot === NO_SLOT) this.set(tids[i]!, last);
      else this.#times[slot] = last;
    }
  }

  /** Counts the rows of a group's segments that do not begin after their table's bound. */
  lateRows({ ts, rowFrom }: PayloadGroup, tids: Uint32Array): number {
    let rows = 0;
    for (let i = 0; i < tids.length; i++)
      if (ts[rowFrom[i]!]! <= this.of(tids[i]!)) rows += rowFrom[i + 1]! - rowFrom[i]!;
    return rows;
  }
}
