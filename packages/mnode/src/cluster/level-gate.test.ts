import { silentLogger } from '@tdnode/common';
import { BUILD_LEVEL, OLDEST_LEVEL, type SdbRecord } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { applyRecord } from '../sdb/apply.ts';
import { emptyState } from '../sdb/state.ts';
import { LevelGate } from './level-gate.ts';

function stateAt(level: number) {
  const state = emptyState();
  applyRecord(state, { kind: 'setFeatureLevel', level });
  return state;
}

/** A gate whose proposals are applied at once, and committed by the test. `levels` are those that the dnodes report; 0 is offline. */
function open(level: number, levels: number[] = []) {
  const proposals: PromiseWithResolvers<void>[] = [];
  const checked: number[] = [];
  const sdb = {
    state: stateAt(level),
    propose(records: readonly SdbRecord[]) {
      for (const record of records) applyRecord(sdb.state, record);
      proposals.push(Promise.withResolvers());
      return proposals.at(-1)!.promise;
    },
  };
  for (const id of levels.keys()) sdb.state.dnodes.set(id, { id, hasJoined: true } as never);
  const of = (id: number) => {
    checked.push(id);
    return { isOnline: levels[id] !== 0, hasReported: true, featureLevel: levels[id] };
  };
  const reports = {
    liveness: { of },
    isAwaitingReports: false,
    settings: { missingRecords: () => [] },
  };
  const gate = new LevelGate({ sdb, logger: silentLogger } as never, reports as never);
  return { gate, sdb, proposals, checked };
}

test('a record that is applied but never committed is not announced, and is proposed again', async () => {
  const { gate, sdb, proposals } = open(OLDEST_LEVEL);
  const lost = [gate.committedLevel(), gate.committedLevel()];
  proposals[0]!.reject(new Error('leadership lost'));
  expect(await Promise.all(lost)).toEqual([OLDEST_LEVEL, OLDEST_LEVEL]);
  sdb.state = stateAt(OLDEST_LEVEL);
  const kept = [gate.committedLevel(), gate.committedLevel()];
  proposals[1]!.resolve();
  expect(await Promise.all(kept)).toEqual([BUILD_LEVEL, BUILD_LEVEL]);
  expect(await gate.committedLevel()).toBe(BUILD_LEVEL);
  expect(proposals).toHaveLength(2);
});

test('older state gets the oldest level at once, whoever is offline, and counts only when committed', async () => {
  const { gate, sdb, proposals } = open(35, [BUILD_LEVEL, 0]);
  const lost = gate.migrated();
  expect([sdb.state.featureLevel, gate.isMigrated]).toEqual([OLDEST_LEVEL, false]);
  proposals[0]!.reject(new Error('the disk is full'));
  await expect(lost).rejects.toThrow('the disk is full');
  expect(gate.isMigrated).toBe(false);

  sdb.state.featureLevel = 35;
  const kept = Promise.all([gate.migrated(), gate.migrated()]);
  proposals[1]!.resolve();
  await kept;
  expect([gate.isMigrated, await gate.committedLevel()]).toEqual([true, OLDEST_LEVEL]);
  expect(proposals).toHaveLength(2);
});

test('during an upgrade, a report checks no dnode after the first old one', async () => {
  const { gate, checked } = open(OLDEST_LEVEL, [BUILD_LEVEL, OLDEST_LEVEL, OLDEST_LEVEL]);
  expect(await gate.committedLevel()).toBe(OLDEST_LEVEL);
  expect(checked).toEqual([0, 1]);
});
