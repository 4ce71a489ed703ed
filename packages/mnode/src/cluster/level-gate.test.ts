import { silentLogger } from '@tdnode/common';
import { BUILD_LEVEL, type SdbRecord } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { applyRecord } from '../sdb/apply.ts';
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
  const liveness = new Liveness({ parameters: defaultParameters, version: '2.1.2.0' });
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
