/**
 * An injectable source of time. Pure code takes times as arguments; code that does I/O or runs
 * timers takes a `Clock`.
 */
export interface Clock {
  /** Wall-clock time, in whole epoch ms. */
  now(): number;
  /** Monotonic time in fractional ms, from an arbitrary origin. */
  monotonic(): number;
}

/** The real clock. Only programs and their entry points use it directly. */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
};
