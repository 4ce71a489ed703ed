/**
 * Finds rows whose table already got a row with that timestamp from the same file, and compares their
 * values by a digest. Memory is bounded: a hash set holds the first million rows, and after those the
 * result stays exact while each table's rows are in ascending or descending order.
 */
import { digestBytes, digestNumber, digestText, digestWord } from '@tdnode/common';
import type { Value } from '../values/converters.ts';

/** What is compared of a row. */
export interface SeenRow {
  readonly ms: number;
  readonly nanos: number;
  readonly cutDigits: string;
  readonly values: readonly (Value | undefined)[];
}

/**
 * How a row relates to the earlier ones of its table and time. A `complement` has values only in columns
 * where those have none, and a `conflict` has other values.
 */
export type Repetition = 'none' | 'copy' | 'complement' | 'conflict';

/** The range of timestamps seen for one table. */
export interface SeenTimes {
  readonly id: number;
  minMs: number;
  minNanos: number;
  maxMs: number;
  maxNanos: number;
  /** The contents of the rows at both ends, at `MIN_CONTENT` and `MAX_CONTENT`. */
  readonly ends: Int32Array;
}

const MAX_SLOTS = 1 << 21;
/** A row's content is the digest of its values, and a bit for each column that has one. */
const [DIGEST, FILLED] = [0, 1];
const [MIN_CONTENT, MAX_CONTENT] = [0, 2];
/**
 * The 32-bit fields of a slot, after the double of its milliseconds: the table's id, which is never 0,
 * the nanoseconds, and the content.
 */
const [TABLE, NANOS, CONTENT] = [2, 3, 4];
const FIELDS = 6;
const DOUBLES = FIELDS / 2;
/** Growing takes most of the time, so it is done in few steps, the last of which reaches `MAX_SLOTS`. */
const FIRST_SLOTS = 1 << 9;
const GROWTH = 8;

/** The timestamps of one import. */
export class RepeatFinder {
  /** False once a repeat may have been missed. */
  isExact = true;
  #tables = 0;
  #count = 0;
  #capacity = FIRST_SLOTS;
  /** Two views of the same slots, so that a row needs one line of the CPU's cache. */
  #slots = new Int32Array(FIRST_SLOTS * FIELDS);
  #ms = new Float64Array(this.#slots.buffer);
  /** The content of the row that is being added. */
  #digest = 0;
  #filled = 0;

  /** The state of a table that has no rows yet. */
  addTable(): SeenTimes {
    const [id, ends] = [++this.#tables, new Int32Array(4)];
    return { id, minMs: Infinity, minNanos: 0, maxMs: -Infinity, maxNanos: 0, ends };
  }

  /** Records a row. */
  add(table: SeenTimes, row: SeenRow): Repetition {
    const { ms, nanos } = row;
    this.#read(row);
    const afterMax = ms - table.maxMs || nanos - table.maxNanos;
    const beforeMin = table.minMs - ms || table.minNanos - nanos;
    if (afterMax > 0) {
      table.maxMs = ms;
      table.maxNanos = nanos;
      this.#store(table.ends, MAX_CONTENT);
    }
    if (beforeMin > 0) {
      table.minMs = ms;
      table.minNanos = nanos;
      this.#store(table.ends, MIN_CONTENT);
    }
    const isFull = this.#count * 2 >= MAX_SLOTS;
    if (isFull && (afterMax > 0 || beforeMin > 0)) return 'none';
    const slot = this.#slotOf(table.id, ms, nanos);
    if (this.#slots[slot * FIELDS + TABLE] !== 0)
      return this.#compare(this.#slots, slot * FIELDS + CONTENT);
    if (afterMax === 0) return this.#compare(table.ends, MAX_CONTENT);
    if (beforeMin === 0) return this.#compare(table.ends, MIN_CONTENT);
    if (isFull) this.isExact = false;
    else this.#put(slot, table.id, row);
    return 'none';
  }

  #read({ values, cutDigits }: SeenRow): void {
    let digest = digestText(0, cutDigits);
    let filled = 0;
    for (let column = 0; column < values.length; column++) {
      const value = values[column];
      if (value === null || value === undefined) continue;
      digest = digestValue(digestWord(digest, column), value);
      // Columns from the 33rd on share bits, which can only turn a complement into a conflict.
      filled |= 1 << column;
    }
    this.#digest = digest;
    this.#filled = filled;
  }

  #store(contents: Int32Array, at: number): void {
    contents[at + DIGEST] = this.#digest;
    contents[at + FILLED] = this.#filled;
  }

  #compare(contents: Int32Array, at: number): Repetition {
    if (contents[at + DIGEST] === this.#digest) return 'copy';
    if ((contents[at + FILLED]! & this.#filled) !== 0) return 'conflict';
    contents[at + FILLED]! |= this.#filled;
    return 'complement';
  }

  /** The slot that holds this row, or the free one where it belongs. */
  #slotOf(id: number, ms: number, nanos: number): number {
    const mask = this.#capacity - 1;
    const mixed = Math.imul(
      ms ^ Math.imul(id, 0x85ebca6b) ^ Math.imul(nanos, 0xc2b2ae35) ^ (ms / 2 ** 32),
      0x9e3779b1,
    );
    for (let slot = (mixed ^ (mixed >>> 15)) & mask; ; slot = (slot + 1) & mask) {
      const found = this.#slots[slot * FIELDS + TABLE];
      if (
        found === 0 ||
        (found === id &&
          this.#ms[slot * DOUBLES] === ms &&
          this.#slots[slot * FIELDS + NANOS] === nanos)
      )
        return slot;
    }
  }

  #put(slot: number, id: number, { ms, nanos }: SeenRow): void {
    this.#ms[slot * DOUBLES] = ms;
    this.#slots[slot * FIELDS + TABLE] = id;
    this.#slots[slot * FIELDS + NANOS] = nanos;
    this.#store(this.#slots, slot * FIELDS + CONTENT);
    if (++this.#count * 2 > this.#capacity) this.#grow();
  }

  #grow(): void {
    const [times, slots, capacity] = [this.#ms, this.#slots, this.#capacity];
    this.#capacity *= GROWTH;
    this.#slots = new Int32Array(this.#capacity * FIELDS);
    this.#ms = new Float64Array(this.#slots.buffer);
    for (let old = 0; old < capacity; old++) {
      const at = old * FIELDS;
      if (slots[at + TABLE] === 0) continue;
      const slot = this.#slotOf(slots[at + TABLE]!, times[old * DOUBLES]!, slots[at + NANOS]!);
      for (let field = 0; field < FIELDS; field++)
        this.#slots[slot * FIELDS + field] = slots[at + field]!;
    }
  }
}

function digestValue(digest: number, value: NonNullable<Value>): number {
  if (typeof value === 'number') return digestNumber(digest, value);
  if (value instanceof Uint8Array) return digestBytes(digest, value, 0, value.length);
  return digestText(digest, String(value));
}
