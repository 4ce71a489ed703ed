/**
 * `pg_catalog`: the part of PostgreSQL's catalog that its clients read. Names that begin with `_`
 * are not PostgreSQL's, and serve the translation of its syntax.
 */
import type { Row, Scan } from '../system-table.ts';
import { absentObjects } from './absent-objects.ts';
import { catalogTable, oidOf, type CatalogTable } from './catalog-table.ts';
import { clusterObjects, rolePages, schemaPages, typeRows } from './cluster-objects.ts';
import { relationTables } from './relation-tables.ts';
import { perRelation } from './relations.ts';

/** A table for a cast such as `::regclass` has a row for each way to write an object. */
const SPELLINGS = { oid: 'oid', text: 'name spelling', long: 'definition' };

/** By name. */
export const pgCatalog: ReadonlyMap<string, CatalogTable> = new Map([
  ...Object.entries(absentObjects).map(([name, columns]) => [name, catalogTable(columns)] as const),
  ...Object.entries({
    ...clusterObjects,
    ...relationTables,
    _regclass: catalogTable(SPELLINGS, relationSpellings),
    _regnamespace: catalogTable(SPELLINGS, (scan) => spellingsIn(schemaPages(scan), 'nspname')),
    _regrole: catalogTable(SPELLINGS, (scan) => spellingsIn(rolePages(scan), 'rolname')),
    _regtype: catalogTable(SPELLINGS, () => spellingsIn([typeRows()], '_sql_name', 'typname')),
  }),
]);

/** What is known of a table before it is read. */
export interface CatalogEntry {
  readonly name: string;
  readonly arrayColumns: readonly string[];
  readonly isAlwaysEmpty: boolean;
}

/** The table of `pg_catalog` that a name in PostgreSQL's syntax stands for, if any. */
export function findCatalogTable(
  db: string | undefined,
  written: string,
): CatalogEntry | undefined {
  const isOwn = db === 'pg_catalog' || (db === undefined && written.startsWith('pg_'));
  if (!isOwn && db !== 'information_schema') return undefined;
  const name = isOwn ? written : `_standard_${written}`;
  const table = pgCatalog.get(name);
  return table && { name, arrayColumns: table.arrayColumns, isAlwaysEmpty: name in absentObjects };
}

function spelled({ oid, name, definition }: Row, spellings: readonly Row[string][]): Row[] {
  return Array.from(new Set([String(oid), ...spellings]), (spelling) => ({
    oid,
    name,
    definition,
    spelling,
  }));
}

async function* spellingsIn(
  pages: AsyncIterable<Row[]> | Row[][],
  name: string,
  other = name,
): AsyncGenerator<Row[]> {
  for await (const rows of pages)
    yield rows.flatMap((row) =>
      spelled({ oid: row['oid'], name: row[name] }, [row[name], row[other]]),
    );
}

async function* relationSpellings(scan: Scan): AsyncGenerator<readonly Row[]> {
  for (const name of pgCatalog.keys())
    if (name.startsWith('pg_'))
      yield spelled({ oid: oidOf('relation', 'pg_catalog', name), name }, [
        name,
        `pg_catalog.${name}`,
      ]);
  yield* perRelation(({ oid, db, name, definition }) => {
    const parts = db === scan.session.db && !pgCatalog.has(name) ? [name] : [db, name];
    return spelled({ oid, name: parts.map(quoted).join('.'), definition }, [
      parts.join('.'),
      `${db}.${name}`,
    ]);
  })(scan);
}

function quoted(name: string): string {
  return /^[a-z_][a-z\d_]*$/.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}
