import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemClock } from '../clock/clock.ts';
import { IDLE_TICK_MS, Ticker } from './ticker.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.runOnlyPendingTimers();
  vi.useRealTimers();
});

test('idle tasks share one timer', () => {
  const task = vi.fn<() => boolean>(() => false);
  const tickers = [10, 20, 30].map((ms) => new Ticker(systemClock, ms, task));
  vi.advanceTimersByTime(30);
  expect(vi.getTimerCount()).toBe(1);
  vi.advanceTimersByTime(2 * IDLE_TICK_MS);
  for (const ticker of tickers) ticker.stop();
  vi.advanceTimersByTime(IDLE_TICK_MS);
  expect(task).toHaveBeenCalledTimes(9);
  expect(vi.getTimerCount()).toBe(0);
});

test('a task runs at its own period when it is woken or finds work, until it stops', () => {
  let runs = 0;
  const ticker: Ticker = new Ticker(systemClock, 10, () => {
    if (++runs === 6) ticker.stop();
    return runs > 2;
  });
  vi.advanceTimersByTime(100);
  ticker.wake();
  vi.advanceTimersByTime(100);
  expect(runs).toBe(2);
  vi.advanceTimersByTime(IDLE_TICK_MS);
  expect(runs).toBe(6);
  expect(vi.getTimerCount()).toBe(0);
});
