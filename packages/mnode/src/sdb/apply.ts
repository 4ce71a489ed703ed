/**
 * The state machine. Applying a record is deterministic and independent of clock, disk and host. A
 * record that does not fit the state indicates a bug or a corrupt log; it throws and must not be
 * acknowledged.
 */
import { assert, isStateTableName } from '@tdnode/common';
import {
  EncodedTables,
  decodeCreations,
  type ChildRun,
  type FillMark,
  type RecordOf,
  type SdbRecord,
} from '@tdnode/contracts';
import { OWN_SCHEMA } from '../pages/table-groups.ts';
import { applyAlertRecord } from './apply-alerts.ts';
import { applyFeedRecord } from './apply-feed.ts';
import { applyOperation } from './apply-operations.ts';
import { applyRenameDb, applyRenameTable } from './apply-renames.ts';
import { applyCarrierRecord, type CarrierRecord } from './carrier-records.ts';
import { revokeDropped } from './dropped-grants.ts';
import { applyToUsers, removeGrants } from './apply-users.ts';
import {
  NO_MARKS,
  emptyDb,
  schemaOfTable,
  vgroupOf,
  countTables,
  type DbState,
  type VgroupState,
} from './db-state.ts';
import { MNODE_VGID } from './replication.ts';
import { discardStage, publishTables, stageTables } from './staged-tables.ts';
import { newSchema } from './table-details.ts';
import { forgetOptions } from './table-options.ts';
import { discardChildren, forgetSchema, unlistSupertable } from './unlist.ts';
import type { SdbState } from './state.ts';
import { applySourceRecord } from './stream-sources.ts';
import {
  addCreatedValues,
  applyTagValues,
  unknownTagValues,
  type TagValuesRecord,
} from './tag-values.ts';
import { applyResultOwners } from './result-owners.ts';

const FINISHED_JOBS_KEPT = 100;

const encoder = new TextEncoder();

/** Applies one record to `state`. Keeps no reference to the record's buffers. */
export function applyRecord(state: SdbState, record: SdbRecord): void {
  const apply = APPLIERS[record.kind] as Applier<SdbRecord>;
  apply(state, record);
}

type Applier<R> = (state: SdbState, record: R) => void;

/** For a record that names an existing database. */
function inDb<R extends { readonly kind: string; readonly db: string }>(
  apply: (db: DbState, record: R, state: SdbState) => void,
): Applier<R> {
  return (state, record) => {
    const db = state.dbs.get(record.db);
    assert(db !== undefined, `record ${record.kind} must name an existing database: ${record.db}`);
    apply(db, record, state);
  };
}

const operation: Applier<Parameters<typeof applyOperation>[1]> = (state, record) =>
  applyOperation(state, record, applyRecord);

