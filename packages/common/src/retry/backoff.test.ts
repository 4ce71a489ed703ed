import { expect, test } from 'vitest';
import { backoffMs, withJitter } from './backoff.ts';

test('the delay doubles up to its maximum, and stays there after any number of failures', () => {
  const delays = [1, 2, 3, 4, 5, 5000].map((n) => backoffMs({ firstMs: 50, maxMs: 500 }, n));
  expect(delays).toEqual([50, 100, 200, 400, 500, 500]);
});

test('jitter shortens a delay by at most half', () => {
  const delays = [0, 0.5, 1].map((value) => withJitter(100, { next: () => value }));
  expect(delays).toEqual([50, 75, 100]);
});
