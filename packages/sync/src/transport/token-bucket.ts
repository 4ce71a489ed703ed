/** A rate limiter with a burst of 100 ms. The caller passes in the time. */
export class TokenBucket {
  readonly #perMs: number;
  readonly #capacity: number;
  #tokens: number;
  #at: number;

  constructor(bytesPerSecond: number, now: number) {
    this.#perMs = bytesPerSecond / 1000;
    this.#capacity = bytesPerSecond / 10;
    this.#tokens = this.#capacity;
    this.#at = now;
  }

  /**
   * Takes `bytes` tokens and returns 0, or takes none and returns the milliseconds to wait. A
   * request above the capacity succeeds when the bucket is full.
   */
  take(bytes: number, now: number): number {
    this.#tokens = Math.min(this.#capacity, this.#tokens + (now - this.#at) * this.#perMs);
    this.#at = now;
    const missing = Math.min(bytes, this.#capacity) - this.#tokens;
    if (missing > 0) return Math.max(1, missing / this.#perMs);
    this.#tokens -= bytes;
    return 0;
  }
}
