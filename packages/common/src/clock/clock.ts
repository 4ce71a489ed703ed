import { sleep } from '../retry/sleep.ts';

/** A task that a `Clock` will run. */
export interface Timer {
  /** Does nothing if the task has run or was cancelled. */
  cancel(): void;
}

/**
 * An injectable source of time. Pure code takes times as arguments. A server's periodic work and
 * retries take their timers from here, so that a test can move them. The timeouts of sockets do not,
 * since a test cannot make a socket faster.
 */
export interface Clock {
  /** Wall-clock time, in whole epoch ms. */
  now(): number;
  /** Monotonic time in fractional ms, from an arbitrary origin. */
  monotonic(): number;
  /** Runs `task` once, after `ms`. Does not keep the process alive. */
  after(ms: number, task: () => void): Timer;
  /** Runs `task` every `ms`. Does not keep the process alive. */
  every(ms: number, task: () => void): Timer;
  /** Resolves after `ms`, or as soon as `signal` is aborted. Never rejects. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

function timerOf(timeout: NodeJS.Timeout): Timer {
  timeout.unref();
  return { cancel: () => clearTimeout(timeout) };
}

/** The real clock. Only programs and their entry points use it directly. */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  after: (ms, task) => timerOf(setTimeout(task, ms)),
  every: (ms, task) => timerOf(setInterval(task, ms)),
  sleep,
};

/** Returns a clock whose `now` is always `nowMs`, for a statement that runs as of that time. */
export function clockAsOf(nowMs: number, clock: Clock): Clock {
  return {
    now: () => nowMs,
    monotonic: () => clock.monotonic(),
    after: (ms, task) => clock.after(ms, task),
    every: (ms, task) => clock.every(ms, task),
    sleep: (ms, signal) => clock.sleep(ms, signal),
  };
}
