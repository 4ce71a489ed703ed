/**
 * Drops that can be undone. A dropped object leaves the catalog and is kept as the records that
 * would create it again. Vnodes hide dropped tables. Below feature level 36, a vgroup whose last
 * table is dropped is closed: it becomes a dropped object under its negated vgId, and its vnodes wait in the folder
 * vnode_bak. See docs/internals/formats/mnode.md.
 */
import { exactText, isStateTableName } from '@tdnode/common';
import {
  encodeChanges,
  type Change,
  type Dropped,
  type DroppedTable,
  type RecordOf,
  type SdbRecord,
} from '@tdnode/contracts';
import { BatchEncoder, decodeBatch, encodeBatch } from './batch.ts';
import { append, lastChangeOf, schemaChange } from './change-queue.ts';
import {
  schemaOfTable,
  vgroupOf,
  type DbState,
  type SchemaState,
  type VgroupState,
} from './db-state.ts';
import {
  commentRecords,
  creatorRecords,
  databaseRecords,
  schemaRecords,
  streamRecords,
  ttlRecords,
  vgroupRecords,
} from './definitions.ts';
import { userTableCount } from './rollups.ts';
import { findAlert, findTopic, findTransfer, type SdbState } from './state.ts';
import { followRenamed } from './table-grants.ts';
import {
  encodeTableRow,
  encodeTableRows,
  entryOf,
  visitTableRows,
  type TableEntry,
} from './table-rows.ts';

/** The type of `applyRecord`, which is passed in as an argument. */
export type Apply = (state: SdbState, record: SdbRecord) => void;

/** A dropped object, and the name under which it returns. */
export interface Undropped {
  readonly entry: Dropped;
  readonly name: string;
}

type SoftDrop = RecordOf<'softDrop'>;
type Undrop = RecordOf<'undrop'>;

/** Maximum number of changes in one payload. */
const CHANGES_PER_PAYLOAD = 10_000;

const encoder = new TextEncoder();
/** For the few records of one table. */
const tableEncoder = new BatchEncoder();

/** Returns the dropped objects of a database or, without `db`, the dropped databases. */
export function droppedIn(state: SdbState, db: DbState | undefined): Map<number, Dropped> {
  return (db ?? state).dropped;
}

/** Adds a dropped object and, for a rollup, its entry in `droppedRollups`. */
export function putDropped(state: SdbState, db: DbState | undefined, entry: Dropped): void {
  const { id: uid, name } = entry;
  droppedIn(state, db).set(uid, entry);
  if (db === undefined || !isStateTableName(name)) return;
  const records = decodeBatch(entry.records);
  const definition = records.find((record) => record.kind === 'setRollup')?.rollup;
  const keep = records.find((record) => record.kind === 'setStableKeep')?.days;
  if (definition !== undefined) db.droppedRollups.set(uid, { uid, name, keep, definition });
}

/** Returns the entries of those of `vgIds` that are closed. */
export function closedVgroups(db: DbState, vgIds: readonly number[]): Dropped[] {
  return vgIds.flatMap((vgId) => db.dropped.get(-vgId) ?? []);
}

/** The open and the closed vgroups of a database. */
export function vgIdsWithRows({ vgroups, dropped }: DbState): number[] {
  const closed = [...dropped.values()].filter(({ what }) => what === 'vgroup');
  return [...vgroups.map(({ vgId }) => vgId), ...closed.flatMap((one) => one.vgIds)];
}

/** Moves a database, supertable or table from the catalog to the dropped objects. */
export function softDrop(state: SdbState, db: DbState, record: SoftDrop, apply: Apply): void {
  const supertable = db.supertables.get(record.name);
  if (record.name === '') dropDatabase(state, db, record, apply);
  else if (supertable === undefined) dropTable(state, db, record, apply);
  else dropSupertable(state, db, supertable, record, apply);
}

