/**
 * A map of at most `capacity` entries. A new key evicts the entry that was set longest ago. Reads
 * do not change that order; a caller that wants LRU eviction sets the entry again. Add entries
 * only with `set`: Map's `getOrInsert` and `getOrInsertComputed` bypass it, and so the bound.
 */
export class BoundedCache<K, V> extends Map<K, V> {
  readonly #capacity: number;

  constructor(capacity: number) {
    super();
    this.#capacity = capacity;
  }

  override set(key: K, value: V): this {
    this.delete(key);
    super.set(key, value);
    if (this.size > this.#capacity) this.delete(this.keys().next().value!);
    return this;
  }
}
