/** Each column of a file has such a set, and a file may have thousands of columns. */
const MAX_DISTINCT = 512;

/** The share of distinct numbers at the start of a sequence. Memory is constant. */
export class DistinctShare {
  readonly #seen = new Set<number>();
  #count = 0;

  add(value: number): void {
    if (this.#seen.size === MAX_DISTINCT) return;
    this.#seen.add(value);
    this.#count++;
  }

  /** The distinct values to expect among so many. It is exact for a sequence with few of them. */
  among(values: number): number {
    const { size } = this.#seen;
    return size < MAX_DISTINCT ? size : (size * values) / this.#count;
  }
}
