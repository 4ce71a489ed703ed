/** The changes that bring a vnode's catalog in line with the mnode's, where the numbered changes cannot. Pure. */
import { decodeChanges, type Change, type VnodeCatalog } from '@tdnode/rpc';
import { normalTableChanges, schemaChange } from '../sdb/change-queue.ts';
import { schemaOfTable } from '../sdb/db-state.ts';
import { isSkippedUid } from '../sdb/skipped-ids.ts';
import type { SdbState } from '../sdb/state.ts';
import type { VgroupPlace } from '../sdb/vgroup-index.ts';

const decoder = new TextDecoder();

/** The result of comparing the catalogs. */
export interface Resync {
  readonly changes: readonly Change[];
  /** Tables that the vnode has and that were dropped. */
  readonly dropped: number;
  /** Child tables that are created with NULL tags: only the vnode had their values. */
  readonly untagged: readonly string[];
}

/** Whether this metadata gave out the uid. After a takeover, vnodes may hold tables that it never heard of; those stay. */
function wasIssued({ nextUid, skipped }: SdbState, uid: number): boolean {
  return uid < nextUid && !skipped.some((ids) => isSkippedUid(ids, uid));
}

/** Each child table that is created by a change still in the queue, as a change of its own. */
function queuedChildren({ vgroup }: VgroupPlace): Map<number, Change> {
  const children = new Map<number, Change>();
  for (const change of vgroup.changes.payloads.flatMap((payload) => decodeChanges(payload))) {
    if (change.kind !== 'createTables') continue;
    for (const table of change.tables) children.set(table.uid, { ...change, tables: [table] });
  }
  return children;
}

/** Compares what a vnode has with what its vgroup is to have. */
export function planResync(state: SdbState, place: VgroupPlace, found: VnodeCatalog): Resync {
  const { db, vgroup } = place;
  const changes = [...db.stables.values()].map(schemaChange);
  const surplus = new Set(found.tableUids);
  const versions = new Map(
    Array.from(found.schemaUids, (uid, i) => [uid, found.schemaVersions[i]!]),
  );
  const queued = queuedChildren(place);
  const untagged: string[] = [];
  db.tables.forEach((nameBytes, ordinal) => {
    if (db.tables.vgId(ordinal) !== vgroup.vgId) return;
    const uid = db.tables.uid(ordinal);
    const entry = schemaOfTable(db, ordinal);
    const isThere = surplus.delete(uid);
    if (!entry.isStable) {
      if (!isThere || versions.get(uid) !== entry.schema.version)
        changes.push(...normalTableChanges(entry));
    } else if (!isThere && queued.has(uid)) {
      changes.push(queued.get(uid)!);
    } else if (!isThere) {
      const name = decoder.decode(nameBytes);
      untagged.push(name);
      changes.push({
        kind: 'createTables',
        schemaUid: entry.uid,
        tables: [{ uid, name, tags: [] }],
      });
    }
  });
  const uids = [...surplus].filter((uid) => wasIssued(state, uid));
  if (uids.length > 0) changes.push({ kind: 'dropTables', uids });
  for (const uid of found.schemaUids)
    if (!db.schemaByUid.has(uid) && wasIssued(state, uid))
      changes.push({ kind: 'dropStable', uid });
  return { changes, dropped: uids.length, untagged };
}
