import {
  digestBytes,
  digestNumber,
  digestText,
  digestWord,
  isNullString,
  vectorValue,
  type F64Vector,
  type I64Vector,
  type Vector,
} from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';

/** A table to which a statement writes a timestamp more than once. */
export interface Repeat {
  readonly table: string;
  /** Whether the rows have different values, so that one of them would be lost. */
  readonly differs: boolean;
}

/** The fields of a slot: two independent digests of a row's table and time, and one of its values. */
const [PLACE, CHECK, VALUES] = [0, 1, 2];
const FIELDS = 3;
/** `CHECK` is never this in a used slot. */
const FREE = 0;
const FIRST_SLOTS = 64;
/** Bounds the memory to 6 MiB. At most half of the slots are used. */
const MAX_SLOTS = 1 << 19;
const [PLACE_SEED, CHECK_SEED] = [0x243f6a88, 0x13198a2e];
const TWO_32 = 2 ** 32;

/**
 * Remembers rows by digests of their table, time and values. It has the first 262,144 rows. From then on
 * it keeps the recent ones, and an even sample of all others.
 */
export class RowDigests {
  #slots = new Int32Array(FIRST_SLOTS * FIELDS);
  #slotMask = FIRST_SLOTS - 1;
  #rows = 0;
  /** A row belongs to the sample if its `CHECK` has none of these bits. */
  #sampleMask = 0;
  #values = new Int32Array(0);

  /** Adds one row in `stride`, and returns a repeat among them, preferring one that differs. */
  add(set: RowSet, times: Vector, stride: number): Repeat | undefined {
    if (times.kind === 'str') return undefined;
    const values = this.#digestValues(set, times, stride);
    const halves = halvesOf(times);
    let repeat: Repeat | undefined;
    let row = 0;
    let end = 0;
    for (const { name, rows } of set.tables) {
      end += rows;
      if (row >= end) continue;
      const tablePlace = digestText(digestText(PLACE_SEED, set.db), name);
      const tableCheck = digestText(digestText(CHECK_SEED, set.db), name);
      for (; row < end; row += stride) {
        const high =
          times.kind === 'f64' ? Math.floor(times.data[row]! / TWO_32) : halves[row * 2 + 1]!;
        const low = times.kind === 'f64' ? times.data[row]! - high * TWO_32 : halves[row * 2]!;
        const place = digestWord(digestWord(tablePlace, high), low);
        const check = digestWord(digestWord(tableCheck, low), high) || 1;
        const earlier = this.#remember(place, check, values[row]!);
        if (earlier < 0) continue;
        if (this.#slots[earlier + VALUES] !== values[row]) return { table: name, differs: true };
        repeat ??= { table: name, differs: false };
      }
    }
    return repeat;
  }

  /** A sum over the columns, so that their order and their NULLs do not count. */
  #digestValues({ columns, batch }: RowSet, times: Vector, stride: number): Int32Array {
    if (this.#values.length < batch.rows) this.#values = new Int32Array(batch.rows);
    const values = this.#values.subarray(0, batch.rows).fill(0);
    for (const [i, vector] of batch.columns.entries())
      if (vector !== times)
        addColumn(values, vector, digestText(0, columns[i]!.name ?? String(i)), stride);
    return values;
  }

  /** Returns the slot of an earlier row with this table and time. Without one, stores the row and returns -1. */
  #remember(place: number, check: number, values: number): number {
    const slots = this.#slots;
    const mask = this.#slotMask;
    let slot = (place ^ (place >>> 15)) & mask;
    for (; slots[slot * FIELDS + CHECK] !== FREE; slot = (slot + 1) & mask) {
      const at = slot * FIELDS;
      if (slots[at + CHECK] === check && slots[at + PLACE] === place) return at;
    }
    slots[slot * FIELDS + PLACE] = place;
    slots[slot * FIELDS + CHECK] = check;
    slots[slot * FIELDS + VALUES] = values;
    if (++this.#rows * 2 > mask + 1) this.#makeRoom(mask + 1);
    return -1;
  }

  #makeRoom(slots: number): void {
    if (slots < MAX_SLOTS) return this.#rebuild(Math.min(MAX_SLOTS, slots * 8), 0);
    this.#sampleMask ||= 0b11;
    this.#rebuild(slots, this.#sampleMask);
    // The sample may take a quarter of the room, so that the next rebuild is far away.
    if (this.#rows * 8 > slots) this.#sampleMask = this.#sampleMask * 2 + 1;
  }

  #rebuild(slots: number, sampleMask: number): void {
    const old = this.#slots;
    this.#slots = new Int32Array(slots * FIELDS);
    this.#slotMask = slots - 1;
    this.#rows = 0;
    for (let at = 0; at < old.length; at += FIELDS) {
      const check = old[at + CHECK]!;
      if (check !== FREE && (check & sampleMask) === 0)
        this.#remember(old[at + PLACE]!, check, old[at + VALUES]!);
    }
  }
}

function addColumn(digests: Int32Array, vector: Vector, seed: number, stride: number): void {
  switch (vector.kind) {
    case 'f64': {
      const { data } = vector;
      for (let row = 0; row < digests.length; row += stride)
        if (!Number.isNaN(data[row])) digests[row]! += finished(digestNumber(seed, data[row]!));
      return;
    }
    case 'i64':
      return addWideColumn(digests, vector, seed, stride);
    case 'str': {
      const { bytes, offsets } = vector;
      for (let row = 0; row < digests.length; row += stride)
        if (!isNullString(vector, row))
          digests[row]! += finished(digestBytes(seed, bytes, offsets[row]!, offsets[row + 1]!));
    }
  }
}

/** A small integer gets the digest of its double, since another batch may hold it as one. */
function addWideColumn(digests: Int32Array, vector: I64Vector, seed: number, stride: number): void {
  const halves = halvesOf(vector);
  for (let row = 0; row < digests.length; row += stride) {
    const low = halves[row * 2]!;
    const high = halves[row * 2 + 1]!;
    const value = (vector.unsigned ? high >>> 0 : high) * TWO_32 + (low >>> 0);
    const mayBeNull = low === 0 || low === -1;
    if (Number.isSafeInteger(value)) digests[row]! += finished(digestNumber(seed, value));
    else if (!mayBeNull || vectorValue(vector, row) !== null)
      digests[row]! += finished(digestWord(digestWord(seed, low), high));
  }
}

/** Mixes once more, so that values which two columns exchange do not cancel out in the sum. */
function finished(digest: number): number {
  return Math.imul(digest ^ (digest >>> 16), 0x85ebca6b);
}

/** The low and high 32 bits of each value. */
function halvesOf({ data }: F64Vector | I64Vector): Int32Array {
  return new Int32Array(data.buffer, data.byteOffset, data.length * 2);
}
