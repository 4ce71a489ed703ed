/** An mnode state in which every list has `n` entries, and the parts from which its records are made. */
import { SqlType } from '@tdnode/common';
import {
  BUILD_LEVEL,
  NOT_DROPPED,
  WHOLE_SOURCE,
  encodeChanges,
  inflowKeyOf,
} from '@tdnode/contracts';
import { defaultMnodeConfig } from '../src/config.ts';
import { applyRecord } from '../src/sdb/apply.ts';
import { CARRIER } from '../src/sdb/carrier-records.ts';
import { NO_MARKS } from '../src/sdb/db-state.ts';
import { emptyState } from '../src/sdb/state.ts';
import { encodeTableRows } from '../src/sdb/table-rows.ts';

export const db = 'd';
export const created = 1_600_000_000_000;
export const fill = { room: 1000, current: 0 };
/** The first uid of each sort of object. The supertable `s0` has all child tables. */
export const Uid = {
  supertable: 1,
  child: 10_000,
  dropped: 20_000,
  stream: 30_000,
  other: 40_000,
  new: 50_000,
};
/** The ids of the dropped databases. The second has an open carrier. */
export const [DROPPED_DB, CARRIED_DB] = [7, 8];
/** The name of its carrier, whose first supertable is dropped. */
export const SUPERTABLE_DROPPED = CARRIER + CARRIED_DB;

export const each = (n, make) => Array.from({ length: n }, (_, i) => make(i));
/** The tables are spread over a tenth as many vgroups. */
export const vgIdOf = (n, i) => 2 + (i % (n / 10));

const stored = { user: 'root', sessionDb: db, timezone: 'UTC', dialect: 3, created, sql: 'select' };
const tag = { name: 'g', type: SqlType.INT, bytes: 4, colId: 1 };
const columns = [{ name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 }];
const schema = { version: 1, columns, tags: [tag] };
const noBytes = new Uint8Array(0);

