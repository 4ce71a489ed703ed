/** Marks an empty slot; keys are never negative. */
const FREE = -1;
const MIN_SLOTS = 16;

/**
 * An unordered map with non-negative integer keys, for short-lived entries such as pending
 * requests.
 *
 * A `Map` would retain many of its deleted entries until the next full garbage collection. Under
 * churn, V8 reallocates a map's table every few entries and leaves a pointer from the old table to
 * the new one, for iterators to follow. Once one table has been promoted to the old generation, it
 * keeps all its successors alive, with the entries that they held. With 16 concurrent requests this
 * retains a quarter of them, and copying those costs a tenth of the main thread's time.
 *
 * This map keeps its entries in two long-lived arrays, and a deletion leaves nothing behind. It
 * uses open addressing with linear probing and backward-shift deletion (Knuth, The Art of Computer
 * Programming 3, 6.4, algorithm R).
 */
export class InFlightMap<V> {
  #keys: number[] = Array.from({ length: MIN_SLOTS }, () => FREE);
  #values: (V | undefined)[] = Array.from({ length: MIN_SLOTS }, () => undefined);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: number): V | undefined {
    return this.#values[this.#slotOf(key)];
  }

  set(key: number, value: V): void {
    if (this.#size * 2 >= this.#keys.length) this.#grow();
    const slot = this.#slotOf(key);
    if (this.#keys[slot] === FREE) this.#size++;
    this.#keys[slot] = key;
    this.#values[slot] = value;
  }

  /** Removes an entry and returns its value, or undefined if there is none. */
  take(key: number): V | undefined {
    let free = this.#slotOf(key);
    const value = this.#values[free];
    if (this.#keys[free] === FREE) return undefined;
    this.#size--;
    const mask = this.#keys.length - 1;
    for (let slot = (free + 1) & mask; this.#keys[slot] !== FREE; slot = (slot + 1) & mask) {
      const home = homeOf(this.#keys[slot]!, mask);
      if (((slot - home) & mask) < ((slot - free) & mask)) continue; // its home slot is after the gap
      this.#keys[free] = this.#keys[slot]!;
      this.#values[free] = this.#values[slot];
      free = slot;
    }
    this.#keys[free] = FREE;
    this.#values[free] = undefined;
    return value;
  }

  clear(): void {
    this.#keys.fill(FREE);
    this.#values.fill(undefined);
    this.#size = 0;
  }

  /** Returns a snapshot of the values. */
  values(): V[] {
    return this.#values.filter((_, slot) => this.#keys[slot] !== FREE) as V[];
  }

  /** Returns the slot that holds the key, or the empty slot where it belongs. */
  #slotOf(key: number): number {
    const mask = this.#keys.length - 1;
    let slot = homeOf(key, mask);
    while (this.#keys[slot] !== key && this.#keys[slot] !== FREE) slot = (slot + 1) & mask;
    return slot;
  }

  #grow(): void {
    const keys = this.#keys;
    const values = this.#values;
    const slotCount = keys.length * 2;
    this.#keys = Array.from({ length: slotCount }, () => FREE);
    this.#values = Array.from({ length: slotCount }, () => undefined);
    this.#size = 0;
    for (let i = 0; i < keys.length; i++) if (keys[i] !== FREE) this.set(keys[i]!, values[i]!);
  }
}

/**
 * Returns a key's home slot, the first that a lookup probes. Fibonacci hashing spreads keys that
 * are multiples of a common step.
 */
function homeOf(key: number, mask: number): number {
  return (Math.imul(key | 0, 0x9e3779b1) >>> 8) & mask;
}
