/** Range of pooled buffer sizes. */
const MIN_BYTES = 128 * 1024;
const MAX_BYTES = 1024 * 1024;
/** Bounds the pool at 8 MiB. */
const MAX_IDLE = 8;

/**
 * Reusable buffers for request bodies that arrive in several chunks. Allocating one per request
 * would trigger full garbage collections more often.
 */
export class BodyPool {
  readonly #idle: Buffer[] = [];

  /** Returns a buffer of this size. The caller may `give` it back once nothing references it. */
  take(bytes: number): Buffer {
    return this.#atLeast(bytes).subarray(0, bytes);
  }

  /** Returns a result of `take` to the pool. */
  give({ buffer }: Buffer): void {
    if (buffer.byteLength <= MAX_BYTES && this.#idle.length < MAX_IDLE)
      this.#idle.push(Buffer.from(buffer));
  }

  #atLeast(bytes: number): Buffer {
    const index = this.#idle.findIndex(({ length }) => length >= bytes);
    if (index >= 0) return this.#idle.splice(index, 1)[0]!;
    let length = MIN_BYTES;
    while (length < bytes) length *= 2;
    return Buffer.allocUnsafeSlow(length > MAX_BYTES ? bytes : length);
  }
}