/** One function for each sort of object. It makes the one with the number `i`. */
export const sample = {
  database: (name) => ({ name, created, options: defaultMnodeConfig.dbDefaults }),
  schema: (uid, name, isStable = true) => {
    return { db, uid, name, isStable, created, nextColId: 2, nextTagId: 2, schema };
  },
  dnode: (i) => {
    return {
      id: i + 1,
      endPoint: `h${i}:6030`,
      created,
      role: 0,
      isDropping: false,
      hasJoined: true,
    };
  },
  user: (i) => ({ name: `u${i}`, privilege: 'readable', salt: noBytes, hash: noBytes, created }),
  grant: (i) => ({ db: i === 0 ? db : `other${i}`, read: true, write: false }),
  tableGrant: (i) => {
    const object = { db: i % 2 === 0 ? db : 'e', table: `t${i}`, created };
    return { ...object, condition: '', tagIds: [], read: true, write: false };
  },
  token: (i) => ({ name: `k${i}`, hash: new Uint8Array(32), isEnabled: true, created, expires: 0 }),
  job: (i) => {
    const outcome = { attempts: 1, state: 'done', code: 0, message: '' };
    return { id: i, statement: 'backup', user: 'root', db, timezone: 'UTC', ...outcome };
  },
  stream: (i) => ({
    uid: Uid.stream + i,
    user: 'root',
    db,
    timezone: 'UTC',
    created,
    sql: 'select',
  }),
  /** A delete from one table, which can be undone. */
  loss: (i) => {
    const uids = { from: Uid.child + i, to: Uid.child + i };
    return { table: `t${i}`, from: 0, to: 5, at: i, dropId: NOT_DROPPED, undoId: i + 1, uids };
  },
  /** A delete of one period from all tables. */
  wholeLoss: (i) => {
    return {
      table: WHOLE_SOURCE,
      from: 2 * i,
      to: 2 * i + 1,
      at: i,
      dropId: NOT_DROPPED,
      undoId: i + 1,
    };
  },
  move: (i) => {
    const uids = { from: Uid.child + i, to: Uid.child + i };
    const tags = [{ colId: 1, value: i }];
    return { table: WHOLE_SOURCE, from: 0, to: 5, at: i, dropId: NOT_DROPPED, uids, tags };
  },
  undoable: (i) => {
    const effect = { kind: 'rows', verb: 'delete', rows: 1, isInEachVgroup: true };
    const table = { uid: Uid.child, name: 't0' };
    return {
      id: Uid.other + i,
      madeAt: created,
      table,
      schemaUid: 1,
      user: 'root',
      sql: '',
      vgIds: [2],
      effect,
    };
  },
  topic: (i) => ({ ...stored, name: `topic${i}`, uid: i, sourceUid: 0 }),
  offsets: (n) => each(n / 10, (i) => [vgIdOf(n, i), 5]),
  inflowKey: (i) => inflowKeyOf({ id: i, pipe: 'p', prefix: '' }),
  inflow: () => ({ run: 1, savedAt: created, origins: [], progress: noBytes }),
  removal: (i) => {
    const what = { part: { kind: 'tables' }, schemaName: 's0', schema, tables: ['t0'] };
    return { id: `r${i}`, version: i, pipe: 1, ...what, copiedFrom: 0, notBefore: 0 };
  },
  copy: (i) => ({
    uid: Uid.child + i,
    schemaUid: 1,
    sourceId: i + 1,
    sourceName: `t${i}`,
    isDropped: false,
  }),
  alert: (i) => ({ ...stored, name: `a${i}`, uid: i, intervalMs: 1, forMs: 0, targets: [] }),
  origin: () => ({ name: 'a0', uid: 0, targets: [], annotations: '{}' }),
  series: (i) => ({ labels: `{"i":${i}}`, values: '{}', activeSince: created, firedAt: undefined }),
  message: () => ({ name: 'a0', annotations: '{}', events: [] }),
  transfer: (i) => ({
    ...stored,
    kind: 'pipe',
    name: `p${i}`,
    uid: Uid.other + i,
    isPaused: false,
  }),
  view: (i) => ({ ...stored, name: `v${i}` }),
  payload: () => encodeChanges([]),
  /** `count` new child tables of `s0`, which are called `prefix` and a number. */
  children: (count, firstUid, prefix, vgIdAt) =>
    each(count, (i) => {
      const tables = [{ uid: firstUid + i, name: prefix + i, tags: [i] }];
      const layout = { schemaVersion: 1, tagIds: [1] };
      const payload = encodeChanges([{ kind: 'createTables', schemaUid: 1, layout, tables }]);
      return { vgId: vgIdAt(i), payload };
    }),
  rows: (n) =>
    encodeTableRows((add) => {
      for (let i = 0; i < n; i++)
        add({
          name: Buffer.from(`new${i}`),
          uid: Uid.new + i,
          vgId: vgIdOf(n, i),
          schemaUid: 1,
          created,
        });
    }),
};

/** The records of a database with `n` tables, whose vgroups have the ids from 2 + `shift` on. */
function tableRecords(n, name, shift) {
  const vgIdAt = (i) => vgIdOf(n, i) + shift;
  return [
    { kind: 'putDb', ...sample.database(name) },
    ...each(n / 10, (i) => ({ kind: 'addVgroup', db: name, vgId: vgIdAt(i), replicas: [1] })),
    ...each(n, (i) => ({
      kind: 'putSchema',
      ...sample.schema(Uid.supertable + i, `s${i}`),
      db: name,
    })),
    {
      kind: 'putChildren',
      db: name,
      created,
      fill,
      runs: sample.children(n, Uid.child, 't', vgIdAt),
    },
  ];
}

