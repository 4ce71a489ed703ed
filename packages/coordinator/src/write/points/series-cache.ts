import { freeBuffers, outgrow } from '@tdnode/common';
import { DIGEST_WORDS, KeyDigest } from './key-digest.ts';

/** The memory of a series, with its share of the hash table. */
export const CACHED_SERIES_BYTES = 60;
const FIRST_CAPACITY = 64;
/** Longer keys are not predicted, because each wrong prediction would hash as many bytes. */
const MAX_PREDICTED_BYTES = 1024;
/** The share of the series that an eviction keeps at most. */
const KEPT_SHARE = 3 / 4;
/** A series that was not used during this many evictions is assumed to be no longer sent. */
const MAX_AGE = 12;

/**
 * Maps the keys (measurement and tags) of one database's series to dense ordinals, and ordinals to
 * child tables. It holds a digest of each key and no object, and predicts the next series from the
 * sender's previous order.
 */
export class SeriesCache {
  readonly digest = new KeyDigest();
  /** The uid of each series' child table, or 0 while it is unknown. */
  uids = new Float64Array(FIRST_CAPACITY);
  vgIds = new Int32Array(FIRST_CAPACITY);
  /** The hash of the tags by which the table was found. */
  tagHashes = new Int32Array(FIRST_CAPACITY);
  /** The measurement number of each series. */
  measurements = new Uint32Array(FIRST_CAPACITY);
  #digests = new Int32Array(FIRST_CAPACITY * DIGEST_WORDS);
  #keyLengths = new Uint16Array(FIRST_CAPACITY);
  /** The last byte of each key, which refutes most wrong predictions. */
  #lastBytes = new Uint8Array(FIRST_CAPACITY);
  /** The evictions since each series was last used. */
  #ages = new Uint8Array(FIRST_CAPACITY);
  /**
   * The series that followed each one last time. Senders repeat their order, and a right prediction
   * saves the search for the key's end, and the cache misses of the hash table.
   */
  #successors = new Int32Array(FIRST_CAPACITY);
  /** Open addressing, at most half full. A slot holds a series plus 1, or 0. */
  #slots = new Int32Array(FIRST_CAPACITY * 2);
  #last = 0;
  #size = 0;

  /** The series found last. */
  get last(): number {
    return this.#last;
  }

  get size(): number {
    return this.#size;
  }

  /** The series of a key, or -1. */
  find(bytes: Uint8Array, from: number, to: number): number {
    this.digest.compute(bytes, from, to);
    const predicted = this.#successors[this.#last]!;
    if (this.#hasDigest(predicted, to - from)) return this.#found(predicted);
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = this.digest.words[0]! & mask; slots[slot] !== 0; slot = (slot + 1) & mask)
      if (this.#hasDigest(slots[slot]! - 1, to - from)) return this.#found(slots[slot]! - 1);
    return -1;
  }

  /**
   * Checks whether a predicted key starts at `from`. It tries the series that followed `last` the
   * previous time, and then `last` itself. On a match, sets `last` and returns the offset after the
   * key; otherwise returns -1. The match may be only a prefix of the actual key.
   */
  matchPredicted(bytes: Uint8Array, from: number): number {
    const last = this.#last;
    const next = this.#successors[last]!;
    const end = this.#match(next, bytes, from);
    return end >= 0 || next === last ? end : this.#match(last, bytes, from);
  }

  #match(series: number, bytes: Uint8Array, from: number): number {
    const length = this.#keyLengths[series]!;
    const end = from + length;
    if (length === 0 || length > MAX_PREDICTED_BYTES || end > bytes.length) return -1;
    if (bytes[end - 1] !== this.#lastBytes[series]) return -1;
    this.digest.compute(bytes, from, end);
    if (!this.#hasDigest(series, length)) return -1;
    this.#found(series);
    return end;
  }

  #hasDigest(series: number, keyLength: number): boolean {
    const { words } = this.digest;
    const digests = this.#digests;
    for (let i = 0; i < DIGEST_WORDS; i++)
      if (digests[series * DIGEST_WORDS + i] !== words[i]) return false;
    return this.#keyLengths[series] === keyLength;
  }

  #found(series: number): number {
    if (series !== this.#last) this.#successors[this.#last] = series;
    this.#last = series;
    this.#ages[series] = 0;
    return series;
  }

  /** Adds a series whose table is not known yet. */
  add(bytes: Uint8Array, from: number, to: number, measurement: number): number {
    this.digest.compute(bytes, from, to);
    const series = this.#append(this.digest.words, 0);
    this.#keyLengths[series] = to - from;
    this.#lastBytes[series] = bytes[to - 1]!;
    this.measurements[series] = measurement;
    return series;
  }

  /** Records a series' child table. */
  resolve(series: number, uid: number, vgId: number, tagHash: number): void {
    this.uids[series] = uid;
    this.vgIds[series] = vgId;
    this.tagHashes[series] = tagHash;
  }

  /** Invalidates the child tables of a measurement. */
  invalidateTables(measurement: number): void {
    const { measurements, uids } = this;
    for (let series = 0; series < this.#size; series++)
      if (measurements[series] === measurement) uids[series] = 0;
  }

  /**
   * Copies the series that survive an eviction into an empty cache. Those without a table or long
   * unused are left out, and then the newest. Senders repeat all their series in turn, so evicting
   * the least recently used would always remove the one that is needed next.
   */
  copySurvivors(into: SeriesCache, renumber: (measurement: number) => number): void {
    const room = Math.floor(this.#size * KEPT_SHARE);
    for (let series = 0; series < this.#size && into.#size < room; series++) {
      if (this.uids[series] === 0 || this.#ages[series]! >= MAX_AGE) continue;
      const copy = into.#append(this.#digests, series * DIGEST_WORDS);
      into.#keyLengths[copy] = this.#keyLengths[series]!;
      into.#lastBytes[copy] = this.#lastBytes[series]!;
      into.#ages[copy] = this.#ages[series]! + 1;
      into.measurements[copy] = renumber(this.measurements[series]!);
      into.resolve(copy, this.uids[series]!, this.vgIds[series]!, this.tagHashes[series]!);
    }
  }

  #append(digests: Int32Array, at: number): number {
    if (this.#size === this.uids.length) this.#grow(this.#size * 2);
    const series = this.#size++;
    for (let i = 0; i < DIGEST_WORDS; i++)
      this.#digests[series * DIGEST_WORDS + i] = digests[at + i]!;
    this.#place(series);
    return this.#found(series);
  }

  #place(series: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = this.#digests[series * DIGEST_WORDS]! & mask;
    while (slots[slot] !== 0) slot = (slot + 1) & mask;
    slots[slot] = series + 1;
  }

  #grow(size: number): void {
    this.uids = outgrow(this.uids, new Float64Array(size));
    this.vgIds = outgrow(this.vgIds, new Int32Array(size));
    this.tagHashes = outgrow(this.tagHashes, new Int32Array(size));
    this.measurements = outgrow(this.measurements, new Uint32Array(size));
    this.#digests = outgrow(this.#digests, new Int32Array(size * DIGEST_WORDS));
    this.#keyLengths = outgrow(this.#keyLengths, new Uint16Array(size));
    this.#lastBytes = outgrow(this.#lastBytes, new Uint8Array(size));
    this.#ages = outgrow(this.#ages, new Uint8Array(size));
    this.#successors = outgrow(this.#successors, new Int32Array(size));
    freeBuffers([this.#slots]);
    this.#slots = new Int32Array(size * 2);
    for (let series = 0; series < this.#size; series++) this.#place(series);
  }
}
