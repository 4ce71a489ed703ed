const GROWTH = Math.log(1.02);
/** The first bucket holds everything up to this; the last bucket starts above 600 s. */
const MIN_MS = 0.001;
const BUCKETS = 1024;

/**
 * A latency histogram in a fixed 8 KiB. Buckets grow by 2 %, which bounds the error of percentiles.
 * Minimum, maximum, sum and count are exact.
 */
export class Latencies {
  readonly #buckets = new Float64Array(BUCKETS);
  count = 0;
  sumMs = 0;
  minMs = Number.POSITIVE_INFINITY;
  maxMs = 0;

  /** Records one request. */
  add(ms: number): void {
    const index = Math.ceil(Math.log(Math.max(ms, MIN_MS) / MIN_MS) / GROWTH);
    this.#buckets[Math.min(index, BUCKETS - 1)]!++;
    this.count++;
    this.sumMs += ms;
    this.minMs = Math.min(this.minMs, ms);
    this.maxMs = Math.max(this.maxMs, ms);
  }

  /** 0 if empty. */
  get meanMs(): number {
    return this.count === 0 ? 0 : this.sumMs / this.count;
  }

  /** Returns the latency at quantile `share` (0 to 1); 0 if empty. */
  percentile(share: number): number {
    const rank = Math.max(1, Math.ceil(this.count * share));
    let seen = 0;
    for (let i = 0; i < BUCKETS; i++) {
      seen += this.#buckets[i]!;
      if (seen >= rank) {
        return Math.min(this.maxMs, Math.max(this.minMs, MIN_MS * Math.exp(i * GROWTH)));
      }
    }
    return 0;
  }
}
