/**
 * Drops that can be undone. A dropped object leaves the catalog and is kept as the records that would
 * create it again. The children of a supertable stay in the index, with another owner, and a database
 * keeps its `Contents`. Vnodes hide dropped tables.
 *
 * Data of release 0.2.0 may have a vgroup that was closed with its last table: it is a dropped object
 * under its negated vgId, and its vnodes wait in the folder vnode_bak. See docs/internals/formats/mnode.md.
 */
import {
  encodeChanges,
  type Dropped,
  type DroppedTable,
  type RecordOf,
  type SdbRecord,
} from '@tdnode/contracts';
import type { DropFilter } from '../pages/dropped-objects.ts';
import { BatchEncoder, decodeBatch, encodeBatch } from './batch.ts';
import { append, lastChangeOf, revealChanges } from './change-queue.ts';
import {
  countTables,
  schemaOfTable,
  vgroupOf,
  type DbState,
  type SchemaState,
  type VgroupState,
} from './db-state.ts';
import {
  commentRecords,
  creatorRecords,
  databaseDefinitions,
  fillRecord,
  schemaRecords,
  streamRecords,
  ttlRecords,
  vgroupRecords,
} from './definitions.ts';
import {
  addDroppedRecord,
  adoptContents,
  contentsOf,
  noteDroppedRollup,
  splitOffContents,
} from './directory.ts';
import { childName, childPrefix, takeRenamedChildren } from './renamed-children.ts';
import { userTableCount } from './rollups.ts';
import { discardStage } from './staged-tables.ts';
import { findAlert, findTopic, findTransfer, type SdbState } from './state.ts';
import { followRenamed } from './table-grants.ts';
import { forgetOptions } from './table-options.ts';
import { encodeTableRow, encodeTableRows, visitTableRows } from './table-rows.ts';
import { discardChildren, unlistSupertable } from './unlist.ts';

/** The type of `applyRecord`, which is passed in as an argument. */
export type Apply = (state: SdbState, record: SdbRecord) => void;

/** A dropped object, and the name under which it returns. */
export interface Undropped {
  readonly entry: Dropped;
  readonly name: string;
}

type SoftDrop = RecordOf<'softDrop'>;
type Undrop = RecordOf<'undrop'>;

const encoder = new TextEncoder();
/** For the few records of one table. */
const tableEncoder = new BatchEncoder();

/** Returns the dropped objects of a database or, without `db`, the dropped databases. Oldest first. */
export function droppedIn(
  state: SdbState,
  db: DbState | undefined,
  filter: DropFilter,
): Iterable<Dropped> {
  if (db !== undefined) return db.dropped.values(filter);
  const { name, droppedBy = Infinity, accepts } = filter;
  return [...state.dropped.values()].filter(
    (entry) =>
      entry.name === (name ?? entry.name) &&
      entry.droppedAt <= droppedBy &&
      accepts?.(entry) !== false,
  );
}

/** Applies `putDropped`, whose object has its tables among its records. */
export function putDropped(state: SdbState, db: DbState | undefined, entry: Dropped): void {
  if (db !== undefined) {
    addDroppedRecord(db, entry);
    noteDroppedRollup(db, db.dropped.get(entry.id)!);
    return;
  }
  const { contents, records } = splitOffContents(entry.records);
  state.dropped.set(entry.id, { ...entry, records });
  state.droppedContents.set(entry.id, contents);
}

/** Returns the entries of those of `vgIds` that are closed. */
export function closedVgroups(db: DbState, vgIds: readonly number[]): Dropped[] {
  return vgIds.flatMap((vgId) => db.dropped.get(-vgId) ?? []);
}

/** The ids of a database's closed vgroups. */
export function closedVgIds({ dropped }: Pick<DbState, 'dropped'>): number[] {
  return dropped.others.filter(({ what }) => what === 'vgroup').map(({ id }) => -id);
}

