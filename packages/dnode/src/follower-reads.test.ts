import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { FollowerReads } from './follower-reads.ts';

const VG = 5;
const REPLICAS = [1, 2, 3];

/** `versions` are the leader's successive responses. */
function readsOf(
  versions: (number | undefined)[],
  { isOn = true, silent = 0, clock = new ManualClock(0) } = {},
): { readonly reads: FollowerReads; readonly settled: () => Promise<void> } {
  const reads = new FollowerReads({
    isOn,
    clock,
    mayBeReachable: (id) => id !== silent,
    askVersion: async () => versions.shift(),
  });
  return { reads, settled: () => new Promise((resolve) => setImmediate(resolve)) };
}

test('reads go to the leader until its version is known, then round-robin', async () => {
  const { reads, settled } = readsOf([7]);
  expect(reads.next(VG, REPLICAS)).toBeUndefined();
  await settled();
  const turns = [0, 1, 2, 3].map(() => reads.next(VG, REPLICAS));
  expect(turns.map((one) => one?.dnodeId)).toEqual([1, 2, 3, 1]);
  expect(new Set(turns.map((one) => one?.atLeast))).toEqual(new Set([7]));
});

test('reads require every acknowledged write, including one acknowledged while the version was being fetched', async () => {
  const { reads, settled } = readsOf([7]);
  reads.next(VG, REPLICAS);
  reads.recordWrite(VG, 9);
  await settled();
  expect(reads.next(VG, REPLICAS)?.atLeast).toBe(9);
  reads.recordWrite(VG, 8);
  expect(reads.next(VG, REPLICAS)?.atLeast).toBe(9);
  reads.recordWrite(VG, 10);
  expect(reads.next(VG, REPLICAS)?.atLeast).toBe(10);
});

test('a forgotten version is fetched again, even if a fetch was in flight', async () => {
  const { reads, settled } = readsOf([7, 12]);
  reads.next(VG, REPLICAS);
  reads.forget();
  await settled();
  expect(reads.next(VG, REPLICAS)).toBeUndefined();
  await settled();
  expect(reads.next(VG, REPLICAS)?.atLeast).toBe(12);
  reads.forget(VG);
  expect(reads.next(VG, REPLICAS)).toBeUndefined();
});

test('followers are not used while the leader has not reported its version', async () => {
  const { reads, settled } = readsOf([undefined, 3]);
  expect(reads.next(VG, REPLICAS)).toBeUndefined();
  await settled();
  expect(reads.next(VG, REPLICAS)).toBeUndefined();
  await settled();
  expect(reads.next(VG, REPLICAS)?.atLeast).toBe(3);
});

test('lagging and unreachable replicas are skipped temporarily', async () => {
  const clock = new ManualClock(0);
  const { reads, settled } = readsOf([7], { silent: 3, clock });
  reads.next(VG, REPLICAS);
  await settled();
  reads.skipReplica(VG, 2);
  const asked = (): Set<number | undefined> =>
    new Set([0, 1, 2, 3].map(() => reads.next(VG, REPLICAS)?.dnodeId));
  expect(asked()).toEqual(new Set([1]));
  clock.advance(3_001);
  expect(asked()).toEqual(new Set([1, 2]));
});

test('reads go to the leader with one replica or with slaveQuery 0', async () => {
  const alone = readsOf([7]);
  alone.reads.next(VG, [1]);
  await alone.settled();
  expect(alone.reads.next(VG, [1])).toBeUndefined();
  const off = readsOf([7], { isOn: false });
  off.reads.next(VG, REPLICAS);
  await off.settled();
  expect(off.reads.next(VG, REPLICAS)).toBeUndefined();
});
