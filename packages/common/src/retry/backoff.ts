import type { Random } from '../random/random.ts';

/** The bounds of an exponential backoff. */
export interface Backoff {
  /** The delay after the first failure. */
  readonly firstMs: number;
  readonly maxMs: number;
}

/** The delay after `failures` consecutive failures, counted from 1. Each failure doubles it. */
export function backoffMs({ firstMs, maxMs }: Backoff, failures: number): number {
  return Math.min(firstMs * 2 ** (failures - 1), maxMs);
}

/** A random delay between half of `ms` and `ms`, so that callers that failed together retry apart. */
export function withJitter(ms: number, random: Random): number {
  return ms * (0.5 + random.next() / 2);
}
