import { expect, test } from 'vitest';
import { chooseCut, excessOf } from './choose-cut.ts';

/** One bin for each ms from 0 on. */
function vgroup(bins, { otherBytes = 0, firstMs = 0 } = {}) {
  const listed = bins.map((bin, at) => {
    const [removableBytes, stateBytes = 0] = [bin].flat();
    return { lastMs: firstMs + at, removableBytes, stateBytes };
  });
  const rowBytes = bins.flat().reduce((sum, bytes) => sum + bytes, 0);
  return { sizeBytes: rowBytes + otherBytes, rowBytes, bins: listed };
}

const even = (count, bytes = 1) => Array.from({ length: count }, () => bytes);

test.each([
  ['at the limit', [vgroup(even(100))], undefined, false],
  ['just above it', [vgroup(even(101))], 6, false],
  ['two vgroups with the same times', [vgroup(even(55)), vgroup(even(55))], 8, false],
  ['only one has old rows', [vgroup(even(20)), vgroup(even(90), { firstMs: 50 })], 15, false],
  ['states among the rows', [vgroup(even(55, [1, 1]))], 15, false],
  ['states that take most of it', [vgroup([[0, 90], ...even(40)])], 16, true],
  ['tables that take all of it', [vgroup(even(20), { otherBytes: 100 })], undefined, true],
  ['all rows in one ms', [vgroup([60]), vgroup([60])], undefined, true],
  ['an oldest ms that has a third of the rows', [vgroup([34, ...even(68)])], undefined, true],
  ['such an ms after a few older rows', [vgroup([1, 1, 1, 34, ...even(65)])], 3, false],
  ['only states before the newest rows', [vgroup([[0, 90], 30])], undefined, true],
])('a limit of 100 with %s', (_, vgroups, beforeMs, isExhausted) => {
  expect(chooseCut(100, vgroups, Infinity)).toEqual({ beforeMs, isExhausted });
});

test('a database that has grown since it was asked loses no more than was described', () => {
  expect(chooseCut(100, [vgroup(even(200))], excessOf(101, 100))).toEqual({
    beforeMs: 6,
    isExhausted: false,
  });
});
