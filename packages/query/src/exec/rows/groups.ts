import { MAX_BATCH_ROWS } from '@tdnode/common';
import { grown, grownInts } from '../../functions/aggregator.ts';
import { NO_DOUBLES, NO_INTS } from '../../functions/short-arrays.ts';
import { LOOK_UP_ROWS } from '../../functions/hashing/dictionary.ts';
import { KeyTable } from '../../operators/key-table.ts';
import { MIN_GROUP_WINDOWS } from '../../tuning/thresholds.ts';

/** This many slots stay in the processor's cache. */
const CACHED_SLOTS = 4096;

/** The hashes of the slots that are being looked up. */
const hashes = new Int32Array(LOOK_UP_ROWS);
/** Receives what is read only to bring it into the cache. */
const fetched = new Int32Array(LOOK_UP_ROWS);

/** Slots arranged by group: those of group `g` are `slots[starts[g], starts[g + 1])`. */
export interface GroupedSlots {
  readonly starts: Uint32Array;
  readonly slots: Uint32Array;
}

/**
 * A `KeyTable`, which numbers groups, extended to number slots too. A slot is a pair of a group and
 * a window, and a window is identified by its start. Slots are numbered from 0 in order of
 * appearance.
 */
export class Groups extends KeyTable {
  /** The first slot created for each group; -1 if the group has none. */
  #firstSlot: Int32Array = NO_INTS;
  #slots = 0;
  #slotGroup = NO_INTS;
  #slotWindow = NO_DOUBLES;
  /**
   * The hash table of slots, filled lazily with the first `#hashed`. Most queries visit windows in
   * order and never need it.
   */
  #slotTable: Int32Array = NO_INTS;
  #hashed = 0;
  #lastSlot = 0;
  /** The greatest slot in (group, window) order. */
  #topSlot = 0;
  /** Whether `#topSlot` is valid. The methods that look up many slots at once do not update it. */
  #knowsTop = true;

  /** The number of slots. */
  get slots(): number {
    return this.#slots;
  }

  /** Group of each slot. */
  get slotGroup(): Int32Array {
    return this.#slotGroup;
  }

  /** Window start of each slot; without windows the only start is 0. */
  get slotWindow(): Float64Array {
    return this.#slotWindow;
  }

  override get byteSize(): number {
    const tables = this.#slotTable.byteLength + this.#firstSlot.byteLength;
    return super.byteSize + tables + this.#slotGroup.length * 12;
  }

