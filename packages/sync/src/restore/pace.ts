const KIB = 1024;
/**
 * The number of chunks requested ahead. At the maximum size, this sustains 100 MB/s over a 10 ms
 * round trip.
 */
export const PIECES_AHEAD = 4;
const LONGEST_BYTES = 256 * KIB;
const SHORTEST_BYTES = 16 * KIB;
/**
 * The chunk size is halved after a chunk that takes longer than `SLOW_TICKS`, and doubled after one
 * within `FAST_TICKS`.
 */
const SLOW_TICKS = 4;
const FAST_TICKS = 1;
const PATIENCE_MIN_TICKS = 5;
const PATIENCE_MAX_TICKS = 50;

/**
 * Adapts a receiver's chunk size and retry timeout to the link, so that it neither re-requests
 * chunks that a slow link is still delivering nor leaves a fast link idle. Times are in ticks since
 * the last chunk, so they include queueing delay.
 */
export class Pace {
  pieceBytes = SHORTEST_BYTES;
  /** If no chunk arrives for this long, all outstanding requests count as lost. */
  patienceTicks = 2 * PATIENCE_MIN_TICKS;
  #usualTicks = 0;

  /** Records a chunk that arrived `ticks` after the previous one or after its request. */
  arrived(ticks: number): void {
    // The estimate rises immediately and decays slowly.
    this.#usualTicks = Math.max(ticks, (7 * this.#usualTicks + ticks) / 8);
    this.patienceTicks = clamp(4 * this.#usualTicks, PATIENCE_MIN_TICKS, PATIENCE_MAX_TICKS);
    if (ticks <= FAST_TICKS) this.#resize(2);
    else if (ticks > SLOW_TICKS) this.#resize(0.5);
  }

  /** Backs off after no chunk arrived for `timeoutTicks`. */
  lost(): void {
    this.patienceTicks = Math.min(2 * this.patienceTicks, PATIENCE_MAX_TICKS);
    this.#resize(0.25);
  }

  #resize(factor: number): void {
    this.pieceBytes = clamp(this.pieceBytes * factor, SHORTEST_BYTES, LONGEST_BYTES);
  }
}

function clamp(value: number, min: number, max: number): number {
  return Math.max(min, Math.min(max, value));
}
