import { expect, test } from 'vitest';
import { LAST_LIFE, dnodeOf, isLaterLife, lifeOf, nextLife, replicaIdOf } from './replica-id.ts';

test.each([
  [0, 1, 1],
  [1, 3, 65_539],
  [LAST_LIFE, 65_535, 2 ** 31 - 1],
])('incarnation %i on dnode %i is replica %i', (life, dnodeId, id) => {
  expect(replicaIdOf(life, dnodeId)).toBe(id);
  expect(lifeOf(id)).toBe(life);
  expect(dnodeOf(id)).toBe(dnodeId);
});

test('incarnations wrap around in order, and a recreated replica never gets 0', () => {
  expect(nextLife(0)).toBe(1);
  expect(nextLife(LAST_LIFE - 1)).toBe(LAST_LIFE);
  expect(nextLife(LAST_LIFE)).toBe(1);
  for (const life of [0, 1, 7, LAST_LIFE]) {
    expect(isLaterLife(nextLife(life), life)).toBe(true);
    expect(isLaterLife(life, nextLife(life))).toBe(false);
    expect(isLaterLife(life, life)).toBe(false);
  }
});

test('dnodeOf leaves the ids of the arbitrator and of no replica unchanged', () => {
  expect(dnodeOf(0)).toBe(0);
  expect(dnodeOf(-1)).toBe(-1);
});
