/**
 * Scheduling of fragments: small queries do not wait for large ones, and large ones are not
 * starved.
 */
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { FragmentRunner, type RunningFragment } from './fragment-runner.ts';
import type { FromEngine } from './protocol.ts';

/** A runner with fake fragments whose slices take one millisecond each. */
class World {
  readonly clock = new ManualClock();
  readonly ended: number[] = [];
  readonly slices = new Map<number, number>();
  readonly runner = new FragmentRunner((message: FromEngine) => {
    if (message.kind === 'rows' && message.isLast) this.ended.push(message.stream);
  }, this.clock);

  start(id: number, slices: number): void {
    this.runner.start(id, { vgId: 2, name: '' }, this.#work(id, slices));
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
  world.runner.start(1, { vgId: 2, name: '' }, full());
  world.pump(1);
  expect(world.runner.isRunnable).toBe(false);
  world.runner.addCredit(1, 1);
  expect(world.runner.isRunnable).toBe(true);
  world.runner.cancel(1);
  expect(world.runner.isRunnable).toBe(false);
});
