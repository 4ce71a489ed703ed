/** The forms in which calls name a table. Pure. */
import type { SourceTable, TableCursor } from '@tdnode/contracts';
import type { Layout, Span } from './calls.ts';

/** Precedes all tables. */
export const FIRST_TABLE: TableCursor = { schemaUid: 0, uid: 0 };

/** A table without its other members. */
export function tableOf({
  name,
  uid,
}: {
  readonly name: string;
  readonly uid?: number | undefined;
}): SourceTable {
  return uid === undefined ? { name } : { name, uid };
}

/** The table that a span belongs to. */
export function tableOfSpan({ table, uid }: Pick<Span, 'table' | 'uid'>): SourceTable {
  return tableOf({ name: table, uid });
}

/** Tells tables apart. A dropped table and its successor may have the same name. */
export function keyOf({ name, uid }: SourceTable): number | string {
  return uid ?? name;
}

/** A layout that only names its schema. */
export function bareLayout(schema: SourceTable & Pick<Layout, 'isSupertable'>): Layout {
  return { ...tableOf(schema), isSupertable: schema.isSupertable, columns: [], tags: [] };
}
