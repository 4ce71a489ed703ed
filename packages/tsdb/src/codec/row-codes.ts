/**
 * Encodes the dictionary code of each row. Codes are bit-packed. If a column keeps its value for
 * many rows, or goes through its values in a cycle, most rows are *copies* of earlier rows instead,
 * and only the others, the *literals*, are packed.
 *
 *   0  u32  copies
 *   4  u32  literals
 *   8  the packed literals. If there are copies, three arrays (`lengths.ts`) follow, with for each
 *      copy: the literals since the last copy, how many rows back it reads, and its rows.
 *
 * For example, a 5, a thousand 7s and a 2 become the literals 5, 7, 2 and one copy, which follows 2
 * literals, reads 1 row back and fills 999 rows.
 */
import type { AlignedBytes } from './aligned-bytes.ts';
import { bitWidth } from './bit-packing.ts';
import { UnknownEncoding } from './column-format.ts';
import { ColumnScratch } from './column-scratch.ts';
import { readCodes } from './distances.ts';
import { appendLengths, readLengths } from './lengths.ts';
import { appendPacked } from './packed-integers.ts';

const HEADER_BYTES = 8;
/**
 * The fewest rows of a copy that repeats the previous row (a run), and of one that reads from
 * further back (a cycle).
 */
const MIN_RUN_ROWS = 6;
const MIN_CYCLE_ROWS = 32;
/** Estimates of what a copy costs, and what the three arrays take besides. */
const COPY_BITS = 20;
const ARRAYS_BITS = 3 * 16 * 8;
/** Copies take longer to decode, so they must shrink the codes to this share. */
const WORTH_COPYING = 0.75;
/** A copy of fewer rows is faster in a loop than in a call. */
const SHORT_COPY_ROWS = 32;

const SLOT_BITS = 12;
/**
 * The rolling hash multiplies by `MIXER` for each code. `LEAVING` is the factor that a code has
 * reached when it leaves the window of `MIN_CYCLE_ROWS` codes.
 */
const MIXER = 0x9e3779b1 | 0;
const LEAVING = Array.from({ length: MIN_CYCLE_ROWS }).reduce<number>(
  (power) => Math.imul(power, MIXER),
  MIXER,
);
const NO_ROW = -1;

/** Used within one call only. */
const literalScratch = new ColumnScratch();
const gapScratch = new ColumnScratch();
const distanceScratch = new ColumnScratch();
const lengthScratch = new ColumnScratch();
/** By the hash of `MIN_CYCLE_ROWS` codes, the first row at which they begin. */
const firstRows = new Int32Array(1 << SLOT_BITS);

/** Appends the codes, which are below `size`, of a block's rows at a multiple of 8. */
export function appendRowCodes(
  out: AlignedBytes,
  codes: Int32Array,
  rows: number,
  size: number,
): void {
  const packed = literalScratch.f64(rows);
  let { copies, literals } = findCopies(codes, rows);
  const bits = bitWidth(size - 1);
  if (literals * bits + copies * COPY_BITS + ARRAYS_BITS > WORTH_COPYING * rows * bits) {
    packed.set(codes.subarray(0, rows));
    copies = 0;
    literals = rows;
  }
  out.reserve(HEADER_BYTES);
  out.words[out.size >> 2] = copies;
  out.words[(out.size >> 2) + 1] = literals;
  out.size += HEADER_BYTES;
  appendPacked(out, packed, literals, 0);
  if (copies === 0) return;
  for (const scratch of [gapScratch, distanceScratch, lengthScratch])
    appendLengths(out, scratch.f64(copies), copies);
}

/** Divides the rows greedily into literals and copies, and writes both to the scratches. */
function findCopies(codes: Int32Array, rows: number): { copies: number; literals: number } {
  const packed = literalScratch.f64(rows);
  const gaps = gapScratch.f64(rows);
  const distances = distanceScratch.f64(rows);
  const lengths = lengthScratch.f64(rows);
  const earlier = findEarlierRows(codes, rows);
  let copies = 0;
  let literals = 0;
  let gap = 0;
  for (let row = 0; row < rows;) {
    let distance = 1;
    let length = row === 0 ? 0 : matchingRows(codes, rows, row, distance);
    if (length < MIN_RUN_ROWS) {
      distance = row - earlier[row]!;
      length = earlier[row] === NO_ROW ? 0 : cycleRows(codes, rows, row, distance);
    }
    if (length === 0) {
      packed[literals++] = codes[row++]!;
      gap++;
      continue;
    }
    gaps[copies] = gap;
    distances[copies] = distance;
    lengths[copies++] = length;
    gap = 0;
    row += length;
  }
  return { copies, literals };
}