/** The open and the closed vgroups of a database. */
export function vgIdsWithRows(db: DbState): number[] {
  return [...db.vgroups.map(({ vgId }) => vgId), ...closedVgIds(db)];
}

/** Moves a database, supertable or table from the catalog to the dropped objects. */
export function softDrop(state: SdbState, db: DbState, record: SoftDrop, apply: Apply): void {
  const supertable = db.supertables.get(record.name);
  if (record.name === '') dropDatabase(state, db, record, apply);
  else if (supertable === undefined) dropTable(state, db, record, apply);
  else dropSupertable(db, supertable, record);
}

function dropDatabase(state: SdbState, db: DbState, drop: SoftDrop, apply: Apply): void {
  const { id, droppedAt } = drop;
  const { name } = db;
  const grants = [...state.users.values()].flatMap((user): SdbRecord[] => {
    const own = user.grants?.filter((grant) => grant.db === name) ?? [];
    return own.length === 0 ? [] : [{ kind: 'setGrants', user: user.name, grants: own }];
  });
  const records = encodeBatch([...databaseDefinitions(db), fillRecord(name, db), ...grants]);
  const vgIds = vgIdsWithRows(db);
  const what = { id, what: 'database', name, droppedAt, stableUid: 0 } as const;
  state.dropped.set(id, { ...what, tables: userTableCount(db), vgIds, records });
  state.droppedContents.set(id, contentsOf(db));
  apply(state, { kind: 'dropDb', name, vgIds });
}

