import { ColumnForm, SqlType, type SubmitGroup } from '@tdnode/common';
import type { Measure } from '../codec/measure.ts';
import { grownInt32, grownUint32 } from './grow.ts';

/**
 * The columns of a group, shared by all groups with the same columns. The timestamp column comes
 * first.
 */
export interface Layout {
  readonly schemaVersion: number;
  readonly colIds: readonly number[];
  readonly types: readonly SqlType[];
  readonly forms: readonly ColumnForm[];
}

/**
 * The element type of a numeric column's array. Readers must use it instead of the schema's type,
 * because the column may have been widened since the group was written.
 */
export function arrayType({ types, forms }: Layout, index: number): SqlType {
  return forms[index] === ColumnForm.WIDE_AS_DOUBLE ? SqlType.DOUBLE : types[index]!;
}

/** Typed views of one buffer, created on first use. */
export class BufferViews {
  readonly buffer: ArrayBufferLike;
  readonly #bytes: number;
  #i8: Int8Array | undefined = undefined;
  #u8: Uint8Array | undefined = undefined;
  #i16: Int16Array | undefined = undefined;
  #u16: Uint16Array | undefined = undefined;
  #i32: Int32Array | undefined = undefined;
  #u32: Uint32Array | undefined = undefined;
  #f32: Float32Array | undefined = undefined;
  #f64: Float64Array | undefined = undefined;
  #i64: BigInt64Array | undefined = undefined;

  constructor(buffer: ArrayBufferLike) {
    this.buffer = buffer;
    this.#bytes = buffer.byteLength;
  }

