/** The bucket accumulates credit for at most this long. */
import type { Clock } from '@tdnode/common';

const BURST_MS = 200;

/** A token bucket that limits the snapshot send rate of all replicas on a thread. */
export class Bandwidth {
  readonly #clock: Clock;
  readonly #bytesPerMs: number;
  #credit = 0;
  #at: number;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerMs = bytesPerSecond / 1000;
    this.#at = clock.monotonic();
  }

  /**
   * If there is any credit, spends `bytes` and returns true. The balance may therefore go negative
   * by one call's `bytes`.
   */
  spend(bytes: number): boolean {
    const now = this.#clock.monotonic();
    this.#credit += Math.min(now - this.#at, BURST_MS) * this.#bytesPerMs;
    this.#credit = Math.min(this.#credit, BURST_MS * this.#bytesPerMs);
    this.#at = now;
    if (this.#credit <= 0) return false;
    this.#credit -= bytes;
    return true;
  }
}