function clusterRecords(n) {
  return [
    { kind: 'setFeatureLevel', level: BUILD_LEVEL },
    ...each(n, (i) => [
      { kind: 'putDnode', dnode: sample.dnode(i) },
      { kind: 'putUser', user: sample.user(i) },
      { kind: 'setGrants', user: `u${i}`, grants: [sample.grant(0)] },
      { kind: 'putDroppedSource', transfer: sample.transfer(i) },
      { kind: 'queueAlertMessage', targets: ['pager'], message: sample.message() },
    ]).flat(),
    ...each(n / 10, (i) => ({ kind: 'putJob', job: sample.job(i) })),
    { kind: 'setGrants', user: 'u0', grants: each(n, sample.grant) },
    { kind: 'setTableGrants', user: 'u0', grants: each(n, sample.tableGrant) },
    { kind: 'setTokens', user: 'u0', tokens: each(n, sample.token) },
    {
      kind: 'changeAlertSeries',
      origin: sample.origin(),
      put: each(n, sample.series),
      removed: [],
    },
    ...tableRecords(n, 'gone', 1000),
    { kind: 'setGrants', user: 'u1', grants: [{ ...sample.grant(0), db: 'gone' }] },
    { kind: 'softDrop', db: 'gone', id: DROPPED_DB, name: '', droppedAt: created },
    ...tableRecords(n, 'carried', 2000),
    { kind: 'softDrop', db: 'carried', id: CARRIED_DB, name: '', droppedAt: created },
    { kind: 'openCarrier', id: CARRIED_DB },
    {
      kind: 'softDrop',
      db: SUPERTABLE_DROPPED,
      id: Uid.supertable,
      name: 's0',
      droppedAt: created,
    },
  ];
}

function databaseRecords(n) {
  const source = (losses) => ({ losses, moves: each(n, sample.move), recalculations: [] });
  const dropped = sample.children(n, Uid.dropped, 'dropped', (i) => vgIdOf(n, i));
  const hashes = Uint32Array.from(each(n, (i) => i + 1));
  const owners = each(n, (i) => ({ uid: Uid.child + i, child: `r${i}` }));
  const owner = { id: 0, prefix: '' };
  return [
    ...tableRecords(n, db, 0),
    { kind: 'putChildren', db, created, fill, runs: dropped },
    { kind: 'softDropChildren', db, names: each(n, (i) => `dropped${i}`), droppedAt: created },
    { kind: 'setTagValues', vgId: 2, isInherited: false, hashes, coversFrom: 0 },
    { kind: 'assignTagValues', vgId: 2, hashes },
    { kind: 'setChanges', db, vgId: 2, trimmed: 0, payloads: each(n, sample.payload) },
    { kind: 'setMarks', db, vgId: 3, marks: { ...NO_MARKS, parent: 2 } },
    { kind: 'putSchema', ...sample.schema(Uid.new - 1, 'plain', false) },
    { kind: 'stageTables', db, stage: 1, rows: sample.rows(n) },
    { kind: 'setCreator', db, user: 'u0', runs: [{ firstUid: Uid.child, count: n }] },
    ...each(n, (i) => [
      { kind: 'setComment', db, uid: Uid.child + i, comment: 'c' },
      { kind: 'setTtl', db, uid: Uid.child + i, days: 1, setAt: created },
      { kind: 'putStream', db, stream: sample.stream(i) },
      { kind: 'putUndoable', db, undoable: sample.undoable(i) },
      { kind: 'putTopic', db, topic: sample.topic(i) },
      { kind: 'putOffsets', db, topic: 'topic0', reader: `g${i}`, offsets: [], completeBefore: 0 },
      { kind: 'putInflow', db, key: sample.inflowKey(i), inflow: sample.inflow() },
      { kind: 'putRemoval', db, removal: sample.removal(i) },
      { kind: 'putAlert', db, rule: sample.alert(i) },
      { kind: 'putTransfer', db, transfer: sample.transfer(i) },
      { kind: 'putView', db, view: sample.view(i) },
    ]).flat(),
    { kind: 'setStreamSource', db, uid: Uid.stream, source: source(each(n, sample.loss)) },
    { kind: 'setStreamSource', db, uid: Uid.stream + 1, source: source(each(n, sample.wholeLoss)) },
    { kind: 'putResultOwners', db, uid: Uid.stream, owners },
    { kind: 'putCopies', db, owner, released: [], copies: each(n, sample.copy) },
  ];
}

/** Only the state is built anew for each test. */
const recordsByLength = new Map();

/** `n` must be a multiple of ten. At 1,000, the lists of losses, jobs and views have reached their limits. */
export function fullState(n) {
  const state = emptyState();
  if (!recordsByLength.has(n))
    recordsByLength.set(n, [...clusterRecords(n), ...databaseRecords(n)]);
  for (const record of recordsByLength.get(n)) applyRecord(state, record);
  return state;
}