/** One function per kind of record. The type makes a missing kind a compile error. */
const APPLIERS: { readonly [Kind in SdbRecord['kind']]: Applier<RecordOf<Kind>> } = {
  cluster(state, { id, created }) {
    state.clusterId = id;
    state.clusterCreated = created;
  },
  putSettings(state, { settings }) {
    state.settings = settings;
  },
  setFeatureLevel(state, { level }) {
    state.featureLevel = Math.max(state.featureLevel, level);
  },
  putDnode(state, { dnode }) {
    state.dnodes.set(dnode.id, dnode);
    state.addresses = undefined;
    state.nextDnodeId = Math.max(state.nextDnodeId, dnode.id + 1);
  },
  dropDnode(state, { id }) {
    state.dnodes.delete(id);
    state.dnodeMarks.delete(id);
    state.addresses = undefined;
  },
  markDnode: (state, { id, marks }) => void state.dnodeMarks.set(id, marks),
  putMnode(state, { mnode }) {
    state.mnodes.set(mnode.dnodeId, mnode);
    if (mnode.life > 0) state.lastMnodeIncarnation = mnode.life;
  },
  dropMnode: (state, { dnodeId }) => void state.mnodes.delete(dnodeId),
  told(state) {
    state.dbs.forEach(beginWithTables);
    for (const id of state.stages.keys()) discardStage(state.stages, id);
  },
  batchPart: () => assert(false, 'a BatchReader must have removed the marker of a part'),
  skipIds,
  reserveIds: operation,

  putUser: applyToUsers,
  dropUser: applyToUsers,
  setGrants: applyToUsers,
  setTableGrants: applyToUsers,
  setTokens: applyToUsers,
  setUserDialect: applyToUsers,

  putDb(state, { name, created, options }) {
    const db = state.dbs.get(name);
    if (db === undefined) state.dbs.set(name, emptyDb(name, created, options));
    else db.options = options;
  },
  markSpread: inDb((db) => void (db.isMarkedSpread = true)),
  setAutomaticReplica: inDb((db, { replica }) => void (db.automaticReplica = replica)),
  dropDb(state, { name }) {
    for (const vgroup of state.dbs.get(name)?.vgroups ?? []) state.vgroups.drop(vgroup);
    state.dbs.delete(name);
    removeGrants(state, name);
  },
  renameDb: applyRenameDb,
  renameTable: inDb(applyRenameTable),
  putSchema: inDb((db, record, state) => putSchema(state, db, record)),
  dropStable: inDb((db, { uid }) => {
    const supertable = db.schemaByUid.get(uid);
    if (supertable === undefined) return;
    const { tables } = supertable;
    unlistSupertable(db, supertable);
    discardChildren(db, uid, tables);
  }),
  putNormal: inDb(putNormal),
  putChildren: inDb((db, { runs, created, fill }, state) => {
    for (const run of runs) addChildren(state, db, run, created);
    setFill(db, fill);
  }),
  dropTables: inDb((db, { tables }) => tables.forEach(({ name }) => dropTable(db, name))),
  setStableKeep: inDb((db, { uid, days }) => {
    const supertable = db.schemaByUid.get(uid);
    if (supertable !== undefined) supertable.keep = days;
  }),
  setTagIndexes: inDb((db, { uid, indexes }) => {
    const supertable = db.schemaByUid.get(uid);
    if (supertable !== undefined) supertable.indexes = indexes;
  }),
  setSchemaLock: inDb((db, { uid, isLocked }) => {
    const supertable = db.schemaByUid.get(uid);
    if (supertable !== undefined) supertable.isLocked = isLocked;
  }),
  setCreator: inDb(({ creators }, { user, runs }) => {
    for (const { firstUid, count } of runs) creators.set(firstUid, user, count);
  }),
  setComment: inDb(({ comments }, { uid, comment }) => {
    if (comment === '') comments.delete(uid);
    else comments.set(uid, comment);
  }),
  setTtl: inDb(({ ttls }, { uid, days, setAt }) => {
    if (days === 0) ttls.delete(uid);
    else ttls.set(uid, { days, setAt });
  }),
  setSizeCut: inDb((db, { cut }) => void (db.sizeCut = cut)),
  setTableExpiry: inDb((db, { isOn, setAt }) => void (db.expirySetAt = isOn ? setAt : undefined)),
  setSealed: inDb((db, { vgId, uids }) => void (vgroupOf(db, vgId).sealed = uids)),
  putTables: operation,
  stageTables: ({ stages, dbs }, record) => stageTables(stages, dbs.get(record.db), record),
  publishTables: inDb((db, { stage }, { stages }) => publishTables(stages, db, stage)),

  addVgroup: inDb((db, record, state) => addVgroup(state, db, record)),
  dropVgroup: inDb((db, { vgId }, state) => dropVgroup(state, db, vgId)),
  setReplicas: setMembers,
  setMove: setMembers,
  beginVgroup: setMembers,
  setLife: (state, { vgId, life }) => setLife(state, vgId, life),
  owe: inDb(applyToQueue),
  setChanges: inDb(applyToQueue),
  trimChanges: inDb(applyToQueue),
  moveTables: operation,
  setMarks: operation,
  queueChange: operation,
  setTagValues,
  forgetTagValues: setTagValues,
  assignTagValues: setTagValues,

  softDrop: operation,
  softDropChildren: operation,
  stageUndrop: operation,
  undrop: operation,
  purge: operation,
  putDropped: operation,
  openCarrier: carrier,
  closeCarrier: carrier,
  hideVgroup: inDb((db, { vgId }) => void (vgroupOf(db, vgId).hidesWhenEmpty = true)),
  revokeDropped,
  putUndoable: inDb((db, { undoable }, state) => {
    db.undoables.set(undoable.id, undoable);
    state.nextUid = Math.max(state.nextUid, undoable.id + 1);
  }),
  dropUndoables: inDb((db, { ids }) => ids.forEach((id) => db.undoables.delete(id))),
  putUnlisted: (state, { user, unlisted }) => void state.unlisted.set(user, unlisted),

  setDbId: inDb((db, { id }) => void (db.inheritedId = id)),
  putJob,

  putStream: inDb((db, { stream }) => void db.streams.set(stream.uid, stream)),
  dropStream: inDb((db, { uid }) => void db.streams.delete(uid)),
  setRollup: inDb((db, { uid, rollup }) => {
    // Its database may have been restored or undropped under another name.
    db.streams.set(uid, { ...db.streams.get(uid)!, db: db.name, rollup });
  }),
  setStreamDialect: inDb((db, { uid, dialect }) => {
    const stream = db.streams.get(uid);
    if (stream !== undefined) db.streams.set(uid, { ...stream, dialect });
  }),
  setStreamOptions: inDb(applyFeedRecord),
  setStreamSource: inDb(applySourceRecord),
  addSourceLosses: inDb(applySourceRecord),
  addSourceMoves: inDb(applySourceRecord),
  putResultOwners: inDb(applyResultOwners),

  putTopic: inDb(applyFeedRecord),
  dropTopic: inDb(applyFeedRecord),
  putOffsets: inDb(applyFeedRecord),
  dropReader: inDb(applyFeedRecord),
  dropInflow: inDb(applyFeedRecord),
  putInflow: inDb(applyFeedRecord),
  putRemoval: inDb(applyFeedRecord),
  dropRemovals: inDb(applyFeedRecord),
  putPipeNotes: inDb(applyFeedRecord),
  putCopies: inDb(applyFeedRecord),
  setFeedKeep: inDb(applyFeedRecord),

  putAlert: applyAlertRecord,
  dropAlert: applyAlertRecord,
  changeAlertSeries: applyAlertRecord,
  queueAlertMessage: applyAlertRecord,
  trimAlertMessages: applyAlertRecord,

  putTransfer: inDb((db, { transfer }, state) => {
    db.transfers.set(transfer.uid, transfer);
    state.nextUid = Math.max(state.nextUid, transfer.uid + 1);
  }),
  dropTransfer: inDb((db, { uid }) => {
    db.transfers.delete(uid);
    db.feed.pipeNotes.delete(uid);
  }),
  putDroppedSource: (state, { transfer }) => void state.droppedSources.set(transfer.uid, transfer),
  forgetDroppedSource: (state, { uid }) => void state.droppedSources.delete(uid),
  putView: inDb((db, { view }) => void db.views.set(view.name, view)),
  dropView: inDb((db, { name }) => void db.views.delete(name)),
};

