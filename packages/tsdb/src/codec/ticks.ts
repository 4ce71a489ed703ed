/**
 * Converts stored nanosecond times (docs/internals/decisions/0003-nanoseconds.md), whose bits count
 * ticks, to integers that pack well: each time's distance from the earliest, in the coarsest unit
 * that divides all distances. Most senders have whole milliseconds or seconds.
 *
 *   0  f64  the earliest time
 *   8       the distances, as an encoded BIGINT column
 */
import type { AlignedBytes } from './aligned-bytes.ts';
import { COLUMN_HEADER } from './column-format.ts';

/** The offset of the distances in a column, which has no NULLs. */
export const DISTANCES_AT = COLUMN_HEADER + 8;
/** The result of `toDistances` for times that it cannot convert. */
export const NO_UNIT = -1;

/** The units in nanoseconds, indexed by the power of ten that the column's header stores. */
const UNITS = Float64Array.from({ length: 10 }, (_, power) => 10 ** power);
const TWO_32 = 2 ** 32;
/** 52 days. Below it, the arithmetic is exact. */
const MAX_NANOSECONDS = 2 ** 52;

const time = new Float64Array(1);
const halves = new Uint32Array(time.buffer);

/** Writes the distances to `into` and returns their unit's number, or `NO_UNIT`. */
export function toDistances(
  times: Float64Array,
  rows: number,
  earliest: number,
  into: Float64Array,
): number {
  // Before 1970, the bits count backwards.
  if (!(earliest > 0)) return NO_UNIT;
  time[0] = earliest;
  const low = halves[0]!;
  const high = halves[1]!;
  const words = new Uint32Array(times.buffer, times.byteOffset, 2 * rows);
  let power = UNITS.length - 1;
  let unit = UNITS[power]!;
  for (let i = 0; i < rows; i++) {
    const nanoseconds = (words[2 * i + 1]! - high) * TWO_32 + (words[2 * i]! - low);
    if (nanoseconds >= MAX_NANOSECONDS) return NO_UNIT;
    while (Math.floor(nanoseconds / unit) * unit !== nanoseconds) unit = UNITS[--power]!;
    into[i] = nanoseconds;
  }
  for (let i = 0; i < rows; i++) into[i]! /= unit;
  return power;
}

/** Replaces rows `[from, to)` of the distances of the column at `at` with their times. */
export function toTimes(
  source: AlignedBytes,
  at: number,
  data: Float64Array,
  from: number,
  to: number,
): void {
  const unit = UNITS[source.bytes[at + 2]!]!;
  const low = source.words[(at + COLUMN_HEADER) >> 2]! >>> 0;
  const high = source.words[((at + COLUMN_HEADER) >> 2) + 1]!;
  const words = new Int32Array(data.buffer, data.byteOffset, 2 * to);
  for (let i = from; i < to; i++) {
    const nanoseconds = data[i]! * unit + low;
    const carried = Math.floor(nanoseconds / TWO_32);
    words[2 * i] = nanoseconds - carried * TWO_32;
    words[2 * i + 1] = high + carried;
  }
}
