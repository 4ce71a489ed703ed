/**
 * Finds rows whose table already got a row with that timestamp from the same file. Memory is bounded: a hash set holds the first
 * million rows, and after those the count stays exact while each table's rows are in ascending or descending order.
 */

/** The range of timestamps seen for one table. */
export interface SeenTimes {
  readonly id: number;
  minMs: number;
  minNanos: number;
  maxMs: number;
  maxNanos: number;
}

const MAX_SLOTS = 1 << 21;

/** The timestamps of one import. */
export class RepeatFinder {
  /** False once a repeat may have been missed. */
  isExact = true;
  #tables = 0;
  #count = 0;
  #ms = new Float64Array(1024);
  /** Per slot the table's id, which is never 0, and the nanoseconds. */
  #keys = new Int32Array(2048);

  /** The state of a table that has no rows yet. */
  addTable(): SeenTimes {
    return { id: ++this.#tables, minMs: Infinity, minNanos: 0, maxMs: -Infinity, maxNanos: 0 };
  }

  /** Records a row and returns whether it repeats an earlier one. */
  isRepeat(table: SeenTimes, ms: number, nanos: number): boolean {
    const afterMax = ms - table.maxMs || nanos - table.maxNanos;
    const beforeMin = table.minMs - ms || table.minNanos - nanos;
    if (afterMax === 0 || beforeMin === 0) return true;
    if (afterMax > 0) {
      table.maxMs = ms;
      table.maxNanos = nanos;
    }
    if (beforeMin > 0) {
      table.minMs = ms;
      table.minNanos = nanos;
    }
    const isOutside = afterMax > 0 || beforeMin > 0;
    const isFull = this.#count * 2 >= MAX_SLOTS;
    if (isFull && isOutside) return false;
    const slot = this.#slotOf(table.id, ms, nanos);
    if (this.#keys[slot * 2] !== 0) return true;
    if (isFull) this.isExact = false;
    else {
      this.#put(slot, table.id, ms, nanos);
      if (++this.#count * 2 > this.#ms.length) this.#grow();
    }
    return false;
  }

  /** The slot that holds this row, or the free one where it belongs. */
  #slotOf(id: number, ms: number, nanos: number): number {
    const mask = this.#ms.length - 1;
    const mixed = Math.imul(
      ms ^ Math.imul(id, 0x85ebca6b) ^ Math.imul(nanos, 0xc2b2ae35) ^ (ms / 2 ** 32),
      0x9e3779b1,
    );
    for (let slot = (mixed ^ (mixed >>> 15)) & mask; ; slot = (slot + 1) & mask) {
      const found = this.#keys[slot * 2];
      if (
        found === 0 ||
        (found === id && this.#ms[slot] === ms && this.#keys[slot * 2 + 1] === nanos)
      )
        return slot;
    }
  }

  #put(slot: number, id: number, ms: number, nanos: number): void {
    this.#ms[slot] = ms;
    this.#keys[slot * 2] = id;
    this.#keys[slot * 2 + 1] = nanos;
  }

  #grow(): void {
    const [times, keys] = [this.#ms, this.#keys];
    this.#ms = new Float64Array(times.length * 2);
    this.#keys = new Int32Array(keys.length * 2);
    for (let slot = 0; slot < times.length; slot++) {
      const id = keys[slot * 2]!;
      const nanos = keys[slot * 2 + 1]!;
      if (id !== 0) this.#put(this.#slotOf(id, times[slot]!, nanos), id, times[slot]!, nanos);
    }
  }
}
