/** A limit lasts this long after the last refusal. A flush that has failed is retried sooner. */
export const SPACE_LIMIT_MS = 10_000;

/** Indexes of the doubles. `endMs` is 0 until `expire` has seen the last refusal. */
const Cell = { bytes: 0, endMs: 1 } as const;

/**
 * An upper bound on a disk's free space after a write was refused: only the bytes that were removed
 * since then count as free. The file system may report much more, because its figures leave out
 * quotas and inodes. All threads share it.
 */
export class SpaceLimit {
  static readonly BYTES = Object.keys(Cell).length * Float64Array.BYTES_PER_ELEMENT;
  readonly #cells: Float64Array;

  constructor(buffer: SharedArrayBuffer, offset: number) {
    this.#cells = new Float64Array(buffer, offset, Object.keys(Cell).length);
  }

  /** The most that can be free; Infinity if no write has been refused lately. */
  get bytes(): number {
    return this.#cells[Cell.bytes]!;
  }

  noteRefusal(): void {
    this.#cells[Cell.endMs] = 0;
    this.#cells[Cell.bytes] = 0;
  }

  noteRemoval(bytes: number): void {
    if (this.bytes < Infinity) this.#cells[Cell.bytes] = this.bytes + bytes;
  }

  /** Makes the file system's figures count again. */
  lift(): void {
    this.#cells[Cell.bytes] = Infinity;
  }

  /** Lifts an old limit, since the quota may have been raised. One thread calls this regularly, with its monotonic time. */
  expire(nowMs: number): void {
    const endMs = this.#cells[Cell.endMs]!;
    if (endMs === 0) this.#cells[Cell.endMs] = nowMs + SPACE_LIMIT_MS;
    else if (nowMs >= endMs) this.lift();
  }
}