function dropSupertable(db: DbState, supertable: SchemaState, drop: SoftDrop): void {
  const { id, name, droppedAt } = drop;
  const { tables } = supertable;
  const definition = definitionOf(db, supertable);
  const { vgIds, options } = unlistSupertable(db, supertable);
  const records = encodeBatch([...definition, ...options]);
  const entry: Dropped = {
    id,
    what: 'stable',
    name,
    droppedAt,
    stableUid: 0,
    tables,
    vgIds,
    records,
  };
  db.dropped.add(entry);
  noteDroppedRollup(db, entry);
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
  const table = db.tables.tableAt(ordinal);
  const { uid, vgId } = table;
  const records = tableEncoder.encodeBare([
    ...(schema.isStable ? [] : definitionOf(db, schema)),
    ...creatorRecords('', (add) => add(uid, db.creators.get(uid))),
    { kind: 'putTables', db: '', rows: encodeTableRow(table) },
    ...commentRecords('', db, [uid]),
    ...ttlRecords('', db, [uid]),
  ]);
  db.dropped.add({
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
  db.dropped.add({ ...common, ...closed, records: encodeBatch(vgroupRecords('', vgroup)) });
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
  const { id, name } = record;
  const entry = (db ?? state).dropped.get(id)!;
  (db ?? state).dropped.delete(id);
  if (db === undefined) return undropDatabase(state, entry, name, apply);
  db.droppedRollups.delete(id);
  for (const closed of closedVgroups(db, entry.vgIds)) {
    db.dropped.delete(closed.id);
    for (const one of recordsOf(closed, db.name)) apply(state, one);
    forceResync(vgroupOf(db, -closed.id));
  }
  for (const one of recordsOf(entry, db.name)) apply(state, renamedTo(name, one));
  const schema = db.schemaByUid.get(id);
  const changes = revealChanges(schema, { uid: id, name });
  if (entry.what === 'table') append([vgroupOf(db, entry.vgIds[0]!)], changes);
  else {
    const withRenames = listChildren(state, db, entry, schema!);
    for (const vgroup of db.vgroups)
      for (const payload of withRenames.get(vgroup.vgId) ?? [encodeChanges(changes)])
        vgroup.changes.payloads.push(payload);
  }
  if (name === entry.name) return undefined;
  return followRenamed(state, db.name, (table) => {
    if (table === entry.name) return { table: name };
    return entry.what === 'stable' ? { table: childName(table, entry.name, name) } : {};
  });
}

/** Gives a record of a dropped table or supertable the name under which that returns. */
function renamedTo(name: string, record: SdbRecord): SdbRecord {
  if (record.kind === 'putSchema') return { ...record, name };
  if (record.kind !== 'putTables') return record;
  const rows = encodeTableRows((add) =>
    visitTableRows(record.rows, (table) => add({ ...table, name: encoder.encode(name) })),
  );
  return { ...record, rows };
}

/**
 * Puts the children of an undropped supertable back into the catalog. If they get new names, returns
 * the changes for each vgroup that has one of them.
 */
function listChildren(
  state: SdbState,
  db: DbState,
  entry: Dropped,
  supertable: SchemaState,
): ReadonlyMap<number, readonly Uint8Array[]> {
  const { tables } = db;
  const isRenamed = childPrefix(entry.name, supertable.name) !== '';
  const renamed = isRenamed ? takeRenamedChildren(state, db, entry, supertable.name) : undefined;
  // An earlier undrop under another name may have failed.
  discardStage(state.stages, -entry.id);
  if (renamed !== undefined) tables.handOver('dropped', 'nobody', entry.id);
  tables.handOver(renamed ?? 'dropped', 'catalog', entry.id);
  const children = tables.childrenOf(entry.id);
  for (const [vgId, count] of children.countByVgroup()) {
    const vgroup = db.vgroupById.get(vgId);
    if (vgroup !== undefined) {
      countTables(supertable, vgroup, count);
      continue;
    }
    // `drop vgroup` has given up the rows of these tables.
    children.where({ vgId }).visitAtOnce(({ uid }) => forgetOptions(db, uid));
    tables.discardVgroup(vgId, entry.id);
  }
  return renamed?.payloads ?? new Map();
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
  adoptContents(state.dbs.get(name)!, state.droppedContents.get(entry.id)!);
  state.droppedContents.delete(entry.id);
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
  if (db === undefined) {
    for (const id of ids) state.dropped.delete(id);
    for (const id of ids) state.droppedContents.delete(id);
    return;
  }
  const entries = ids.flatMap((id) => db.dropped.get(id) ?? []);
  for (const id of ids) db.dropped.delete(id);
  const supertables = new Set(entries.filter(({ what }) => what === 'stable').map(({ id }) => id));
  for (const { id: uid, what, tables } of entries) {
    if (what !== 'stable') continue;
    db.droppedRollups.delete(uid);
    discardStage(state.stages, -uid);
    discardChildren(db, uid, tables);
    append(db.vgroups, [{ kind: 'dropStable', uid }]);
  }
  const tables = entries
    .filter(({ what }) => what === 'table')
    .map(({ id, vgIds }) => ({ uid: id, vgId: vgIds[0]! }));
  for (const [vgId, uids] of uidsByVgroup(tables)) {
    const vgroup = db.vgroupById.get(vgId);
    if (vgroup !== undefined) append([vgroup], [{ kind: 'dropTables', uids }]);
  }
  // Other dropped objects can depend only on supertables and on tables in closed vgroups. Most
  // purges have neither, and skip the pass over all dropped objects.
  const isInClosedVgroup = entries.some(({ vgIds }) => closedVgroups(db, vgIds).length > 0);
  if (supertables.size > 0 || isInClosedVgroup) purgeDependents(db, supertables);
}

/** Removes the dropped children of purged supertables, and the closed vgroups without a dropped table. */
function purgeDependents(db: DbState, supertables: ReadonlySet<number>): void {
  const { dropped } = db;
  const children = dropped.values({ accepts: ({ stableUid }) => supertables.has(stableUid) });
  for (const { id } of children) dropped.delete(id);
  const needed = dropped.vgIds;
  for (const { id, what } of dropped.others)
    if (what === 'vgroup' && !needed.has(-id)) dropped.delete(id);
}
