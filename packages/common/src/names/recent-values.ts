const SLOTS = 4096;
/** Longer values are decoded every time. */
const SLOT_BYTES = 128;

/**
 * Remembers decoded values by their bytes, one per hash. Series that arrive together share most of
 * their tags, so that a new one seldom needs a new object.
 */
export class RecentValues<T> {
  readonly #values = new Map<number, T>();
  readonly #lengths = new Uint8Array(SLOTS);
  readonly #bytes = new Uint8Array(SLOTS * SLOT_BYTES);

  find(bytes: Uint8Array, from: number, to: number): T | undefined {
    if (to - from > SLOT_BYTES) return undefined;
    const slot = slotOf(bytes, from, to);
    if (this.#lengths[slot] !== to - from) return undefined;
    const kept = this.#bytes;
    const shift = slot * SLOT_BYTES - from;
    for (let at = from; at < to; at++) if (kept[at + shift] !== bytes[at]) return undefined;
    return this.#values.get(slot);
  }

  add(bytes: Uint8Array, from: number, to: number, value: T): void {
    if (to - from > SLOT_BYTES) return;
    const slot = slotOf(bytes, from, to);
    this.#values.set(slot, value);
    this.#lengths[slot] = to - from;
    const shift = slot * SLOT_BYTES - from;
    for (let at = from; at < to; at++) this.#bytes[at + shift] = bytes[at]!;
  }
}

function slotOf(bytes: Uint8Array, from: number, to: number): number {
  let hash = 0;
  for (let at = from; at < to; at++) hash = ((hash << 5) - hash + bytes[at]!) | 0;
  return (hash ^ (hash >>> 13)) & (SLOTS - 1);
}
