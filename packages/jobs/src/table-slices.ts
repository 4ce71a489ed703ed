import { yieldToEventLoop } from '@tdnode/common';
import type { TableCursor, TableFilter, TableList } from '@tdnode/mnode';

/**
 * The tables that a job works on. They stay in the pages of their list, and become objects only while
 * one time slice needs them. Jobs run on the mnode leader, which loses its leadership if it sends no
 * heartbeat for an election timeout.
 */
export class JobTables<Table> {
  readonly #list: TableList;
  readonly #convert: (table: TableCursor) => Table | undefined;

  /** `convert` returns undefined for a table that is left out. */
  constructor(list: TableList, convert: (table: TableCursor) => Table | undefined) {
    this.#list = list;
    this.#convert = convert;
  }

  where(filter: TableFilter): JobTables<Table> {
    return new JobTables(this.#list.where(filter), this.#convert);
  }

  map<Other>(convert: (table: Table) => Other): JobTables<Other> {
    return new JobTables(this.#list, (cursor) => {
      const table = this.#convert(cursor);
      return table === undefined ? undefined : convert(table);
    });
  }

  /** Yields some thousand tables at a time, and lets other work run in between. No piece is empty. */
  async *pieces(): AsyncGenerator<Table[]> {
    for (const cursor of this.#list.slices()) {
      const piece: Table[] = [];
      while (cursor.next()) {
        const table = this.#convert(cursor);
        if (table !== undefined) piece.push(table);
      }
      if (piece.length > 0) yield piece;
      await yieldToEventLoop();
    }
  }

  /** Returns all tables without a pause, for a short list, or for what must be done in one step. */
  all(): Table[] {
    const tables: Table[] = [];
    this.#list.visitAtOnce((cursor) => {
      const table = this.#convert(cursor);
      if (table !== undefined) tables.push(table);
    });
    return tables;
  }

  /** The table with this uid, if it is one of these. */
  withUid(uid: number): Table | undefined {
    const list = this.#list.near(uid);
    return new JobTables(list, (one) =>
      one.uid === uid ? this.#convert(one) : undefined,
    ).all()[0];
  }
}
