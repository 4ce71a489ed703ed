/**
 * Scheduling of fragments: small queries do not wait for large ones, and large ones are not
 * starved.
 */
import { Account, ErrorCode, ResourcePool, newQueryOwner } from '@tdnode/common';
import { ManualClock, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { FragmentRunner, type RunningFragment } from './fragment-runner.ts';
import type { FromEngine } from './protocol.ts';

const MIB = 1024 * 1024;

function* megabytes(count: number): RunningFragment {
  for (let i = 0; i < count; i++) yield new Uint8Array(MIB);
}

/** A runner with fake fragments whose slices take one millisecond each. */
class World {
  readonly clock = new ManualClock();
  readonly ended: number[] = [];
  readonly slices = new Map<number, number>();
  readonly pool = ResourcePool.of({ queries: 0, buffers: 32 * MIB, disk: 0 });
  readonly errors: number[] = [];
  batches = 0;
  readonly runner = new FragmentRunner((message: FromEngine) => {
    if (message.kind !== 'rows') return;
    this.batches += message.batches.length;
    if (message.error !== undefined) this.errors.push(message.error.code);
    if (message.isLast) this.ended.push(message.stream);
  }, this.clock);

  start(id: number, slices: number, user = 'root'): void {
    this.run(id, this.#work(id, slices), user);
  }

  run(id: number, fragment: RunningFragment, user = 'root', restart?: () => RunningFragment): void {
    const account = new Account(this.pool, newQueryOwner(user));
    this.runner.start({ id, vgId: 2, name: '', account, restart }, fragment);
  }

  *#work(id: number, slices: number): RunningFragment {
    for (let i = 0; i < slices; i++) {
      this.clock.advance(1);
      this.slices.set(id, (this.slices.get(id) ?? 0) + 1);
      yield undefined;
    }
  }

  pump(ms: number): void {
    this.runner.pump(this.clock.monotonic() + ms);
  }
}

test('a small query finishes quickly among a hundred large ones', () => {
  const world = new World();
  for (let id = 1; id <= 100; id++) world.start(id, 1000);
  world.pump(5000);
  world.start(101, 5);
  world.pump(12);
  expect(world.ended).toEqual([101]);
});

test('a stream of small queries does not starve a large one', () => {
  const world = new World();
  world.start(1, 1000);
  world.pump(100);
  const before = world.slices.get(1)!;
  for (let id = 2; id < 52; id++) world.start(id, 2);
  world.pump(50);
  expect(world.slices.get(1)! - before).toBeGreaterThanOrEqual(20);
});

test('a fragment without credit does not run until its reader grants more', () => {
  const world = new World();
  const full = function* (): RunningFragment {
    for (;;) yield new Uint8Array(8);
  };
  world.run(1, full());
  world.pump(1);
  expect(world.runner.isRunnable).toBe(false);
  world.runner.addCredit(1, 1);
  expect(world.runner.isRunnable).toBe(true);
  world.runner.cancel(1);
  expect(world.runner.isRunnable).toBe(false);
});

test.each([
  [8, 1024],
  [1024, 64],
  [32 * 1024, 8],
])('a read of the feed runs ahead by a page: in batches of %d bytes, by %d', (bytes, batches) => {
  const world = new World();
  const endless = function* (): RunningFragment {
    for (;;) yield new Uint8Array(bytes);
  };
  const account = new Account(world.pool, newQueryOwner('root'));
  world.runner.start({ id: 1, vgId: 2, name: '', account, hasTinyBatches: true }, endless());
  world.pump(1);
  expect([world.batches, world.runner.isRunnable]).toEqual([batches, false]);
});

test('users share the time equally, however many fragments each has', () => {
  const world = new World();
  for (let id = 1; id <= 50; id++) world.start(id, 1000, 'eve');
  world.pump(2000);
  world.start(51, 1000, 'ann');
  world.pump(400);
  expect(world.slices.get(51)).toBeGreaterThanOrEqual(200);
});

test('fragments that nobody reads stop running ahead, and later ones wait without memory', async () => {
  const world = new World();
  const sent: number[] = [];
  for (let id = 1; id <= 9; id++) {
    world.batches = 0;
    world.run(id, megabytes(100), 'root', () => megabytes(100));
    world.pump(1);
    sent.push(world.batches);
  }
  expect(sent).toEqual([2, 2, 2, 2, 1, 1, 0, 0, 0]);
  expect([world.pool.takenBytes('buffers'), world.pool.waiting('buffers')]).toEqual([22 * MIB, 3]);
  world.runner.addCredit(6, 1);
  world.pump(1);
  expect(world.batches).toBe(1);
  world.runner.cancel(1);
  await until(() => world.runner.isRunnable);
  world.pump(1);
  expect([world.batches, world.pool.waiting('buffers')]).toEqual([3, 1]);
  for (let id = 2; id <= 9; id++) world.runner.cancel(id);
  await Promise.resolve();
  expect([world.pool.usage(), world.errors]).toEqual([[], []]);
});

test('a fragment whose batches can never fit fails', async () => {
  const world = new World();
  const huge = function* (): RunningFragment {
    for (;;) yield new Uint8Array(11 * MIB);
  };
  world.run(1, huge(), 'root', huge);
  world.pump(1);
  await until(() => expect(world.errors).toEqual([ErrorCode.QRY_NOT_ENOUGH_BUFFER]));
  expect([world.batches, world.pool.usage()]).toEqual([0, []]);
});

test('the last batches stay charged until the reader has taken them', () => {
  const world = new World();
  world.run(1, megabytes(1));
  world.pump(1);
  expect([world.ended, world.pool.takenBytes('buffers')]).toEqual([[1], MIB]);
  world.runner.cancel(1);
  expect(world.pool.takenBytes('buffers')).toBe(0);
});

test('asynchronous slices share the deadline of their pump, and end with their stream', async () => {
  const world = new World();
  let slices = 0;
  function* part(): RunningFragment {
    for (;;)
      yield async (isDue) => {
        slices++;
        while (!isDue()) world.clock.advance(0.25);
      };
  }
  const settled = () => new Promise((resolve) => setImmediate(resolve));
  for (let id = 1; id <= 20; id++) world.run(id, part());
  world.pump(5);
  await settled();
  expect(slices).toBe(5);
  world.pump(5);
  for (let id = 1; id <= 20; id++) world.runner.cancel(id);
  await settled();
  expect(world.runner.isRunnable).toBe(false);
});
