/**
 * Scans of the tables. Each reads frozen pages with a `TableCursor`, and can pause between time
 * slices.
 */
import { exactText, runInSlices, runSteps, type Steps } from '@tdnode/common';
import { REMOVED, TIME, type Page } from './page.ts';
import { LEFT_OUT, OWN_SCHEMA } from './table-groups.ts';
import { VgroupCounts } from './vgroup-counts.ts';

/** The work of a time slice, in units of one skipped row. It takes a few milliseconds. */
const SLICE_WORK = 1 << 20;
/** The work of testing a row's name, and that of handing a row to the caller. */
const NAME_WORK = 32;
const VISIT_WORK = 128;

/** Stands for a filter field that is not set. */
const ANY = -1;

/** The indexed fields of one table. */
export interface TableRow {
  readonly uid: number;
  readonly vgId: number;
  /** The uid of its supertable or, for a normal table, its own. */
  readonly schemaUid: number;
  /** Epoch ms. */
  readonly created: number;
}

/** A table with its name. */
export interface NamedTable extends TableRow {
  /** UTF-8. */
  readonly name: Uint8Array;
}

/** Narrows a list. A cursor tests these much faster than its caller could. */
export interface TableFilter {
  readonly vgId?: number | undefined;
  /** Accepts the uid of a supertable, or `OWN_SCHEMA` for the normal tables. */
  readonly supertable?: ((uid: number) => boolean) | undefined;
  /** Accepts the name in `bytes[from, to)`. */
  readonly name?: ((bytes: Uint8Array, from: number, to: number) => boolean) | undefined;
  /** The last byte of the name, with `CASE_BIT` set. It spares most calls of `name`. */
  readonly lastByte?: number | undefined;
}

/** Set in the lower-case form of an ASCII letter. */
export const CASE_BIT = 0x20;

type RowFilter = Omit<TableFilter, 'supertable'>;

/** Tables as they were at one moment, in the order of their creation. Taking a list copies no table. */
export class TableList {
  readonly pages: readonly Page[];
  /** By group id, the uid of its supertable, `OWN_SCHEMA` or `LEFT_OUT`. */
  readonly supertableUids: Float64Array;
  readonly filter: RowFilter;

  constructor(pages: readonly Page[], supertableUids: Float64Array, filter: RowFilter = {}) {
    this.pages = pages;
    this.supertableUids = supertableUids;
    this.filter = filter;
  }

  /** Returns a narrower list. A vgroup or a test of names replaces the one that this list has. */
  where({ supertable: accepts, ...filter }: TableFilter): TableList {
    const uids = this.supertableUids.map((uid) =>
      uid === LEFT_OUT || accepts?.(uid) === false ? LEFT_OUT : uid,
    );
    const pages = uids.some((uid) => uid !== LEFT_OUT) ? this.pages : [];
    return new TableList(pages, uids, { ...this.filter, ...filter });
  }

  /** Returns the tables of this list that are in some of its pages, in the order of those. */
  inPages(pages: readonly Page[]): TableList {
    return new TableList(pages, this.supertableUids, this.filter);
  }

  /** Returns the tables in the few pages that may have this uid. */
  near(uid: number): TableList {
    return this.inPages(this.pages.filter(({ minUid, maxUid }) => minUid <= uid && uid <= maxUid));
  }

  /**
   * Yields the same cursor once per time slice. The caller calls `next` until that returns false.
   */
  *slices(): Generator<TableCursor, void> {
    const cursor = new TableCursor(this);
    do yield cursor;
    while (cursor.beginSlice());
  }

  /** Calls `visit` with each table, and yields between the time slices. */
  *steps(visit: (table: TableCursor) => void): Steps<void> {
    const cursor = new TableCursor(this);
    for (;;) {
      while (cursor.next()) visit(cursor);
      if (!cursor.beginSlice()) return;
      yield;
    }
  }

  /** Calls `visit` with each table, and lets other work run between the time slices. */
  visit(visit: (table: TableCursor) => void): Promise<void> {
    return runInSlices(this.steps(visit));
  }

