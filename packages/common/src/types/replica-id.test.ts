import { expect, test } from 'vitest';
import {
  MAX_INCARNATION,
  dnodeOf,
  isLaterIncarnation,
  incarnationOf,
  nextIncarnation,
  replicaIdOf,
} from './replica-id.ts';

test.each([
  [0, 1, 1],
  [1, 3, 65_539],
  [MAX_INCARNATION, 65_535, 2 ** 31 - 1],
])('incarnation %i on dnode %i is replica %i', (incarnation, dnodeId, id) => {
  expect(replicaIdOf(incarnation, dnodeId)).toBe(id);
  expect(incarnationOf(id)).toBe(incarnation);
  expect(dnodeOf(id)).toBe(dnodeId);
});

test('incarnations wrap around in order, and a recreated replica never gets 0', () => {
  expect(nextIncarnation(0)).toBe(1);
  expect(nextIncarnation(MAX_INCARNATION - 1)).toBe(MAX_INCARNATION);
  expect(nextIncarnation(MAX_INCARNATION)).toBe(1);
  for (const incarnation of [0, 1, 7, MAX_INCARNATION]) {
    expect(isLaterIncarnation(nextIncarnation(incarnation), incarnation)).toBe(true);
    expect(isLaterIncarnation(incarnation, nextIncarnation(incarnation))).toBe(false);
    expect(isLaterIncarnation(incarnation, incarnation)).toBe(false);
  }
});

test('dnodeOf leaves the ids of the arbitrator and of no replica unchanged', () => {
  expect(dnodeOf(0)).toBe(0);
  expect(dnodeOf(-1)).toBe(-1);
});
