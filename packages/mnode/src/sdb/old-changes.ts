/**
 * Reads the table changes that release 0.1.0 had not delivered to vnodes. Its records list tag
 * values by position, without saying under which schema.
 */
import type { Schema } from '@tdnode/common';
import { decodeChanges, decodeRecord, encodeChanges, type Change } from '@tdnode/contracts';
import type { DbState, VgroupState } from './db-state.ts';

/** A supertable's schema near the time when tables were created under it. */
interface NearSchema {
  readonly schema: Schema;
  readonly nextTagId: number;
}

/**
 * Infers the tag ids of `count` positional values, or returns undefined. Fewer values than tags
 * predate an added tag. More values predate a dropped tag, and their ids are certain only if they
 * cover all tags that the supertable ever had.
 */
function tagIdsOf(count: number, { schema, nextTagId }: NearSchema): number[] | undefined {
  if (count <= schema.tags.length) return schema.tags.slice(0, count).map(({ colId }) => colId);
  return count === nextTagId - 1 ? Array.from({ length: count }, (_, i) => i + 1) : undefined;
}

/**
 * Rewrites a payload of new child tables to identify tags by id. Values whose tag is unknown become
 * NULL, so that none is assigned to the wrong tag.
 */
export function withTagIds(
  payload: Uint8Array,
  schemaOf: (uid: number) => NearSchema | undefined,
): Uint8Array {
  const changes = decodeChanges(payload).flatMap((change): Change[] => {
    if (change.kind !== 'createTables' || change.layout !== undefined) return [change];
    const near = schemaOf(change.schemaUid);
    if (near === undefined) return []; // the supertable has been dropped since
    return Array.from(change.tables, (table) => {
      const tagIds = tagIdsOf(table.tags.length, near);
      const layout = { schemaVersion: near.schema.version, tagIds: tagIds ?? [] };
      return { ...change, layout, tables: [tagIds === undefined ? { ...table, tags: [] } : table] };
    });
  });
  return encodeChanges(changes);
}

/**
 * Returns the child table creations among a vgroup's `owed` (undelivered) records, because only
 * they have the tag values. All other changes are recovered by comparing the vnode's catalog with
 * the mnode's.
 */
export function undeliveredChildTables(db: DbState, { owed }: VgroupState): Uint8Array[] {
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
