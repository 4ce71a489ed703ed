/** A page is a few thousand rows in typed arrays. Pages are the unit of snapshots and of checkpoints. */
import { copyBytes, countBelow } from '@tdnode/common';

/** The most rows in a page. Copying or rewriting a page then takes well under a millisecond. */
export const PAGE_ROWS = 4096;
/** A page takes no further row once its rows have this many bytes. */
const PAGE_BYTES = 1024 * 1024;

/** The group of a row that was removed. The row stays in its page until that is compacted. */
export const REMOVED = -1;

/** The positions of the two numbers that every row begins with. */
export const UID = 0;
export const TIME = 1;

const FIRST_ROWS = 8;

/** A row as it is added. */
export interface NewRow {
  /** The uid, a time, and as many more as the page has for each row. */
  readonly numbers: ArrayLike<number>;
  readonly vgId: number;
  /** Not negative. Its meaning is up to the owner of the pages. */
  readonly group: number;
  /** A name, or any other bytes. They are copied. */
  readonly bytes: Uint8Array;
}

/** The arrays of a page. They may have room for more rows than it has. */
export interface PageColumns {
  /** `width` numbers for each row. */
  numbers: Float64Array;
  vgIds: Int32Array;
  groups: Int32Array;
  /** Where the bytes of each row end. They begin where those of the row before it end. */
  ends: Uint32Array;
  bytes: Uint8Array;
}

/** The arrays that a page's owner changes in place. */
type ChangedColumns = 'vgIds' | 'groups';

/** A page that may belong to a snapshot. It has no means to be changed. */
export type ReadonlyPage = Readonly<
  Omit<Page, ChangedColumns | 'append'> & Record<ChangedColumns, ArrayLike<number>>
>;

/**
 * Rows in typed arrays. A page that belongs to a snapshot must not be changed; its owner changes a
 * `copy` instead.
 */
export class Page implements PageColumns {
  /** The numbers of each row. */
  readonly width: number;
  numbers: Float64Array;
  vgIds: Int32Array;
  groups: Int32Array;
  ends: Uint32Array;
  bytes: Uint8Array;
  /** Includes the removed ones. */
  rows = 0;
  removedRows = 0;
  /** Bounds by which a search skips the page. Removed rows may still count. */
  minUid = Infinity;
  maxUid = -Infinity;
  minTime = Infinity;

  private constructor(width: number, columns: PageColumns) {
    this.width = width;
    this.numbers = columns.numbers;
    this.vgIds = columns.vgIds;
    this.groups = columns.groups;
    this.ends = columns.ends;
    this.bytes = columns.bytes;
  }

  /** An empty page with room for this many rows and bytes. It grows if it gets more. */
  static empty(width: number, rows = FIRST_ROWS, bytes = 0): Page {
    return new Page(width, {
      numbers: new Float64Array(rows * width),
      vgIds: new Int32Array(rows),
      groups: new Int32Array(rows),
      ends: new Uint32Array(rows),
      bytes: new Uint8Array(bytes),
    });
  }

  /** A page that takes over full arrays. */
  static of(width: number, columns: PageColumns): Page {
    const page = new Page(width, columns);
    page.rows = columns.ends.length;
    for (let row = 0; row < page.rows; row++) {
      if (page.groups[row] === REMOVED) page.removedRows++;
      else page.#widenBounds(row);
    }
    return page;
  }

  get isFull(): boolean {
    return this.rows === PAGE_ROWS || this.usedBytes >= PAGE_BYTES;
  }

  /** The length of the bytes of all rows. */
  get usedBytes(): number {
    return this.start(this.rows);
  }

  /** The memory of its arrays. */
  get byteSize(): number {
    return this.numbers.byteLength + 3 * this.ends.byteLength + this.bytes.byteLength;
  }

  /** Whether the rows that `other` still has would fit in too. */
  hasRoomFor(other: ReadonlyPage): boolean {
    const rows = this.rows + other.rows - other.removedRows;
    return rows <= PAGE_ROWS && this.usedBytes < PAGE_BYTES;
  }

  number(row: number, position: number): number {
    return this.numbers[row * this.width + position]!;
  }

  uid(row: number): number {
    return this.numbers[row * this.width]!;
  }

  /** Where the bytes of a row begin. */
  start(row: number): number {
    return row === 0 ? 0 : this.ends[row - 1]!;
  }

