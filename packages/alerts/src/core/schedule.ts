/** When rules are evaluated, and when failed notifications are repeated. */
import { backoffMs, type Backoff } from '@tdnode/common';
import type { AlertRule } from '@tdnode/contracts';

/** An evaluation that begins within this time of its slot counts as punctual. */
const TOLERANCE_MS = 500;

const BACKOFF: Backoff = { firstMs: 1000, maxMs: 60_000 };

/**
 * The latest scheduled time up to `now`. Slots count from the rule's creation, so all leaders agree
 * and rules are spread out.
 */
export function slotOf(
  { created, intervalMs }: Pick<AlertRule, 'created' | 'intervalMs'>,
  now: number,
): number {
  return created + Math.floor((now - created) / intervalMs) * intervalMs;
}

/**
 * The time of an evaluation. A punctual one has that of its slot, so that timer jitter does not
 * make `for` last an interval longer.
 */
export function evaluationTime(slot: number, now: number): number {
  return now - slot <= TOLERANCE_MS ? slot : now;
}

/** Returns the delay after `failures` consecutive failures, counted from 1. */
export function retryDelayMs(failures: number): number {
  return backoffMs(BACKOFF, failures);
}