/** The rows of a copy from further back than one row, or 0 if it is not worthwhile. */
function cycleRows(codes: Int32Array, rows: number, row: number, distance: number): number {
  const length = matchingRows(codes, rows, row, distance);
  // If a run covers much of the match, prefer it: a literal and a run take fewer bits than a long
  // distance.
  const runLength = 1 + matchingRows(codes, rows, row + 1, 1);
  return length >= MIN_CYCLE_ROWS && length > 2 * runLength ? length : 0;
}

function matchingRows(codes: Int32Array, rows: number, from: number, distance: number): number {
  let row = from;
  while (row < rows && codes[row] === codes[row - distance]) row++;
  return row - from;
}

/** For each row, an earlier one at which `MIN_CYCLE_ROWS` codes with the same hash begin, or `NO_ROW`. */
function findEarlierRows(codes: Int32Array, rows: number): Int32Array {
  const earlier = literalScratch.i32(rows).fill(NO_ROW, 0, rows);
  const hashes = gapScratch.i32(rows);
  firstRows.fill(NO_ROW);
  let hash = 0;
  for (let last = 0; last < rows; last++) {
    const row = last + 1 - MIN_CYCLE_ROWS;
    hash = Math.imul(hash + codes[last]!, MIXER);
    if (row > 0) hash = (hash - Math.imul(codes[row - 1]!, LEAVING)) | 0;
    if (row < 0) continue;
    const slot = hash >>> (32 - SLOT_BITS);
    const first = firstRows[slot]!;
    hashes[row] = hash;
    if (first !== NO_ROW && hashes[first] === hash) earlier[row] = first;
    else firstRows[slot] = row;
  }
  return earlier;
}

/** Reads the codes at `at`, which must be below `size`. */
export function readRowCodes(
  source: AlignedBytes,
  at: number,
  { rows, size }: { readonly rows: number; readonly size: number },
  codes: Int32Array,
): void {
  const copies = source.words[at >> 2]!;
  const literals = source.words[(at >> 2) + 1]!;
  const isPossible = copies === 0 ? literals === rows : copies > 0 && copies + literals <= rows;
  if (!isPossible || literals < 1) throw badCodes();
  const packed = copies === 0 ? codes : literalScratch.i32(literals);
  const gapsAt = readCodes(source, at + HEADER_BYTES, packed, literals, size);
  if (gapsAt === undefined) throw badCodes();
  if (copies === 0) return;
  const gaps = gapScratch.i32(copies);
  const distances = distanceScratch.i32(copies);
  const lengths = lengthScratch.i32(copies);
  const distancesAt = readLengths(source, gapsAt, gaps, copies);
  const lengthsAt = readLengths(source, distancesAt, distances, copies);
  readLengths(source, lengthsAt, lengths, copies);
  let row = 0;
  let literal = 0;
  for (let copy = 0; copy < copies; copy++) {
    const gap = gaps[copy]!;
    const distance = distances[copy]!;
    const length = lengths[copy]!;
    if (gap < 0 || gap > literals - literal || length < 1 || gap + length > rows - row)
      throw badCodes();
    for (const end = row + gap; row < end; row++) codes[row] = packed[literal++]!;
    if (distance < 1 || distance > row) throw badCodes();
    copyRows(codes, row, distance, length);
    row += length;
  }
  if (literals - literal !== rows - row) throw badCodes();
  codes.set(packed.subarray(literal, literals), row);
}

function copyRows(codes: Int32Array, from: number, distance: number, length: number): void {
  const to = from + length;
  const first = from - distance;
  if (length < SHORT_COPY_ROWS) {
    for (let row = from; row < to; row++) codes[row] = codes[row - distance]!;
  } else if (distance === 1) {
    codes.fill(codes[first]!, from, to);
  } else {
    // The source may overlap the rows being written. So each step copies only the whole cycles that
    // are already there, which doubles them.
    for (let row = from; row < to; row += row - first)
      codes.copyWithin(row, first, first + Math.min(row - first, to - row));
  }
}

function badCodes(): UnknownEncoding {
  return new UnknownEncoding('codes that do not fit their rows or their dictionary');
}
