/** Takes schemas out of the catalog. */
import type { SdbRecord } from '@tdnode/contracts';
import { countTables, vgroupOf, type DbState, type SchemaState } from './db-state.ts';
import { commentRecords } from './definitions.ts';
import { forgetDetails, takeCreators } from './table-options.ts';

/** What an undrop needs to know of a supertable's children, beside their rows in the index. */
export interface Unlisted {
  readonly vgIds: number[];
  /** The records that set their creators, and the supertable's comment. */
  readonly options: readonly SdbRecord[];
}

/** Takes a supertable out of the catalog, and marks its children as dropped. */
export function unlistSupertable(db: DbState, supertable: SchemaState): Unlisted {
  const { uid, name } = supertable;
  const children = db.tables.childrenOf(uid);
  const counts = children.countByVgroup();
  for (const [vgId, count] of counts) countTables(supertable, vgroupOf(db, vgId), -count);
  const options = [...commentRecords('', db, [uid]), ...takeCreators(db, children)];
  db.tables.handOver('catalog', 'dropped', uid);
  db.supertables.delete(name);
  db.comments.delete(uid);
  forgetSchema(db, supertable);
  return { vgIds: [...counts.keys()], options };
}

/** Gives up the `count` children of a supertable that has left the catalog. */
export function discardChildren(db: DbState, supertableUid: number, count: number): void {
  forgetDetails(db, db.tables.childrenOf(supertableUid, 'dropped'), count);
  db.tables.handOver('dropped', 'nobody', supertableUid);
}

/** Removes a schema, and the continuous query that writes its table. */
export function forgetSchema(db: DbState, { uid }: SchemaState): void {
  db.schemaByUid.delete(uid);
  db.streams.delete(uid);
}
