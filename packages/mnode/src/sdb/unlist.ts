/** Takes schemas out of the catalog. */
import type { SdbRecord } from '@tdnode/contracts';
import { countTables, vgroupOf, type DbState, type SchemaState } from './db-state.ts';
import { commentRecords } from './definitions.ts';
import { takeOptions } from './table-options.ts';

/** What an undrop needs to know of a supertable's children, beside their rows in the index. */
export interface Unlisted {
  readonly vgIds: number[];
  /** The records that set their options, and the supertable's comment. */
  readonly options: readonly SdbRecord[];
}

/** Takes a supertable out of the catalog, and gives its children to `owner`. */
export function unlistSupertable(
  db: DbState,
  supertable: SchemaState,
  owner: 'dropped' | 'nobody',
): Unlisted {
  const { uid, name, tables } = supertable;
  const children = db.tables.childrenOf(uid);
  const counts = children.countByVgroup();
  for (const [vgId, count] of counts) countTables(supertable, vgroupOf(db, vgId), -count);
  const options = [...commentRecords('', db, [uid]), ...takeOptions(db, children, tables)];
  db.tables.handOver('catalog', owner, uid);
  db.supertables.delete(name);
  db.comments.delete(uid);
  forgetSchema(db, supertable);
  return { vgIds: [...counts.keys()], options };
}

/** Removes a schema, and the continuous query that writes its table. */
export function forgetSchema(db: DbState, { uid }: SchemaState): void {
  db.schemaByUid.delete(uid);
  db.streams.delete(uid);
}
