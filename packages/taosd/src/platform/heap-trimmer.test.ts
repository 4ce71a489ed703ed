import { silentLogger } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { HeapTrimmer } from './heap-trimmer.ts';

test('trims do not overlap, and a long one puts off the next', async () => {
  const clock = new ManualClock();
  let trims = 0;
  const trimmer = new HeapTrimmer(clock, silentLogger, async () => async () => {
    trims++;
    clock.advance(100);
  });
  await Promise.all([trimmer.trimIfDue(), trimmer.trimIfDue()]);
  clock.advance(1999);
  await trimmer.trimIfDue();
  expect(trims).toBe(1);
  clock.advance(1);
  await trimmer.trimIfDue();
  expect(trims).toBe(2);
});

test('a C library without the function is logged once', async () => {
  const clock = new ManualClock();
  const lines: unknown[] = [];
  const trimmer = new HeapTrimmer(
    clock,
    { ...silentLogger, info: (_module, text) => void lines.push(text) },
    () => Promise.reject(new Error('no malloc_trim')),
  );
  await trimmer.trimIfDue();
  clock.advance(60_000);
  await trimmer.trimIfDue();
  expect(lines).toEqual(['freed memory is left to the allocator: Error: no malloc_trim']);
});