/** Every kind of record. record-costs.test.ts requires a case for each. */
export const RECORD_KINDS = Object.keys(APPLIERS) as readonly SdbRecord['kind'][];

function carrier(state: SdbState, record: CarrierRecord): void {
  applyCarrierRecord(state, record, applyRecord);
}

function setTagValues(state: SdbState, record: TagValuesRecord): void {
  const place = state.vgroups.find(record.vgId);
  assert(place !== undefined, `record ${record.kind} must name an existing vgroup: ${record.vgId}`);
  applyTagValues(place.vgroup.tagValues, record);
}

function putJob({ jobs }: SdbState, { job }: RecordOf<'putJob'>): void {
  jobs.set(job.id, job);
  const finished = [...jobs.values()].filter(({ state }) => state !== 'running');
  for (const { id } of finished.slice(0, -FINISHED_JOBS_KEPT)) jobs.delete(id);
}

function skipIds(state: SdbState, { ids }: RecordOf<'skipIds'>): void {
  state.skipped.push(ids);
  state.nextVgId = Math.max(state.nextVgId, ids.vgIds.to);
  state.nextDnodeId = Math.max(state.nextDnodeId, ids.dnodeIds.to);
  state.nextUid = Math.max(state.nextUid, ids.nextUid);
  // After a takeover, vnodes may have changes of the lost leader under the numbers that come next,
  // so every change queue must be renumbered. They may also have tag values that only the lost
  // leader knew of, so the tag sets are discarded.
  for (const { vgroups } of state.dbs.values()) {
    for (const { changes, tagValues } of vgroups) {
      changes.isNumbered = false;
      tagValues.stored = undefined;
    }
  }
}

