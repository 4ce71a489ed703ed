import { assert, freeBuffers } from '@tdnode/common';

/** The number of shards of a large table, as a power of two. */
const SHARD_BITS = 8;
/** A table with more entries than this is divided into shards. */
const SMALL_ENTRIES = 16_384;
const MIN_SLOTS = 8;

/** A slot is two integers: the hash, and the ordinal plus one. An empty slot has 0 there. */
interface Shard {
  slots: Int32Array;
  entries: number;
}

/**
 * A hash table from 32-bit hashes to the ordinals of rows. Several rows may have one hash. A large
 * table has 256 shards that grow and shrink separately, so no step moves more than a small part of it.
 */
export class RowHash {
  #shards: Shard[] = [newShard(0)];
  /** Selects a shard by the top bits of a hash. It is 0 while there is only one. */
  #shardMask = 0;

  /** Memory usage in bytes. */
  get byteSize(): number {
    return this.#shards.reduce((sum, { slots }) => sum + slots.byteLength, 0);
  }

  /** Makes room for this many entries, so that adding them moves none. The table must be empty. */
  reserve(entries: number): void {
    if (entries <= SMALL_ENTRIES) this.#shards = [newShard(entries)];
    else this.#divide(entries);
  }

  /** Returns the first ordinal with this hash that `matches` accepts, or -1. */
  find(hash: number, matches: (ordinal: number) => boolean): number {
    const { slots } = this.#shardOf(hash);
    const mask = slots.length - 2;
    for (let at = (hash << 1) & mask; slots[at + 1] !== 0; at = (at + 2) & mask)
      if (slots[at] === hash && matches(slots[at + 1]! - 1)) return slots[at + 1]! - 1;
    return -1;
  }

  add(hash: number, ordinal: number): void {
    const shard = this.#shardOf(hash);
    // At most three quarters of the slots are used.
    if (++shard.entries * 8 > shard.slots.length * 3) resize(shard);
    place(shard.slots, hash, ordinal + 1);
    if (this.#shardMask === 0 && shard.entries > SMALL_ENTRIES) this.#divide(shard.entries);
  }

  /** Follows a row that has moved. */
  replace(hash: number, ordinal: number, newOrdinal: number): void {
    const { slots } = this.#shardOf(hash);
    slots[slotOf(slots, hash, ordinal) + 1] = newOrdinal + 1;
  }

  /** The entry must exist. */
  delete(hash: number, ordinal: number): void {
    const shard = this.#shardOf(hash);
    const { slots } = shard;
    const mask = slots.length - 2;
    let gap = slotOf(slots, hash, ordinal);
    // A search stops at an empty slot. So each later entry whose probe sequence crosses the gap is
    // moved back into it.
    for (let at = (gap + 2) & mask; slots[at + 1] !== 0; at = (at + 2) & mask) {
      const home = (slots[at]! << 1) & mask;
      if (((at - home) & mask) < ((at - gap) & mask)) continue;
      slots[gap] = slots[at]!;
      slots[gap + 1] = slots[at + 1]!;
      gap = at;
    }
    slots[gap + 1] = 0;
    // Fewer than an eighth of the slots are used.
    if (--shard.entries * 16 < slots.length && slots.length > 2 * MIN_SLOTS) resize(shard);
  }

  #shardOf(hash: number): Shard {
    return this.#shards[(hash >>> (32 - SHARD_BITS)) & this.#shardMask]!;
  }

  #divide(entries: number): void {
    const { slots } = this.#shards[0]!;
    const count = 1 << SHARD_BITS;
    this.#shards = Array.from({ length: count }, () => newShard(entries / count));
    this.#shardMask = count - 1;
    for (let at = 0; at < slots.length; at += 2)
      if (slots[at + 1] !== 0) this.add(slots[at]!, slots[at + 1]! - 1);
  }
}

function newShard(expectedEntries: number): Shard {
  let slots = MIN_SLOTS;
  while (slots * 3 < expectedEntries * 4) slots *= 2;
  return { slots: new Int32Array(2 * slots), entries: 0 };
}

function resize(shard: Shard): void {
  const old = shard.slots;
  // With some room to spare, so that a shard which has shrunk does not grow again at once.
  shard.slots = newShard(shard.entries * 1.5).slots;
  for (let at = 0; at < old.length; at += 2)
    if (old[at + 1] !== 0) place(shard.slots, old[at]!, old[at + 1]!);
  freeBuffers([old]);
}

function place(slots: Int32Array, hash: number, value: number): void {
  const mask = slots.length - 2;
  let at = (hash << 1) & mask;
  while (slots[at + 1] !== 0) at = (at + 2) & mask;
  slots[at] = hash;
  slots[at + 1] = value;
}

function slotOf(slots: Int32Array, hash: number, ordinal: number): number {
  const mask = slots.length - 2;
  let at = (hash << 1) & mask;
  for (; slots[at] !== hash || slots[at + 1] !== ordinal + 1; at = (at + 2) & mask)
    assert(slots[at + 1] !== 0, 'a row must be in the hash table');
  return at;
}