  /**
   * The memory that is needed to take another batch of rows, if each slot has a state of
   * `stateBytes`. Arrays grow by doubling.
   */
  bytesToGrow(stateBytes: number): number {
    const capacity = this.#slotGroup.length;
    const bytes = this.byteSize + capacity * stateBytes;
    if (this.#slots + MAX_BATCH_ROWS > capacity) return 2 * bytes;
    return bytes + this.textBytes + this.tableGrowth(MAX_BATCH_ROWS);
  }

  /** The slot of a group without windows, or -1 if it has none yet. */
  onlySlot(group: number): number {
    return group < this.#firstSlot.length ? this.#firstSlot[group]! : -1;
  }

  /** Replaces the groups `list[from, to)`, which have no windows, with their slots. It creates those if needed. */
  toOnlySlots(list: Int32Array, from: number, to: number): void {
    const slots = (this.#firstSlot = grownInts(this.#firstSlot, this.count));
    const most = Math.min(this.count, this.#slots + to - from);
    const groups = (this.#slotGroup = grownInts(this.#slotGroup, most));
    this.#slotWindow = grown(this.#slotWindow, most, 0);
    let next = this.#slots;
    for (let i = from; i < to; i++) {
      const group = list[i]!;
      if (slots[group]! < 0) {
        groups[next] = group;
        slots[group] = next++;
      }
      list[i] = slots[group]!;
    }
    this.#slots = next;
    this.#knowsTop = false;
  }

  /** Like `toOnlySlots`, where `list[i]` comes with the window that starts at `windows[i]`. */
  toWindowSlots(list: Int32Array, windows: Float64Array, from: number, to: number): void {
    if (countChanges(list, from, to) * MIN_GROUP_WINDOWS.value < to - from) {
      // Each group comes with a long run of windows, which `slot` finds without hashing.
      for (let i = from; i < to; i++) list[i] = this.slot(list[i]!, windows[i]!);
      return;
    }
    this.#knowsTop = false;
    for (let at = from; at < to; at += LOOK_UP_ROWS) {
      const end = Math.min(to, at + LOOK_UP_ROWS);
      this.#hashSlots(end - at);
      this.#fetchSlots(list, windows, at, end);
      const table = this.#slotTable;
      for (let i = at; i < end; i++) {
        const bucket = this.#findSlotBucket(list[i]!, windows[i]!, hashes[i - at]!);
        if (table[bucket] === 0) table[bucket] = this.#addSlot(list[i]!, windows[i]!) + 1;
        list[i] = table[bucket]! - 1;
      }
      this.#hashed = this.#slots;
    }
  }

  /** Fills `hashes`, and reads what the look-ups will need so that the cache misses overlap. */
  #fetchSlots(list: Int32Array, windows: Float64Array, from: number, to: number): void {
    const table = this.#slotTable;
    const count = to - from;
    for (let i = 0; i < count; i++) hashes[i] = slotHash(list[from + i]!, windows[from + i]!);
    if (this.#slots < CACHED_SLOTS) return;
    for (let i = 0; i < count; i++) fetched[i] = table[hashes[i]! & (table.length - 1)]!;
    for (let i = 0; i < count; i++) {
      const slot = fetched[i]! - +(fetched[i]! > 0);
      fetched[i] = this.#slotGroup[slot]! + +(this.#slotWindow[slot] === 0);
    }
  }

  /** Returns the slot of a group's window, creating it if needed. */
  slot(group: number, window: number): number {
    // A table's blocks are consecutive and a group's tables have the same windows, so the slot is
    // usually the previous one or its successor.
    const last = this.#lastSlot;
    if (this.#isSlot(last, group, window)) return last;
    if (this.#isSlot(last + 1, group, window)) return (this.#lastSlot = last + 1);
    if (this.#isBeyondTop(group, window)) return (this.#topSlot = this.#addSlot(group, window));
    const first = this.onlySlot(group);
    if (first < 0) return this.#addSlot(group, window);
    if (this.#slotWindow[first] === window) return (this.#lastSlot = first);
    this.#hashSlots(0);
    const bucket = this.#findSlotBucket(group, window, slotHash(group, window));
    const known = this.#slotTable[bucket]! - 1;
    return known >= 0 ? (this.#lastSlot = known) : this.#addSlot(group, window);
  }

  /**
   * Creates the slots of the `count` windows after that of `slot`, `step` ticks apart, with the next
   * numbers. Returns false, and does nothing, unless `slot` is both the newest and the greatest.
   */
  appendSlots(slot: number, step: number, count: number): boolean {
    if (!this.#knowsTop || slot !== this.#slots - 1 || slot !== this.#topSlot) return false;
    const end = (this.#slots += count);
    const groups = (this.#slotGroup = grownInts(this.#slotGroup, end));
    const windows = (this.#slotWindow = grown(this.#slotWindow, end, 0));
    groups.fill(groups[slot]!, slot, end);
    for (let next = slot + 1; next < end; next++) windows[next] = windows[next - 1]! + step;
    this.#topSlot = this.#lastSlot = end - 1;
    return true;
  }

  /** Whether the `count` slots after `slot` are the next windows of its group, `step` ticks apart. */
  areConsecutive(slot: number, step: number, count: number): boolean {
    if (slot + count >= this.#slots) return false;
    const groups = this.#slotGroup;
    const windows = this.#slotWindow;
    const group = groups[slot]!;
    for (let next = slot + 1, end = slot + count; next <= end; next++)
      if (groups[next] !== group || windows[next] !== windows[next - 1]! + step) return false;
    return true;
  }

  #isSlot(slot: number, group: number, window: number): boolean {
    return (
      slot < this.#slots && this.#slotWindow[slot] === window && this.#slotGroup[slot] === group
    );
  }

  /** Whether the pair sorts after all existing slots, and so must be new. */
  #isBeyondTop(group: number, window: number): boolean {
    if (this.#slots === 0) return true;
    if (!this.#knowsTop) return false;
    const top = this.#slotGroup[this.#topSlot]!;
    return group > top || (group === top && window > this.#slotWindow[this.#topSlot]!);
  }

  #addSlot(group: number, window: number): number {
    const slot = this.#slots++;
    this.#slotGroup = grownInts(this.#slotGroup, this.#slots);
    this.#slotWindow = grown(this.#slotWindow, this.#slots, 0);
    this.#slotGroup[slot] = group;
    this.#slotWindow[slot] = window;
    if (this.onlySlot(group) < 0)
      (this.#firstSlot = grownInts(this.#firstSlot, group + 1))[group] = slot;
    return (this.#lastSlot = slot);
  }

  /** All slots, ordered by group and then by window. */
  grouped(): GroupedSlots {
    const starts = new Uint32Array(this.count + 1);
    for (let slot = 0; slot < this.#slots; slot++) starts[this.#slotGroup[slot]! + 1]!++;
    for (let group = 0; group < this.count; group++) starts[group + 1]! += starts[group]!;
    const ends = starts.slice(0, this.count);
    const slots = new Uint32Array(this.#slots);
    for (let slot = 0; slot < this.#slots; slot++) slots[ends[this.#slotGroup[slot]!]!++] = slot;
    for (let group = 0; group < this.count; group++)
      if (starts[group + 1]! - starts[group]! > 1)
        sortByNumber(slots.subarray(starts[group], starts[group + 1]), this.#slotWindow);
    return { starts, slots };
  }

  /** The bucket of the slot, or the free bucket where it belongs. */
  #findSlotBucket(group: number, window: number, hash: number): number {
    const table = this.#slotTable;
    const mask = table.length - 1;
    let at = hash & mask;
    for (let entry = table[at]!; entry !== 0; entry = table[at]!) {
      if (this.#slotWindow[entry - 1] === window && this.#slotGroup[entry - 1] === group) break;
      at = (at + 1) & mask;
    }
    return at;
  }

  /** Inserts the slots created since the last call, in a table that has room for `extra` more. */
  #hashSlots(extra: number): void {
    const needed = (this.#slots + extra) * 2;
    if (needed >= this.#slotTable.length) {
      let length = Math.max(64, this.#slotTable.length * 2);
      while (length <= needed) length *= 2;
      this.#slotTable = new Int32Array(length);
      this.#hashed = 0;
    }
    for (; this.#hashed < this.#slots; this.#hashed++) {
      const group = this.#slotGroup[this.#hashed]!;
      const window = this.#slotWindow[this.#hashed]!;
      const bucket = this.#findSlotBucket(group, window, slotHash(group, window));
      this.#slotTable[bucket] = this.#hashed + 1;
    }
  }
}

/** How many elements of `list[from, to)` differ from the one before them. */
function countChanges(list: Int32Array, from: number, to: number): number {
  let changes = 0;
  for (let i = from + 1; i < to; i++) changes += +(list[i] !== list[i - 1]);
  return changes;
}

/** Sorts indexes by their values in `numbers`. They are usually sorted already. */
function sortByNumber(indexes: Uint32Array, numbers: Float64Array): void {
  for (let i = 1; i < indexes.length; i++) {
    if (numbers[indexes[i]!]! >= numbers[indexes[i - 1]!]!) continue;
    indexes.sort((a, b) => numbers[a]! - numbers[b]!);
    return;
  }
}

const doubles = new Float64Array(1);
const words = new Int32Array(doubles.buffer);

/**
 * Hashes all bits of the window's start, since a stored nanosecond time is a double between -1 and
 * 1.
 */
export function slotHash(group: number, window: number): number {
  doubles[0] = window + 0; // normalize -0
  let hash = Math.imul(words[0]! ^ Math.imul(group, 0xc2b2ae35), 0x9e3779b1);
  hash = Math.imul(hash ^ (hash >>> 15) ^ words[1]!, 0x85ebca6b);
  return hash ^ (hash >>> 13);
}
