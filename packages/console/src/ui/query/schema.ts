/** Queries for the tables and columns of a database, used by the schema tree and by completion. */
import { likeText, quoteName } from '../../model/quote.ts';
import type { Session } from '../../net/session.ts';
import { askRows } from '../../net/sql.ts';

/** A supertable or a normal table. */
export interface TableInfo {
  readonly name: string;
  readonly isStable: boolean;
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

const LENGTHS: ReadonlySet<unknown> = new Set(['BINARY', 'NCHAR', 'VARBINARY']);

/** Returns the supertables, then up to `MAX_LISTED` normal tables. */
export async function tablesOf(session: Session, db: string): Promise<TableInfo[]> {
  const stables = await askRows(session, `show ${quoteName(db)}.stables`);
  const children = stables.reduce((sum, row) => sum + Number(row['tables']), 0);
  const all = (await askRows(session, 'show databases')).find(({ name }) => name === db);
  // `show tables` can be very long, so it runs only if the database has normal tables.
  const tables =
    Number(all?.['ntables'] ?? 0) > children
      ? await askRows(session, `show ${quoteName(db)}.tables`)
      : [];
  const normal = tables.filter((row) => (row['stable_name'] ?? '') === '').slice(0, MAX_LISTED);
  return [
    ...stables.map((row) => ({
      name: String(row['name']),
      isStable: true,
      children: Number(row['tables']),
    })),
    ...normal.map((row) => ({ name: String(row['table_name']), isStable: false, children: 0 })),
  ];
}

/** Columns, then tags. */
export async function columnsOf(
  session: Session,
  db: string,
  table: string,
): Promise<ColumnInfo[]> {
  const rows = await askRows(session, `describe ${quoteName(db)}.${quoteName(table)}`);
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
  stable: string,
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
  const from = `${quoteName(db)}.${quoteName(stable)}`;
  const rows = await askRows(session, `select tbname from ${from}${where} limit ${MAX_LISTED}`);
  return rows.map((row) => String(row['tbname']));
}
