/** Defines the tables of `pg_catalog`. */
import { createHash } from 'node:crypto';
import { SqlType } from '@tdnode/common';
import { STORED_SQL_BYTES } from '@tdnode/contracts';
import type { SystemColumn, SystemTable } from '../system-table.ts';

/** The kinds of columns, and their value in a row that lacks them. An array is always NULL. */
const KINDS = {
  oid: { type: SqlType.BIGINT, bytes: 8, fallback: 0 },
  text: { type: SqlType.BINARY, bytes: 520, fallback: null },
  char: { type: SqlType.BINARY, bytes: 1, fallback: '' },
  long: { type: SqlType.BINARY, bytes: STORED_SQL_BYTES, fallback: null },
  int: { type: SqlType.INT, bytes: 4, fallback: 0 },
  optional: { type: SqlType.INT, bytes: 4, fallback: null },
  bool: { type: SqlType.BOOL, bytes: 1, fallback: 0 },
  array: { type: SqlType.BINARY, bytes: 64, fallback: null },
} as const;

/** The names of the columns of each kind, separated by spaces. */
export type CatalogColumns = { readonly [Kind in keyof typeof KINDS]?: string };

/** A system table, some of whose columns are arrays in PostgreSQL. */
export interface CatalogTable extends SystemTable {
  readonly arrayColumns: readonly string[];
}

/** Without `pages`, it lists objects that TDnode does not have. */
export function catalogTable(
  kinds: CatalogColumns,
  pages: SystemTable['pages'] = () => [],
): CatalogTable {
  const columns = Object.entries(kinds).flatMap(([kind, names]) =>
    names
      .split(/\s+/)
      .map((name): SystemColumn => ({ name, from: name, ...KINDS[kind as keyof typeof KINDS] })),
  );
  return { columns, pages, isPruned: true, arrayColumns: kinds.array?.split(/\s+/) ?? [] };
}

/** An object's oid is a 48-bit hash of its kind and name, so all dnodes agree on it without storing it. */
export function oidOf(kind: 'relation' | 'role' | 'schema', ...names: readonly string[]): number {
  return createHash('sha256')
    .update([kind, ...names].join('\0'))
    .digest()
    .readUIntBE(0, 6);
}
