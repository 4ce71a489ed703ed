/**
 * Gathers memtable rows into vectors. The rows lie in groups (`group-pool.ts`), as
 * arrays of each column's native width. A run is consecutive rows of one group, and a range is a
 * sequence of runs (`run-list.ts`).
 */
import {
  NULL_BOOL,
  NULL_UTINYINT,
  SqlType,
  copyBytes,
  f64Vector,
  isFloatType,
  isStringType,
  isWideType,
  typeWidth,
  type StrVector,
  type Vector,
} from '@tdnode/common';
import type { ColumnScratch } from '../codec/column-scratch.ts';
import { nullBits } from '../cursor/vectors.ts';
import type { BufferViews } from './buffer-views.ts';
import { arrayType, type GroupPool } from './group-pool.ts';
import { prefetchRuns } from './prefetch.ts';
import type { RunRange } from './run-list.ts';
import {
  copyFloat64,
  widenFloat32,
  widenInt16,
  widenInt32,
  widenInt64,
  widenInt8,
  widenUint16,
  widenUint32,
  widenUint8,
} from './widen.ts';

/**
 * A column to gather. `indexOf[layoutId]` is its index in that layout (a group's list of columns),
 * or -1 if the layout lacks it.
 */
export interface GatherColumn {
  readonly type: SqlType;
  readonly indexOf: Int32Array;
  /** Only the NULLs are needed, so strings may be left empty. */
  readonly nullsOnly?: boolean;
}

/** The first row of run `run` that is in the range. */
export const rowFrom = (range: RunRange, run: number): number =>
  run === range.runBegin ? range.rowBegin : range.from[run]!;

/** One past the last row of run `run` that is in the range. */
export const rowTo = (range: RunRange, run: number): number =>
  run === range.runLast ? range.rowEnd : range.to[run]!;

/** Gathers the timestamps of a range into `target`. */
export function gatherTs(pool: GroupPool, range: RunRange, target: Float64Array): Float64Array {
  let to = 0;
  for (let run = range.runBegin; run <= range.runLast; run++) {
    const group = range.group[run]!;
    const from = rowFrom(range, run);
    const at = pool.columnAt(group, 0) / 8 + from;
    to = copyFloat64(pool.views(group).f64, at, rowTo(range, run) - from, target, to);
  }
  return target;
}

/** Gathers one column of a range that has `rows` rows. */
export function gatherColumn(
  pool: GroupPool,
  range: RunRange,
  column: GatherColumn,
  rows: number,
  scratch: ColumnScratch,
): Vector {
  if (isStringType(column.type)) return gatherStrings(pool, range, column, rows, scratch);
  prefetchRuns(pool, range, column.indexOf, rows);
  const target = scratch.f64(rows);
  const { runBegin, runLast } = range;
  let to = 0;
  let layout = -1;
  let index = -1;
  let type: SqlType = SqlType.DOUBLE;
  let width = 0;
  for (let run = runBegin; run <= runLast; run++) {
    const group = range.group[run]!;
    const from = run === runBegin ? range.rowBegin : range.from[run]!;
    const count = (run === runLast ? range.rowEnd : range.to[run]!) - from;
    if (pool.layoutId(group) !== layout) {
      layout = pool.layoutId(group);
      index = column.indexOf[layout]!;
      if (index >= 0) type = arrayType(pool.layout(layout), index);
      if (isWideType(type) && !isFloatType(column.type))
        return gatherWide(pool, range, column, rows, scratch);
      width = typeWidth(type);
    }
    if (index < 0) {
      target.fill(NaN, to, to + count);
      to += count;
    } else {
      const at = pool.columnAt(group, index) / width + from;
      to = widen(type, pool.views(group), at, count, target, to);
    }
  }
  return f64Vector(target);
}

/**
 * Dispatches to the loop for the type's width. `at` is the first value's index in a view of that
 * width.
 */
function widen(
  type: SqlType,
  views: BufferViews,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
): number {
  switch (type) {
    case SqlType.BOOL:
      return widenUint8(views.u8, at, count, target, to, NULL_BOOL);
    case SqlType.UTINYINT:
      return widenUint8(views.u8, at, count, target, to, NULL_UTINYINT);
    case SqlType.TINYINT:
      return widenInt8(views.i8, at, count, target, to);
    case SqlType.SMALLINT:
      return widenInt16(views.i16, at, count, target, to);
    case SqlType.USMALLINT:
      return widenUint16(views.u16, at, count, target, to);
    case SqlType.INT:
      return widenInt32(views.i32, at, count, target, to);
    case SqlType.UINT:
      return widenUint32(views.u32, at, count, target, to);
    case SqlType.FLOAT:
      return widenFloat32(views.f32, at, count, target, to);
    case SqlType.BIGINT:
    case SqlType.UBIGINT:
      return widenInt64(views.i64, at, count, target, to, type === SqlType.UBIGINT);
    case SqlType.DOUBLE:
    case SqlType.TIMESTAMP:
    case SqlType.BINARY:
    case SqlType.NCHAR:
    case SqlType.VARBINARY:
    case SqlType.JSON:
      return copyFloat64(views.f64, at, count, target, to);
  }
}

/**
 * Gathers a 64-bit integer column that some group stores natively. Returns doubles if all these
 * rows are within ±2⁵³.
 */
