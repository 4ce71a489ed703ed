import type { TagValue, Vector } from '@tdnode/common';
import { grown, grownInts } from '../functions/aggregator.ts';
import { KeyColumn } from './key-column.ts';

/** Slots arranged by group: those of group `g` are `slots[starts[g], starts[g + 1])`. */
export interface GroupedSlots {
  readonly starts: Uint32Array;
  readonly slots: Uint32Array;
}

const EMPTY_TABLE = new Int32Array(0);

/**
 * Maps group keys to group numbers, and (group, window) pairs to slots. A group is identified by
 * the codes of its key, and a window by its start. Groups and slots are numbered from 0 in order of
 * appearance.
 *
 * All state is in typed arrays with open addressing: a query may have millions of groups, and that
 * many heap objects would cause long GC pauses.
 */
export class Groups {
  readonly #columns: readonly KeyColumn[];
  /** The key codes of each group, one array per key column. */
  readonly #codes: Float64Array[];
  readonly #scratch: Float64Array;
  #count = 0;
  /**
   * Hash table of group + 1, with 0 for a free bucket. Its length is a power of two, and it is at
   * most half full.
   */
  #groupTable = new Int32Array(64);
  #slots = 0;
  #slotGroup: Int32Array = new Int32Array(0);
  #slotWindow: Float64Array = new Float64Array(0);
  /**
   * The hash table of slots, filled lazily with the first `#hashed`. Most queries visit windows in
   * order and never need it.
   */
  #slotTable: Int32Array = EMPTY_TABLE;
  #hashed = 0;
  #lastSlot = 0;
  /** The greatest slot in (group, window) order. */
  #topSlot = 0;

  constructor(keys: number) {
    this.#columns = Array.from({ length: keys }, () => new KeyColumn());
    this.#codes = this.#columns.map(() => new Float64Array(16));
    this.#scratch = new Float64Array(keys);
  }

  get count(): number {
    return this.#count;
  }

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

