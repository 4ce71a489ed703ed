import { expect, test } from 'vitest';
import { RetentionClock } from './retention-clock.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const T0 = 1_600_000_000_000;

/** A host whose wall clock is off by `error`, with its vgroup's retention clock. */
class Host {
  monotonic = 0;
  error = 0;
  clocksAgree = true;
  time = new RetentionClock(T0, 0);
  /** True time since 1970. */
  now = T0;

  /** Advances time, observing the clocks every minute. */
  run(ms: number): void {
    for (let passed = 0; passed < ms; passed += 60_000) {
      this.monotonic += 60_000;
      this.now += 60_000;
      const { monotonic, clocksAgree } = this;
      this.time.observe({ wall: this.now + this.error, monotonic, clocksAgree });
    }
  }

  /** Stops, and restarts after `ms` from the persisted state. */
  restart(ms: number): void {
    const state = this.time.state(this.monotonic);
    this.now += ms;
    this.monotonic = 0;
    this.time = new RetentionClock(state.timeMs, 0);
    this.time.restore(state, 0);
  }

  /** How far the retention clock is ahead of the true time. */
  get ahead(): number {
    return this.time.now(this.monotonic) - this.now;
  }
}

test('a wall clock up to a day ahead is trusted at once, and a larger lead only after a day', () => {
  const host = new Host();
  host.run(HOUR);
  expect(host.ahead).toBe(0);
  host.error = DAY;
  host.run(60_000);
  expect(host.ahead).toBe(DAY);
  host.error = 40 * DAY;
  host.run(23 * HOUR);
  expect(host.ahead).toBe(DAY);
  host.error = 0;
  host.run(HOUR);
  host.error = 40 * DAY;
  host.run(23 * HOUR);
  expect(host.ahead).toBe(DAY);
  host.run(2 * HOUR);
  expect(host.ahead).toBe(40 * DAY);
});

test('the clock never goes back, and keeps running while the wall clock is behind', () => {
  const host = new Host();
  host.error = -50 * 365 * DAY;
  host.run(5 * HOUR);
  expect(host.ahead).toBe(0);
  host.restart(HOUR);
  host.run(HOUR);
  expect(host.ahead).toBe(-HOUR);
});

test('a host that was off for a month catches up after a day of accumulated uptime, if the others agree', () => {
  const host = new Host();
  host.restart(30 * DAY);
  host.clocksAgree = false;
  for (let evening = 0; evening < 3; evening++) {
    host.run(10 * HOUR);
    expect(host.ahead).toBeLessThan(-29 * DAY);
    host.restart(14 * HOUR);
  }
  host.clocksAgree = true;
  host.run(60_000);
  expect(host.ahead).toBe(0);
});

test('the state needs persisting twice a day, and hourly while a lead is on probation', () => {
  const host = new Host();
  host.run(11 * HOUR);
  expect(host.time.isStale(host.monotonic)).toBe(false);
  host.run(HOUR);
  expect(host.time.isStale(host.monotonic)).toBe(true);
  host.time.restore(host.time.state(host.monotonic), host.monotonic);
  host.error = 9 * DAY;
  host.run(59 * 60_000);
  expect(host.time.isStale(host.monotonic)).toBe(false);
  host.run(2 * 60_000);
  expect(host.time.isStale(host.monotonic)).toBe(true);
});
