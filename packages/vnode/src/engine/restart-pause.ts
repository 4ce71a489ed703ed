import { backoffMs, type Backoff } from '@tdnode/common';

/** An engine that ran for less than this counts as crash-looping. */
const SHORT_LIFE_MS = 60_000;
/** The delay after the second consecutive crash. Each further one doubles it. */
const BACKOFF: Backoff = { firstMs: 1000, maxMs: 60_000 };

/** Exponential backoff for restarting an engine that keeps crashing. */
export class RestartPause {
  #shortLives = 0;

  /**
   * Returns the delay in ms before restarting an engine that ran for `uptimeMs`; 0 means at once.
   */
  next(livedMs: number): number {
    if (livedMs >= SHORT_LIFE_MS) this.#shortLives = 0;
    const pause = this.#shortLives === 0 ? 0 : backoffMs(BACKOFF, this.#shortLives);
    this.#shortLives++;
    return pause;
  }
}
