/** The samples that a trend keeps. They bound its memory, and the cost of reading it. */
const SAMPLES_MAX = 360;
/** A shorter history says more about single flushes than about a trend. */
const LEAST_SPAN_MS = 60_000;

interface Sample {
  readonly atMs: number;
  readonly value: number;
}

/** The straight line that fits a trend's samples best. */
export interface Slope {
  readonly perSecond: number;
  /** The time that the samples cover. */
  readonly spanSeconds: number;
}

/** Follows how a figure has changed within a sliding window of time. Times are monotonic. */
export class Trend {
  readonly #windowMs: number;
  readonly #samples: Sample[] = [];

  constructor(windowMs: number) {
    this.#windowMs = windowMs;
  }

  /** May be called at any pace; it keeps evenly spaced samples. */
  note(atMs: number, value: number): void {
    const samples = this.#samples;
    const last = samples.at(-1);
    if (last !== undefined && atMs - last.atMs < this.#windowMs / SAMPLES_MAX) return;
    samples.push({ atMs, value });
    while (atMs - samples[0]!.atMs > this.#windowMs) samples.shift();
  }

  /** Fits by least squares. Returns undefined while the samples cover too little time. */
  slope(): Slope | undefined {
    const samples = this.#samples;
    const [first] = samples;
    if (first === undefined) return undefined;
    const spanMs = samples.at(-1)!.atMs - first.atMs;
    if (spanMs < LEAST_SPAN_MS) return undefined;

    const meanMs = samples.reduce((sum, { atMs }) => sum + atMs, 0) / samples.length;
    let covariance = 0;
    let variance = 0;
    for (const { atMs, value } of samples) {
      // Measured from the first value, a constant figure has a slope of exactly 0.
      covariance += (atMs - meanMs) * (value - first.value);
      variance += (atMs - meanMs) ** 2;
    }
    return { perSecond: (1000 * covariance) / variance, spanSeconds: spanMs / 1000 };
  }
}
