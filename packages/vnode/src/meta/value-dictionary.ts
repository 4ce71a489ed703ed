import { ByteArena } from './byte-arena.ts';

/**
 * A dictionary that numbers distinct values from 0 in insertion order. The bytes are kept in one
 * arena with a hash table over them, so there is no object per value. The overhead is about 16
 * bytes per value.
 */
export class ValueDictionary {
  #count = 0;
  #at = new Uint32Array(16);
  #length = new Uint16Array(16);
  /** Value number + 1, or 0 for a free slot. Open addressing, at most half full. */
  #slots = new Uint32Array(32);
  readonly #arena = new ByteArena();

  /** Number of distinct values. */
  get size(): number {
    return this.#count;
  }

  /** Returns the value with the given number. */
  value(number: number): Uint8Array {
    return this.#arena.view(this.#at[number]!, this.#length[number]!);
  }

  /** Returns the number of a value, or -1. */
  find(value: Uint8Array): number {
    const found = this.#slots[this.#slotOf(value)]!;
    return found === 0 ? -1 : found - 1;
  }

  /** Returns the number of a value, adding the value if it is new. */
  numberOf(value: Uint8Array): number {
    const slot = this.#slotOf(value);
    const found = this.#slots[slot]!;
    if (found !== 0) return found - 1;
    const number = this.#count++;
    if (number === this.#at.length) this.#grow();
    this.#at[number] = this.#arena.add(value);
    this.#length[number] = value.length;
    this.#slots[slot] = number + 1;
    if (this.#count * 2 > this.#slots.length) this.#rehash();
    return number;
  }

  /** Returns the value's slot, or the free slot where it would be inserted. */
  #slotOf(value: Uint8Array): number {
    const mask = this.#slots.length - 1;
    for (let slot = hash(value) & mask; ; slot = (slot + 1) & mask) {
      const found = this.#slots[slot]!;
      if (found === 0 || this.#isAt(found - 1, value)) return slot;
    }
  }

  #isAt(number: number, value: Uint8Array): boolean {
    return this.#length[number] === value.length && this.#arena.hasAt(this.#at[number]!, value);
  }

  #grow(): void {
    const at = new Uint32Array(this.#at.length * 2);
    at.set(this.#at);
    this.#at = at;
    const length = new Uint16Array(at.length);
    length.set(this.#length);
    this.#length = length;
  }

  #rehash(): void {
    this.#slots = new Uint32Array(this.#slots.length * 2);
    const mask = this.#slots.length - 1;
    for (let number = 0; number < this.#count; number++) {
      let slot = hash(this.value(number)) & mask;
      while (this.#slots[slot] !== 0) slot = (slot + 1) & mask;
      this.#slots[slot] = number + 1;
    }
  }
}

/** FNV-1a, with the high bits folded into the low ones. */
function hash(bytes: Uint8Array): number {
  let sum = 0x811c9dc5;
  for (let i = 0; i < bytes.length; i++) sum = Math.imul(sum ^ bytes[i]!, 0x01000193);
  return (sum ^ (sum >>> 15)) >>> 0;
}