  get byteSize(): number {
    let bytes = (this.#groupTable.length + this.#slotTable.length) * 4;
    bytes += this.#slotGroup.length * 12;
    for (const codes of this.#codes) bytes += codes.length * 8;
    for (const column of this.#columns) bytes += column.byteSize;
    return bytes;
  }

  /** Returns the group with these key values, creating it if needed. */
  group(values: readonly TagValue[]): number {
    const codes = this.#scratch;
    for (let k = 0; k < codes.length; k++) codes[k] = this.#columns[k]!.codeOf(values[k]!);
    return this.#groupOf(codes);
  }

  /**
   * Returns the group whose key is row `row` of `vectors` (one per key column), creating it if
   * needed.
   */
  groupAt(vectors: readonly Vector[], row: number): number {
    const codes = this.#scratch;
    for (let k = 0; k < codes.length; k++) codes[k] = this.#columns[k]!.codeAt(vectors[k]!, row);
    return this.#groupOf(codes);
  }

  /** Like `groupAt`, but returns -1 instead of creating a group. */
  find(vectors: readonly Vector[], row: number): number {
    const codes = this.#scratch;
    for (let k = 0; k < codes.length; k++)
      codes[k] = this.#columns[k]!.knownCodeAt(vectors[k]!, row);
    return this.#groupTable[this.#findGroupBucket(codes)]! - 1;
  }

  /**
   * Returns the group whose key is that of `group`, with key column `positions[i].at` replaced by
   * row `row` of `vectors[i]`.
   */
  groupWithColumns(
    group: number,
    positions: readonly { readonly at: number }[],
    vectors: readonly Vector[],
    row: number,
  ): number {
    const codes = this.#scratch;
    for (let k = 0; k < codes.length; k++) codes[k] = this.#codes[k]![group]!;
    for (let i = 0; i < positions.length; i++) {
      const { at } = positions[i]!;
      codes[at] = this.#columns[at]!.codeAt(vectors[i]!, row);
    }
    return this.#groupOf(codes);
  }

  /** Value `k` of a group's key. A string is returned as a view. */
  key(group: number, k: number): TagValue {
    return this.#columns[k]!.value(this.#codes[k]![group]!);
  }

  /** Returns the slot of a group's window, creating it if needed. */
  slot(group: number, window: number): number {
    // A table's blocks are consecutive and a group's tables have the same windows, so the slot is
    // usually the previous one or its successor.
    const last = this.#lastSlot;
    if (this.#isSlot(last, group, window)) return last;
    if (this.#isSlot(last + 1, group, window)) return (this.#lastSlot = last + 1);
    if (this.#isBeyondTop(group, window)) return (this.#topSlot = this.#addSlot(group, window));
    this.#hashSlots();
    const known = this.#slotTable[this.#findSlotBucket(group, window)]! - 1;
    return known >= 0 ? (this.#lastSlot = known) : this.#addSlot(group, window);
  }

  #isSlot(slot: number, group: number, window: number): boolean {
    return (
      slot < this.#slots && this.#slotWindow[slot] === window && this.#slotGroup[slot] === group
    );
  }

  /** Whether the pair sorts after all existing slots, and so must be new. */
  #isBeyondTop(group: number, window: number): boolean {
    if (this.#slots === 0) return true;
    const top = this.#slotGroup[this.#topSlot]!;
    return group > top || (group === top && window > this.#slotWindow[this.#topSlot]!);
  }

  #addSlot(group: number, window: number): number {
    const slot = this.#slots++;
    this.#slotGroup = grownInts(this.#slotGroup, this.#slots);
    this.#slotWindow = grown(this.#slotWindow, this.#slots, 0);
    this.#slotGroup[slot] = group;
    this.#slotWindow[slot] = window;
    return (this.#lastSlot = slot);
  }

  /** Groups in the order of their keys. */
  ordered(): Uint32Array {
    const order = new Uint32Array(this.#count);
    for (let group = 0; group < order.length; group++) order[group] = group;
    const [column] = this.#columns;
    const [codes] = this.#codes;
    if (column === undefined || codes === undefined) return order;
    if (this.#columns.length === 1)
      return order.sort((a, b) => column.compare(codes[a]!, codes[b]!));
    return order.sort((a, b) => {
      for (let k = 0; k < this.#columns.length; k++) {
        const difference = this.#columns[k]!.compare(this.#codes[k]![a]!, this.#codes[k]![b]!);
        if (difference !== 0) return difference;
      }
      return 0;
    });
  }

  /** All slots, ordered by group and then by window. */
  grouped(): GroupedSlots {
    const starts = new Uint32Array(this.#count + 1);
    for (let slot = 0; slot < this.#slots; slot++) starts[this.#slotGroup[slot]! + 1]!++;
    for (let group = 0; group < this.#count; group++) starts[group + 1]! += starts[group]!;
    const ends = starts.slice(0, this.#count);
    const slots = new Uint32Array(this.#slots);
    for (let slot = 0; slot < this.#slots; slot++) slots[ends[this.#slotGroup[slot]!]!++] = slot;
    for (let group = 0; group < this.#count; group++)
      sortByNumber(slots.subarray(starts[group], starts[group + 1]), this.#slotWindow);
    return { starts, slots };
  }

  /** The bucket of the group with these codes, or the free bucket where it belongs. */
  #findGroupBucket(codes: Float64Array): number {
    const table = this.#groupTable;
    const mask = table.length - 1;
    let at = hashCodes(codes) & mask;
    while (table[at] !== 0 && !this.#hasKey(table[at]! - 1, codes)) at = (at + 1) & mask;
    return at;
  }

  #groupOf(codes: Float64Array): number {
    const table = this.#groupTable;
    const at = this.#findGroupBucket(codes);
    if (table[at] !== 0) return table[at]! - 1;
    const group = this.#count++;
    table[at] = group + 1;
    for (let k = 0; k < codes.length; k++) {
      const grownCodes = grown(this.#codes[k]!, this.#count, 0);
      grownCodes[group] = codes[k]!;
      this.#codes[k] = grownCodes;
    }
    if (this.#count * 2 > table.length) this.#growGroupTable();
    return group;
  }

  #hasKey(group: number, codes: Float64Array): boolean {
    for (let k = 0; k < codes.length; k++) {
      const [own, other] = [this.#codes[k]![group]!, codes[k]!];
      if (own !== other && (own === own || other === other)) return false;
    }
    return true;
  }

  #growGroupTable(): void {
    const table = new Int32Array(this.#groupTable.length * 2);
    const codes = this.#scratch.slice();
    for (let group = 0; group < this.#count; group++) {
      for (let k = 0; k < codes.length; k++) codes[k] = this.#codes[k]![group]!;
      let at = hashCodes(codes) & (table.length - 1);
      while (table[at] !== 0) at = (at + 1) & (table.length - 1);
      table[at] = group + 1;
    }
    this.#groupTable = table;
  }

  /** The bucket of the slot, or the free bucket where it belongs. */
  #findSlotBucket(group: number, window: number): number {
    const table = this.#slotTable;
    const mask = table.length - 1;
    let at = slotHash(group, window) & mask;
    for (let entry = table[at]!; entry !== 0; entry = table[at]!) {
      if (this.#slotWindow[entry - 1] === window && this.#slotGroup[entry - 1] === group) break;
      at = (at + 1) & mask;
    }
    return at;
  }

  /** Inserts the slots created since the last call, growing the table if needed. */
  #hashSlots(): void {
    if (this.#slots * 2 >= this.#slotTable.length) {
      let length = Math.max(64, this.#slotTable.length * 2);
      while (length <= this.#slots * 2) length *= 2;
      this.#slotTable = new Int32Array(length);
      this.#hashed = 0;
    }
    for (; this.#hashed < this.#slots; this.#hashed++) {
      const [group, window] = [this.#slotGroup[this.#hashed]!, this.#slotWindow[this.#hashed]!];
      this.#slotTable[this.#findSlotBucket(group, window)] = this.#hashed + 1;
    }
  }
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

function hashCodes(codes: Float64Array): number {
  let hash = 0;
  for (let k = 0; k < codes.length; k++) {
    const code = codes[k]!;
    doubles[0] = code === code ? code : NaN; // all NaN bit patterns hash alike
    hash = Math.imul(hash ^ words[0]!, 0x9e3779b1);
    hash = Math.imul(hash ^ (hash >>> 15) ^ words[1]!, 0x85ebca6b);
    hash ^= hash >>> 13;
  }
  return hash;
}
