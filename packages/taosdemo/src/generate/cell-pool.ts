/**
 * Pre-rendered SQL literals for one column, used cyclically, so that generating a value is a short
 * byte copy. 2.1.2's taosdemo similarly precomputes a million numbers. Columns get pools of
 * different prime lengths, so rows repeat only after the product of the lengths.
 */
export class CellPool {
  /** All cells, concatenated; cell i is `[offsets[i], offsets[i + 1])`. */
  readonly bytes: Uint8Array;
  readonly offsets: Uint32Array;
  readonly count: number;

  private constructor(bytes: Uint8Array, offsets: Uint32Array) {
    this.bytes = bytes;
    this.offsets = offsets;
    this.count = offsets.length - 1;
  }

  /** Builds a pool from at least one literal. */
  static of(texts: readonly string[]): CellPool {
    const encoded = texts.map((text) => Buffer.from(text));
    const offsets = new Uint32Array(texts.length + 1);
    encoded.forEach((cell, i) => (offsets[i + 1] = offsets[i]! + cell.length));
    return new CellPool(Buffer.concat(encoded), offsets);
  }

  /** The longest cell, in bytes. */
  get longest(): number {
    let max = 0;
    for (let i = 0; i < this.count; i++) {
      max = Math.max(max, this.offsets[i + 1]! - this.offsets[i]!);
    }
    return max;
  }

  /**
   * Copies cell `index` to `at` and returns the end position. The caller ensures there is space.
   */
  copy(index: number, into: Uint8Array, at: number): number {
    const { bytes, offsets } = this;
    const end = offsets[index + 1]!;
    let to = at;
    for (let from = offsets[index]!; from < end; from++) into[to++] = bytes[from]!;
    return to;
  }
}
