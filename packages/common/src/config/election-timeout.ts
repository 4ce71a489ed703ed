/**
 * Derives timers from the parameter `electionTimeout`. Raft's timer tick and heartbeat intervals do
 * not depend on it, so dnodes with different election timeouts still receive each other's
 * heartbeats in time.
 */
import { parameters } from './parameters.ts';

const DEFAULT_MS = parameters.electionTimeout.default;

/** Converts an election timeout to the nearest number of Raft timer ticks of `tickMs` each. */
export function electionTicksOf(tickMs: number, timeoutMs: number = DEFAULT_MS): number {
  return Math.round(timeoutMs / tickMs);
}

/**
 * How long a request searches for a leader: the longer of `leastMs` and four election timeouts. An
 * election starts within two timeouts, so four cover a failover in which one election fails.
 */
export function leaderSearchMs(leastMs: number, timeoutMs: number = DEFAULT_MS): number {
  return Math.max(leastMs, 4 * timeoutMs);
}

/**
 * Scales `baseMs`, a network timeout that was chosen for the default election timeout, in
 * proportion to the configured election timeout `timeoutMs`. The result is never below `baseMs`.
 */
export function scaledTimeoutMs(baseMs: number, timeoutMs: number = DEFAULT_MS): number {
  return Math.max(baseMs, Math.round((baseMs * timeoutMs) / DEFAULT_MS));
}
