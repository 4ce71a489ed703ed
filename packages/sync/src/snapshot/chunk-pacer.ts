const KIB = 1024;
/**
 * The number of chunks requested ahead. At the maximum size, this sustains 100 MB/s over a 10 ms
 * round trip.
 */
export const CHUNKS_AHEAD = 4;
const MAX_CHUNK_BYTES = 256 * KIB;
const MIN_CHUNK_BYTES = 16 * KIB;
/**
 * The chunk size is halved after a chunk that takes longer than `SLOW_TICKS`, and doubled after one
 * within `FAST_TICKS`.
 */
const SLOW_TICKS = 4;
const FAST_TICKS = 1;
const MIN_TIMEOUT_TICKS = 5;
const MAX_TIMEOUT_TICKS = 50;

/**
 * Adapts a snapshot receiver's chunk size and retry timeout to the network, so that it neither
 * re-requests chunks that a slow connection is still delivering nor leaves a fast one idle. Times
 * are in ticks since the last chunk, so they include queueing delay.
 */
export class ChunkPacer {
  chunkBytes = MIN_CHUNK_BYTES;
  /** If no chunk arrives for this long, all outstanding requests count as lost. */
  timeoutTicks = 2 * MIN_TIMEOUT_TICKS;
  #latencyTicks = 0;

  /** Records a chunk that arrived `ticks` after the previous one or after its request. */
  arrived(ticks: number): void {
    // The estimate rises immediately and decays slowly.
    this.#latencyTicks = Math.max(ticks, (7 * this.#latencyTicks + ticks) / 8);
    this.timeoutTicks = clamp(4 * this.#latencyTicks, MIN_TIMEOUT_TICKS, MAX_TIMEOUT_TICKS);
    if (ticks <= FAST_TICKS) this.#resize(2);
    else if (ticks > SLOW_TICKS) this.#resize(0.5);
  }

  /** Backs off after no chunk arrived for `timeoutTicks`. */
  lost(): void {
    this.timeoutTicks = Math.min(2 * this.timeoutTicks, MAX_TIMEOUT_TICKS);
    this.#resize(0.25);
  }

  #resize(factor: number): void {
    this.chunkBytes = clamp(this.chunkBytes * factor, MIN_CHUNK_BYTES, MAX_CHUNK_BYTES);
  }
}

function clamp(value: number, min: number, max: number): number {
  return Math.max(min, Math.min(max, value));
}