function putNormal(db: DbState, { uid, vgId, fill }: RecordOf<'putNormal'>): void {
  const schema = db.schemaByUid.get(uid);
  assert(schema !== undefined && schema.tables === 0, 'a normal table needs an unused schema');
  const vgroup = vgroupOf(db, vgId);
  const { name, created } = schema;
  db.tables.add(encoder.encode(name), { uid, vgId, schemaUid: uid, created });
  countTables(schema, vgroup, 1);
  setFill(db, fill);
}

function applyToQueue(db: DbState, record: RecordOf<'owe' | 'setChanges' | 'trimChanges'>): void {
  const vgroup = vgroupOf(db, record.vgId);
  const copies = (items: readonly Uint8Array[]): Uint8Array[] =>
    items.map((bytes) => new Uint8Array(bytes));
  if (record.kind === 'owe') {
    vgroup.owed = copies(record.records);
  } else if (record.kind === 'setChanges') {
    vgroup.changes = {
      isNumbered: true,
      trimmed: record.trimmed,
      payloads: copies(record.payloads),
    };
    vgroup.owed = [];
    // A queue is replaced when the vnode has changes that this state lacks, so the tag set may lack
    // values too.
    vgroup.tagValues.stored = undefined;
  } else {
    vgroup.changes.payloads.splice(0, record.trimmed - vgroup.changes.trimmed);
    vgroup.changes.trimmed = record.trimmed;
  }
}

function addVgroup(state: SdbState, db: DbState, { vgId, replicas }: RecordOf<'addVgroup'>): void {
  const vgroup: VgroupState = {
    vgId,
    replicas,
    membersVersion: 0,
    move: undefined,
    lastIncarnation: 0,
    hasBegun: false,
    changes: { isNumbered: false, trimmed: 0, payloads: [] },
    owed: [],
    tables: 0,
    hidesWhenEmpty: false,
    marks: NO_MARKS,
    sealed: [],
    tagValues: unknownTagValues(),
  };
  db.vgroups.push(vgroup);
  db.vgroupById.set(vgId, vgroup);
  state.vgroups.add(db, vgroup);
  state.nextVgId = Math.max(state.nextVgId, vgId + 1);
}

/**
 * Sets `hasBegun` for the vgroups of release 0.1.0, which did not record it. That release
 * checkpointed only tables that their vnodes already had, apart from those in `owed`, so a vgroup
 * with tables and nothing owed has accepted a change.
 */
export function beginWithTables(db: DbState): void {
  for (const vgroup of db.vgroups)
    if (!vgroup.changes.isNumbered && vgroup.tables > 0 && vgroup.owed.length === 0)
      vgroup.hasBegun = true;
}

/**
 * Applies a record about a vgroup's replicas, move or `hasBegun`. These records mostly derive from
 * status reports, not statements, so the vgroup may have been dropped meanwhile. An older
 * membership version never replaces a newer one.
 */
