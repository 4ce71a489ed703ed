/** Serves `directoryCalls`. */
import { exactText, type VgId } from '@tdnode/common';
import {
  ANY_VALUE,
  tagValueHash,
  type AssignedTag,
  type DirectoryService,
  type TagPage,
} from '@tdnode/contracts';
import { commit, stateOf, type Context } from '../context.ts';
import type { VgroupState } from '../sdb/db-state.ts';
import { moveRecords } from '../streams/loss-records.ts';
import { checkTags } from './check-tags.ts';
import { listTables } from './list-tables.ts';

/** The tables that one call of `neighbours` considers. */
const NEIGHBOURS = 128;
/** A page covers a range of hashes that is narrow enough to have at most this many on average. */
const PAGE_HASHES = 8192;
/** Once a vgroup has this many assigned values, setting a tag adds `ANY_VALUE` for it instead. */
const MAX_ASSIGNED = 65_536;
const HASH_RANGE = 2 ** 32;

/** The caller checks that this mnode leads, and responds only once its state is committed. */
export function directoryService(context: Context): DirectoryService {
  return {
    async neighbours({ db: dbName, name, schemaUid }) {
      const db = stateOf(context).dbs.get(dbName);
      if (db === undefined) return [];
      // Leave out the vgroups that may lack table changes: a lookup of their tables would have to
      // wait for the vnode.
      const behind = db.vgroups.filter((vgroup) => context.sender.mayLackChanges(vgroup));
      const found: { name: string; uid: number; vgId: VgId }[] = [];
      const named = db.tables.findText(name);
      if (named < 0) return [];
      db.tables.forEachNear(named, NEIGHBOURS, (ordinal) => {
        const vgId = db.tables.vgId(ordinal) as VgId;
        if (db.tables.schemaUid(ordinal) !== schemaUid) return;
        if (behind.some((vgroup) => vgroup.vgId === vgId)) return;
        found.push({ name: exactText(db.tables.name(ordinal)), uid: db.tables.uid(ordinal), vgId });
      });
      return found;
    },
    async listTables(query) {
      const db = stateOf(context).dbs.get(query.db);
      return db === undefined ? { tables: [], next: undefined } : listTables(db, query);
    },
    tagPage: async ({ db, hash }) => tagPage(stateOf(context).dbs.get(db)?.vgroups ?? [], hash),
    async assignTags({ vgId, tags }) {
      const moves = await moveRecords(context, vgId, tags);
      if (moves.length > 0) await commit(context, moves);
      await assignTags(context, vgId, tags);
    },
    checkTags: ({ vgId }) => checkTags(context, vgId),
    async tagsChanged({ vgId }) {
      const { vgroups, users } = stateOf(context);
      const db = vgroups.find(vgId)?.db.name;
      const isGranted = [...users.values()].some(({ tableGrants = [] }) =>
        tableGrants.some((grant) => grant.db === db && grant.condition !== ''),
      );
      if (isGranted) context.invalidate({ kind: 'lookups', db: db! });
    },
  };
}

function tagPage(vgroups: readonly VgroupState[], hash: number): TagPage {
  const known = vgroups.filter(({ tagValues }) => tagValues.stored !== undefined);
  let count = 0;
  for (const { tagValues } of known) count += tagValues.stored!.size + tagValues.assigned.size;
  let width = HASH_RANGE;
  for (; count > PAGE_HASHES; count /= 2) width /= 2;
  const from = hash - (hash % width);
  const to = from + width - 1;
  return {
    from,
    to,
    vgroups: known.map(({ vgId, marks, tagValues: { stored, assigned } }) => ({
      vgId,
      lastSplit: marks.lastSplit,
      hashes: merged(stored!.between(from, to), assigned.between(from, to)),
    })),
  };
}

function merged(first: Uint32Array, second: Uint32Array): Uint32Array {
  if (second.length === 0) return first;
  const both = new Uint32Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both.sort();
}

async function assignTags(
  { sdb }: Context,
  vgId: number,
  tags: readonly AssignedTag[],
): Promise<void> {
  const assigned = sdb.state.vgroups.find(vgId)?.vgroup.tagValues.assigned;
  // The vgroup was dropped, so the write will fail.
  if (assigned === undefined) return;
  const added = new Set<number>();
  for (const { schemaUid, colId, valueHash } of tags) {
    if (valueHash === undefined) continue;
    const exact = tagValueHash(schemaUid, colId, valueHash);
    const any = tagValueHash(schemaUid, colId, ANY_VALUE);
    if (assigned.has(exact) || assigned.has(any)) continue;
    added.add(assigned.size + added.size < MAX_ASSIGNED ? exact : any);
  }
  // If all values are known, an earlier call may have proposed them, so wait for its commit.
  if (added.size === 0) await sdb.settled();
  else await sdb.propose([{ kind: 'assignTagValues', vgId, hashes: Uint32Array.from(added) }]);
}
