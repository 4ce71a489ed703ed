/** Parts of the state as the records that would create them, for checkpoints, dropped objects and backups. */
import type { FillMark, RecordOf, SdbRecord, StreamState, UserState } from '@tdnode/contracts';
import { feedRecords } from './apply-feed.ts';
import { NO_MARKS, type DbState, type SchemaState, type VgroupState } from './db-state.ts';
import { contentRecords } from './directory.ts';
import type { RecordSource } from './frozen-records.ts';
import { resultOwnerRecords } from './result-owners.ts';

/** Returns the records that recreate a user with grants, tokens and dialect. */
export function userRecords(user: UserState): SdbRecord[] {
  const { name, grants, tableGrants, tokens, dialect } = user;
  const records: SdbRecord[] = [{ kind: 'putUser', user }];
  if (grants !== undefined) records.push({ kind: 'setGrants', user: name, grants });
  if (tableGrants !== undefined)
    records.push({ kind: 'setTableGrants', user: name, grants: tableGrants });
  if (tokens !== undefined) records.push({ kind: 'setTokens', user: name, tokens });
  if (dialect !== undefined) records.push({ kind: 'setUserDialect', user: name, dialect });
  return records;
}

/** Returns the records that recreate a database, except for its `Contents` and `fillRecord`. */
export function databaseDefinitions(db: DbState): SdbRecord[] {
  const { name, created, options, inheritedId: id, automaticReplica: replica } = db;
  return [
    { kind: 'putDb', name, created, options },
    ...(id === undefined ? [] : [{ kind: 'setDbId', db: name, id } as const]),
    ...(replica === 1 ? [] : [{ kind: 'setAutomaticReplica', db: name, replica } as const]),
    ...(db.isMarkedSpread ? [{ kind: 'markSpread', db: name } as const] : []),
    ...db.vgroups.flatMap((vgroup) => vgroupRecords(name, vgroup)),
    ...[...db.supertables.values()].flatMap((entry) => schemaRecords(name, entry)),
    ...creatorRecords(name, (add) => db.creators.forEach(add)),
    ...expiryRecords(name, db),
    ...sizeCutRecords(name, db),
    ...[...db.streams.values()].flatMap((stream) => streamRecords(name, stream)),
    ...feedRecords(name, db.feed),
    ...Array.from(db.alerts.values(), (rule) => ({ kind: 'putAlert' as const, db: name, rule })),
    ...Array.from(db.transfers.values(), (transfer) => ({
      kind: 'putTransfer' as const,
      db: name,
      transfer,
    })),
    ...Array.from(db.views.values(), (view) => ({ kind: 'putView' as const, db: name, view })),
    ...Array.from(db.undoables.values(), (undoable) => ({
      kind: 'putUndoable' as const,
      db: name,
      undoable,
    })),
  ];
}

/** Returns the records that recreate a whole database as it is now. */
export function databaseRecords(db: DbState): RecordSource[] {
  return [...databaseDefinitions(db), ...contentRecords(db.name, db), fillRecord(db.name, db)];
}

/** Returns the record that sets where a database's next table goes. */
export function fillRecord(db: string, { room, current }: FillMark): SdbRecord {
  return { kind: 'putChildren', db, created: 0, fill: { room, current }, runs: [] };
}

/** Returns the records that recreate a supertable or the schema of a normal table. */
export function schemaRecords(db: string, entry: Omit<SchemaState, 'tables'>): SdbRecord[] {
  const { uid, name, isStable: isSupertable, created, nextColId, nextTagId, schema, keep } = entry;
  const records: SdbRecord[] = [
    {
      kind: 'putSchema',
      db,
      uid,
      name,
      isStable: isSupertable,
      created,
      nextColId,
      nextTagId,
      schema,
    },
  ];
  if (keep !== undefined) records.push({ kind: 'setStableKeep', db, uid, days: keep });
  const { indexes = [] } = entry;
  if (indexes.length > 0) records.push({ kind: 'setTagIndexes', db, uid, indexes });
  if (entry.isLocked === true) records.push({ kind: 'setSchemaLock', db, uid, isLocked: true });
  return records;
}