function setMembers(
  state: SdbState,
  record: RecordOf<'setReplicas' | 'setMove' | 'beginVgroup'>,
): void {
  const vgroup = state.vgroups.find(record.vgId)?.vgroup;
  if (vgroup === undefined) return;
  if (record.kind === 'beginVgroup') {
    vgroup.hasBegun = true;
    return;
  }
  if (record.kind === 'setMove') {
    state.vgroups.change(vgroup, () => (vgroup.move = record.move));
    if (record.move !== undefined && record.move.life > 0)
      vgroup.lastIncarnation = record.move.life;
    return;
  }
  if (record.membersVersion < vgroup.membersVersion) return;
  state.vgroups.change(vgroup, () => (vgroup.replicas = record.replicas));
  vgroup.membersVersion = record.membersVersion;
  vgroup.hasBegun = true;
}

function setLife(state: SdbState, vgId: number, life: number): void {
  if (vgId === MNODE_VGID) state.lastMnodeIncarnation = life;
  const place = state.vgroups.find(vgId);
  if (place !== undefined) place.vgroup.lastIncarnation = life;
}

function setFill(db: DbState, fill: FillMark): void {
  db.room = fill.room;
  db.current = fill.current;
}

function putSchema(state: SdbState, db: DbState, record: RecordOf<'putSchema'>): void {
  const existing = db.schemaByUid.get(record.uid);
  if (existing !== undefined) {
    existing.schema = record.schema;
    existing.nextColId = record.nextColId;
    existing.nextTagId = record.nextTagId;
    return;
  }
  const { uid, name, isStable: isSupertable } = record;
  const entry = newSchema(record);
  db.schemaByUid.set(uid, entry);
  if (isSupertable) db.supertables.set(name, entry);
  if (uid >= state.nextUid) state.nextUid = uid + 1;
}

function addChildren(state: SdbState, db: DbState, run: ChildRun, created: number): void {
  const vgroup = vgroupOf(db, run.vgId);
  for (const change of decodeCreations(run.payload)) {
    const schema = db.schemaByUid.get(change.schemaUid);
    assert(schema !== undefined, 'the supertable of a child table must exist');
    const tables = EncodedTables.of(change.tables);
    for (const table = tables.rows(); table.next();) {
      const { uid, name } = table;
      db.tables.add(name, { uid, vgId: run.vgId, schemaUid: schema.uid, created });
      if (uid >= state.nextUid) state.nextUid = uid + 1;
    }
    countTables(schema, vgroup, tables.count);
    addCreatedValues(vgroup.tagValues, change);
  }
}

function dropTable(db: DbState, name: string): void {
  const ordinal = db.tables.findText(name);
  if (ordinal < 0) return;
  const schema = schemaOfTable(db, ordinal);
  countTables(schema, vgroupOf(db, db.tables.vgId(ordinal)), -1);
  forgetOptions(db, db.tables.uid(ordinal));
  db.tables.remove(ordinal);
  if (!schema.isStable) forgetSchema(db, schema);
}

function dropVgroup(state: SdbState, db: DbState, vgId: number): void {
  const index = db.vgroups.findIndex((vgroup) => vgroup.vgId === vgId);
  if (index < 0) return;
  // One batch may drop many empty vgroups, and a pass over all tables for each would add up.
  const mayHaveTables = db.vgroups[index]!.tables > 0 || hasStateTables(db);
  if (mayHaveTables) dropTablesOf(db, vgId);
  state.vgroups.drop(db.vgroups[index]!);
  db.vgroups.splice(index, 1);
  db.vgroupById.delete(vgId);
  if (db.current > index) db.current--;
  if (db.current >= db.vgroups.length) db.current = 0;
}

/** A vgroup's count of tables leaves out those of rollups. */
function hasStateTables({ supertables }: DbState): boolean {
  return [...supertables.keys()].some(isStateTableName);
}

function dropTablesOf(db: DbState, vgId: number): void {
  db.tables.list({ vgId }).visitAtOnce(({ uid, schemaUid, supertableUid }) => {
    const schema = db.schemaByUid.get(schemaUid)!;
    schema.tables--;
    forgetOptions(db, uid);
    if (supertableUid === OWN_SCHEMA) forgetSchema(db, schema);
  });
  db.tables.discardVgroup(vgId);
}
