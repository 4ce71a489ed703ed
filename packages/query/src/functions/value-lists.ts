import { freeBuffers, type StrVector } from '@tdnode/common';
import { grownLength, type RowSlots } from './aggregator.ts';
import { NO_DOUBLES, NO_INTS, newDoubles, newInts } from './short-arrays.ts';

/**
 * The largest block, in numbers. Blocks start small and double, since most queries have only one
 * list.
 */
const MAX_BLOCK_LENGTH = 65_536;
const MIN_BLOCK_LENGTH = 64;
/** The largest capacity of a list that is stored in a block. */
const MAX_SHORT_CAPACITY = 1024;
/** The initial capacity of a list, which then doubles. */
const MIN_CAPACITY = 4;
/** Up to this count, a loop copies faster than `set`. */
const LOOP_COPY_MAX = 32;

/** The fields of a list's header. Its values begin at offset BASE of the array with the number ARRAY. */
const LENGTH = 0;
const CAPACITY = 1;
const ARRAY = 2;
const BASE = 3;
const FIELDS = 4;

/** A callback with which the lists' owner makes room in a full list, before that list is grown. */
export interface Shortener {
  /** A list with less capacity than this is grown without a call of `shorten`. */
  readonly minLength: number;
  shorten(slot: number): void;
}

/**
 * A growable list of non-NULL numbers per slot. Short lists share blocks: there may be nearly as
 * many lists as rows, and a separate array would cost each 200 bytes and GC time.
 */
export class ValueLists {
  readonly #shortener: Shortener | undefined;
  #headers = NO_INTS;
  /** The blocks and the long lists. Number 0 is the array of all lists without capacity. */
  readonly #arrays: Float64Array[] = [NO_DOUBLES];
  /** The number of the newest block, and its first free offset. */
  #block = 0;
  #blockEnd = 0;
  /**
   * The places in blocks that lists have vacated, indexed by log2 of their capacity. Each place is
   * two numbers: the array's number and the base.
   */
  readonly #freePlaces: (number[] | undefined)[] = [];
  /** The last result of `toVector`. */
  #encoded = NO_DOUBLES;
  heldBytes = 0;

  constructor(shortener?: Shortener) {
    this.#shortener = shortener;
  }

