/**
 * A bounded queue of rows for the `log` database. When full, it drops the oldest item and counts
 * the loss.
 */
export class BoundedQueue<Item> {
  readonly #limit: number;
  #items: Item[] = [];
  #lost = 0;

  /** Keeps at most `limit` items. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  add(item: Item): void {
    if (this.#items.length === this.#limit) {
      this.#items.shift();
      this.#lost++;
    }
    this.#items.push(item);
  }

  /** Empties the queue. Returns its items and the number dropped since the last call. */
  take(): { readonly items: Item[]; readonly lost: number } {
    const taken = { items: this.#items, lost: this.#lost };
    this.#items = [];
    this.#lost = 0;
    return taken;
  }
}
