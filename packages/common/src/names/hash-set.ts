const EMPTY = 0;
const MIN_BITS = 4;
/** Slots after the last home slot, since probing does not wrap around. */
const SPARE_SLOTS = 16;

/**
 * A set of evenly distributed, unsigned 32-bit integers other than 0, in 8 to 16 bytes each. A hash's
 * high bits choose its home slot, and it lies there or later. Collisions are kept in order, so the
 * whole array ascends and a range is read without sorting.
 */
export class HashSet {
  #slots = new Uint32Array(0);
  #bits = 0;
  #size = 0;

  constructor(hashes: Uint32Array = new Uint32Array(0)) {
    this.#fill(hashes, hashes.length);
  }

  get size(): number {
    return this.#size;
  }

  has(hash: number): boolean {
    return this.#slots[this.#slotOf(hash)] === hash;
  }

  add(hash: number): void {
    let at = this.#slotOf(hash);
    if (this.#slots[at] === hash) return;
    for (let moved = hash; moved !== EMPTY; at++) {
      const next = this.#slots[at]!;
      this.#slots[at] = moved;
      moved = next;
    }
    // The last slot stays empty, and so ends every search.
    if (at === this.#slots.length) this.#addSpareSlots();
    if (++this.#size * 2 > 1 << this.#bits) this.#fill(this.#slots, this.#size);
  }

  /** The hashes in the inclusive range, ascending. */
  between(from = 0, to = 0xffffffff): Uint32Array<ArrayBuffer> {
    const found = this.#slots.slice(this.#slotOf(from), this.#slotOf(to) + 1);
    let count = 0;
    for (const hash of found) if (hash !== EMPTY && hash <= to) found[count++] = hash;
    return found.slice(0, count);
  }

  /** The slot that has the hash, or that it would take. */
  #slotOf(hash: number): number {
    const slots = this.#slots;
    let at = hash >>> (32 - this.#bits);
    while (slots[at] !== EMPTY && slots[at]! < hash) at++;
    return at;
  }

  #fill(hashes: Uint32Array, count: number): void {
    this.#bits = Math.max(MIN_BITS, Math.ceil(Math.log2(count * 2)));
    this.#slots = new Uint32Array((1 << this.#bits) + SPARE_SLOTS);
    this.#size = 0;
    for (const hash of hashes) if (hash !== EMPTY) this.add(hash);
  }

  #addSpareSlots(): void {
    const longer = new Uint32Array(this.#slots.length + SPARE_SLOTS);
    longer.set(this.#slots);
    this.#slots = longer;
  }
}
