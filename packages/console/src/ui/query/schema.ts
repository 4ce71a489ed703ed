/** Queries for tables, views and columns, used by the sidebar and by completion. */
import { likeText, quoteName, quoteText } from '../../model/quote.ts';
import type { Session } from '../../net/session.ts';
import { queryAllRows } from '../../net/sql.ts';

/** In the order of the sidebar. `table` is a normal table. */
export const TABLE_KINDS = ['supertable', 'view', 'table'] as const;

/** What a database has, other than child tables. */
export interface TableInfo {
  readonly kind: (typeof TABLE_KINDS)[number];
  readonly name: string;
  /** The name with its database, as SQL. */
  readonly sql: string;
  /** Number of child tables of a supertable. */
  readonly children: number;
}

/** A column or a tag. */
export interface ColumnInfo {
  readonly name: string;
  readonly type: string;
  readonly isTag: boolean;
}

/** A match of a search. */
export interface FoundTable {
  readonly db: string;
  readonly name: string;
  readonly isView: boolean;
}

/** A request for the first rows of a list. */
export interface ListRequest {
  readonly session: Session;
  readonly limit: number;
  readonly signal: AbortSignal;
}

const LENGTHS: ReadonlySet<unknown> = new Set(['BINARY', 'NCHAR', 'VARBINARY', 'VARCHAR']);

function listSql(db: string, kind: TableInfo['kind'], limit: number): string {
  const firstInDb = `db_name = ${quoteText(db)} order by name limit ${limit}`;
  switch (kind) {
    case 'supertable':
      // `ins_stables` does not count child tables.
      return `show ${quoteName(db)}.stables`;
    case 'view':
      return `select view_name as name from information_schema.ins_views where ${firstInDb}`;
    case 'table':
      return `select table_name as name from information_schema.ins_tables where stable_name = '' and ${firstInDb}`;
  }
}

/** The first tables of one kind, by name. */
export async function tablesOf(
  { session, limit, signal }: ListRequest,
  db: string,
  kind: TableInfo['kind'],
): Promise<TableInfo[]> {
  const rows = await queryAllRows(session, listSql(db, kind, limit), signal);
  const tables = rows.map((row): TableInfo => {
    const name = String(row['name']);
    const sql = `${quoteName(db)}.${quoteName(name)}`;
    return { kind, name, sql, children: Number(row['tables'] ?? 0) };
  });
  return tables.sort((a, b) => (a.name < b.name ? -1 : 1)).slice(0, limit);
}

/** Each supertable and normal table is a branch of the union that counts a database. */
const MAX_COUNTED_SOURCES = 100;

/** The rows of a database's tables. Undefined if it has too many supertables and normal tables. */
export async function countRows(
  session: Session,
  db: string,
  signal: AbortSignal,
): Promise<number | undefined> {
  const request: ListRequest = { session, limit: MAX_COUNTED_SOURCES + 1, signal };
  const supertables = await tablesOf(request, db, 'supertable');
  const normalTables = await tablesOf(request, db, 'table');
  const sources = [...supertables, ...normalTables];
  if (sources.length > MAX_COUNTED_SOURCES) return undefined;
  if (sources.length === 0) return 0;
  // A rollup would also count rows that have expired.
  const selects = sources.map(
    ({ sql }) => `select /*+ skip_tsma() */ count(*) as total from ${sql}`,
  );
  const counts = await queryAllRows(session, selects.join(' union all '), signal);
  return counts.reduce((sum, row) => sum + Number(row['total']), 0);
}

/** Columns, then tags. `table` is a name in SQL. */
export async function columnsOf(
  session: Session,
  table: string,
  signal?: AbortSignal,
): Promise<ColumnInfo[]> {
  const rows = await queryAllRows(session, `describe ${table}`, signal);
  return rows.map((row) => ({
    name: String(row['Field']),
    type: `${String(row['Type']).toLowerCase()}${LENGTHS.has(row['Type']) ? `(${row['Length']})` : ''}`,
    isTag: row['Note'] === 'TAG',
  }));
}

/** The `where` clause for the child tables whose name or string tags contain `text`. */
export function searchClause(columns: readonly ColumnInfo[], text: string): string {
  const tags = columns.filter(({ isTag, type }) => isTag && /^(?:binary|nchar)/u.test(type));
  const searched = ['tbname', ...tags.map(({ name }) => quoteName(name))];
  const tests = searched.map((name) => `${name} like ${likeText(text)}`);
  return text === '' ? '' : ` where ${tests.join(' or ')}`;
}

/** Returns the names of those child tables. */
export async function childrenOf(
  { session, limit, signal }: ListRequest,
  supertable: TableInfo,
  columns: readonly ColumnInfo[],
  text: string,
): Promise<string[]> {
  const sql = `select tbname from ${supertable.sql}${searchClause(columns, text)} limit ${limit}`;
  const rows = await queryAllRows(session, sql, signal);
  return rows.map((row) => String(row['tbname']));
}

/** Everything whose name contains `text`. Short names come first, so that an exact match is never cut off. */
export async function findTables(
  { session, limit, signal }: ListRequest,
  text: string,
): Promise<FoundTable[]> {
  const sql =
    `select table_schema, table_name, table_type from information_schema.tables where table_name like ${likeText(text)} ` +
    `order by length(table_name), table_name, table_schema limit ${limit}`;
  const rows = await queryAllRows(session, sql, signal);
  return rows.map((row) => ({
    db: String(row['table_schema']),
    name: String(row['table_name']),
    isView: row['table_type'] === 'VIEW',
  }));
}
