/**
 * Generates `dbs.sql`: the DDL for databases, supertables and normal tables, one statement per
 * line, which the shell can also run.
 */
import { isStateTableName } from '@tdnode/common';
import { printName, printNewTable, printTableName } from '@tdnode/sql';
import type { DatabaseDef, TableSchemaDef } from '../format/manifest.ts';

/** All statements for a dump's databases. */
export function schemaSql(databases: readonly DatabaseDef[], withoutProperties: boolean): string {
  const lines = databases.flatMap((database) => [
    `${createDatabase(database, withoutProperties)};`,
    ...database.tables
      .filter(({ name }) => !isStateTableName(name))
      .map((table) => `${createTable(database.name, table)};`),
  ]);
  return lines.map((line) => `${line}\n`).join('');
}

/**
 * Returns `create database …`. With `withoutProperties` it sets only the precision, on which the
 * rows depend.
 */
export function createDatabase(
  { name, options, precision }: DatabaseDef,
  withoutProperties: boolean,
): string {
  const words = withoutProperties ? ([['precision', precision]] as const) : options;
  const clauses = words.map(
    ([word, value]) => `${word} ${typeof value === 'string' ? `'${value}'` : value}`,
  );
  return ['create database if not exists', printName(name), ...clauses].join(' ');
}

/** Returns `create table …` for a supertable or a normal table. */
export function createTable(
  db: string,
  { name, columns, tags, kind, keep }: TableSchemaDef,
): string {
  const kept = kind === 'stable' && keep !== undefined ? ` keep ${keep}` : '';
  return printNewTable(printTableName({ db, name }), { columns, tags }) + kept;
}
