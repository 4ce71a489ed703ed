/** `pg_catalog`: PostgreSQL 15's catalog. A declared table is empty unless it gets its rows here. */
import type { Row, Scan, SystemTable } from '../system-table.ts';
import { databasePages, rolePages, schemaPages, tablespacePages } from './cluster-objects.ts';
import { columnsOf, STANDARD_PREFIX, type CatalogColumn } from './declarations.ts';
import {
  attributeRows,
  classRows,
  commentPages,
  standardColumnRows,
  standardTableRows,
  standardViewRows,
  tableRows,
  viewRows,
} from './relation-tables.ts';
import { perRelation, type Relation } from './relations.ts';
import { relationSpellings, roleSpellings, schemaSpellings, typeSpellings } from './spellings.ts';
import { functionRows, typeRows } from './types.ts';
import { wantedRelations } from './wanted-relations.ts';

const PAGES: ReadonlyMap<string, SystemTable['pages']> = new Map(
  Object.entries<SystemTable['pages']>({
    _regclass: (scan) =>
      relationSpellings(scan, wantedRelations(scan.statement, '_regclass', isAlwaysEmpty)),
    _regnamespace: schemaSpellings,
    _regrole: roleSpellings,
    _regtype: typeSpellings,
    _standard_columns: perWantedRelation('_standard_columns', standardColumnRows),
    _standard_information_schema_catalog_name: ({ session }) => [[{ catalog_name: session.db }]],
    _standard_schemata: schemaPages,
    _standard_tables: perRelation(standardTableRows),
    _standard_views: perRelation(standardViewRows),
    pg_attribute: perWantedRelation('pg_attribute', attributeRows),
    pg_class: perRelation(classRows),
    pg_database: databasePages,
    pg_description: commentPages,
    pg_namespace: schemaPages,
    pg_proc: () => [functionRows()],
    pg_roles: rolePages,
    pg_stat_all_tables: perRelation(tableRows),
    pg_stat_user_tables: perRelation(tableRows),
    pg_statio_all_tables: perRelation(tableRows),
    pg_statio_user_tables: perRelation(tableRows),
    pg_tables: perRelation(tableRows),
    pg_tablespace: tablespacePages,
    pg_type: () => [typeRows()],
    pg_user: rolePages,
    pg_views: perRelation(viewRows),
  }),
);

/** The tables by name. */
export const pgCatalog = {
  get(name: string): SystemTable | undefined {
    const columns = columnsOf(name);
    return columns && { columns, pages: PAGES.get(name) ?? (() => []), isPruned: true };
  },
};

/** What is known of a table before it is read. */
export interface CatalogEntry {
  readonly name: string;
  readonly columns: readonly CatalogColumn[];
  readonly isAlwaysEmpty: boolean;
}

/** The table of `pg_catalog` that a name in PostgreSQL's syntax stands for, if any. */
export function findCatalogTable(
  db: string | undefined,
  written: string,
): CatalogEntry | undefined {
  const isOwn = db === 'pg_catalog' || (db === undefined && written.startsWith('pg_'));
  if (!isOwn && db !== 'information_schema') return undefined;
  const name = isOwn ? written : STANDARD_PREFIX + written;
  const columns = columnsOf(name);
  return columns && { name, columns, isAlwaysEmpty: isAlwaysEmpty(name) };
}

/** The rows of `pg_settings` come from the session, when its statement is translated. */
function isAlwaysEmpty(table: string): boolean {
  return !PAGES.has(table) && table !== 'pg_settings';
}

/** Like `perRelation`, for rows that are costly to make. */
function perWantedRelation(
  table: string,
  rowsOf: (relation: Relation, scan: Scan) => Promise<readonly Row[]>,
): SystemTable['pages'] {
  return (scan) => {
    const isWanted = wantedRelations(scan.statement, table, isAlwaysEmpty);
    return perRelation((relation) => (isWanted(relation) ? rowsOf(relation, scan) : []))(scan);
  };
}
