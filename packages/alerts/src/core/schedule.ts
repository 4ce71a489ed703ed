/** When rules are evaluated, and when failed notifications are repeated. */
import type { AlertRule } from '@tdnode/contracts';

/** An evaluation that begins within this time of its slot counts as punctual. */
const TOLERANCE_MS = 500;

const FIRST_RETRY_MS = 1000;
const LAST_RETRY_MS = 60_000;

/** The latest scheduled time up to `now`. Slots count from the rule's creation, so all leaders agree and rules are spread out. */
export function slotOf(
  { created, intervalMs }: Pick<AlertRule, 'created' | 'intervalMs'>,
  now: number,
): number {
  return created + Math.floor((now - created) / intervalMs) * intervalMs;
}

/** The time of an evaluation. A punctual one has that of its slot, so that timer jitter does not make `for` last an interval longer. */
export function evaluationTime(slot: number, now: number): number {
  return now - slot <= TOLERANCE_MS ? slot : now;
}

/** Returns the delay after `failures` consecutive failures, counted from 1. */
export function retryDelayMs(failures: number): number {
  return Math.min(LAST_RETRY_MS, FIRST_RETRY_MS * 2 ** (failures - 1));
}
