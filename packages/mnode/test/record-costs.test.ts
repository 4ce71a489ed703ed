/**
 * Every mnode applies every record on its main thread, and a leader that is busy for a second is
 * deposed. So each kind of record declares here how its work grows with the lists of the state.
 */
import { BUILD_LEVEL, NO_PIPE_NOTES } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { RECORD_KINDS, applyRecord } from '../src/sdb/apply.ts';
import { queueChanges } from '../src/sdb/change-queue.ts';
import { NO_MARKS } from '../src/sdb/db-state.ts';
import { invalidationsOf } from '../src/sdb/invalidations.ts';
import { workCounter } from './counted.ts';
import {
  CARRIED_DB,
  DROPPED_DB,
  SUPERTABLE_DROPPED,
  Uid,
  created,
  db,
  each,
  fill,
  fullState,
  sample,
  vgIdOf,
} from './full-state.ts';

/** The lengths of the lists. Work that is quadratic is 16 times as much for the second. */
const [SHORT, FULL] = [250, 1000];
/** The steps that a record may take with full lists, given those that it takes with short ones. */
const MAX_STEPS = {
  constant: (short) => short,
  linear: (short) => 4.5 * short,
  // Comparing all pairs would take over 500 steps for each entry.
  'linear with a full list': () => 100 * FULL,
};

const constant = (make) => ({ growth: 'constant', make });
/** For one or a few passes over a list of the state, or over the record's own. */
const linear = (make) => ({ growth: 'linear', make });
/** For a list whose limit takes further passes, which a short list is spared. */
const limited = (make) => ({ growth: 'linear with a full list', make });

const vgroup = { db, vgId: 2 };
const stream = { db, uid: Uid.stream };
const supertable = { db, uid: Uid.supertable };
const hashes = (n) => Uint32Array.from(each(n, (i) => 7 * i + 1));
const childUids = (n) => each(n, (i) => Uid.child + i);
const child = (n, i) => ({ name: `t${i}`, uid: Uid.child + i, vgId: vgIdOf(n, i) });
const drop = (name, id) => ({ db, id, name, droppedAt: created });
const nextDelete = (loss) => ({ ...loss, at: 5000, undoId: 5000 });
const final = (loss) => ({ ...loss, at: 5000, undoId: undefined });
const range = { from: 1, to: 2 };

