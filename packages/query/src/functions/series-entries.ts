/** Estimated sizes of a series without its key, and of an entry. */
const SERIES_BYTES = 256;
const ENTRY_BYTES = 56;

const FNV_OFFSET = 0x811c9dc5 | 0;
const FNV_PRIME = 0x01000193;
/** Hashes stay small integers, which V8 does not allocate. */
const HASH_MASK = 2 ** 30 - 1;

/** One series that an aggregator has met. */
export interface KnownSeries {
  readonly key: Uint8Array;
  /** Its entries, by slot. */
  readonly entries: Map<number, number>;
}

/** Numbers the pairs of a series and a slot, its *entries*, from 0 in order of appearance. */
export class SeriesEntries {
  /** By the hash of the key or, if that is taken, by the next free number. */
  readonly #byHash = new Map<number, KnownSeries>();
  #count = 0;
  #bytes = 0;

  get count(): number {
    return this.#count;
  }

  get byteSize(): number {
    return this.#bytes + this.#count * ENTRY_BYTES;
  }

  allSeries(): Iterable<KnownSeries> {
    return this.#byHash.values();
  }

  /** The series whose key is `bytes[from, to)`. A new key is copied. */
  series(bytes: Uint8Array, from: number, to: number): KnownSeries {
    let hash = FNV_OFFSET;
    for (let at = from; at < to; at++) hash = Math.imul(hash ^ bytes[at]!, FNV_PRIME);
    hash &= HASH_MASK;
    for (let known = this.#byHash.get(hash); known !== undefined; known = this.#byHash.get(++hash))
      if (hasKey(known, bytes, from, to)) return known;
    const series = { key: new Uint8Array(bytes.subarray(from, to)), entries: new Map() };
    this.#byHash.set(hash, series);
    this.#bytes += SERIES_BYTES + to - from;
    return series;
  }

  entry({ entries }: KnownSeries, slot: number): number {
    const known = entries.get(slot);
    if (known !== undefined) return known;
    entries.set(slot, this.#count);
    return this.#count++;
  }
}

function hasKey({ key }: KnownSeries, bytes: Uint8Array, from: number, to: number): boolean {
  if (key.length !== to - from) return false;
  for (let at = 0; at < key.length; at++) if (key[at] !== bytes[from + at]) return false;
  return true;
}
