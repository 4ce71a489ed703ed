const GROWTH = Math.log(1.02);
/** The first bucket holds everything up to this; the last bucket starts above 600 s. */
const LEAST_MS = 0.001;
const BUCKETS = 1024;

/**
 * A latency histogram in a fixed 8 KiB. Buckets grow by 2 %, which bounds the error of percentiles.
 * Minimum, maximum, sum and count are exact.
 */
export class Latencies {
  readonly #buckets = new Float64Array(BUCKETS);
  count = 0;
  sumMs = 0;
  leastMs = Number.POSITIVE_INFINITY;
  mostMs = 0;

  /** Records one request. */
  add(ms: number): void {
    const index = Math.ceil(Math.log(Math.max(ms, LEAST_MS) / LEAST_MS) / GROWTH);
    this.#buckets[Math.min(index, BUCKETS - 1)]!++;
    this.count++;
    this.sumMs += ms;
    this.leastMs = Math.min(this.leastMs, ms);
    this.mostMs = Math.max(this.mostMs, ms);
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
        return Math.min(this.mostMs, Math.max(this.leastMs, LEAST_MS * Math.exp(i * GROWTH)));
      }
    }
    return 0;
  }
}
