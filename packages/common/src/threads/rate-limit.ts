/** Limits the combined bytes per second of concurrent transfers. */
import type { Clock } from '../clock/clock.ts';

/** Unused capacity accumulates for at most this long. */
const BURST_MS = 100;

/** Delays each transfer until the rate allows the bytes before it and its own. */
export class RateLimit {
  readonly #clock: Clock;
  readonly #bytesPerMs: number;
  #freeAt = -Infinity;

  /** A `bytesPerSecond` of 0 means no limit. */
  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerMs = bytesPerSecond / 1000;
  }

  /** Resolves when `bytes` may be sent; rejects with the signal's reason. */
  async take(bytes: number, signal: AbortSignal): Promise<void> {
    if (this.#bytesPerMs > 0) {
      const now = this.#clock.monotonic();
      this.#freeAt = Math.max(this.#freeAt, now - BURST_MS) + bytes / this.#bytesPerMs;
      if (this.#freeAt > now) await this.#clock.sleep(this.#freeAt - now, signal);
    }
    signal.throwIfAborted();
  }
}
