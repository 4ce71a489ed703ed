import { ascends } from '../ascending.ts';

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

  /** `hashes` must be distinct. */
  constructor(hashes: Uint32Array = new Uint32Array(0)) {
    // Sets are stored and sent in ascending order, and sorting a large one again would be a pause.
    this.#fill(ascends(hashes) ? hashes : hashes.toSorted());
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
    if (++this.#size * 2 > 1 << this.#bits) this.#fill(this.between());
  }

  /** The hashes in the inclusive range, ascending. */
  between(from = 0, to = 0xffffffff): Uint32Array<ArrayBuffer> {
    const end = this.#slotOf(to) + (this.has(to) ? 1 : 0);
    const found = this.#slots.slice(this.#slotOf(from), end);
    return found.slice(0, closeGaps(new Int32Array(found.buffer)));
  }

  /** The slot that has the hash, or that it would take. */
  #slotOf(hash: number): number {
    const slots = this.#slots;
    let at = hash >>> (32 - this.#bits);
    while (slots[at] !== EMPTY && slots[at]! < hash) at++;
    return at;
  }

  #fill(ascending: Uint32Array): void {
    this.#size = ascending.length;
    this.#bits = Math.max(MIN_BITS, Math.ceil(Math.log2(this.#size * 2)));
    this.#slots = new Uint32Array((1 << this.#bits) + SPARE_SLOTS);
    for (let i = 0, at = 0; i < ascending.length; i++) {
      at = Math.max(at, ascending[i]! >>> (32 - this.#bits));
      this.#slots[at++] = ascending[i]!;
      if (at === this.#slots.length) this.#addSpareSlots();
    }
  }

  #addSpareSlots(): void {
    const longer = new Uint32Array(this.#slots.length + SPARE_SLOTS);
    longer.set(this.#slots);
    this.#slots = longer;
  }
}

/**
 * Moves the used slots to the front, and returns their number. It reads them as signed integers,
 * which V8 never boxes.
 */
function closeGaps(slots: Int32Array): number {
  let count = 0;
  for (let at = 0; at < slots.length; at++) {
    const hash = slots[at]!;
    slots[count] = hash;
    // Adds 1 unless it is 0. A branch would be mispredicted for every other slot.
    count += (hash | -hash) >>> 31;
  }
  return count;
}
