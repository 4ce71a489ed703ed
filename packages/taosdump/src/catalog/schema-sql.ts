/**
 * Generates `dbs.sql`: the DDL for databases, supertables and normal tables, one statement per
 * line, which the shell can also run.
 */
import { declaredType } from '@tdnode/common';
import { printName, printTableName } from '@tdnode/sql';
import type { ColumnDef } from '../format/cell.ts';
import type { DatabaseDef, TableSchemaDef } from '../format/manifest.ts';

/** All statements for a dump's databases. */
export function schemaSql(databases: readonly DatabaseDef[], withoutProperties: boolean): string {
  const lines = databases.flatMap((database) => [
    `${createDatabase(database, withoutProperties)};`,
    ...database.tables.map((table) => `${createTable(database.name, table)};`),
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
  const kept = keep === undefined ? '' : ` keep ${keep}`;
  const tail = kind === 'stable' ? ` tags (${declared(tags)})${kept}` : '';
  return `create table if not exists ${printTableName({ db, name })} (${declared(columns)})${tail}`;
}

/** Definitions of columns or tags, separated by commas. */
export function declared(columns: readonly ColumnDef[]): string {
  return columns
    .map((column) => `${printName(column.name)} ${declaredType(column).toLowerCase()}`)
    .join(', ');
}
