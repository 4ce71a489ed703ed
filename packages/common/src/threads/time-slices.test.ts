/** Tests that long work runs one slice at a time, and delays short work by at most one slice. */
import { expect, test } from 'vitest';
import { SHORT_STATEMENT_ITERATIONS, isTimeSliceOver, yieldToEventLoop } from './time-slices.ts';

test('a short statement of three iterations fits between two long slices', async () => {
  let slices = 0;
  const long = async (): Promise<void> => {
    for (let i = 0; i < 3; i++) {
      await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
      slices++;
    }
  };
  const all = Promise.all([long(), long(), long()]);
  await yieldToEventLoop();
  const before = slices;
  for (let turn = 0; turn < SHORT_STATEMENT_ITERATIONS; turn++)
    await new Promise((resolve) => setImmediate(resolve));
  expect(slices - before).toBeLessThanOrEqual(1);
  await all;
  expect(slices).toBe(9);
});

test('a time slice is measured from the first call in each iteration', async () => {
  expect(isTimeSliceOver(1000)).toBe(false);
  expect(isTimeSliceOver(1003)).toBe(false);
  expect(isTimeSliceOver(1005)).toBe(true);
  await yieldToEventLoop();
  expect(isTimeSliceOver(1005)).toBe(false);
});

test('a short task waits for one long slice, however many are queued', async () => {
  let slices = 0;
  const long = Array.from({ length: 20 }, async () => {
    await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
    slices++;
  });
  await yieldToEventLoop();
  await yieldToEventLoop();
  expect(slices).toBeLessThanOrEqual(2);
  await Promise.all(long);
  expect(slices).toBe(20);
});
