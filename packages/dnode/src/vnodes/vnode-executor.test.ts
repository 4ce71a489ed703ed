/** Reports and metrics of a vnode whose engine hangs. */
import { silentLogger } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import type { EngineClient } from '@tdnode/vnode';
import { expect, test } from 'vitest';
import { VnodeExecutor } from './vnode-executor.ts';

test('a hung vnode is neither lost nor in sync, lags, and is asked only once', async () => {
  const replication = { role: 'slave', replicaId: 3, lastVersion: 9, commit: 7 };
  let engine = Promise.resolve();
  let requests = 0;
  const statsOf = async (): Promise<object> => {
    requests++;
    await engine;
    return new Map([[2, { version: 7, replication }]]);
  };
  const engines = {
    opened: [{ vgId: 2, db: 'd' }],
    size: 1,
    engineOf: () => 0,
    statsOf,
  } as unknown as EngineClient;
  const clock = new ManualClock();
  const disk = { isDown: false };
  const executor = new VnodeExecutor(engines, { logger: silentLogger, clock, disks: [disk] });
  const [sound] = await executor.reports();
  expect(await executor.stats(), 'appended, but not synced').toMatchObject([{ lagVersions: 2 }]);

  let resume = (): void => {};
  engine = new Promise((resolve) => (resume = resolve));
  expect(await executor.reports(), 'merely busy').toEqual([sound]);
  clock.advance(5000);
  expect(await executor.reports()).toEqual([{ ...sound, role: 'unsynced', isSilent: true }]);
  disk.isDown = true;
  executor.noteLeaderVersions([{ vgId: 2, version: 100 }]);
  expect(await executor.stats()).toMatchObject([
    { role: 'offline', isResponding: false, isQuarantined: false, lagVersions: 93 },
  ]);
  expect(requests).toBe(3);

  resume();
  await new Promise((resolve) => setImmediate(resolve));
  expect(await executor.reports()).toEqual([sound]);
});