  /** Like `visit`, but without a pause, for what must be done in one step. */
  visitAtOnce(visit: (table: TableCursor) => void): void {
    runSteps(this.steps(visit));
  }

  /** Calls `visit` with those of the ascending uids that are in the list. It ignores `filter`. */
  visitUids(uids: ArrayLike<number>, visit: (uid: number) => void): void {
    for (const page of this.pages)
      page.findUids(uids, (row) => {
        const group = page.groups[row]!;
        if (group !== REMOVED && this.supertableUids[group] !== LEFT_OUT) visit(page.uid(row));
      });
  }

  /** The numbers of tables by the uid of their supertable. It ignores `filter`, and takes 2 ms for a million. */
  countBySupertable(): Map<number, number> {
    const byGroup = new Int32Array(this.supertableUids.length);
    for (const page of this.pages) page.countGroups(byGroup);
    const counts = new Map<number, number>();
    for (const [group, uid] of this.supertableUids.entries())
      if (uid !== LEFT_OUT) counts.set(uid, (counts.get(uid) ?? 0) + byGroup[group]!);
    return counts;
  }

  /** Like `countBySupertable`, by vgroup and in the order of their first tables. */
  countByVgroup(): Map<number, number> {
    const counts = new VgroupCounts();
    for (const page of this.pages) counts.addPage(page, this.supertableUids);
    return counts.totals();
  }
}

/** A position in a list. Its fields describe the table at which `next` has stopped. */
export class TableCursor implements NamedTable {
  readonly #list: TableList;
  #position = 0;
  #page: Page | undefined;
  #row = -1;
  #workLeft = SLICE_WORK;

  constructor(list: TableList) {
    this.#list = list;
    this.#page = list.pages[0];
  }

  get uid(): number {
    return this.#page!.uid(this.#row);
  }

  get vgId(): number {
    return this.#page!.vgIds[this.#row]!;
  }

  /** `OWN_SCHEMA` for a normal table. */
  get supertableUid(): number {
    return this.#list.supertableUids[this.#page!.groups[this.#row]!]!;
  }

  get schemaUid(): number {
    const { supertableUid } = this;
    return supertableUid === OWN_SCHEMA ? this.uid : supertableUid;
  }

  get created(): number {
    return this.#page!.number(this.#row, TIME);
  }

  /** UTF-8, as a view that stays valid. */
  get name(): Uint8Array {
    return this.#page!.bytesOf(this.#row);
  }

  /** The name as a string. */
  get text(): string {
    return exactText(this.name);
  }

  /** Moves to the next table. Returns false at the end of the time slice, and at the end of the list. */
  next(): boolean {
    while (this.#page !== undefined && this.#workLeft > 0) {
      if (this.#nextIn(this.#page)) return true;
      this.#page = this.#list.pages[++this.#position];
      this.#row = -1;
    }
    return false;
  }

  /** Lets `next` go on. Returns false if the list has ended. */
  beginSlice(): boolean {
    this.#workLeft = SLICE_WORK;
    return this.#page !== undefined;
  }

  #nextIn(page: Page): boolean {
    const { name: accepts } = this.#list.filter;
    for (;;) {
      const row = this.#nextCandidate(page, this.#row + 1);
      this.#workLeft -= row - this.#row;
      this.#row = row;
      if (row === page.rows) return false;
      if (accepts === undefined || accepts(page.bytes, page.start(row), page.ends[row]!)) break;
      this.#workLeft -= NAME_WORK;
    }
    this.#workLeft -= VISIT_WORK;
    return true;
  }

  /** The first row from `from` on that passes all tests but that of `name`, or else the number of rows. */
  #nextCandidate({ rows, groups, vgIds, bytes, ends }: Page, from: number): number {
    const { supertableUids, filter } = this.#list;
    const { vgId = ANY, lastByte = ANY } = filter;
    for (let row = from; row < rows; row++) {
      if (vgId !== ANY && vgIds[row] !== vgId) continue;
      if (lastByte !== ANY && (bytes[ends[row]! - 1]! | CASE_BIT) !== lastByte) continue;
      const group = groups[row]!;
      if (group !== REMOVED && supertableUids[group] !== LEFT_OUT) return row;
    }
    return rows;
  }
}
