/** Derives the feed's events from the change records of the WAL. Pure. */
import { isStateTableName } from '@tdnode/common';
import { decodeChanges, type Change, type FeedEvent, type FeedRequest } from '@tdnode/contracts';
import type { Meta } from '../meta/meta.ts';
import type { Chunk } from './read-chunk.ts';

/** Returns the events of a chunk, in order. */
export function eventsOf(
  meta: Meta,
  chunk: Chunk,
  request: Pick<FeedRequest, 'restoredAt'> = {},
): FeedEvent[] {
  const logged = chunk.changes.flatMap(({ version, payload }) =>
    decodeChanges(payload).flatMap((change) => eventsOfChange(meta, change, version)),
  );
  return hasRestore(chunk, request)
    ? [{ kind: 'restored', offset: request.restoredAt! }, ...logged]
    : logged;
}

/** Returns a retraction for each table from which a chunk erases rows. It encloses those rows. */
export function erasuresOf(meta: Meta, { from: offset, groups }: Chunk): FeedEvent[] {
  const ranges = new Map<number, { from: number; to: number }>();
  for (const { mode, segments, uids, rowFrom, ts } of groups) {
    if (mode !== 'erase') continue;
    for (let at = 0; at < segments; at++) {
      const range = ranges.get(uids[at]!) ?? { from: Infinity, to: -Infinity };
      ranges.set(uids[at]!, range);
      for (const time of ts.subarray(rowFrom[at], rowFrom[at + 1])) {
        range.from = Math.min(range.from, time);
        range.to = Math.max(range.to, time);
      }
    }
  }
  return Array.from(ranges, ([uid, range]) => ({
    kind: 'deleted',
    offset,
    uid,
    name: nameOf(meta, uid),
    ...range,
    isRetraction: true,
  }));
}

/**
 * Returns an event for each purged table that has rows in a chunk. Rollups are left out, as far as
 * their schemas are still known.
 */
export function unreadableOf(
  meta: Meta,
  { from: offset, groups }: Chunk,
  supertable: string | undefined,
): FeedEvent[] {
  const purged = new Set<number>();
  for (const { schemaUid, uids } of groups) {
    const name = nameOf(meta, schemaUid);
    if (name !== (supertable ?? name) || isStateTableName(name)) continue;
    for (const uid of uids) if (meta.tables.find(uid) === 0) purged.add(uid);
  }
  return Array.from(purged, (uid) => ({ kind: 'unreadable', offset, uid, name: '' }));
}

/** Whether these records have the event `restored`, which belongs to a restored vgroup's first record. */
export function hasRestore(
  { from, next }: Pick<Chunk, 'from' | 'next'>,
  { restoredAt = -1 }: Pick<FeedRequest, 'restoredAt'>,
): boolean {
  return from <= restoredAt && restoredAt < next;
}

/** Returns the name of a table or supertable, or '' if the vnode does not have it. */
export function nameOf(meta: Meta, uid: number): string {
  const tid = meta.tables.find(uid);
  return tid === 0 ? (meta.schema(uid)?.name ?? '') : meta.name(tid);
}

/** Returns the uid of a table's or supertable's schema, or undefined if the vnode does not have it. */
export function schemaUidOf(meta: Meta, uid: number): number | undefined {
  return (meta.schema(uid) ?? meta.schemaOf(meta.tables.find(uid)))?.uid;
}

function eventsOfChange(meta: Meta, change: Change, offset: number): FeedEvent[] {
  const table = (uid: number): { offset: number; uid: number; name: string } => ({
    offset,
    uid,
    name: nameOf(meta, uid),
  });
  switch (change.kind) {
    case 'createTables':
      return Array.from(change.tables, ({ uid }) => ({ kind: 'created', ...table(uid) }));
    case 'putSchema':
      return [{ kind: 'schemaChanged', ...table(change.uid), version: change.schema.version }];
    case 'setTag':
      return [{ kind: 'tagChanged', ...table(change.uid), colId: change.colId }];
    case 'deleteRows': {
      if (change.isOfCopies === true) return [];
      const { uid, from, to, isRetraction = false } = change;
      return [{ kind: 'deleted', ...table(uid), from, to, isRetraction }];
    }
    case 'hide':
      return change.uids.map((uid) => ({ kind: 'dropped', ...table(uid) }));
    case 'reveal':
      return [{ kind: 'undropped', ...table(change.uid) }];
    case 'dropTables':
      return change.uids.map((uid) => ({ kind: 'purged', ...table(uid) }));
    case 'dropStable':
      return [{ kind: 'purged', ...table(change.uid) }];
    case 'rename':
      return [{ kind: 'renamed', ...table(change.uid) }];
    case 'keepColumns':
      return change.hasReturned === true ? [{ kind: 'columnReturned', ...table(change.uid) }] : [];
    // A split changes where rows are, not whether they are visible.
    case 'release':
    case 'purgeMoved':
    case 'placement':
    case 'seal':
    case 'setExpiry':
    case 'inheritRemoval':
    case 'trackRemovals':
    case 'sequence':
    case 'copy':
    case 'once':
    case 'corrected':
    case 'keepDeleted':
    case 'trimUndoLog':
    case 'guardTags':
    case 'announced':
      return [];
  }
}
