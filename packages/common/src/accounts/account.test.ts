import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Account } from './account.ts';
import { newOwner } from './owner.ts';
import { PAGE_BYTES, ResourcePool } from './resource-pool.ts';

const MIB = 1024 * 1024;

function poolOf(mebibytes: number, user = Infinity) {
  const bytes = mebibytes * MIB;
  const pool = ResourcePool.of({ queries: bytes, buffers: bytes, disk: 0, user: user * MIB });
  return { pool, open: (name = 'eve') => new Account(pool, newOwner(name)) };
}

test("sessions keep no more than the cap, and one user's leave room for the others", () => {
  const { pool, open } = poolOf(64);
  const large = open().claim();
  expect(large.trySet(49 * MIB)).toBe(false);
  large.set(64 * MIB);
  expect(open().add('buffers', MIB)?.detail).toContain('memoryLimit');
  expect(open('ann').add('buffers', 16 * MIB)).toBeUndefined();
  expect(open('bob').add('buffers', PAGE_BYTES)?.detail).toContain('retry later');
  expect(open().add('buffers', PAGE_BYTES - 1)).toBeUndefined();
  open().forcedClaim().set(MIB);
  expect(pool.takenBytes('buffers')).toBe(81 * MIB);
});

test("a user's cap covers all its memory on all threads", () => {
  const { pool, open } = poolOf(64, 10);
  const elsewhere = new Account(new ResourcePool(pool.newThread()), newOwner('eve'));
  elsewhere.claim('queries').set(6 * MIB);
  expect([open().hasSpareMemory, open('ann').hasSpareMemory]).toEqual([false, true]);
  expect(open().add('buffers', 5 * MIB)).toMatchObject({
    detail: expect.stringContaining('userMemoryLimit'),
  });
  expect(open('ann').add('buffers', 5 * MIB)).toBeUndefined();
  elsewhere.close();
  expect(open().add('buffers', 5 * MIB)).toBeUndefined();
});

test('a thread that exits gives back what it and its children held', () => {
  const { pool } = poolOf(64);
  const worker = pool.newThread();
  const handles = [worker, new ResourcePool(worker).newThread(), pool.newThread()];
  for (const handle of handles) new Account(new ResourcePool(handle)).claim().set(MIB);
  pool.releaseThread(worker);
  expect(pool.takenBytes('buffers')).toBe(MIB);
  expect(pool.newThread()).toEqual(worker);
});

test('the usage of a request includes its parts, and the CPU time of those that ended', () => {
  const { pool, open } = poolOf(64);
  const query = open();
  const [one, two] = [new Account(pool, query.owner), new Account(pool, query.owner)];
  for (const account of [query, one, two]) {
    account.claim().set(MIB);
    for (let i = 0; i < 20; i++) account.addCpu(0.5);
  }
  one.close();
  expect(pool.usage()).toEqual([{ id: query.owner.id, memoryBytes: 2 * MIB, cpuMs: 30 }]);
});

test('aborting the parent ends the work at its next pause', async () => {
  const parent = new AbortController();
  const account = new Account(undefined, undefined, parent.signal);
  await account.pause();
  parent.abort(new Error('gone'));
  await expect(account.pause()).rejects.toThrow('gone');
  expect(new Account(undefined, undefined, parent.signal).aborted).toBe(true);
});

test('no sequence of claims exceeds the limit or outlasts its account', async () => {
  const step = fc.tuple(fc.nat(3), fc.option(fc.nat(3 * MIB), { freq: 8 }));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const { pool, open } = poolOf(5);
      const accounts = ['a', 'a', 'b', 'c'].map((name) => open(name));
      const claims = accounts.map((account) => account.claim());
      for (const [at, bytes] of steps) {
        if (bytes === null) accounts[at]!.close();
        else claims[at]!.trySet(bytes);
        expect(pool.takenBytes('buffers')).toBeLessThanOrEqual(5 * MIB);
      }
      for (const account of accounts) account.close();
      expect([pool.takenBytes('buffers'), pool.usage()]).toEqual([0, []]);
    }),
  );
});
