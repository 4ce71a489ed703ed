/**
 * The child tables that a vgroup has been given but has not confirmed, and that a search may
 * therefore miss. They are derived from its queue of changes, so nothing here can become outdated.
 * See docs/internals/protocols/series.md.
 */
import { EncodedTables, decodeChanges, encodedTagHash, type CreateTables } from '@tdnode/contracts';
import type { Context } from '../context.ts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';

/**
 * The keys of the tables that each payload creates. A later change of their supertable's tags would
 * alter them, but that change is unconfirmed for at least as long, so they are then not used.
 */
const keysByPayload = new WeakMap<Uint8Array, readonly number[]>();

/** Equal for a series and its table. Other pairs rarely have equal keys. */
export function seriesKey(supertableUid: number, tagHash: number): number {
  return tagHash ^ supertableUid;
}

/**
 * The `seriesKey` of each unconfirmed table of a vgroup. Undefined if the vgroup may lack anything
 * other than child tables.
 */
export function pendingKeys(
  { sender }: Context,
  db: DbState,
  vgroup: VgroupState,
): readonly number[] | undefined {
  const payloads = sender.unconfirmedChanges(vgroup);
  if (payloads === undefined) return undefined;
  const all: (readonly number[])[] = [];
  // Newest first, so that no keys are computed under a schema that is newer than their payload.
  for (const payload of payloads.toReversed()) {
    const keys = keysByPayload.get(payload) ?? keysOf(db, payload);
    if (keys === undefined) return undefined;
    keysByPayload.set(payload, keys);
    all.push(keys);
  }
  return all.flat();
}

/** Undefined unless the payload only creates child tables. */
function keysOf(db: DbState, payload: Uint8Array): number[] | undefined {
  const keys: number[] = [];
  for (const change of decodeChanges(payload)) {
    if (change.kind !== 'createTables' || !addKeys(db, change, keys)) return undefined;
  }
  return keys;
}

/** Returns false if the tables' tags cannot be matched with those of a supertable. */
function addKeys(
  db: DbState,
  { schemaUid, layout, tables }: CreateTables,
  keys: number[],
): boolean {
  const tags = db.schemaByUid.get(schemaUid)?.schema.tags;
  if (tags === undefined || layout === undefined) return false;
  const places = new Map(layout.tagIds.map((colId, at) => [colId, at]));
  const table = EncodedTables.of(tables).rows();
  const offsetOf = (colId: number): number => {
    const at = places.get(colId) ?? Infinity;
    return at < table.tagCount ? table.tagAt[at]! : -1;
  };
  while (table.next()) keys.push(seriesKey(schemaUid, encodedTagHash(tags, table.bytes, offsetOf)));
  return true;
}
