/**
 * The memory that tables hold for as long as they exist. Vnodes report it by these measured figures,
 * and the mnode estimates new tables by them. Memtables and caches are left out, because they shrink.
 */
import type { Schema } from '@tdnode/common';

/** A table in a vnode, without its name and tags: its entries in arrays and hash tables. */
export const VNODE_TABLE_BYTES = 64;

/** The objects of a schema, and of each of its columns and tags. */
const SCHEMA_BYTES = 600;
const COLUMN_BYTES = 80;

/** The memory of a supertable's or normal table's schema, in a vnode or in an mnode. */
export function schemaMemoryBytes({ columns, tags }: Pick<Schema, 'columns' | 'tags'>): number {
  return SCHEMA_BYTES + (columns.length + tags.length) * COLUMN_BYTES;
}
