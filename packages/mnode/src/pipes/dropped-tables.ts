/** Dropped tables, which a pipe without deletes must still copy until they are purged. */
import { isStateTableName } from '@tdnode/common';
import type { Dropped, DroppedSchema, RequestOf, SourceTable, pipeCalls } from '@tdnode/contracts';
import type { DbState } from '../sdb/db-state.ts';
import { recordsOf } from '../sdb/dropped.ts';

/** The handler of `droppedSince`. */
export function droppedSince(
  db: DbState,
  { schema, time }: RequestOf<typeof pipeCalls.droppedSince>,
): SourceTable[] {
  return [...db.dropped.values({ accepts: ({ droppedAt }) => droppedAt >= time })]
    .filter((entry) => {
      const own = schemaNameOf(db, entry);
      return entry.what !== 'vgroup' && !isStateTableName(own) && own === (schema ?? own);
    })
    .map(({ id, name }) => ({ name, uid: id }));
}

/** The name of a dropped child table's supertable, or else the entry's own. */
export function schemaNameOf(db: DbState, { name, stableUid }: Dropped): string {
  return (db.schemaByUid.get(stableUid) ?? db.dropped.get(stableUid))?.name ?? name;
}

/** Describes those of the tables that are dropped, oldest drop first. A supertable stands for all its tables. */
export function droppedTables(db: DbState, uids: readonly number[]): DroppedSchema[] {
  const wanted = new Set(uids);
  const mayHaveChildren = uids.some((uid) => !db.dropped.has(uid));
  const entries = db.dropped.values({
    accepts: ({ id, what }) => wanted.has(id) || (what === 'stable' && mayHaveChildren),
  });
  const schemas = [...entries].flatMap((entry) => {
    const isWanted = wanted.has(entry.id);
    const tables: DroppedSchema['tables'][number][] = [];
    const add = (name: string, uid: number, vgId: number): void => {
      // Its vgroup may have been dropped, with its rows.
      if (db.vgroupById.has(vgId)) tables.push({ name, uid, vgId });
    };
    if (entry.what === 'table') add(entry.name, entry.id, entry.vgIds[0]!);
    else
      db.tables.childrenOf(entry.id, 'dropped').visitAtOnce((child) => {
        if (isWanted || wanted.has(child.uid)) add(child.text, child.uid, child.vgId);
      });
    const found = schemaOf(db, entry);
    const isEmptySupertable = isWanted && entry.tables === 0;
    if (found === undefined || (tables.length === 0 && !isEmptySupertable)) return [];
    return { name: found.name, uid: found.uid, schema: found.schema, tables };
  });
  return joinNeighbours(schemas);
}

/**
 * Merges consecutive entries of the same schema. Each dropped child table arrives as an entry of
 * its own, and a pipe makes several requests per entry. A repeated table name begins a new entry,
 * because the pipe tells the tables of one entry apart by name, and must send the later table of
 * that name last.
 */
function joinNeighbours(schemas: readonly DroppedSchema[]): DroppedSchema[] {
  const joined: (DroppedSchema & { tables: DroppedSchema['tables'][number][] })[] = [];
  const names = new Set<string>();
  for (const one of schemas) {
    const { uid, tables } = one;
    if (joined.at(-1)?.uid !== uid || tables.some(({ name }) => names.has(name))) {
      joined.push({ ...one, tables: [] });
      names.clear();
    }
    for (const table of tables) {
      joined.at(-1)!.tables.push(table);
      names.add(table.name);
    }
  }
  return joined;
}

function schemaOf(db: DbState, entry: Dropped): Omit<DroppedSchema, 'tables'> | undefined {
  const { stableUid } = entry;
  if (stableUid === 0)
    return recordsOf(entry, db.name).find((record) => record.kind === 'putSchema');
  const supertable = db.dropped.get(stableUid);
  return supertable === undefined ? db.schemaByUid.get(stableUid) : schemaOf(db, supertable);
}