  /** Returns a view that stays valid, because these bytes are never overwritten. */
  bytesOf(row: number): Uint8Array {
    return this.bytes.subarray(this.start(row), this.ends[row]);
  }

  /** Whether one of these uids, which must ascend, is within its bounds. */
  mayHaveAny(uids: ArrayLike<number>): boolean {
    const at = countBelow(uids, this.minUid);
    return at < uids.length && uids[at]! <= this.maxUid;
  }

  /**
   * Adds its rows to the counts of their groups. Consecutive rows mostly have the same group, so
   * each run is added at once.
   */
  countGroups(counts: Int32Array): void {
    const { rows, groups } = this;
    for (let from = 0, to = 0; from < rows; from = to) {
      const group = groups[from]!;
      while (to < rows && groups[to] === group) to++;
      if (group !== REMOVED) counts[group]! += to - from;
    }
  }

  /** Calls `visit` with each row that has one of these uids, which must ascend. Removed rows count too. */
  findUids(uids: ArrayLike<number>, visit: (row: number) => void): void {
    const { length } = uids;
    if (!this.mayHaveAny(uids)) return;
    let at = 0;
    for (let row = 0; row < this.rows; row++) {
      const uid = this.uid(row);
      // Rows mostly ascend by uid too, so try the current and the next position before a binary
      // search.
      if (at < length && uids[at]! < uid) at++;
      const isNext = (at === 0 || uids[at - 1]! < uid) && (at === length || uids[at]! >= uid);
      if (!isNext) at = countBelow(uids, uid);
      if (at < length && uids[at] === uid) visit(row);
    }
  }

  /** Returns the arrays without their spare room, as views. */
  usedColumns(): PageColumns {
    const { rows } = this;
    return {
      numbers: this.numbers.subarray(0, rows * this.width),
      vgIds: this.vgIds.subarray(0, rows),
      groups: this.groups.subarray(0, rows),
      ends: this.ends.subarray(0, rows),
      bytes: this.bytes.subarray(0, this.usedBytes),
    };
  }

  /**
   * Copies only `vgIds` and `groups`, the arrays that are changed in place. The copy shares the
   * others, and appends to them beyond the rows that this page uses.
   */
  copy(): Page {
    const copy = Object.assign(new Page(this.width, this), this);
    copy.vgIds = this.vgIds.slice();
    copy.groups = this.groups.slice();
    return copy;
  }

  /** Adds a row, and returns its position. */
  append({ numbers, vgId, group, bytes }: NewRow): number {
    const { width, rows: row, usedBytes: start } = this;
    const end = start + bytes.length;
    if (row === this.ends.length) this.#growRows(Math.min(PAGE_ROWS, 2 * row + FIRST_ROWS));
    if (end > this.bytes.length) this.bytes = grown(this.bytes, new Uint8Array(2 * end));
    for (let i = 0; i < width; i++) this.numbers[row * width + i] = numbers[i]!;
    this.vgIds[row] = vgId;
    this.groups[row] = group;
    this.ends[row] = end;
    copyBytes(bytes, 0, bytes.length, this.bytes, start);
    this.#widenBounds(row);
    this.rows++;
    // Most pages stay as they are once they are full, so spare room would be wasted for good.
    if (this.isFull && this.bytes.length > end) this.bytes = this.bytes.slice(0, end);
    return row;
  }

  /** Returns a row in the form that `append` takes. */
  rowAt(row: number): NewRow {
    const numbers = this.numbers.subarray(row * this.width, (row + 1) * this.width);
    return { numbers, vgId: this.vgIds[row]!, group: this.groups[row]!, bytes: this.bytesOf(row) };
  }

  #widenBounds(row: number): void {
    this.minUid = Math.min(this.minUid, this.uid(row));
    this.maxUid = Math.max(this.maxUid, this.uid(row));
    this.minTime = Math.min(this.minTime, this.number(row, TIME));
  }

  #growRows(rows: number): void {
    this.numbers = grown(this.numbers, new Float64Array(rows * this.width));
    this.vgIds = grown(this.vgIds, new Int32Array(rows));
    this.groups = grown(this.groups, new Int32Array(rows));
    this.ends = grown(this.ends, new Uint32Array(rows));
  }
}

/** Unlike `outgrow`, this leaves the old array intact for the snapshots that have it. */
function grown<Column extends { set(from: Column): void }>(old: Column, longer: Column): Column {
  longer.set(old);
  return longer;
}
