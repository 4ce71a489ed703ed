/**
 * The state machine: one record changes the state in one way, whatever the clock, the disk or the host.
 * A record that does not fit the state is a bug or a damaged log; it throws and must not be answered.
 */
import { assert } from '@tdnode/common';
import { visitNewTables } from '@tdnode/rpc';
import { isAlertRecord } from './alert-records.ts';
import { applyAlertRecord } from './apply-alerts.ts';
import { applyOperation } from './apply-operations.ts';
import { applyToUsers, forgetGrants } from './apply-users.ts';
import { applyFeedRecord, isFeedRecord } from './feed-records.ts';
import type { FillMark } from './record-fields.ts';
import { gatedKind } from './known-kinds.ts';
import { isOperationRecord } from './operation-records.ts';
import {
  SEGMENT_FORMAT_2_LEVEL,
  type ChildRun,
  type PutSchema,
  type RecordInDb,
  type SdbRecord,
} from './records.ts';
import { MNODE_VGID } from './replication.ts';
import type { SdbState } from './state.ts';
import {
  NO_MARKS,
  emptyDb,
  schemaOfTable,
  vgroupOf,
  type DbState,
  type SchemaState,
  type VgroupState,
} from './db-state.ts';

const encoder = new TextEncoder();

/** Changes `state` by one record. Buffers of the record are not kept. */
export function applyRecord(state: SdbState, record: SdbRecord): void {
  state.newestKind = Math.max(state.newestKind, gatedKind(record));
  switch (record.kind) {
    case 'cluster':
      state.clusterId = record.id;
      state.clusterCreated = record.created;
      return;
    case 'putUser':
    case 'dropUser':
    case 'setGrants':
    case 'setTokens':
    case 'setUserDialect':
      applyToUsers(state, record);
      return;
    case 'putDnode':
      state.dnodes.set(record.dnode.id, record.dnode);
      state.addresses = undefined;
      state.nextDnodeId = Math.max(state.nextDnodeId, record.dnode.id + 1);
      return;
    case 'dropDnode':
      state.dnodes.delete(record.id);
      state.addresses = undefined;
      return;
    case 'putMnode':
      state.mnodes.set(record.mnode.dnodeId, record.mnode);
      if (record.mnode.life > 0) state.lastMnodeLife = record.mnode.life;
      return;
    case 'dropMnode':
      state.mnodes.delete(record.dnodeId);
      return;
    case 'putDb': {
      const db = state.dbs.get(record.name);
      if (db === undefined)
        state.dbs.set(record.name, emptyDb(record.name, record.created, record.options));
      else db.options = record.options;
      return;
    }
    case 'dropDb':
      for (const vgroup of state.dbs.get(record.name)?.vgroups ?? []) state.vgroups.drop(vgroup);
      state.dbs.delete(record.name);
      forgetGrants(state, record.name);
      return;
    case 'told':
      for (const db of state.dbs.values()) beginWithTables(db);
      return;
    case 'enableSegmentFormat2':
      state.featureLevel = Math.max(state.featureLevel, SEGMENT_FORMAT_2_LEVEL);
      return;
    case 'setLife':
      setLife(state, record.vgId, record.life);
      return;
    case 'skipIds': {
      const { ids } = record;
      state.skipped.push(ids);
      state.nextVgId = Math.max(state.nextVgId, ids.vgIds.to);
      state.nextDnodeId = Math.max(state.nextDnodeId, ids.dnodeIds.to);
      state.nextUid = Math.max(state.nextUid, ids.nextUid);
      // Vnodes may have changes of the lost master under the numbers that come next.
      for (const { vgroups } of state.dbs.values())
        for (const { changes } of vgroups) changes.isNumbered = false;
      return;
    }
    default:
      if (isOperationRecord(record)) applyOperation(state, record, applyRecord);
      else if (isFeedRecord(record)) applyFeedRecord(state.dbs.get(record.db)!, record);
      else if (isAlertRecord(record)) applyAlertRecord(state, record);
      else applyInDb(state, record);
  }
}

