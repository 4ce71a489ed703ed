/** Large enough to amortize the cost of a write, small enough to hold for a slow client. */
const RESPONSE_BUFFER_BYTES = 64 * 1024;
/** Bounds the pool at 4 MiB. */
const MAX_IDLE = 64;

/** A bounded pool of equal-sized response buffers, reused once the socket has consumed them. */
export class BufferPool {
  readonly #idle: Buffer[] = [];

  /** Returns a buffer with arbitrary contents. */
  take(): Buffer {
    return this.#idle.pop() ?? Buffer.allocUnsafeSlow(RESPONSE_BUFFER_BYTES);
  }

  /** Returns a buffer to the pool. The caller must keep no view of it. */
  give(buffer: Buffer): void {
    const isOurs = buffer.length === RESPONSE_BUFFER_BYTES;
    if (isOurs && this.#idle.length < MAX_IDLE) this.#idle.push(buffer);
  }
}