function dropDatabase(state: SdbState, db: DbState, drop: SoftDrop, apply: Apply): void {
  const { id, droppedAt } = drop;
  const { name } = db;
  const grants = [...state.users.values()].flatMap((user): SdbRecord[] => {
    const own = user.grants?.filter((grant) => grant.db === name) ?? [];
    return own.length === 0 ? [] : [{ kind: 'setGrants', user: user.name, grants: own }];
  });
  const records = encodeBatch([...databaseRecords(db), ...grants]);
  const vgIds = vgIdsWithRows(db);
  const what = { id, what: 'database', name, droppedAt, stableUid: 0 } as const;
  state.dropped.set(id, { ...what, tables: userTableCount(db), vgIds, records });
  apply(state, { kind: 'dropDb', name, vgIds });
}

function dropSupertable(
  state: SdbState,
  db: DbState,
  supertable: SchemaState,
  { id, name, droppedAt }: SoftDrop,
  apply: Apply,
): void {
  const vgIds = new Set<number>();
  const uids = [supertable.uid];
  const rows = encodeTableRows((add) =>
    db.tables.forEach((child, ordinal) => {
      if (db.tables.schema(ordinal) !== supertable.ordinal) return;
      vgIds.add(db.tables.vgId(ordinal));
      uids.push(db.tables.uid(ordinal));
      add(entryOf(db, child, ordinal));
    }),
  );
  const records = encodeBatch([
    ...definitionOf(db, supertable),
    ...creatorRecords('', (add) => uids.forEach((uid) => add(uid, db.creators.get(uid)))),
    { kind: 'putTables', db: '', rows },
    ...commentRecords('', db, uids),
    ...ttlRecords('', db, uids),
  ]);
  const what = { id, what: 'stable', name, droppedAt, stableUid: 0 } as const;
  putDropped(state, db, { ...what, tables: supertable.tables, vgIds: [...vgIds], records });
  apply(state, { kind: 'dropStable', db: db.name, uid: supertable.uid });
  append(db.vgroups, [{ kind: 'hide', uids: [supertable.uid], isComplete: false }]);
}

/** Applies `softDropChildren`, with one change for each vgroup. */
export function softDropChildren(
  state: SdbState,
  db: DbState,
  record: RecordOf<'softDropChildren'>,
  apply: Apply,
): void {
  const tables = record.names.map((name) => keepTable(db, name, record));
  hideTables(state, db, tables, apply);
}

/** Adds a table of the catalog to the dropped objects. */
function keepTable(
  db: DbState,
  name: string,
  { droppedAt, undoId }: Pick<Dropped, 'droppedAt' | 'undoId'>,
): DroppedTable {
  const ordinal = db.tables.findText(name);
  const schema = schemaOfTable(db, ordinal);
  const table = entryOf(db, Buffer.from(name), ordinal);
  const { uid, vgId } = table;
  const records = tableEncoder.encodeBare([
    ...(schema.isStable ? [] : definitionOf(db, schema)),
    ...creatorRecords('', (add) => add(uid, db.creators.get(uid))),
    { kind: 'putTables', db: '', rows: encodeTableRow(table) },
    ...commentRecords('', db, [uid]),
    ...ttlRecords('', db, [uid]),
  ]);
  db.dropped.set(uid, {
    id: uid,
    what: 'table',
    name,
    droppedAt,
    stableUid: schema.isStable ? schema.uid : 0,
    tables: 1,
    vgIds: [vgId],
    records,
    ...(undoId !== undefined && { undoId }),
  });
  return { name, uid, vgId };
}

/** Takes tables out of the catalog, and has their vnodes hide them. */
function hideTables(
  state: SdbState,
  db: DbState,
  tables: readonly DroppedTable[],
  apply: Apply,
): void {
  apply(state, { kind: 'dropTables', db: db.name, tables });
  for (const [vgId, uids] of uidsByVgroup(tables))
    append([vgroupOf(db, vgId)], [{ kind: 'hide', uids, isComplete: false }]);
}

function uidsByVgroup(
  tables: readonly Pick<DroppedTable, 'uid' | 'vgId'>[],
): Map<number, number[]> {
  const groups = new Map<number, number[]>();
  for (const { uid, vgId } of tables) {
    if (!groups.has(vgId)) groups.set(vgId, []);
    groups.get(vgId)!.push(uid);
  }
  return groups;
}

