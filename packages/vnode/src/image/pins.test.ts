import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ImagePins } from './pins.ts';

const LEASE_MS = 60_000;

function open(clock = new ManualClock()) {
  const pins = new ImagePins(clock);
  /** The versions of the snapshots that were released. */
  const released: number[] = [];
  const pin = (version: number): number =>
    pins.add({ version, release: () => released.push(version) } as never);
  const pass = (ms: number): void => {
    clock.advance(ms);
    pins.expire(clock.monotonic());
  };
  return { clock, pins, released, pin, pass };
}

test('a pin is released a minute after its last use, and no sooner', () => {
  const { pins, released, pin, pass } = open();
  const [used, idle] = [pin(5), pin(9)];
  pass(LEASE_MS - 1);
  expect(released).toEqual([]);
  pins.use(used);
  pass(1);
  expect(released).toEqual([9]);
  expect(() => pins.use(idle)).toThrow(
    expect.objectContaining({ detail: expect.stringContaining('no longer pinned') }),
  );
  pass(LEASE_MS - 2);
  expect(released).toEqual([9]);
  pass(1);
  expect(released).toEqual([9, 5]);
});

test('the WAL is held for the reader that is furthest behind', () => {
  const { pins, pin } = open();
  const [early, late] = [pin(5), pin(9)];
  expect(pins.logFrom).toBe(6);
  pins.use(early).logFrom = 20;
  expect(pins.logFrom).toBe(10);
  pins.release(late);
  expect(pins.logFrom).toBe(20);
  pins.clear();
  expect(pins.logFrom).toBe(Infinity);
});

test('a snapshot is released once', () => {
  const { pins, released, pin } = open();
  const [id] = [pin(5), pin(9)];
  pins.release(id);
  pins.release(id);
  expect(released).toEqual([5]);
  pins.clear();
  expect(released).toEqual([5, 9]);
});

test('an id from before a restart names no new pin', () => {
  const { clock, pin } = open();
  const id = pin(5);
  clock.advance(1);
  expect(open(clock).pin(5)).toBeGreaterThan(id);
});
