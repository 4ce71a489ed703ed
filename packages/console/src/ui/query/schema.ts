/** Queries for the tables and columns of a database, used by the schema tree and by completion. */
import { likeText, quoteName } from '../../model/quote.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';

/** A supertable or a normal table. */
export interface TableInfo {
  readonly name: string;
  readonly isSupertable: boolean;
  /** Number of child tables of a supertable. */
  readonly children: number;
}

/** A column or a tag. */
export interface ColumnInfo {
  readonly name: string;
  readonly type: string;
  readonly isTag: boolean;
}

/** Maximum tables listed; the rest are reachable through a filter. */
export const MAX_LISTED = 100;

const LENGTHS: ReadonlySet<unknown> = new Set(['BINARY', 'NCHAR', 'VARBINARY', 'VARCHAR']);

/** Returns the supertables, then up to `MAX_LISTED` normal tables. */
export async function tablesOf(session: Session, db: string): Promise<TableInfo[]> {
  const supertables = await queryRows(session, `show ${quoteName(db)}.stables`);
  const children = supertables.reduce((sum, row) => sum + Number(row['tables']), 0);
  const all = (await queryRows(session, 'show databases')).find(({ name }) => name === db);
  // `show tables` can be very long, so it runs only if the database has normal tables.
  const tables =
    Number(all?.['ntables'] ?? 0) > children
      ? await queryRows(session, `show ${quoteName(db)}.tables`)
      : [];
  const normal = tables.filter((row) => (row['stable_name'] ?? '') === '').slice(0, MAX_LISTED);
  return [
    ...supertables.map((row) => ({
      name: String(row['name']),
      isSupertable: true,
      children: Number(row['tables']),
    })),
    ...normal.map((row) => ({ name: String(row['table_name']), isSupertable: false, children: 0 })),
  ];
}

/** Columns, then tags. */
export async function columnsOf(
  session: Session,
  db: string,
  table: string,
): Promise<ColumnInfo[]> {
  const rows = await queryRows(session, `describe ${quoteName(db)}.${quoteName(table)}`);
  return rows.map((row) => ({
    name: String(row['Field']),
    type: `${String(row['Type']).toLowerCase()}${LENGTHS.has(row['Type']) ? `(${row['Length']})` : ''}`,
    isTag: row['Note'] === 'TAG',
  }));
}

/** Returns the child tables whose name or string tags contain `text`. */
export async function childrenOf(
  session: Session,
  db: string,
  supertable: string,
  text: string,
  tags: readonly ColumnInfo[],
): Promise<string[]> {
  const pattern = likeText(text);
  const searched = [
    'tbname',
    ...tags
      .filter(({ type }) => /^(?:binary|nchar)/u.test(type))
      .map(({ name }) => quoteName(name)),
  ];
  const where =
    text === '' ? '' : ` where ${searched.map((name) => `${name} like ${pattern}`).join(' or ')}`;
  const from = `${quoteName(db)}.${quoteName(supertable)}`;
  const rows = await queryRows(session, `select tbname from ${from}${where} limit ${MAX_LISTED}`);
  return rows.map((row) => String(row['tbname']));
}
