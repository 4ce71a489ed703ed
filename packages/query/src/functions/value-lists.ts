import type { StrVector } from '@tdnode/common';
import { grown, grownInts } from './aggregator.ts';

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
const LOOP_COPY_MAX = 16;

const EMPTY = new Float64Array(0);

/**
 * A growable list of non-NULL numbers per slot, as percentiles need. Short lists share blocks:
 * there may be nearly as many lists as rows, and a separate array would cost each 200 bytes and GC
 * time.
 */
export class ValueLists {
  #lengths: Float64Array = new Float64Array(0);
  /** The capacity of each list; -1 if it was never used. */
  #capacities: Int32Array = new Int32Array(0);
  /**
   * The address of a short list: `MAX_BLOCK_LENGTH` times its block number, plus its offset in the
   * block.
   */
  #addresses: Float64Array = new Float64Array(0);
  readonly #long = new Map<number, Float64Array>();
  readonly #blocks: Float64Array[] = [];
  /** The first free offset of the last block. */
  #end = 0;
  /** Free lists: the addresses that lists have vacated, by capacity. */
  readonly #freeLists = new Map<number, number[]>();
  /** The array of the list that was opened last, and the list's offset in it. */
  #array: Float64Array = EMPTY;
  #base = 0;
  heldBytes = 0;

  grow(slots: number): void {
    this.#lengths = grown(this.#lengths, slots, 0);
    this.#capacities = grownInts(this.#capacities, slots);
    this.#addresses = grown(this.#addresses, slots, 0);
  }

  length(slot: number): number {
    return this.#lengths[slot]!;
  }

  /**
   * The values of a slot in arrival order. The caller may reorder them. Valid until the next
   * `append`.
   */
  values(slot: number): Float64Array {
    this.#open(slot);
    return this.#array.subarray(this.#base, this.#base + this.#lengths[slot]!);
  }

  /** Empties a slot and frees its storage. */
  clear(slot: number): void {
    this.#release(slot, this.#capacities[slot]!, this.#addresses[slot]!);
    this.#lengths[slot] = 0;
    this.#capacities[slot] = 0;
  }

  /** Appends the numbers of `data[from, to)`. */
  append(slot: number, data: Float64Array, from: number, to: number, isDense = false): void {
    const length = this.#lengths[slot]!;
    this.#reserve(slot, length + to - from);
    const list = this.#array;
    let at = this.#base + length;
    if (isDense && to - from > LOOP_COPY_MAX) {
      list.set(data.subarray(from, to), at);
      at += to - from;
    } else {
      for (let i = from; i < to; i++) {
        const value = data[i]!;
        list[at] = value;
        if (value === value) at++;
      }
    }
    this.#lengths[slot] = at - this.#base;
  }

  /**
   * Encodes the lists as strings, which `numbersOf` decodes. `others` overrides the content of some
   * slots.
   */
  toVector(slots: number, others: ReadonlyMap<number, Float64Array>): StrVector {
    const offsets = new Uint32Array(slots + 1);
    for (let slot = 0; slot < slots; slot++)
      offsets[slot + 1] = offsets[slot]! + 8 * (others.get(slot)?.length ?? this.#lengths[slot]!);
    const numbers = new Float64Array(offsets[slots]! / 8);
    for (let slot = 0; slot < slots; slot++) {
      const at = offsets[slot]! / 8;
      const other = others.get(slot);
      if (other !== undefined) numbers.set(other, at);
      else this.#copy(slot, numbers, at);
    }
    return { kind: 'str', offsets, bytes: bytesOf(numbers), nulls: undefined, nullCount: 0 };
  }

  #copy(slot: number, target: Float64Array, at: number): void {
    const length = this.#lengths[slot]!;
    if (length > LOOP_COPY_MAX) {
      target.set(this.values(slot), at);
      return;
    }
    this.#open(slot);
    for (let i = 0; i < length; i++) target[at + i] = this.#array[this.#base + i]!;
  }

  #open(slot: number): void {
    const capacity = this.#capacities[slot]!;
    if (capacity > MAX_SHORT_CAPACITY) {
      this.#array = this.#long.get(slot)!;
      this.#base = 0;
    } else if (capacity > 0) {
      const address = this.#addresses[slot]!;
      this.#array = this.#blocks[Math.floor(address / MAX_BLOCK_LENGTH)]!;
      this.#base = address % MAX_BLOCK_LENGTH;
    } else {
      this.#array = EMPTY;
      this.#base = 0;
    }
  }

  /** Opens a list, growing it to a capacity of at least `length`. */
  #reserve(slot: number, length: number): void {
    this.#open(slot);
    const capacity = this.#capacities[slot]!;
    if (length <= capacity) return;
    const [array, base, address] = [this.#array, this.#base, this.#addresses[slot]!];
    let larger = Math.max(MIN_CAPACITY, capacity * 2);
    while (larger < length) larger *= 2;
    const long = larger > MAX_SHORT_CAPACITY ? this.#newArray(larger) : undefined;
    if (long === undefined) this.#addresses[slot] = this.#allocate(larger);
    this.#release(slot, capacity, address);
    if (long !== undefined) this.#long.set(slot, long);
    this.#capacities[slot] = larger;
    this.#open(slot);
    const used = this.#lengths[slot]!;
    for (let i = 0; i < used; i++) this.#array[this.#base + i] = array[base + i]!;
  }

  /** Frees the storage of a list that has moved or been cleared. */
  #release(slot: number, capacity: number, address: number): void {
    if (capacity > MAX_SHORT_CAPACITY) {
      this.heldBytes -= capacity * 8;
      this.#long.delete(slot);
    } else if (capacity > 0) this.#addToFreeList(capacity, address);
  }

  #newArray(length: number): Float64Array {
    this.heldBytes += length * 8;
    return new Float64Array(length);
  }

  #allocate(capacity: number): number {
    const free = this.#freeLists.get(capacity)?.pop();
    if (free !== undefined) return free;
    const size = this.#blocks.at(-1)?.length ?? 0;
    if (this.#end + capacity > size) {
      this.#blocks.push(
        this.#newArray(Math.min(MAX_BLOCK_LENGTH, Math.max(MIN_BLOCK_LENGTH, size * 2, capacity))),
      );
      this.#end = 0;
    }
    const address = (this.#blocks.length - 1) * MAX_BLOCK_LENGTH + this.#end;
    this.#end += capacity;
    return address;
  }

  #addToFreeList(capacity: number, address: number): void {
    const free = this.#freeLists.get(capacity);
    if (free === undefined) this.#freeLists.set(capacity, [address]);
    else free.push(address);
  }
}

/** A byte view of the numbers, for a string vector. */
export function bytesOf(values: Float64Array): Uint8Array {
  return new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
}

/** The inverse of `bytesOf`. It copies, since the bytes may be unaligned. */
export function numbersOf(bytes: Uint8Array): Float64Array {
  const values = new Float64Array(bytes.length >> 3);
  bytesOf(values).set(bytes);
  return values;
}
