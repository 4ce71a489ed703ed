/** The watchdog's verdicts on a simulated disk. */
import { setImmediate } from 'node:timers/promises';
import { DiskHealth } from '@tdnode/common';
import { expect, test } from 'vitest';
import { DiskWatchdog, WATCHDOG_TICK_MS } from './disk-watchdog.ts';

function watched() {
  const disk = DiskHealth.create('/data', 2);
  /** How long a probe takes, and its error code. */
  const device = { probeMs: 0, code: '' };
  const changes: string[] = [];
  let nowMs = 0;
  let running: { beganMs: number; end: () => void } | undefined;
  const probe = async () => {
    await new Promise<void>((end) => (running = { beganMs: nowMs, end }));
    if (device.code !== '') throw Object.assign(new Error(device.code), { code: device.code });
  };
  const onChange = (state: string) => changes.push(state);
  const watchdog = new DiskWatchdog({ disk, probe, stallMs: 5000, onChange });
  const pass = async (ms: number, onTick = () => {}) => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += WATCHDOG_TICK_MS) {
      onTick();
      watchdog.tick();
      if (running !== undefined && nowMs - running.beganMs >= device.probeMs) running.end();
      await setImmediate();
    }
  };
  return { disk, device, changes, pass };
}

test.each([
  ['EIO', ['failed', 'ok']],
  ['EROFS', ['failed', 'ok']],
  ['ENOENT', ['failed', 'ok']],
  ['ENOSPC', ['full', 'ok']],
  ['EDQUOT', ['full', 'ok']],
  ['EMFILE', []],
])('%s for a while gives the states %j', async (code, states) => {
  const { device, changes, pass } = watched();
  device.code = code;
  await pass(10_000);
  device.code = '';
  await pass(1500);
  expect(changes).toEqual(states);
});

test('a hung disk is stalled after the limit, and returns', async () => {
  const { disk, device, changes, pass } = watched();
  device.probeMs = Infinity;
  await pass(5000);
  expect(changes).toEqual([]);
  await pass(500);
  expect(disk.describe()).toBe(
    'the disk of dataDir /data has stalled (no sync completed within 5 s)',
  );
  device.probeMs = 0;
  await pass(2000);
  expect(disk.status()).toMatchObject({ state: 'ok', reason: '', stuckMs: 0 });
});

test('a slow disk stays in service, and one at the limit leaves it once', async () => {
  const { disk, device, changes, pass } = watched();
  device.probeMs = 4000;
  await pass(60_000);
  device.probeMs = 30_000; // behind a long queue of syncs
  await pass(60_000, () => disk.countSync(1));
  expect(changes).toEqual([]);
  for (const probeMs of [6000, 4000, 6000, 4000]) {
    device.probeMs = probeMs;
    await pass(30_000);
  }
  expect(changes).toEqual(['stalled']);
});

test('a thread is stuck while it stays in one call, although probes succeed', async () => {
  const { disk, pass } = watched();
  let call = 0;
  await pass(10_000, () => disk.markCall(1, ++call));
  expect(disk.status().stuckMs).toBe(0);
  await pass(10_000);
  expect(disk.status().stuckMs).toBe(10_000);
});
