/** Which rows one order removes, and which rows reads hide until then. */
import { MS_PER_DAY as DAY } from '@tdnode/common';
import { optionsHash, type RemovalOrder } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { A, METERS, PLAIN, PUMP, PUMPS, SoleVnode } from '../../test/sole-vnode.ts';
import { VnodeScan } from '../vnode-scan.ts';

const ALL = [-25 * DAY, -15 * DAY, 0];

/** A database with `keep 30`, whose tables `A`, `PUMP` and `PLAIN` have flushed rows at these times. */
function withRows(times = ALL, services = {}): SoleVnode {
  const host = new SoleVnode({ keep: [30, 30, 30], days: 1 }, services);
  host.insert(...[A, PUMP, PLAIN].flatMap((uid) => times.map((at) => ({ uid, at, v: 1 }))));
  host.vnode.flush();
  return host;
}

function setKeep(host: SoleVnode, days: number): void {
  host.configure({ options: { ...host.vnode.options, keep: [days, days, days] } });
}

function order({ vnode, clock }: SoleVnode, changed: Partial<RemovalOrder> = {}): void {
  const { vgId, options, stableKeeps } = vnode.config;
  const hash = optionsHash(options, stableKeeps);
  const plain = { vgId, optionsHash: hash, nowMs: clock.now(), graceMs: 0, holds: [] };
  vnode.remover.order({ ...plain, ...changed });
}

function work({ vnode }: SoleVnode): void {
  vnode.tick();
  while (vnode.runSlice(-Infinity) === 'more');
}

function remove(host: SoleVnode, changed: Partial<RemovalOrder> = {}): void {
  order(host, changed);
  work(host);
}

const timesOf = (host: SoleVnode) => [A, PUMP, PLAIN].map((uid) => host.times(uid));

test.each([
  [METERS, A],
  [PLAIN, PLAIN],
])('the keep of schema %i removes up to the last expired ms, and only its own rows', (uid, own) => {
  const times = [-10.5 * DAY, -10 * DAY - 1, -10 * DAY];
  const host = withRows(times);
  host.configure({ stableKeeps: [{ uid, days: 10 }] });
  remove(host);
  host.inEveryState(() => {
    expect(timesOf(host)).toEqual(
      [A, PUMP, PLAIN].map((one) => (one === own ? [-10 * DAY] : times)),
    );
    const removedBefore = [uid, PUMPS].map((one) => host.vnode.retention.removedBefore(one));
    expect(removedBefore).toEqual([host.start - 10 * DAY, -Infinity]);
  });
});

test('a hold keeps the rows of its schema, and of no other in the same partitions', () => {
  const host = withRows();
  setKeep(host, 10);
  remove(host, { holds: [{ uid: METERS, from: host.start - 25 * DAY, offset: Infinity }] });
  host.inEveryState(() => expect(timesOf(host)).toEqual([ALL, [0], [0]]));
});

test('of several holds, the earliest counts', () => {
  const host = withRows();
  setKeep(host, 10);
  const holdOf = (days: number) => ({
    uid: METERS,
    from: host.start - days * DAY,
    offset: Infinity,
  });
  remove(host, { holds: [12, 20, 0].map(holdOf) });
  expect(host.times()).toEqual([-15 * DAY, 0]);
});

test("rows expire by the mnode's time if that is the earlier", () => {
  const host = withRows();
  setKeep(host, 10);
  remove(host, { nowMs: host.start - 10 * DAY });
  expect(host.times()).toEqual([-15 * DAY, 0]);
});

test('an order lapses after a minute', () => {
  const host = withRows();
  setKeep(host, 10);
  order(host);
  host.clock.advance(60_001);
  work(host);
  expect(host.times()).toEqual(ALL);
});

test('a hold that arrives during the survey of the files is obeyed', () => {
  const host = withRows();
  setKeep(host, 10);
  order(host);
  expect(host.vnode.remover.runSlice(-Infinity)).toBe(true);
  remove(host, { holds: [{ uid: METERS, from: 0, offset: Infinity }] });
  expect(timesOf(host)).toEqual([ALL, [0], [0]]);
});

test('a keep that is raised during the survey of the files loses no row', () => {
  const host = withRows();
  setKeep(host, 10);
  order(host);
  expect(host.vnode.remover.runSlice(-Infinity)).toBe(true);
  setKeep(host, 30);
  remove(host);
  expect(timesOf(host)).toEqual([ALL, ALL, ALL]);
});

test('rows that expire in the ordinary way stay for the grace period too', () => {
  const host = withRows();
  setKeep(host, 20);
  remove(host, { graceMs: 3 * DAY });
  for (let day = 1; day <= 9; day++) {
    host.clock.advance(DAY);
    remove(host, { graceMs: 3 * DAY });
    if (day === 8) expect([host.times(), host.rows().length]).toEqual([[-15 * DAY, 0], 1]);
  }
  expect(host.times()).toEqual([0]);
});

test('a full disk ends the grace period', () => {
  const host = withRows();
  setKeep(host, 10);
  remove(host, { graceMs: DAY });
  expect(host.times()).toEqual(ALL);
  host.vnode.replica.spaceRefusal = () => new Error('the disk is full');
  remove(host, { graceMs: DAY });
  expect(host.times()).toEqual([0]);
});

test('a replay of a removal spares the rows that were written after it', () => {
  const host = withRows();
  setKeep(host, 10);
  remove(host);
  setKeep(host, 30);
  host.insert({ at: -25 * DAY + 1, v: 1 });
  host.inEveryState(() => expect(host.times()).toEqual([-25 * DAY + 1, 0]));
});

test('scans and counts hide the expired rows of each schema', () => {
  const host = withRows([-10 * DAY - 1, -10 * DAY]);
  host.configure({
    stableKeeps: [
      { uid: METERS, days: 10 },
      { uid: PUMPS, days: 9 },
    ],
  });
  const scan = new VnodeScan(host.vnode);
  expect([A, PUMP, PLAIN].map((uid) => host.rows(uid, scan).length)).toEqual([1, 0, 2]);
  const countOf = (uid: number) => scan.countRows(scan.table(uid)!, -Infinity, Infinity);
  expect([PUMP, PLAIN].map(countOf)).toEqual([0, 2]);
  expect(timesOf(host).map(({ length }) => length)).toEqual([2, 2, 2]);
});

test('the cached last row is hidden once it has expired', () => {
  const host = new SoleVnode({ keep: [30, 30, 30], cacheLast: 1 });
  host.insert({ at: -30 * DAY, v: 1 });
  const newestTime = () => {
    const scan = new VnodeScan(host.vnode);
    const spec = { colIds: [], columns: [], skipsNulls: [], from: -Infinity, to: Infinity };
    return scan.latest(Uint32Array.of(scan.table(A)!.tid), spec)!.next().value?.times[0];
  };
  expect(newestTime()).toBe(host.start - 30 * DAY);
  host.clock.advance(1);
  expect(newestTime()).toBe(-Infinity);
});
