const SLOTS = 4096;
/** Longer values are decoded every time. */
const SLOT_BYTES = 128;
const SLOT_WORDS = SLOT_BYTES / 4;

/** The bytes that were read last, four in each word. */
const words = new Int32Array(SLOT_WORDS);

/**
 * Remembers decoded values by their bytes, one per hash. Series that arrive together share most of
 * their tags, so that a new one seldom needs a new object.
 */
export class RecentValues<T> {
  readonly #values = Array.from<T | undefined>({ length: SLOTS });
  readonly #lengths = new Uint8Array(SLOTS);
  readonly #words = new Int32Array(SLOTS * SLOT_WORDS);

  find(bytes: Uint8Array, from: number, to: number): T | undefined {
    if (to - from > SLOT_BYTES) return undefined;
    const count = readWords(bytes, from, to);
    const slot = slotOf(count);
    if (this.#lengths[slot] !== to - from) return undefined;
    const kept = this.#words;
    for (let i = 0; i < count; i++) if (kept[slot * SLOT_WORDS + i] !== words[i]) return undefined;
    return this.#values[slot];
  }

  add(bytes: Uint8Array, from: number, to: number, value: T): void {
    if (to - from > SLOT_BYTES) return;
    const count = readWords(bytes, from, to);
    const slot = slotOf(count);
    this.#values[slot] = value;
    this.#lengths[slot] = to - from;
    for (let i = 0; i < count; i++) this.#words[slot * SLOT_WORDS + i] = words[i]!;
  }
}

/** Fills `words`, so that hashing and comparing take one step for four bytes. Returns their number. */
function readWords(bytes: Uint8Array, from: number, to: number): number {
  let count = 0;
  let at = from;
  for (; at + 4 <= to; at += 4)
    words[count++] =
      bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
  if (at === to) return count;
  let last = 0;
  for (; at < to; at++) last = (last << 8) | bytes[at]!;
  words[count] = last;
  return count + 1;
}

function slotOf(count: number): number {
  let hash = 0;
  for (let i = 0; i < count; i++) {
    hash = Math.imul(hash ^ words[i]!, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash & (SLOTS - 1);
}