function applyInDb(state: SdbState, record: RecordInDb): void {
  if (isOfReports(record)) {
    setMembers(state, record);
    return;
  }
  const db = state.dbs.get(record.db);
  assert(db !== undefined, `record ${record.kind} names a database that exists: ${record.db}`);
  switch (record.kind) {
    case 'addVgroup':
      addVgroup(state, db, record);
      state.nextVgId = Math.max(state.nextVgId, record.vgId + 1);
      return;
    case 'dropVgroup':
      dropVgroup(state, db, record.vgId);
      return;
    case 'owe':
    case 'setChanges':
    case 'trimChanges':
      applyToQueue(vgroupOf(db, record.vgId), record);
      return;
    case 'putSchema':
      putSchema(state, db, record);
      return;
    case 'dropStable':
      dropStable(db, record.uid);
      return;
    case 'putNormal': {
      const schema = db.schemaByUid.get(record.uid);
      assert(schema !== undefined && schema.tables === 0, 'a normal table follows its schema');
      const vgroup = vgroupOf(db, record.vgId);
      const { uid, vgId } = record;
      db.tables.add(encoder.encode(schema.name), {
        uid,
        vgId,
        schema: schema.ordinal,
        created: schema.created,
      });
      schema.tables++;
      vgroup.tables++;
      setFill(db, record.fill);
      return;
    }
    case 'putChildren':
      for (const run of record.runs) addChildren(state, db, run, record.created);
      setFill(db, record.fill);
      return;
    case 'dropTables':
      for (const { name } of record.tables) dropTable(db, name);
      return;
    case 'setStableKeep': {
      const stable = db.schemaByUid.get(record.uid);
      if (stable !== undefined) stable.keep = record.days;
      return;
    }
    case 'putStream':
      db.streams.set(record.stream.uid, record.stream);
      return;
    case 'setStreamDialect': {
      const stream = db.streams.get(record.uid);
      if (stream !== undefined) db.streams.set(record.uid, { ...stream, dialect: record.dialect });
      return;
    }
    case 'dropStream':
      db.streams.delete(record.uid);
      return;
  }
}

function applyToQueue(
  vgroup: VgroupState,
  record: Extract<SdbRecord, { readonly kind: 'owe' | 'setChanges' | 'trimChanges' }>,
): void {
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
  } else {
    vgroup.changes.payloads.splice(0, record.trimmed - vgroup.changes.trimmed);
    vgroup.changes.trimmed = record.trimmed;
  }
}

function addVgroup(
  state: SdbState,
  db: DbState,
  { vgId, replicas }: Extract<SdbRecord, { readonly kind: 'addVgroup' }>,
): void {
  const vgroup: VgroupState = {
    vgId,
    replicas,
    membersVersion: 0,
    move: undefined,
    lastLife: 0,
    hasBegun: false,
    changes: { isNumbered: false, trimmed: 0, payloads: [] },
    owed: [],
    tables: 0,
    marks: NO_MARKS,
  };
  db.vgroups.push(vgroup);
  state.vgroups.add(db, vgroup);
}

/** Release 0.1.0 made checkpoints only of tables that their vnodes had: those vgroups have begun. */
export function beginWithTables(db: DbState): void {
  for (const vgroup of db.vgroups)
    if (!vgroup.changes.isNumbered && vgroup.tables > 0 && vgroup.owed.length === 0)
      vgroup.hasBegun = true;
}

type RecordOfReports = Extract<
  SdbRecord,
  { readonly kind: 'setReplicas' | 'setMove' | 'beginVgroup' }
>;

function isOfReports(record: SdbRecord): record is RecordOfReports {
  return ['setReplicas', 'setMove', 'beginVgroup'].includes(record.kind);
}

/**
 * These records come from what dnodes say and not from statements: the vgroup may have been dropped meanwhile, and an
 * older entry of its log does not replace a newer one.
 */
function setMembers(state: SdbState, record: RecordOfReports): void {
  const vgroup = state.vgroups.find(record.vgId)?.vgroup;
  if (vgroup === undefined) return;
  if (record.kind === 'beginVgroup') {
    vgroup.hasBegun = true;
    return;
  }
  if (record.kind === 'setMove') {
    state.vgroups.change(vgroup, () => (vgroup.move = record.move));
    if (record.move !== undefined && record.move.life > 0) vgroup.lastLife = record.move.life;
    return;
  }
  if (record.membersVersion < vgroup.membersVersion) return;
  state.vgroups.change(vgroup, () => (vgroup.replicas = record.replicas));
  vgroup.membersVersion = record.membersVersion;
  vgroup.hasBegun = true;
}

