import { expect, test } from 'vitest';
import { countBelow, positionIn, sortInSteps } from './ascending.ts';
import { runSteps } from './threads/steps.ts';

test('finds where a number is, or would be', () => {
  const numbers = [1, 3, 3, 8];
  expect([0, 1, 3, 4, 9].map((value) => countBelow(numbers, value))).toEqual([0, 0, 1, 3, 4]);
  expect([0, 1, 3, 4, 9].map((value) => positionIn(numbers, value))).toEqual([-1, 0, 1, -1, -1]);
});

test.each([
  ['none', 0, (at) => at],
  ['ascending', 100_000, (at) => at],
  ['two runs', 65_536, (at) => at % 32_768],
  ['scattered', 170_001, (at) => (at * 7919) % 100_003],
])('sorts in steps: %s', (_, length, numberAt) => {
  const numbers = Float64Array.from({ length }, (__, at) => numberAt(at));
  const expected = numbers.toSorted();
  expect(runSteps(sortInSteps(numbers)).every((value, at) => value === expected[at])).toBe(true);
});
