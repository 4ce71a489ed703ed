import { backoffMs, type Backoff } from '@tdnode/common';

/** An engine that ran for less than this counts as crash-looping. */
const HEALTHY_UPTIME_MS = 60_000;
/** The delay after the second consecutive crash. Each further one doubles it. */
const BACKOFF: Backoff = { firstMs: 1000, maxMs: 60_000 };

/** Exponential backoff for restarting an engine that keeps crashing. */
export class RestartBackoff {
  #consecutiveCrashes = 0;

  /**
   * Returns the delay in ms before restarting an engine that ran for `uptimeMs`; 0 means at once.
   */
  next(uptimeMs: number): number {
    if (uptimeMs >= HEALTHY_UPTIME_MS) this.#consecutiveCrashes = 0;
    const pause = this.#consecutiveCrashes === 0 ? 0 : backoffMs(BACKOFF, this.#consecutiveCrashes);
    this.#consecutiveCrashes++;
    return pause;
  }
}
