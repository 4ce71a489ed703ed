import { expect, test } from 'vitest';
import { pause } from '../wait.ts';
import { FastClock } from './fast-clock.ts';
import { ManualClock } from './manual-clock.ts';

const HOUR = 3_600_000;

test.each([ManualClock, FastClock])('advancing %o runs each due timer once, in order', (Clock) => {
  const clock = new Clock();
  const runs: string[] = [];
  const periodic = clock.every(2 * HOUR, () => runs.push('periodic'));
  clock.after(HOUR, () => runs.push('once'));
  clock.after(HOUR, () => runs.push('cancelled')).cancel();
  clock.advance(HOUR / 2);
  expect(runs).toEqual([]);
  clock.advance(10 * HOUR);
  clock.runPeriodic();
  periodic.cancel();
  clock.advance(10 * HOUR);
  expect(runs).toEqual(['once', 'periodic', 'periodic']);
});

test('on a manual clock a sleep ends by itself, but time and periodic work stand still', async () => {
  const clock = new ManualClock(5);
  let runs = 0;
  clock.every(1, () => runs++);
  await clock.sleep(5);
  expect([clock.now(), runs]).toEqual([5, 0]);
});

test('a fast clock gains while the process waits, and ends no sleep early', async () => {
  const clock = new FastClock();
  const began = clock.monotonic();
  await clock.sleep(3000);
  expect(clock.monotonic() - began).toBeGreaterThanOrEqual(3000);
  expect(clock.now()).toBeGreaterThan(Date.now());
});

test('an abort ends a sleep', async () => {
  const abort = new AbortController();
  const outcome = new FastClock().sleep(HOUR, abort.signal).then(() => 'ended');
  expect(await Promise.race([outcome, pause(1)])).toBeUndefined();
  abort.abort();
  expect(await outcome).toBe('ended');
});