function dropTable(state: SdbState, db: DbState, drop: SoftDrop, apply: Apply): void {
  const table = keepTable(db, drop.name, drop);
  hideTables(state, db, [table], apply);
  const { vgId } = table;
  const vgroup = vgroupOf(db, vgId);
  if (vgroup.tables > 0 || vgroup.hidesWhenEmpty) return;
  const common = { droppedAt: drop.droppedAt, vgIds: [vgId] };
  const closed = { id: -vgId, what: 'vgroup', name: '', stableUid: 0, tables: 0 } as const;
  db.dropped.set(-vgId, { ...common, ...closed, records: encodeBatch(vgroupRecords('', vgroup)) });
  apply(state, { kind: 'dropVgroup', db: db.name, vgId });
}

/**
 * Returns the records that recreate a schema and the continuous query, if any, that writes its
 * table.
 */
function definitionOf(db: DbState, schema: SchemaState): SdbRecord[] {
  const stream = db.streams.get(schema.uid);
  return [...schemaRecords('', schema), ...(stream === undefined ? [] : streamRecords('', stream))];
}

/** Moves a dropped object back into the catalog under `record.name`. */
export function undrop(
  state: SdbState,
  db: DbState | undefined,
  record: Undrop,
  apply: Apply,
): void {
  const entry = droppedIn(state, db).get(record.id)!;
  droppedIn(state, db).delete(record.id);
  if (db === undefined) return undropDatabase(state, entry, record.name, apply);
  db.droppedRollups.delete(record.id);
  for (const closed of closedVgroups(db, entry.vgIds)) {
    db.dropped.delete(closed.id);
    for (const one of recordsOf(closed, db.name)) apply(state, one);
    forceResync(vgroupOf(db, -closed.id));
  }
  const { name } = record;
  const reveals = new Map<number, Change[]>(db.vgroups.map(({ vgId }) => [vgId, []]));
  const rename = (table: TableEntry): TableEntry => {
    const old = exactText(table.name);
    const own = entry.what === 'stable' ? childName(old, entry.name, name) : name;
    if (entry.what === 'table' || own !== old)
      reveals.get(table.vgId)?.push({ kind: 'reveal', uid: table.uid, name: own });
    return { ...table, name: encoder.encode(own) };
  };
  for (const one of recordsOf(entry, db.name)) {
    if (one.kind === 'putSchema') apply(state, { ...one, name });
    else if (one.kind !== 'putTables') apply(state, one);
    else {
      const rows = encodeTableRows((add) =>
        visitTableRows(one.rows, (table) => add(rename(table))),
      );
      apply(state, { ...one, rows });
    }
  }
  const schema = db.schemaByUid.get(entry.id);
  for (const vgroup of entry.what === 'stable' ? db.vgroups : [vgroupOf(db, entry.vgIds[0]!)]) {
    const changes = [
      ...(schema === undefined ? [] : [schemaChange(schema)]),
      ...reveals.get(vgroup.vgId)!,
    ];
    if (entry.what === 'stable') changes.push({ kind: 'reveal', uid: entry.id, name });
    for (let at = 0; at < changes.length; at += CHANGES_PER_PAYLOAD)
      append([vgroup], changes.slice(at, at + CHANGES_PER_PAYLOAD));
  }
  if (name === entry.name) return undefined;
  return followRenamed(state, db.name, (table) => {
    if (table === entry.name) return { table: name };
    return entry.what === 'stable' ? { table: childName(table, entry.name, name) } : {};
  });
}

/**
 * Returns a child table's name when its supertable is restored as `newSupertable`. Under a new name
 * the children get a prefix, so that their old names stay free for the children of a supertable
 * that has replaced the dropped one.
 */
export function childName(child: string, supertable: string, newSupertable: string): string {
  if (isStateTableName(child)) return child;
  return newSupertable === supertable ? child : `${newSupertable}_${child}`;
}

/**
 * Stored statements are restored only under the old name, because their SQL may name the database.
 * Views always are: the records that follow an undrop rewrite them. So are rollups, which name none.
 */