/** Returns the records that recreate the comments of those tables and supertables that have one. */
export function commentRecords(
  db: string,
  { comments }: Pick<DbState, 'comments'>,
  uids: Iterable<number>,
): RecordOf<'setComment'>[] {
  const records: RecordOf<'setComment'>[] = [];
  for (const uid of uids) {
    const comment = comments.get(uid);
    if (comment !== undefined) records.push({ kind: 'setComment', db, uid, comment });
  }
  return records;
}

/** Returns the records that recreate the `ttl` of those tables that have one. */
export function ttlRecords(
  db: string,
  { ttls }: Pick<DbState, 'ttls'>,
  uids: Iterable<number>,
): RecordOf<'setTtl'>[] {
  const records: RecordOf<'setTtl'>[] = [];
  for (const uid of uids) {
    const ttl = ttls.get(uid);
    if (ttl !== undefined) records.push({ kind: 'setTtl', db, uid, ...ttl });
  }
  return records;
}

/** Returns the records that count the tables that `fill` adds for their creators, if they have any. */
export function creatorRecords(
  db: string,
  fill: (add: (firstUid: number, user: string | undefined, count?: number) => void) => void,
): RecordOf<'setCreator'>[] {
  const byUser = new Map<string, { firstUid: number; count: number }[]>();
  fill((firstUid, user, count = 1) => {
    if (user === undefined) return;
    const runs = byUser.get(user) ?? [];
    const last = runs.at(-1);
    if (last === undefined) byUser.set(user, runs);
    if (last !== undefined && last.firstUid + last.count === firstUid) last.count += count;
    else runs.push({ firstUid, count });
  });
  return Array.from(byUser, ([user, runs]) => ({ kind: 'setCreator', db, user, runs }));
}

/** Returns the record that recreates `expire_tables 1`, if the database has that. */
export function expiryRecords(
  db: string,
  { expirySetAt: setAt }: Pick<DbState, 'expirySetAt'>,
): RecordOf<'setTableExpiry'>[] {
  return setAt === undefined ? [] : [{ kind: 'setTableExpiry', db, isOn: true, setAt }];
}

/** Returns the record that recreates what `max_size` has decided, if it has decided anything. */
function sizeCutRecords(
  db: string,
  { sizeCut: cut }: Pick<DbState, 'sizeCut'>,
): RecordOf<'setSizeCut'>[] {
  return cut === undefined ? [] : [{ kind: 'setSizeCut', db, cut }];
}

/** Returns the records that recreate a vgroup with its change queue. */
export function vgroupRecords(db: string, vgroup: VgroupState): SdbRecord[] {
  const { vgId, replicas, membersVersion, move, lastIncarnation, hasBegun, changes, owed, marks } =
    vgroup;
  const records: SdbRecord[] = [{ kind: 'addVgroup', db, vgId, replicas }];
  if (membersVersion > 0) records.push({ kind: 'setReplicas', db, vgId, membersVersion, replicas });
  if (move !== undefined) records.push({ kind: 'setMove', db, vgId, move });
  if (lastIncarnation > 0) records.push({ kind: 'setLife', vgId, life: lastIncarnation });
  if (hasBegun) records.push({ kind: 'beginVgroup', db, vgId });
  if (owed.length > 0) records.push({ kind: 'owe', db, vgId, records: owed });
  if (vgroup.hidesWhenEmpty) records.push({ kind: 'hideVgroup', db, vgId });
  if (marks !== NO_MARKS) records.push({ kind: 'setMarks', db, vgId, marks });
  if (vgroup.sealed.length > 0) records.push({ kind: 'setSealed', db, vgId, uids: vgroup.sealed });
  const { isNumbered, trimmed, payloads } = changes;
  if (isNumbered) records.push({ kind: 'setChanges', db, vgId, trimmed, payloads });
  return records;
}

/** Returns the records that recreate a continuous query. */
export function streamRecords(db: string, stream: StreamState): SdbRecord[] {
  const { uid, dialect = 2, options, source } = stream;
  const records: SdbRecord[] = [{ kind: 'putStream', db, stream }];
  if (stream.rollup !== undefined)
    records.push({ kind: 'setRollup', db, uid, rollup: stream.rollup });
  if (dialect !== 2) records.push({ kind: 'setStreamDialect', db, uid, dialect });
  if (options !== undefined) records.push({ kind: 'setStreamOptions', db, uid, options });
  if (source !== undefined) records.push({ kind: 'setStreamSource', db, uid, source });
  return [...records, ...resultOwnerRecords(db, stream)];
}
