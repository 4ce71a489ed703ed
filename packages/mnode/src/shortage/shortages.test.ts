/** A dnode with two disks. The first has WAL from the time 100, and the dropped vnode 3. */
import type { StatusReport } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import type { Liveness } from '../cluster/liveness.ts';
import type { SdbState } from '../sdb/state.ts';
import { FOLLOW_MS } from './horizon.ts';
import { Shortages } from './shortages.ts';

const WAL_BYTES = 10;
const holdings = [{ kind: 'retainedWal', key: 100, bytes: WAL_BYTES }];
const VNODE = { vgId: 2, space: { disk: 0, dropped: 0, moved: 0, expired: 0, holdings } };
const STATE = {
  dbs: new Map(),
  dropped: new Map(),
  vgroups: { find: () => ({ db: { undoables: new Map() } }) },
} as SdbState;

function open() {
  let now = 0;
  const status = { disks: [] as unknown[], vnodes: new Map([[VNODE.vgId, VNODE]]) };
  const shortages = new Shortages({ isOnline: () => true, of: () => status } as Liveness);
  const report = (shortfalls: number[], afterMs = 1000) => {
    now += afterMs;
    status.disks = shortfalls.map((shortfall, i) => ({
      folder: `/${i}`,
      account: { shortfall, use: { expired: 0 }, closed: [{ vgId: 3 + i, bytes: 0 }] },
    }));
    return shortages.onReport(STATE, 1, { ...status, vnodes: [VNODE] } as StatusReport, now);
  };
  const confirm = (shortfalls: number[]) => {
    report(shortfalls);
    return report(shortfalls);
  };
  return { shortages, report, confirm, clock: { monotonic: () => now } };
}

test('vnodes follow the purges, also if those have ended the shortage', async () => {
  const { shortages, report, confirm, clock } = open();
  expect(confirm([WAL_BYTES, 0])).toEqual([]);
  await shortages.purging(clock, async (decided) => {
    expect(report([0, 0])).toEqual([]);
    expect(decided.ofVnode(1, 2)).toBe(100);
  });
  expect(report([0, 0])).toEqual([{ disk: 0, time: 100 }]);
  expect(report([0, 0], FOLLOW_MS)).toEqual([]);
});

test('an infinite horizon ends with its shortage', async () => {
  const { shortages, report, confirm, clock } = open();
  confirm([WAL_BYTES + 1, 0]);
  await shortages.purging(clock, async () => {});
  expect(report([WAL_BYTES + 1, 0])).toEqual([{ disk: 0, time: Infinity }]);
  expect(report([0, 0])).toEqual([]);
  expect(confirm([WAL_BYTES + 1, 0])).toEqual([]);
});

test.each([
  ['still open on the short disk', 2, [1, 0], 100],
  ['still open on another disk', 2, [0, 1], -Infinity],
  ['on the short disk', 3, [1, 0], 100],
  ['on another disk', 4, [1, 0], -Infinity],
  ['unlisted, and one disk has room', 9, [1, 0], -Infinity],
  ['unlisted, and both disks are short', 9, [1, 1], 100],
])('the horizon of a dropped vnode that is %s', (_, vgId, shortfalls, time) => {
  const { shortages, confirm } = open();
  confirm(shortfalls);
  expect(shortages.ofClosed(1, vgId)).toBe(time);
});
