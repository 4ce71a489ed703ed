/**
 * The tables and columns of `pg_catalog`. Those of PostgreSQL's `information_schema` are here too,
 * with a prefix. Other names that begin with `_` serve the translation of PostgreSQL's syntax, and
 * stored views contain them.
 */
import { SqlType } from '@tdnode/common';
import { STORED_SQL_BYTES } from '@tdnode/contracts';
import type { SystemColumn } from '../system-table.ts';
import { STANDARD_VIEWS } from './declared/standard.ts';
import { CATALOG_TABLES } from './declared/tables.ts';
import { CATALOG_VIEWS } from './declared/views.ts';
import { oidOf } from './oids.ts';

/** Begins the names of the tables of `information_schema`. */
export const STANDARD_PREFIX = '_standard_';

/** The kinds of columns, and their value in a row that lacks them. */
const KINDS = {
  array: { type: SqlType.BINARY, bytes: 64, fallback: null },
  bool: { type: SqlType.BOOL, bytes: 1, fallback: 0 },
  bytea: { type: SqlType.VARBINARY, bytes: 64, fallback: null },
  char: { type: SqlType.BINARY, bytes: 1, fallback: '' },
  float4: { type: SqlType.FLOAT, bytes: 4, fallback: 0 },
  float8: { type: SqlType.DOUBLE, bytes: 8, fallback: 0 },
  int2: { type: SqlType.SMALLINT, bytes: 2, fallback: 0 },
  int4: { type: SqlType.INT, bytes: 4, fallback: 0 },
  int8: { type: SqlType.BIGINT, bytes: 8, fallback: 0 },
  long: { type: SqlType.BINARY, bytes: STORED_SQL_BYTES, fallback: null },
  oid: { type: SqlType.BIGINT, bytes: 8, logical: 'oid', fallback: 0 },
  /** A function's name. Its oid is in a column of the same name after `_`. */
  regproc: { type: SqlType.BINARY, bytes: 64, fallback: '-' },
  text: { type: SqlType.BINARY, bytes: 520, fallback: null },
  time: { type: SqlType.TIMESTAMP, bytes: 8, fallback: null },
} as const;

/** A column of the catalog. */
export interface CatalogColumn extends SystemColumn {
  readonly kind: keyof typeof KINDS;
}

/** A table for a cast such as `::regclass` has a row for each way to write an object. */
const SPELLINGS =
  'oid:oid name spelling definition:long may_read:bool may_write:bool may_insert:bool';

const ADDITIONS: Readonly<Record<string, string>> = {
  _regclass: SPELLINGS,
  _regnamespace: SPELLINGS,
  _regrole: SPELLINGS,
  _regtype: SPELLINGS,
  pg_class: '_is_visible:bool',
  pg_type: '_sql_name',
};

const parsed = new Map<string, readonly CatalogColumn[]>();

/** The names of PostgreSQL's tables and views in `pg_catalog`. */
export function catalogNames(): string[] {
  return [...Object.keys(CATALOG_TABLES), ...Object.keys(CATALOG_VIEWS)];
}

/** Undefined if there is no such table. A declaration lists `name:kind`, or just the name of a text. */
export function columnsOf(table: string): readonly CatalogColumn[] | undefined {
  if (parsed.has(table)) return parsed.get(table);
  const isStandard = table.startsWith(STANDARD_PREFIX);
  const key = isStandard ? table.slice(STANDARD_PREFIX.length) : table;
  const words = (isStandard ? [STANDARD_VIEWS] : [CATALOG_TABLES, CATALOG_VIEWS, ADDITIONS])
    .filter((declarations) => Object.hasOwn(declarations, key))
    .flatMap((declarations) => declarations[key]!.split(/\s+/));
  if (words.length === 0) return undefined;
  const columnOf = (name: string, kind: CatalogColumn['kind']): CatalogColumn => ({
    name,
    from: name,
    kind,
    ...KINDS[kind],
    // The standard's views have NULL for what does not apply.
    ...(isStandard && { fallback: null }),
    ...(name.startsWith('_') && { isHidden: true }),
  });
  const columns = words.flatMap((word) => {
    const [name, kind = 'text'] = word.split(':') as [string, CatalogColumn['kind']?];
    const column = columnOf(name, kind);
    return kind === 'regproc' ? [column, columnOf(`_${name}`, 'oid')] : [column];
  });
  if (Object.hasOwn(CATALOG_TABLES, table)) {
    const fallback = oidOf('relation', 'pg_catalog', table);
    columns.push({ ...columnOf('tableoid', 'oid'), fallback, isHidden: true });
  }
  parsed.set(table, columns);
  return columns;
}
