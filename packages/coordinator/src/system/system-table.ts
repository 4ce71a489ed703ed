/**
 * Defines the tables of `information_schema` and `performance_schema`, with helpers that read the
 * results of `show`.
 */
import {
  SqlType,
  vectorValue,
  yieldToEventLoop,
  type Batch,
  type NeededRight,
  type Vector,
} from '@tdnode/common';
import type { MnodeService, Session, UserMeta, VnodeService } from '@tdnode/contracts';
import type { ListedColumn, PlanColumn } from '@tdnode/query';
import { printName, type SelectStatement } from '@tdnode/sql';
import type { UserMnode } from '../access/user-tables.ts';
import type { Narrowing } from './narrowing.ts';

/** A value of a system table. Timestamps are milliseconds since 1970. */
export type Cell = number | string | null;

/** A row by column names; a column that it lacks is NULL. */
export type Row = Readonly<Record<string, Cell | undefined>>;

/** A view as catalogs list it. */
export interface ListedView {
  readonly name: string;
  /** Ms since 1970. `create or replace` keeps it. Two views may have the same. */
  readonly created: number;
  readonly owner: string;
  /** Parses the view for the text after `as`. */
  readonly select: () => string;
  /** Plans the view. It has no columns while it is invalid, or the user may not read its tables. */
  readonly columns: (
    reader?: Pick<SelectStatement, 'keepsLogicalTypes'>,
  ) => Promise<readonly PlanColumn[]>;
}

/** One read of a table. */
export interface Scan {
  /** Its lookups find the tables on which the user has any right. */
  readonly mnode: UserMnode;
  /** The same for another right. */
  readonly mnodeWith: (right: NeededRight) => UserMnode;
  readonly user: UserMeta;
  readonly vnodes: Pick<VnodeService, 'tags' | 'diskUsage'>;
  readonly session: Session;
  readonly statement: SelectStatement;
  readonly views: (db: string) => Promise<readonly ListedView[]>;
  /** Runs a select in dialect 3 as a part of the statement, with its user's rights and its account. */
  readonly select: (query: SelectStatement) => Promise<AsyncIterable<Batch> | Iterable<Batch>>;
  readonly narrowing: Narrowing;
  /** Whether the statement may use a column. */
  readonly needs: (column: string) => boolean;
}

/** A column. `from` is its key in the source rows. */
export interface SystemColumn extends ListedColumn {
  readonly from: string;
  /** Its value in a row that lacks it. Default: NULL. */
  readonly fallback?: Cell;
}

/** A system table. Its rows come in pages, which are dropped once they have been filtered. */
export interface SystemTable {
  readonly columns: readonly SystemColumn[];
  readonly pages: (scan: Scan) => AsyncIterable<Iterable<Row>> | Iterable<Row>[];
  /** The planner gets only the first column and those that the statement may use. */
  readonly isPruned?: true;
}

/** The width of a column of database names. */
export const DB_NAME_BYTES = 65;
/** The width of a column of table names. */
export const TABLE_NAME_BYTES = 193;

/** A BINARY column. */
export function text(name: string, bytes: number, from = name): SystemColumn {
  return { name, type: SqlType.BINARY, bytes, from };
}

/** An INT column. */
export function int(name: string, from = name): SystemColumn {
  return { name, type: SqlType.INT, bytes: 4, from };
}

/** A BIGINT column. */
export function bigint(name: string, from = name): SystemColumn {
  return { name, type: SqlType.BIGINT, bytes: 8, from };
}

/** A TIMESTAMP column. */
export function time(name: string, from = name): SystemColumn {
  return { name, type: SqlType.TIMESTAMP, bytes: 8, from };
}

/** The result of a `show` with the session's rights, a batch at a time. */
export async function* shown(
  { mnode, session }: { readonly mnode: MnodeService; readonly session: Session },
  sql: string,
): AsyncGenerator<Row[]> {
  const result = await mnode.execute(sql, session);
  if (result.kind !== 'rows') return;
  for (const [index, batch] of result.batches.entries()) {
    if (index > 0) await yieldToEventLoop();
    yield Array.from({ length: batch.rows }, (_, at) => {
      const row: Record<string, Cell> = {};
      result.columns.forEach(({ name }, i) => (row[name] = cellOf(batch.columns[i]!, at)));
      return row;
    });
  }
}

/** The names of the databases that the user may see, and that the query's condition allows. */
export async function databasesOf(scan: Scan): Promise<string[]> {
  const names: string[] = [];
  for await (const rows of shown(scan, 'show databases'))
    names.push(...rows.map(({ name }) => String(name)));
  return names.filter((name) => scan.narrowing.allows('db_name', name));
}

/** `show <db>.<what>` for each wanted database that the user may see. The rows get a `db_name`. */
export async function* shownPerDatabase(
  scan: Scan,
  what: string,
  verb: 'show' | 'show normal' = 'show',
): AsyncGenerator<Row[]> {
  for (const db of await databasesOf(scan))
    for await (const rows of shown(scan, `${verb} ${printName(db)}.${what}`))
      yield rows.map((row) => Object.assign(row, { db_name: db }));
}

/** Adds or replaces columns in each row of the pages. */
export async function* extended(
  pages: AsyncIterable<readonly Row[]>,
  columns: (row: Row) => Row,
): AsyncGenerator<Row[]> {
  for await (const rows of pages) yield rows.map((row) => Object.assign(row, columns(row)));
}

function cellOf(vector: Vector, row: number): Cell {
  const value = vectorValue(vector, row);
  if (value instanceof Uint8Array)
    return Buffer.from(value.buffer, value.byteOffset, value.length).toString();
  return typeof value === 'bigint' ? Number(value) : value;
}