function undropDatabase(state: SdbState, entry: Dropped, name: string, apply: Apply): void {
  const records = recordsOf(entry, name);
  const rollups = new Set(records.flatMap((one) => (one.kind === 'setRollup' ? one.uid : [])));
  for (const record of records) {
    const isRollup = record.kind === 'putStream' && rollups.has(record.stream.uid);
    if (
      ['putStream', 'putTopic', 'putAlert', 'putTransfer'].includes(record.kind) &&
      name !== entry.name &&
      !isRollup
    )
      continue;
    if (record.kind === 'putAlert' && findAlert(state, record.rule.name) !== undefined) continue;
    if (record.kind === 'putTopic' && findTopic(state, record.topic.name) !== undefined) continue;
    if (record.kind === 'putTransfer' && findTransfer(state, record.transfer) !== undefined)
      continue;
    if (record.kind !== 'setGrants') {
      apply(state, record);
      continue;
    }
    const user = state.users.get(record.user);
    if (user?.grants === undefined || user.created > entry.droppedAt) continue; // A user created after the drop is a different user with the same name.
    const others = user.grants.filter((grant) => grant.db !== name);
    const own = record.grants!.map((grant) => ({ ...grant, db: name }));
    apply(state, { ...record, grants: [...others, ...own] });
  }
  followRenamed(state, entry.name, () => ({ db: name }));
}

/** Decodes a dropped object's records and sets their database name to `db`. */
export function recordsOf({ records }: Pick<Dropped, 'records'>, db: string): SdbRecord[] {
  return decodeBatch(records).map((record) => {
    if (record.kind === 'putDb') return { ...record, name: db };
    return 'db' in record ? { ...record, db } : record;
  });
}

/**
 * A closed vgroup has missed changes. Giving its queue numbers that no vnode has forces a resync,
 * in which `ChangeSender` compares the vnode's catalog with the mnode's.
 */
function forceResync(vgroup: VgroupState): void {
  vgroup.changes.trimmed = lastChangeOf(vgroup) + 1;
  vgroup.changes.payloads.push(encodeChanges([]));
}

/**
 * Applies `purge`. Purging a supertable also purges its dropped child tables, and a closed vgroup
 * is removed with its last dropped table.
 */
export function purge(state: SdbState, db: DbState | undefined, ids: readonly number[]): void {
  const entries = ids.flatMap((id) => droppedIn(state, db).get(id) ?? []);
  for (const id of ids) droppedIn(state, db).delete(id);
  if (db === undefined) return;
  const supertables = new Set(entries.filter(({ what }) => what === 'stable').map(({ id }) => id));
  for (const uid of supertables) db.droppedRollups.delete(uid);
  for (const uid of supertables) append(db.vgroups, [{ kind: 'dropStable', uid }]);
  const tables = entries
    .filter(({ what }) => what === 'table')
    .map(({ id, vgIds }) => ({ uid: id, vgId: vgIds[0]! }));
  for (const [vgId, uids] of uidsByVgroup(tables)) {
    const vgroup = db.vgroupById.get(vgId);
    if (vgroup !== undefined) append([vgroup], [{ kind: 'dropTables', uids }]);
  }
  // Usually no other dropped object depends on these, so the pass over all of them can be spared.
  const isInClosedVgroup = entries.some(({ vgIds }) => closedVgroups(db, vgIds).length > 0);
  if (supertables.size > 0 || isInClosedVgroup) purgeDependents(db, supertables);
}

/** Removes the dropped children of purged supertables, and the closed vgroups without a dropped table. */
function purgeDependents(db: DbState, supertables: ReadonlySet<number>): void {
  const needed = new Set<number>();
  for (const { id, what, stableUid: supertableUid, vgIds } of db.dropped.values()) {
    if (supertables.has(supertableUid)) db.dropped.delete(id);
    else if (what !== 'vgroup') for (const vgId of vgIds) needed.add(vgId);
  }
  for (const id of db.dropped.keys()) if (id < 0 && !needed.has(-id)) db.dropped.delete(id);
}