function gatherWide(
  pool: GroupPool,
  range: RunRange,
  column: GatherColumn,
  rows: number,
  scratch: ColumnScratch,
): Vector {
  const unsigned = column.type === SqlType.UBIGINT;
  const missing = nullBits(unsigned);
  const data = scratch.i64(rows);
  let to = 0;
  for (let run = range.runBegin; run <= range.runLast; run++) {
    const group = range.group[run]!;
    const from = rowFrom(range, run);
    const count = rowTo(range, run) - from;
    const layout = pool.layoutId(group);
    const index = column.indexOf[layout]!;
    const type = index < 0 ? undefined : arrayType(pool.layout(layout), index);
    if (type === undefined) {
      data.fill(missing, to, to + count);
    } else if (isWideType(type)) {
      const at = pool.columnAt(group, index) / 8 + from;
      data.set(pool.views(group).i64.subarray(at, at + count), to);
    } else {
      const doubles = scratch.f64(rows);
      const at = pool.columnAt(group, index) / typeWidth(type) + from;
      widen(type, pool.views(group), at, count, doubles, 0);
      for (let i = 0; i < count; i++) {
        const value = doubles[i]!;
        data[to + i] = value !== value ? missing : BigInt(value);
      }
    }
    to += count;
  }
  return narrowed(data, rows, unsigned, scratch);
}

const EXACT_MAX = 2n ** 53n;

function narrowed(
  data: BigInt64Array,
  rows: number,
  unsigned: boolean,
  scratch: ColumnScratch,
): Vector {
  const missing = nullBits(unsigned);
  for (let i = 0; i < rows; i++) {
    const value = data[i]!;
    if (value === missing) continue;
    // An unsigned value beyond 2⁶³ is negative as signed bits.
    if (value > EXACT_MAX || value < (unsigned ? 0n : -EXACT_MAX)) {
      return { kind: 'i64', data, unsigned, nullCount: -1 };
    }
  }
  const doubles = scratch.f64(rows);
  for (let i = 0; i < rows; i++) doubles[i] = data[i] === missing ? NaN : Number(data[i]);
  return f64Vector(doubles);
}

/**
 * Locates a group's string column: its offsets (in 4-byte words), null bitmap and data (in bytes).
 * The result is meaningless if `index` is -1.
 */
function locateStrings(
  pool: GroupPool,
  group: number,
  index: number,
): { readonly offsetsAt: number; readonly nullsAt: number; readonly bytesAt: number } {
  const rows = pool.rows(group);
  const offsetsAt = index < 0 ? 0 : pool.columnAt(group, index) / 4;
  const nullsAt = offsetsAt * 4 + (rows + 1) * 4;
  return { offsetsAt, nullsAt, bytesAt: nullsAt + ((rows + 7) >> 3) };
}

function gatherStrings(
  pool: GroupPool,
  range: RunRange,
  column: GatherColumn,
  rows: number,
  scratch: ColumnScratch,
): StrVector {
  const isRead = column.nullsOnly !== true;
  const bytes = scratch.bytes(isRead ? stringBytes(pool, range, column) : 0);
  const offsets = scratch.offsets(rows);
  const bits = (rows + 7) >> 3;
  const nulls = scratch.nulls(bits).fill(0, 0, bits);
  let nullCount = 0;
  let row = 0;
  offsets[0] = 0;
  for (let run = range.runBegin; run <= range.runLast; run++) {
    const group = range.group[run]!;
    const index = column.indexOf[pool.layoutId(group)]!;
    const to = rowTo(range, run);
    const { u8, u32 } = pool.views(group);
    const { offsetsAt, nullsAt, bytesAt } = locateStrings(pool, group, index);
    // Each turn takes one NULL, or all strings up to the next.
    for (let i = rowFrom(range, run); i < to;) {
      const count = index < 0 ? 0 : nextNull(u8, nullsAt, i, to) - i;
      const end = offsets[row]!;
      if (count === 0) {
        nulls[row >> 3]! |= 1 << (row & 7);
        nullCount++;
        offsets[++row] = end;
        i++;
        continue;
      }
      if (isRead) {
        continueOffsets(u32, offsetsAt + i, count, offsets, row);
        copyBytes(u8, bytesAt + u32[offsetsAt + i]!, offsets[row + count]! - end, bytes, end);
      }
      row += count;
      i += count;
    }
  }
  if (!isRead) offsets.fill(0, 0, rows + 1);
  return { kind: 'str', offsets, bytes, nulls: nullCount > 0 ? nulls : undefined, nullCount };
}

/** The first of the rows `[from, to)` that is set in the bitmap at `nullsAt`, or else `to`. */
function nextNull(bytes: Uint8Array, nullsAt: number, from: number, to: number): number {
  let row = from;
  while (row < to && (bytes[nullsAt + (row >> 3)]! & (1 << (row & 7))) === 0) row++;
  return row;
}

/** Copies the ends of `count` strings, shifted so that the first string begins at `target[row]`. */
function continueOffsets(
  source: Uint32Array,
  at: number,
  count: number,
  target: Uint32Array,
  row: number,
): void {
  const shift = target[row]! - source[at]!;
  for (let i = 1; i <= count; i++) target[row + i] = source[at + i]! + shift;
}

/** The bytes of a string column's values in a range. */
export function stringBytes(pool: GroupPool, range: RunRange, column: GatherColumn): number {
  let size = 0;
  for (let run = range.runBegin; run <= range.runLast; run++) {
    const group = range.group[run]!;
    const index = column.indexOf[pool.layoutId(group)]!;
    if (index < 0) continue;
    const offsets = pool.views(group).u32;
    const at = pool.columnAt(group, index) / 4;
    size += offsets[at + rowTo(range, run)]! - offsets[at + rowFrom(range, run)]!;
  }
  return size;
}