function setLife(state: SdbState, vgId: number, life: number): void {
  if (vgId === MNODE_VGID) state.lastMnodeLife = life;
  const place = state.vgroups.find(vgId);
  if (place !== undefined) place.vgroup.lastLife = life;
}

function setFill(db: DbState, fill: FillMark): void {
  db.room = fill.room;
  db.current = fill.current;
}

function putSchema(state: SdbState, db: DbState, record: PutSchema): void {
  const existing = db.schemaByUid.get(record.uid);
  if (existing !== undefined) {
    existing.schema = record.schema;
    existing.nextColId = record.nextColId;
    existing.nextTagId = record.nextTagId;
    return;
  }
  const ordinal = db.freeSchemas.pop() ?? db.schemas.length;
  const { uid, name, isStable, created, schema, nextColId, nextTagId } = record;
  const entry: SchemaState = {
    ordinal,
    uid,
    name,
    isStable,
    created,
    schema,
    nextColId,
    nextTagId,
    tables: 0,
    keep: undefined,
  };
  db.schemas[ordinal] = entry;
  db.schemaByUid.set(uid, entry);
  if (isStable) db.stables.set(name, entry);
  if (uid >= state.nextUid) state.nextUid = uid + 1;
}

function addChildren(state: SdbState, db: DbState, run: ChildRun, created: number): void {
  const vgroup = vgroupOf(db, run.vgId);
  visitNewTables(run.payload, (schemaUid, uid, name) => {
    const schema = db.schemaByUid.get(schemaUid);
    assert(schema !== undefined, 'a child table has its stable');
    db.tables.add(name, { uid, vgId: run.vgId, schema: schema.ordinal, created });
    schema.tables++;
    vgroup.tables++;
    if (uid >= state.nextUid) state.nextUid = uid + 1;
  });
}

function dropTable(db: DbState, name: string): void {
  const bytes = encoder.encode(name);
  const ordinal = db.tables.find(bytes);
  if (ordinal < 0) return;
  const schema = schemaOfTable(db, ordinal);
  schema.tables--;
  vgroupOf(db, db.tables.vgId(ordinal)).tables--;
  db.tables.remove(bytes);
  if (!schema.isStable) forgetSchema(db, schema);
}

function dropVgroup(state: SdbState, db: DbState, vgId: number): void {
  const index = db.vgroups.findIndex((vgroup) => vgroup.vgId === vgId);
  if (index < 0) return;
  if (db.vgroups[index]!.tables > 0) dropTablesOf(db, vgId);
  state.vgroups.drop(db.vgroups[index]!);
  db.vgroups.splice(index, 1);
  if (db.current > index) db.current--;
  if (db.current >= db.vgroups.length) db.current = 0;
}

function dropTablesOf(db: DbState, vgId: number): void {
  db.tables.removeWhere((ordinal) => {
    if (db.tables.vgId(ordinal) !== vgId) return false;
    const schema = schemaOfTable(db, ordinal);
    schema.tables--;
    if (!schema.isStable) forgetSchema(db, schema);
    return true;
  });
}

function dropStable(db: DbState, uid: number): void {
  const stable = db.schemaByUid.get(uid);
  if (stable === undefined) return;
  if (stable.tables > 0) {
    const vgroups = new Map(db.vgroups.map((vgroup) => [vgroup.vgId, vgroup]));
    db.tables.removeWhere((ordinal) => {
      if (db.tables.schema(ordinal) !== stable.ordinal) return false;
      vgroups.get(db.tables.vgId(ordinal))!.tables--;
      return true;
    });
  }
  db.stables.delete(stable.name);
  forgetSchema(db, stable);
}

function forgetSchema(db: DbState, schema: SchemaState): void {
  db.schemas[schema.ordinal] = undefined;
  db.freeSchemas.push(schema.ordinal);
  db.schemaByUid.delete(schema.uid);
  db.streams.delete(schema.uid);
}
