import { expect, test } from 'vitest';
import { ArrayArena } from './array-arena.ts';
import { NO_INTS, newDoubles, newInts, scratchInts } from './short-arrays.ts';

const LENGTH = 65_536;

test('an array is reused, as zeros, only after its arena is released', () => {
  const first = new ArrayArena();
  const used = first.record(() => newDoubles(LENGTH)).fill(7);
  const second = new ArrayArena();
  expect(second.record(() => newDoubles(LENGTH)).buffer).not.toBe(used.buffer);
  first.release();
  first.release();
  const reused = second.record(() => newInts(2 * LENGTH));
  expect(reused.buffer).toBe(used.buffer);
  expect(reused.every((value) => value === 0)).toBe(true);
  expect(second.record(() => newInts(2 * LENGTH)).buffer).not.toBe(used.buffer);
});

test('arrays that outlive an aggregate are not reused', () => {
  const arena = new ArrayArena();
  const kept = [arena.record(() => scratchInts(NO_INTS, LENGTH)), newInts(LENGTH)];
  arena.release();
  const { buffer } = arena.record(() => newInts(LENGTH));
  expect(kept.some((array) => array.buffer === buffer)).toBe(false);
});
