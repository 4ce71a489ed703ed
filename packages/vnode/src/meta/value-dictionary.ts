import { freeBuffers, outgrow } from '@tdnode/common';
import { ByteArena } from './byte-arena.ts';

/**
 * A dictionary that numbers distinct values from 0 in insertion order. The bytes are kept in one
 * arena with a hash table over them, so there is no object per value. The overhead is about 20
 * bytes per value.
 */
export class ValueDictionary {
  #count = 0;
  #at = new Uint32Array(16);
  #length = new Uint16Array(16);
  /** Kept so that a rehash of a million values takes milliseconds. */
  #hashes = new Int32Array(16);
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
    const found =
      this.#slots[this.#slotOf(hashOf(value, 0, value.length), value, 0, value.length)]!;
    return found === 0 ? -1 : found - 1;
  }

  /** Returns the number of the value `bytes[from, to)`, adding the value if it is new. */
  numberOf(bytes: Uint8Array, from: number, to: number): number {
    const hash = hashOf(bytes, from, to);
    const slot = this.#slotOf(hash, bytes, from, to);
    const found = this.#slots[slot]!;
    if (found !== 0) return found - 1;
    const number = this.#count++;
    if (number === this.#at.length) this.#grow();
    this.#at[number] = this.#arena.add(bytes, from, to);
    this.#length[number] = to - from;
    this.#hashes[number] = hash;
    this.#slots[slot] = number + 1;
    if (this.#count * 2 > this.#slots.length) this.#rehash();
    return number;
  }

  /** Returns the value's slot, or the free slot where it would be inserted. */
  #slotOf(hash: number, bytes: Uint8Array, from: number, to: number): number {
    const mask = this.#slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const found = this.#slots[slot]!;
      if (found === 0) return slot;
      if (this.#hashes[found - 1] === hash && this.#isAt(found - 1, bytes, from, to)) return slot;
    }
  }

  #isAt(number: number, bytes: Uint8Array, from: number, to: number): boolean {
    return (
      this.#length[number] === to - from && this.#arena.hasAt(this.#at[number]!, bytes, from, to)
    );
  }

  #grow(): void {
    const capacity = this.#at.length * 2;
    this.#at = outgrow(this.#at, new Uint32Array(capacity));
    this.#length = outgrow(this.#length, new Uint16Array(capacity));
    this.#hashes = outgrow(this.#hashes, new Int32Array(capacity));
  }

  #rehash(): void {
    const old = this.#slots;
    this.#slots = new Uint32Array(old.length * 2);
    freeBuffers([old]);
    const mask = this.#slots.length - 1;
    for (let number = 0; number < this.#count; number++) {
      let slot = this.#hashes[number]! & mask;
      while (this.#slots[slot] !== 0) slot = (slot + 1) & mask;
      this.#slots[slot] = number + 1;
    }
  }
}

/** FNV-1a, with the high bits folded into the low ones. */
function hashOf(bytes: Uint8Array, from: number, to: number): number {
  let sum = 0x811c9dc5;
  for (let i = from; i < to; i++) sum = Math.imul(sum ^ bytes[i]!, 0x01000193);
  return sum ^ (sum >>> 15);
}
