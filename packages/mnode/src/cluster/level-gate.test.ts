import { silentLogger } from '@tdnode/common';
import { BUILD_LEVEL, NO_STREAM_OWNER, type SdbRecord } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { applyRecord } from '../sdb/apply.ts';
import type { DbState } from '../sdb/db-state.ts';
import { emptyFeed } from '../sdb/feed-state.ts';
import type { Sdb } from '../sdb/sdb.ts';
import { emptyState } from '../sdb/state.ts';
import { LevelGate } from './level-gate.ts';
import { Liveness } from './liveness.ts';
import { defaultParameters } from './parameters.ts';

test('a record that is applied but never committed is not announced, and is proposed again', async () => {
  const proposals: { resolve: () => void; reject: (error: Error) => void }[] = [];
  const sdb = {
    state: emptyState(),
    propose: (records: readonly SdbRecord[]) => {
      for (const record of records) applyRecord(sdb.state, record);
      return new Promise<void>((resolve, reject) => proposals.push({ resolve, reject }));
    },
  };
  const liveness = new Liveness({ cluster: defaultParameters, version: '2.1.2.0' });
  const gate = new LevelGate(
    { sdb: sdb as unknown as Sdb, logger: silentLogger },
    { liveness, isAwaitingReports: false },
  );
  const lost = [gate.committedLevel(), gate.committedLevel()];
  proposals[0]!.reject(new Error('leadership lost'));
  expect(await Promise.all(lost)).toEqual([35, 35]);
  sdb.state = emptyState();
  const kept = [gate.committedLevel(), gate.committedLevel()];
  proposals[1]!.resolve();
  expect(await Promise.all(kept)).toEqual([BUILD_LEVEL, BUILD_LEVEL]);
  expect(await gate.committedLevel()).toBe(BUILD_LEVEL);
  expect(proposals).toHaveLength(2);
});

test('leaving the level of 0.2.0 gives root the continuous queries of dropped users', async () => {
  const state = emptyState();
  const propose = async (records: readonly SdbRecord[]) => {
    for (const record of records) applyRecord(state, record);
  };
  const login = { salt: new Uint8Array(0), hash: new Uint8Array(0), created: 0 };
  await propose([{ kind: 'putUser', user: { name: 'ann', privilege: 'writable', ...login } }]);
  const stream = { db: '', timezone: 'UTC', created: 0, sql: 'select 1', dialect: 3 };
  const streams = new Map(
    ['ann', 'dropped', NO_STREAM_OWNER].map((user, uid) => [uid, { ...stream, uid, user }]),
  );
  const schemaByUid = new Map([...streams.keys()].map((uid) => [uid, { name: `r${uid}` }]));
  const db = {
    name: 'd',
    streams,
    schemaByUid,
    feed: emptyFeed(),
    alerts: new Map(),
    transfers: new Map(),
    views: new Map(),
  };
  state.dbs.set('d', db as unknown as DbState);
  const liveness = new Liveness({ cluster: defaultParameters, version: '2.1.2.0' });
  const sdb = { state, propose } as unknown as Sdb;
  await new LevelGate(
    { sdb, logger: silentLogger },
    { liveness, isAwaitingReports: false },
  ).committedLevel();
  expect([...streams.values()]).toEqual(
    ['ann', 'root', NO_STREAM_OWNER].map((user, uid) => ({ ...stream, uid, user })),
  );
});

test('during an upgrade, a report checks no dnode after the first old one', async () => {
  const state = emptyState();
  applyRecord(state, { kind: 'setFeatureLevel', level: 35 });
  const dnodes = new Map([1, 2, 3, 4].map((id) => [id, { id, hasJoined: true }]));
  const checked: number[] = [];
  const of = (id: number) => {
    checked.push(id);
    return { isOnline: true, hasReported: true, featureLevel: id === 1 ? BUILD_LEVEL : 35 };
  };
  const gate = new LevelGate(
    { sdb: { state: { ...state, dnodes } } as unknown as Sdb, logger: silentLogger },
    { liveness: { of } as unknown as Liveness, isAwaitingReports: false },
  );
  expect(await gate.committedLevel()).toBe(35);
  expect(checked).toEqual([1, 2]);
});
