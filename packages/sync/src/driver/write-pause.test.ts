import { expect, test } from 'vitest';
import { WritePause } from './write-pause.ts';

function open() {
  const clock = { now: 0, monotonic: () => clock.now };
  return { clock, follower: new WritePause(258, clock), leader: new WritePause(258, clock) };
}

test('a request is the vgId and its kind, and is repeated every 150 ms', () => {
  const { clock, follower } = open();
  expect([...follower.request()!]).toEqual([2, 1, 0, 0, 72, 0, 0, 0]);
  clock.now = 149;
  expect(follower.request()).toBeUndefined();
  clock.now = 150;
  expect(follower.request()).toBeDefined();
  expect(follower.isWanted).toBe(false);
});

test('a pause ends 500 ms after the last request', () => {
  const { clock, follower, leader } = open();
  for (const now of [0, 400]) {
    clock.now = now;
    expect(leader.receive(follower.request()!)).toBe(true);
  }
  clock.now = 899;
  expect(leader.isWanted).toBe(true);
  clock.now = 900;
  expect(leader.isWanted).toBe(false);
});

test('other frames are left to the replica', () => {
  const { leader } = open();
  expect(leader.receive(Uint8Array.of(2, 1, 0, 0, 71, 0, 0, 0))).toBe(false);
  expect(leader.receive(Uint8Array.of(72))).toBe(false);
  expect(leader.isWanted).toBe(false);
});
