/** Numbers the distinct strings of a column, for the encodings that store a dictionary. */
import { isNullString, type StrVector } from '@tdnode/common';

/** The code of a NULL row. */
export const NO_VALUE = -1;

/** The distinct values of a column in order of appearance, and each row's code. */
export interface DistinctStrings {
  readonly count: number;
  /** Value k is `[starts[k], ends[k])` of the column's bytes. */
  readonly starts: Int32Array;
  readonly ends: Int32Array;
  readonly codes: Int32Array;
}

/** The hash table has at least this many slots per row, so that few probes collide. */
const SLOTS_PER_ROW = 2;
/** An odd number whose bits look random: 2³² divided by the golden ratio. */
const MIXER = 0x9e3779b1 | 0;

let slots = new Int32Array(0);
let starts = new Int32Array(0);
let ends = new Int32Array(0);
let codes = new Int32Array(0);

/** The result is valid until the next call. */
export function distinctStrings(vector: StrVector, rows: number): DistinctStrings {
  const { offsets, bytes } = vector;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const shift = Math.clz32(SLOTS_PER_ROW * rows - 1);
  const mask = -1 >>> shift;
  prepare(rows, mask + 1);
  let count = 0;
  for (let row = 0; row < rows; row++) {
    if (isNullString(vector, row)) {
      codes[row] = NO_VALUE;
      continue;
    }
    const from = offsets[row]! | 0;
    const to = offsets[row + 1]! | 0;
    let slot = hashOf(view, from, to) >>> shift;
    let code = slots[slot]!;
    while (code !== NO_VALUE && !areEqual(view, starts[code]!, ends[code]!, from, to)) {
      slot = (slot + 1) & mask;
      code = slots[slot]!;
    }
    if (code === NO_VALUE) {
      code = count++;
      slots[slot] = code;
      starts[code] = from;
      ends[code] = to;
    }
    codes[row] = code;
  }
  return { count, starts, ends, codes };
}

function prepare(rows: number, slotCount: number): void {
  if (codes.length < rows) {
    starts = new Int32Array(2 * rows);
    ends = new Int32Array(2 * rows);
    codes = new Int32Array(2 * rows);
  }
  if (slots.length < slotCount) slots = new Int32Array(slotCount);
  slots.fill(NO_VALUE, 0, slotCount);
}

/** Takes four bytes at a time. The high bits of the result are the well-mixed ones. */
function hashOf(view: DataView, from: number, to: number): number {
  let hash = to - from;
  let at = from;
  for (; at + 4 <= to; at += 4)
    hash = Math.imul(hash ^ (hash >>> 16) ^ view.getInt32(at, true), MIXER);
  let rest = 0;
  for (; at < to; at++) rest = (rest << 8) | view.getUint8(at);
  hash = Math.imul(hash ^ (hash >>> 16) ^ rest, MIXER);
  return Math.imul(hash ^ (hash >>> 16), MIXER);
}

function areEqual(view: DataView, from: number, to: number, other: number, end: number): boolean {
  const length = to - from;
  if (end - other !== length) return false;
  let k = 0;
  for (; k + 4 <= length; k += 4)
    if (view.getInt32(from + k, true) !== view.getInt32(other + k, true)) return false;
  for (; k < length; k++) if (view.getUint8(from + k) !== view.getUint8(other + k)) return false;
  return true;
}
