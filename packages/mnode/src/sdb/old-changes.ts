/** Reads what release 0.1.0 left undelivered. Its records list tag values by position, without saying under which schema. */
import type { Schema } from '@tdnode/common';
import { decodeChanges, decodeRecord, encodeChanges, type Change } from '@tdnode/contracts';
import type { DbState, VgroupState } from './db-state.ts';

/** A supertable's schema near the time when tables were created under it. */
interface NearSchema {
  readonly schema: Schema;
  readonly nextTagId: number;
}

/**
 * The ids of `count` values. Fewer values than tags were listed before a tag was added. More were listed before one was dropped:
 * their ids are certain only if they are all that the supertable ever had. Undefined: unknown.
 */
function tagIdsOf(count: number, { schema, nextTagId }: NearSchema): number[] | undefined {
  if (count <= schema.tags.length) return schema.tags.slice(0, count).map(({ colId }) => colId);
  return count === nextTagId - 1 ? Array.from({ length: count }, (_, i) => i + 1) : undefined;
}

/** A payload of new child tables, with their tags by id. Values whose tag is unknown become NULL rather than another tag's. */
export function withTagIds(
  payload: Uint8Array,
  schemaOf: (uid: number) => NearSchema | undefined,
): Uint8Array {
  const changes = decodeChanges(payload).flatMap((change): Change[] => {
    if (change.kind !== 'createTables' || change.layout !== undefined) return [change];
    const near = schemaOf(change.schemaUid);
    if (near === undefined) return []; // the supertable has been dropped since
    return change.tables.map((table) => {
      const tagIds = tagIdsOf(table.tags.length, near);
      const layout = { schemaVersion: near.schema.version, tagIds: tagIds ?? [] };
      return { ...change, layout, tables: [tagIds === undefined ? { ...table, tags: [] } : table] };
    });
  });
  return encodeChanges(changes);
}

/** The child tables among the records that a checkpoint owed to a vgroup. A resync derives all the rest from the catalog. */
export function owedChildren(db: DbState, { owed }: VgroupState): Uint8Array[] {
  const records = owed.map((bytes) => decodeRecord(bytes));
  const schemas = records.flatMap((record, at) =>
    record.kind === 'putSchema' ? [{ record, at }] : [],
  );
  return records.flatMap((record, now) => {
    if (record.kind !== 'putChildren') return [];
    const schemaOf = (uid: number): NearSchema | undefined => {
      const own = schemas.filter((one) => one.record.uid === uid);
      return (own.findLast(({ at }) => at < now) ?? own[0])?.record ?? db.schemaByUid.get(uid);
    };
    return record.runs.map(({ payload }) => withTagIds(payload, schemaOf));
  });
}
