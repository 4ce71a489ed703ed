import { ColumnForm, SqlType, isStringType, type PayloadGroup } from '@tdnode/common';
import type { Measure } from '../codec/measure.ts';
import { BufferViews } from './buffer-views.ts';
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
 * Indexes groups of rows without an object per group. A group is a submit group, the part of a write
 * whose rows have the same schema and columns (docs/internals/formats/submit.md), or a chunk group
 * of the same form (`row-memory.ts`). Here it is a few integers: its buffer (shared by many groups),
 * its layout (shared by nearly all) and its column offsets.
 *
 * Groups are numbered from 0 in arrival order, and a row never changes. Column data is 8-byte
 * aligned, so one view per buffer and width serves all groups in that buffer.
 */
export class GroupPool {
  #buffers: BufferViews[] = [];
  readonly #layouts: Layout[] = [];
  readonly #located = new Map<number, Int32Array>();
  readonly #layoutsByHash = new Map<number, number[]>();
  /**
   * Per group: buffer, layout, rows and first column. They are interleaved because scans of small
   * groups read all four.
   */
  #records = new Int32Array(4 * RECORD);
  #columnAt = new Uint32Array(16);
  #lastLayoutId = 0;
  #groups = 0;
  #columns = 0;
  /**
   * Keyed by the column's index among all groups' columns, and the first row. The map stays small,
   * because only long ranges that scans read repeatedly are cached (`run-stats.ts`).
   */
  readonly #cachedStats = new Map<number, CachedRangeStats>();

  /** Whether any group has a column of strings. */
  get hasStrings(): boolean {
    return this.#layouts.some(({ types }) => types.some(isStringType));
  }

  /** The bytes that describe the groups. */
  get recordBytes(): number {
    return (this.#groups * RECORD + this.#columns) * 4;
  }

  /** Adds a group that stays in its buffer, and returns its number. */
  add(group: PayloadGroup): number {
    const last = this.#buffers.at(-1);
    const views = last?.buffer === group.buffer ? last : new BufferViews(group.buffer);
    return this.addCopy(group, views, 0);
  }

  /** Like `add`, for a group whose columns were copied to `views`, each at its offset plus `shift`. */
  addCopy(group: PayloadGroup, views: BufferViews, shift: number): number {
    const { columns } = group;
    const first = this.#columns;
    const id = this.#addRecord(views, this.layoutIdOf(group), group.rows);
    for (let i = 0; i < columns.length; i++)
      this.#columnAt[first + i] = columns[i]!.byteOffset + shift;
    return id;
  }

  /** Like `add`, for a group whose rows are yet to be written, to these byte offsets. */
  addEmpty(
    views: BufferViews,
    layoutId: number,
    rows: number,
    columnAt: readonly number[],
  ): number {
    const first = this.#columns;
    const id = this.#addRecord(views, layoutId, rows);
    this.#columnAt.set(columnAt, first);
    return id;
  }

  /** Makes all rows unreadable. */
  forgetBuffers(): void {
    this.#buffers = [];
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

  #addRecord(views: BufferViews, layoutId: number, rows: number): number {
    const id = this.#groups++;
    const record = id * RECORD;
    if (record === this.#records.length) this.#records = grownInt32(this.#records, record + RECORD);
    if (this.#buffers.at(-1) !== views) this.#buffers.push(views);
    this.#records[record + BUFFER] = this.#buffers.length - 1;
    this.#records[record + LAYOUT] = layoutId;
    this.#records[record + ROWS] = rows;
    this.#records[record + FIRST_COLUMN] = this.#columns;
    this.#columns += this.#layouts[layoutId]!.colIds.length;
    if (this.#columns > this.#columnAt.length)
      this.#columnAt = grownUint32(this.#columnAt, this.#columns);
    return id;
  }

  /** The id of a submit group's layout, which is added if it is new. */
  layoutIdOf(group: PayloadGroup): number {
    const last = this.#layouts[this.#lastLayoutId];
    if (last === undefined || !isLayoutOf(last, group))
      this.#lastLayoutId = this.#internLayout(group);
    return this.#lastLayoutId;
  }

  #internLayout(group: PayloadGroup): number {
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

function isLayoutOf(layout: Layout, group: PayloadGroup): boolean {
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
