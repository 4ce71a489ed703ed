import type { Vector } from '@tdnode/common';

/** More than the coded columns of a usual query. */
const MAX_ENTRIES = 16;

/**
 * The dictionaries that this thread has decoded last, each with a key that tells its content. Blocks
 * with equal dictionaries thereby share one vector, and a query can reuse its results for that
 * vector. The vectors own their memory, and are never changed.
 */
export class RecentValues<Key> {
  /** The last used one first. */
  readonly #entries: { readonly key: Key; readonly values: Vector }[] = [];
  readonly #areEqual: (key: Key, other: Key) => boolean;

  constructor(areEqual: (key: Key, other: Key) => boolean) {
    this.#areEqual = areEqual;
  }

  find(key: Key): Vector | undefined {
    const entries = this.#entries;
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!;
      if (!this.#areEqual(entry.key, key)) continue;
      for (let k = i; k > 0; k--) entries[k] = entries[k - 1]!;
      entries[0] = entry;
      return entry.values;
    }
    return undefined;
  }

  /** Keeps the key, which must not change afterwards. */
  add(key: Key, values: Vector): void {
    if (this.#entries.length === MAX_ENTRIES) this.#entries.pop();
    this.#entries.unshift({ key, values });
  }
}
