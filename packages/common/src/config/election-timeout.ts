/**
 * Derives timers from `electionTimeout`. Tick and heartbeat intervals are constant, so dnodes with
 * different values still receive each other's heartbeats in time.
 */
import { parameters } from './parameters.ts';

const DEFAULT_MS = parameters.electionTimeout.default;

/** An election timeout in whole ticks of the given length. */
export function electionTicksOf(tickMs: number, timeoutMs: number = DEFAULT_MS): number {
  return Math.round(timeoutMs / tickMs);
}

/**
 * How long a request searches for a leader: `leastMs`, or a full failover with one repeated
 * election if that takes longer.
 */
export function leaderSearchMs(leastMs: number, timeoutMs: number = DEFAULT_MS): number {
  return Math.max(leastMs, 4 * timeoutMs);
}

/** Scales a network timeout that was chosen for the default election timeout; it never becomes shorter. */
export function scaledTimeoutMs(baseMs: number, timeoutMs: number): number {
  return Math.max(baseMs, Math.round((baseMs * timeoutMs) / DEFAULT_MS));
}