  get i8(): Int8Array {
    return (this.#i8 ??= new Int8Array(this.buffer));
  }

  get u8(): Uint8Array {
    return (this.#u8 ??= new Uint8Array(this.buffer));
  }

  get i16(): Int16Array {
    return (this.#i16 ??= new Int16Array(this.buffer, 0, this.#bytes >> 1));
  }

  get u16(): Uint16Array {
    return (this.#u16 ??= new Uint16Array(this.buffer, 0, this.#bytes >> 1));
  }

  get i32(): Int32Array {
    return (this.#i32 ??= new Int32Array(this.buffer, 0, this.#bytes >> 2));
  }

  get u32(): Uint32Array {
    return (this.#u32 ??= new Uint32Array(this.buffer, 0, this.#bytes >> 2));
  }

  get f32(): Float32Array {
    return (this.#f32 ??= new Float32Array(this.buffer, 0, this.#bytes >> 2));
  }

  get f64(): Float64Array {
    return (this.#f64 ??= new Float64Array(this.buffer, 0, this.#bytes >> 3));
  }

  get i64(): BigInt64Array {
    return (this.#i64 ??= new BigInt64Array(this.buffer, 0, this.#bytes >> 3));
  }
}

/**
 * The cached statistics of rows [from, to) of one column of one group. `from` is part of the cache
 * key.
 */
export interface CachedRangeStats {
  readonly to: number;
  /** Undefined if the values are not exact doubles. */
  readonly measured: Measure | undefined;
}

/** Statistics are cached only for ranges that start before this row of their group. */
export const MAX_STATS_START_ROW = 2 ** 24;

/** Fields of a group's record. */
const BUFFER = 0;
const LAYOUT = 1;
const ROWS = 2;
const FIRST_COLUMN = 3;
const RECORD = 4;

/**
 * Stores the submit groups of one memtable without an object per group. A submit group is the part
 * of a write whose rows have the same schema and columns (docs/internals/formats/submit.md). Here
 * it is a few integers: its buffer (shared by many groups), its layout (shared by nearly all) and
 * its column offsets.
 *
 * Groups are numbered from 0 in arrival order and never change. Column data is 8-byte aligned, so
 * one view per buffer and width serves all groups in that buffer.
 */
export class GroupPool {
  readonly #buffers: BufferViews[] = [];
  readonly #layouts: Layout[] = [];
  readonly #located = new Map<number, Int32Array>();
  readonly #layoutsByHash = new Map<number, number[]>();
  /**
   * Per group: buffer, layout, rows and first column. They are interleaved because scans of small
   * groups read all four.
   */
  #records = new Int32Array(64 * RECORD);
  #columnAt = new Uint32Array(256);
  #groups = 0;
  #columns = 0;
  /**
   * Keyed by the column's index among all groups' columns, and the first row. The map stays small,
   * because only long ranges that scans read repeatedly are cached (`run-stats.ts`).
   */
  readonly #cachedStats = new Map<number, CachedRangeStats>();

  /** The pool's bookkeeping bytes for a group. */
  static overheadBytes(group: SubmitGroup): number {
    return RECORD * 4 + group.columns.length * 4;
  }

  /** The number of buffers that hold the groups. */
  get buffers(): number {
    return this.#buffers.length;
  }

  /** The number of the group that was added last. */
  get lastGroup(): number {
    return this.#groups - 1;
  }

  /** Adds a group and returns its number. */
  add(group: SubmitGroup): number {
    const id = this.#groups++;
    const record = id * RECORD;
    if (record === this.#records.length) this.#records = grownInt32(this.#records, record + RECORD);
    const columns = group.columns;
    const first = this.#columns;
    this.#columns = first + columns.length;
    if (this.#columns > this.#columnAt.length)
      this.#columnAt = grownUint32(this.#columnAt, this.#columns);
    for (let i = 0; i < columns.length; i++) this.#columnAt[first + i] = columns[i]!.byteOffset;
    this.#records[record + BUFFER] = this.#internBuffer(group.buffer);
    this.#records[record + LAYOUT] = this.#internLayout(group);
    this.#records[record + ROWS] = group.rows;
    this.#records[record + FIRST_COLUMN] = first;
    return id;
  }

  /** Returns the column's index in each current layout, by layout id, or -1 where it is missing. */
  locate(colId: number): Int32Array {
    const known = this.#located.get(colId);
    if (known !== undefined && known.length === this.#layouts.length) return known;
    const located = Int32Array.from(this.#layouts, (layout) => layout.colIds.indexOf(colId));
    this.#located.set(colId, located);
    return located;
  }

  layout(layoutId: number): Layout {
    return this.#layouts[layoutId]!;
  }

  layoutId(group: number): number {
    return this.#records[group * RECORD + LAYOUT]!;
  }

  views(group: number): BufferViews {
    return this.#buffers[this.#records[group * RECORD + BUFFER]!]!;
  }

  /** Rows of the whole group. */
  rows(group: number): number {
    return this.#records[group * RECORD + ROWS]!;
  }

  /** The byte offset, in the group's buffer, of column `column` of its layout. */
  columnAt(group: number, column: number): number {
    return this.#columnAt[this.#records[group * RECORD + FIRST_COLUMN]! + column]!;
  }

  /** The timestamp of a row. */
  ts(group: number, row: number): number {
    return this.views(group).f64[this.columnAt(group, 0) / 8 + row]!;
  }

  /** The cached statistics of a column's range that starts at row `from`, if any. */
  cachedStats(group: number, column: number, from: number): CachedRangeStats | undefined {
    return this.#cachedStats.get(this.#statsKey(group, column, from));
  }

  cacheStats(group: number, column: number, from: number, known: CachedRangeStats): void {
    this.#cachedStats.set(this.#statsKey(group, column, from), known);
  }

  #statsKey(group: number, column: number, from: number): number {
    return (this.#records[group * RECORD + FIRST_COLUMN]! + column) * MAX_STATS_START_ROW + from;
  }

  #internBuffer(buffer: ArrayBufferLike): number {
    const last = this.#buffers.length - 1;
    if (last >= 0 && this.#buffers[last]!.buffer === buffer) return last;
    return this.#buffers.push(new BufferViews(buffer)) - 1;
  }

  #internLayout(group: SubmitGroup): number {
    let hash = group.schemaVersion;
    for (const column of group.columns) {
      hash = (Math.imul(hash, 31) + (column.colId << 8) + (column.type << 2) + column.form) | 0;
    }
    const candidates = this.#layoutsByHash.get(hash);
    if (candidates !== undefined) {
      for (const id of candidates) if (isLayoutOf(this.#layouts[id]!, group)) return id;
    }
    const id =
      this.#layouts.push({
        schemaVersion: group.schemaVersion,
        colIds: group.columns.map((column) => column.colId),
        types: group.columns.map((column) => column.type),
        forms: group.columns.map((column) => column.form),
      }) - 1;
    if (candidates === undefined) this.#layoutsByHash.set(hash, [id]);
    else candidates.push(id);
    return id;
  }
}

function isLayoutOf(layout: Layout, group: SubmitGroup): boolean {
  const columns = group.columns;
  if (layout.schemaVersion !== group.schemaVersion || layout.colIds.length !== columns.length)
    return false;
  for (let i = 0; i < columns.length; i++) {
    const column = columns[i]!;
    if (layout.colIds[i] !== column.colId || layout.types[i] !== column.type) return false;
    if (layout.forms[i] !== column.form) return false;
  }
  return true;
}