/** By kind, its cases. Each makes the fields of a record for a state whose lists have `n` entries. */
const CASES = {
  cluster: [constant(() => ({ id: 'c', created }))],
  putSettings: [constant(() => ({ settings: { version: 1, values: [] } }))],
  setFeatureLevel: [constant(() => ({ level: BUILD_LEVEL }))],
  putDnode: [constant(() => ({ dnode: sample.dnode(0) }))],
  dropDnode: [constant(() => ({ id: 2 }))],
  markDnode: [constant(() => ({ id: 1, marks: { zone: 'a' } }))],
  putMnode: [constant(() => ({ mnode: { dnodeId: 1, created, life: 1 } }))],
  dropMnode: [constant(() => ({ dnodeId: 1 }))],
  told: [linear(() => ({}))],
  // A `BatchReader` removes it before the records are applied.
  batchPart: [],
  skipIds: [linear(() => ({ ids: { epoch: 1, vgIds: range, dnodeIds: range, nextUid: 1 } }))],
  reserveIds: [constant(() => ({ db: '', nextVgId: 9000, nextUid: 90_000 }))],

  putUser: [constant(() => ({ user: sample.user(0) }))],
  dropUser: [constant(() => ({ name: 'u0' }))],
  setGrants: [constant((n) => ({ user: 'u0', grants: each(n, sample.grant) }))],
  setTableGrants: [constant((n) => ({ user: 'u0', grants: each(n, sample.tableGrant) }))],
  setTokens: [constant((n) => ({ user: 'u0', tokens: each(n, sample.token) }))],
  setUserDialect: [constant(() => ({ user: 'u0', dialect: 3 }))],
  revokeDropped: [linear(() => ({ user: 'u1', revoked: { db: '', read: true, write: true } }))],

  putDb: [constant(() => sample.database(db))],
  markSpread: [constant(() => ({ db }))],
  setAutomaticReplica: [constant(() => ({ db, replica: 3 }))],
  setDbId: [constant(() => ({ db, id: 'x' }))],
  dropDb: [linear(() => ({ name: db, vgIds: [] }))],
  renameDb: [linear(() => ({ name: db, newName: 'renamed' }))],
  renameTable: [
    linear(() => ({ db, name: 't0', newName: 'renamed' })),
    linear(() => ({ db, name: 's0', newName: 'renamed' })),
  ],
  putSchema: [linear(() => sample.schema(Uid.supertable, 's0'))],
  dropStable: [linear(() => supertable)],
  putNormal: [linear((n) => ({ db, uid: Uid.new - 1, vgId: vgIdOf(n, n - 1), fill }))],
  putChildren: [
    constant(() => ({ db, created, fill, runs: sample.children(1, Uid.new, 'new', () => 2) })),
    linear((n) => ({
      db,
      created,
      fill,
      runs: sample.children(n, Uid.new, 'new', (i) => vgIdOf(n, i)),
    })),
  ],
  dropTables: [
    constant((n) => ({ db, tables: [child(n, n - 1)] })),
    linear((n) => ({ db, tables: each(n, (i) => child(n, i)) })),
  ],
  putTables: [linear((n) => ({ db, rows: sample.rows(n) }))],
  stageTables: [linear((n) => ({ db, stage: 2, rows: sample.rows(n) }))],
  publishTables: [linear(() => ({ db, stage: 1 }))],
  setStableKeep: [constant(() => ({ ...supertable, days: 1 }))],
  setTagIndexes: [constant(() => ({ ...supertable, indexes: [] }))],
  setSchemaLock: [constant(() => ({ ...supertable, isLocked: true }))],
  setCreator: [linear((n) => ({ db, user: 'u1', runs: [{ firstUid: Uid.child, count: n }] }))],
  setComment: [constant(() => ({ ...supertable, comment: 'c' }))],
  setTtl: [constant(() => ({ db, uid: Uid.child, days: 2, setAt: created }))],
  setTableExpiry: [constant(() => ({ db, isOn: true, setAt: created }))],
  setSizeCut: [constant(() => ({ db, cut: { keptFromMs: created, graceUntilMs: 0 } }))],
  setSealed: [linear((n) => ({ ...vgroup, uids: childUids(n) }))],

  addVgroup: [constant(() => ({ db, vgId: 9000, replicas: [1] }))],
  dropVgroup: [linear(() => vgroup)],
  hideVgroup: [constant(() => vgroup)],
  setReplicas: [constant(() => ({ ...vgroup, membersVersion: 1, replicas: [2] }))],
  setMove: [constant(() => ({ ...vgroup, move: { target: 2, source: 1, life: 1 } }))],
  beginVgroup: [constant(() => vgroup)],
  setLife: [constant(() => ({ vgId: 2, life: 1 }))],
  owe: [linear((n) => ({ ...vgroup, records: each(n, sample.payload) }))],
  setChanges: [linear((n) => ({ ...vgroup, trimmed: 0, payloads: each(n, sample.payload) }))],
  trimChanges: [linear(() => ({ ...vgroup, trimmed: 1 }))],
  queueChange: [constant(() => ({ ...vgroup, payload: sample.payload() }))],
  moveTables: [linear((n) => ({ db, from: 2, to: 3, uids: childUids(n) }))],
  setMarks: [constant(() => ({ ...vgroup, marks: NO_MARKS }))],
  setTagValues: [
    constant((n) => ({ vgId: 2, isInherited: false, hashes: hashes(n), coversFrom: 1 })),
  ],
  forgetTagValues: [constant(() => ({ vgId: 2 }))],
  assignTagValues: [linear((n) => ({ vgId: 2, hashes: hashes(n) }))],

  softDrop: [
    constant(() => drop('t0', Uid.child)),
    linear(() => drop('s0', Uid.supertable)),
    linear(() => drop('', 9)),
  ],
  softDropChildren: [linear((n) => ({ db, names: each(n, (i) => `t${i}`), droppedAt: created }))],
  stageUndrop: [linear(() => ({ db: SUPERTABLE_DROPPED, id: Uid.supertable, name: 'back' }))],
  undrop: [
    linear(() => ({ db, id: Uid.dropped, name: 'back' })),
    linear(() => ({ db: '', id: DROPPED_DB, name: 'back' })),
  ],
  purge: [
    constant(() => ({ db, ids: [Uid.dropped] })),
    linear((n) => ({ db, ids: each(n, (i) => Uid.dropped + i) })),
    constant(() => ({ db: '', ids: [DROPPED_DB] })),
  ],
  putDropped: [
    constant(() => ({ db, dropped: { id: 1, name: 'x', vgIds: [2], records: new Uint8Array(1) } })),
  ],
  openCarrier: [linear(() => ({ id: DROPPED_DB }))],
  closeCarrier: [linear(() => ({ id: CARRIED_DB }))],
  putUndoable: [constant((n) => ({ db, undoable: sample.undoable(n) }))],
  dropUndoables: [constant(() => ({ db, ids: [Uid.other] }))],
  putUnlisted: [
    constant(() => ({
      user: 'root',
      unlisted: { sql: 'drop table t', canUndrop: true, nextId: 1 },
    })),
  ],
  putJob: [linear((n) => ({ job: sample.job(n) }))],

  putStream: [constant((n) => ({ db, stream: sample.stream(n) }))],
  dropStream: [constant(() => stream)],
  setRollup: [constant(() => ({ ...stream, rollup: { sourceUid: 1 } }))],
  setStreamDialect: [constant(() => ({ ...stream, dialect: 3 }))],
  setStreamOptions: [constant(() => ({ ...stream, options: { name: 'q', fillsHistory: true } }))],
  setStreamSource: [
    constant((n) => ({ ...stream, source: { losses: each(n, sample.loss), recalculations: [] } })),
  ],
  addSourceLosses: [
    limited((n) => ({ ...stream, losses: [nextDelete(sample.loss(n))] })),
    limited((n) => ({ db, uid: Uid.stream + 1, losses: [nextDelete(sample.wholeLoss(n))] })),
    limited((n) => ({ ...stream, losses: each(n, (i) => nextDelete(sample.loss(i))) })),
    limited((n) => ({ ...stream, losses: each(n, (i) => final(sample.loss(n + i))) })),
    limited((n) => ({ ...stream, losses: each(n, (i) => nextDelete(sample.move(n + i))) })),
  ],
  addSourceMoves: [limited((n) => ({ ...stream, moves: each(n, (i) => sample.move(n + i)) }))],
  putResultOwners: [constant(() => ({ ...stream, owners: [{ uid: Uid.child, child: 'r' }] }))],

  putTopic: [constant((n) => ({ db, topic: sample.topic(n) }))],
  dropTopic: [constant(() => ({ db, name: 'topic0' }))],
  putOffsets: [
    linear((n) => ({
      db,
      topic: 'topic0',
      reader: 'g0',
      offsets: sample.offsets(n),
      completeBefore: 0,
    })),
  ],
  dropReader: [constant(() => ({ db, topic: 'topic0', reader: 'g0' }))],
  setFeedKeep: [constant(() => ({ db, keep: { ms: 1, bytes: 1 } }))],
  putInflow: [constant(() => ({ db, key: sample.inflowKey(0), inflow: sample.inflow() }))],
  dropInflow: [linear(() => ({ db, key: sample.inflowKey(0) }))],
  putRemoval: [constant((n) => ({ db, removal: sample.removal(n) }))],
  dropRemovals: [constant(() => ({ db, ids: ['r0'] }))],
  putPipeNotes: [constant(() => ({ db, uid: Uid.other, notes: NO_PIPE_NOTES }))],
  putCopies: [
    constant(() => ({
      db,
      owner: { id: 0, prefix: '' },
      released: [Uid.child],
      copies: [sample.copy(1)],
    })),
  ],

  putAlert: [constant((n) => ({ db, rule: sample.alert(n) }))],
  dropAlert: [constant(() => ({ db, name: 'a0' }))],
  changeAlertSeries: [
    constant(() => ({ origin: sample.origin(), put: [sample.series(0)], removed: ['{"i":1}'] })),
  ],
  queueAlertMessage: [constant(() => ({ targets: ['pager'], message: sample.message() }))],
  trimAlertMessages: [linear(() => ({ target: 'pager', count: 1 }))],

  putTransfer: [constant((n) => ({ db, transfer: sample.transfer(n) }))],
  dropTransfer: [constant(() => ({ db, uid: Uid.other }))],
  putDroppedSource: [constant((n) => ({ transfer: sample.transfer(n) }))],
  forgetDroppedSource: [constant(() => ({ uid: Uid.other }))],
  putView: [constant(() => ({ db, view: sample.view(0) }))],
  dropView: [constant(() => ({ db, name: 'v0' }))],
};

/** The steps that the leader takes for one record. */
function workOf(kind, make, n) {
  const counter = workCounter();
  const state = counter.watch(fullState(n));
  const record = counter.watch({ kind, ...make(n) });
  invalidationsOf(state, [record]);
  applyRecord(state, record);
  queueChanges(state, record);
  return counter.steps;
}

test('every kind of record has its cases', () => {
  expect(Object.keys(CASES).toSorted()).toEqual(RECORD_KINDS.toSorted());
});

const all = Object.entries(CASES).flatMap(([kind, cases]) =>
  cases.map((one, at) => ({ kind, number: at + 1, ...one })),
);

test.each(all)('the work of $kind is $growth (case $number)', ({ kind, growth, make }) => {
  const short = workOf(kind, make, SHORT);
  expect(short).toBeGreaterThan(0);
  expect(workOf(kind, make, FULL)).toBeLessThanOrEqual(MAX_STEPS[growth](short));
});