  grow(slots: number): void {
    if (slots * FIELDS <= this.#headers.length) return;
    const headers = newInts(grownLength(this.#headers.length / FIELDS, slots) * FIELDS);
    headers.set(this.#headers);
    this.#headers = headers;
  }

  length(slot: number): number {
    return this.#headers[slot * FIELDS + LENGTH]!;
  }

  /**
   * The values of a slot in arrival order. The caller may change them. Valid until a value is
   * appended.
   */
  values(slot: number): Float64Array {
    const base = this.baseOf(slot);
    return this.arrayOf(slot).subarray(base, base + this.length(slot));
  }

  /**
   * The array that holds a slot's values, from `baseOf(slot)` on. For a short list this is better
   * than `values`, whose view costs more than a pass over the list.
   */
  arrayOf(slot: number): Float64Array {
    return this.#arrays[this.#headers[slot * FIELDS + ARRAY]!]!;
  }

  baseOf(slot: number): number {
    return this.#headers[slot * FIELDS + BASE]!;
  }

  /** Keeps the first `length` values. */
  truncate(slot: number, length: number): void {
    this.#headers[slot * FIELDS + LENGTH] = length;
  }

  /** Empties a slot and frees its storage. */
  clear(slot: number): void {
    this.#vacate(this.#headers[slot * FIELDS + ARRAY]!, this.baseOf(slot), this.#capacityOf(slot));
    this.#headers.fill(0, slot * FIELDS, (slot + 1) * FIELDS);
  }

  /** Gives back the capacity that a long list does not use. */
  trim(slot: number): void {
    const capacity = capacityFor(Math.max(MAX_SHORT_CAPACITY, 2 * this.length(slot)));
    if (capacity < this.#capacityOf(slot)) this.#move(slot, capacity);
  }

  /** Appends the numbers of `data[from, to)`, skipping NaN. `isDense` promises that there is no NaN. */
  append(slot: number, data: Float64Array, from: number, to: number, isDense = false): void {
    for (let at = from; at < to;) {
      const end = at + this.#makeRoom(slot, to - at);
      this.#write(slot, data, at, end, isDense);
      at = end;
    }
  }

  /** Appends `data[from, to)`, which has no NaN, and does not call the `Shortener`. */
  appendAll(slot: number, data: Float64Array, from: number, to: number): void {
    this.#reserve(slot, this.length(slot) + to - from);
    this.#write(slot, data, from, to, true);
  }

  /** Appends the number of each row to the list of its slot, skipping NaN. */
  appendRows(data: Float64Array, { slots, from, to }: RowSlots): void {
    const headers = this.#headers;
    const arrays = this.#arrays;
    for (let row = from; row < to; row++) {
      const value = data[row]!;
      if (value !== value) continue;
      const at = slots[row]! * FIELDS;
      if (headers[at + LENGTH] === headers[at + CAPACITY]) this.#makeRoom(slots[row]!, 1);
      const length = headers[at + LENGTH]!;
      arrays[headers[at + ARRAY]!]![headers[at + BASE]! + length] = value;
      headers[at + LENGTH] = length + 1;
    }
  }

  /**
   * Encodes the lists as strings, which `numbersOf` decodes. The `prefixes` go before the values of
   * their slots.
   */
  toVector(slots: number, prefixes: ReadonlyMap<number, Float64Array>): StrVector {
    const offsets = new Uint32Array(slots + 1);
    for (const [slot, prefix] of prefixes) if (slot < slots) offsets[slot + 1] = prefix.byteLength;
    for (let slot = 0; slot < slots; slot++)
      offsets[slot + 1]! += offsets[slot]! + 8 * this.length(slot);
    const numbers = (this.#encoded = newDoubles(offsets[slots]! / 8));
    for (const [slot, prefix] of prefixes)
      if (slot < slots) numbers.set(prefix, offsets[slot]! / 8);
    for (let slot = 0; slot < slots; slot++) {
      const length = this.length(slot);
      const at = offsets[slot + 1]! / 8 - length;
      copyNumbers(this.arrayOf(slot), this.baseOf(slot), numbers, at, length);
    }
    return { kind: 'str', offsets, bytes: bytesOf(numbers), nulls: undefined, nullCount: 0 };
  }

  /** Frees the lists, and their last encoding, without waiting for a garbage collection. */
  free(): void {
    freeBuffers([...this.#arrays, this.#encoded]);
  }

  #write(slot: number, data: Float64Array, from: number, to: number, isDense: boolean): void {
    const list = this.arrayOf(slot);
    const base = this.baseOf(slot);
    let at = base + this.length(slot);
    if (isDense) {
      copyNumbers(data, from, list, at, to - from);
      at += to - from;
    } else {
      for (let i = from; i < to; i++) {
        const value = data[i]!;
        list[at] = value;
        at += +(value === value);
      }
    }
    this.truncate(slot, at - base);
  }

  /** Makes room for at least one of `count` values. Returns how many fit. */
  #makeRoom(slot: number, count: number): number {
    const length = this.length(slot);
    const capacity = this.#capacityOf(slot);
    if (length + count <= capacity) return count;
    const minLength = this.#shortener?.minLength ?? Infinity;
    if (capacity < minLength) this.#reserve(slot, Math.min(length + count, minLength));
    else if (length === capacity) {
      this.#shortener!.shorten(slot);
      // Half of the list is left free, so that the work of shortening is spread over as many values.
      this.#reserve(slot, Math.max(1, 2 * this.length(slot)));
    }
    return Math.min(count, this.#capacityOf(slot) - this.length(slot));
  }

  #reserve(slot: number, length: number): void {
    if (length > this.#capacityOf(slot)) this.#move(slot, capacityFor(length));
  }

  /** Moves a list to a place of another capacity. */
  #move(slot: number, capacity: number): void {
    const array = this.#headers[slot * FIELDS + ARRAY]!;
    const base = this.baseOf(slot);
    const oldCapacity = this.#capacityOf(slot);
    this.#place(slot, capacity);
    copyNumbers(
      this.#arrays[array]!,
      base,
      this.arrayOf(slot),
      this.baseOf(slot),
      this.length(slot),
    );
    this.#vacate(array, base, oldCapacity);
  }

  #capacityOf(slot: number): number {
    return this.#headers[slot * FIELDS + CAPACITY]!;
  }

  #place(slot: number, capacity: number): void {
    const at = slot * FIELDS;
    const headers = this.#headers;
    const free = this.#freePlaces[logarithmOf(capacity)];
    headers[at + CAPACITY] = capacity;
    if (capacity > MAX_SHORT_CAPACITY) {
      headers[at + ARRAY] = this.#newArray(capacity);
      headers[at + BASE] = 0;
    } else if (free !== undefined && free.length > 0) {
      headers[at + BASE] = free.pop()!;
      headers[at + ARRAY] = free.pop()!;
    } else {
      if (this.#blockEnd + capacity > this.#arrays[this.#block]!.length) this.#addBlock(capacity);
      headers[at + ARRAY] = this.#block;
      headers[at + BASE] = this.#blockEnd;
      this.#blockEnd += capacity;
    }
  }

  #vacate(array: number, base: number, capacity: number): void {
    if (capacity > MAX_SHORT_CAPACITY) {
      this.heldBytes -= capacity * 8;
      freeBuffers([this.#arrays[array]!]);
      this.#arrays[array] = NO_DOUBLES;
    } else if (capacity > 0) (this.#freePlaces[logarithmOf(capacity)] ??= []).push(array, base);
  }

  #addBlock(capacity: number): void {
    const doubled = 2 * this.#arrays[this.#block]!.length;
    const length = Math.min(MAX_BLOCK_LENGTH, Math.max(MIN_BLOCK_LENGTH, doubled, capacity));
    this.#block = this.#newArray(length);
    this.#blockEnd = 0;
  }

  /** Allocates an array, and returns its index in `#arrays`. */
  #newArray(length: number): number {
    this.heldBytes += length * 8;
    return this.#arrays.push(newDoubles(length)) - 1;
  }
}

function capacityFor(length: number): number {
  let capacity = MIN_CAPACITY;
  while (capacity < length) capacity *= 2;
  return capacity;
}

function logarithmOf(powerOfTwo: number): number {
  return 31 - Math.clz32(powerOfTwo);
}

/** Copies `count` numbers to a range that does not overlap theirs. */
export function copyNumbers(
  source: Float64Array,
  from: number,
  target: Float64Array,
  at: number,
  count: number,
): void {
  if (count > LOOP_COPY_MAX) target.set(source.subarray(from, from + count), at);
  else for (let i = 0; i < count; i++) target[at + i] = source[from + i]!;
}

/** A byte view of the numbers, for a string vector. */
export function bytesOf(values: Float64Array): Uint8Array {
  return new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
}

/** The inverse of `bytesOf`, for `bytes[from, to)`. It is a view, unless they are unaligned. */
export function numbersOf(bytes: Uint8Array, from = 0, to = bytes.length): Float64Array {
  const start = bytes.byteOffset + from;
  if (start % 8 === 0) return new Float64Array(bytes.buffer, start, (to - from) / 8);
  const values = new Float64Array((to - from) / 8);
  bytesOf(values).set(bytes.subarray(from, to));
  return values;
}
