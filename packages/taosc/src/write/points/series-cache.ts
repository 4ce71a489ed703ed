import { NameMap } from '@tdnode/common';
import { grown } from '../rows/field-column.ts';

/** The cache is full at this many series or this many bytes of keys. Its owner then discards it. */
const MAX_SERIES = 1_000_000;
const MAX_KEY_BYTES = 512 * 1024 * 1024;

/**
 * Maps the key bytes (measurement and tags) of one database's series to dense ordinals, and
 * ordinals to child tables. It takes about 54 bytes per series plus the key, with no object per
 * series, and predicts the next series from the sender's previous order.
 */
export class SeriesCache {
  #keys = new NameMap();
  /** The uid of each series' child table, or 0 while it is unknown. */
  uids = new Float64Array(64);
  vgIds = new Int32Array(64);
  /** The measurement number of each series. */
  measurements = new Uint32Array(64);
  /**
   * The series that followed each one last time. Senders repeat their order, and comparing one key
   * is cheaper than a hash lookup.
   */
  #successors = new Int32Array(64);
  #last = 0;
  #size = 0;
  #keyBytes = 0;

  /** The series found last. */
  get last(): number {
    return this.#last;
  }

  /** The series of a key, or -1. */
  find(bytes: Uint8Array, from: number, to: number): number {
    if (this.matchPredicted(bytes, from) === to) return this.#last;
    const series = this.#keys.find(bytes, from, to);
    if (series >= 0) this.#found(series);
    return series;
  }

  /**
   * Checks whether a predicted key starts at `from`. It tries the series that followed `last` the
   * previous time, and then `last` itself. On a match, sets `last` and returns the offset after the
   * key; otherwise returns -1. The match may be only a prefix of the actual key.
   */
  matchPredicted(bytes: Uint8Array, from: number): number {
    const last = this.#last;
    if (last >= this.#size) return -1;
    let series = this.#successors[last]!;
    let end = series < this.#size ? this.#keys.matchNthAt(series, bytes, from) : -1;
    if (end < 0 && series !== last) {
      series = last;
      end = this.#keys.matchNthAt(series, bytes, from);
    }
    if (end >= 0) this.#found(series);
    return end;
  }

  #found(series: number): void {
    if (series === this.#last) return;
    this.#successors[this.#last] = series;
    this.#last = series;
  }

  /** Adds a series whose table is not known yet. */
  add(bytes: Uint8Array, from: number, to: number, measurement: number): number {
    const series = this.#size++;
    if (series === this.uids.length) this.#grow(series * 2);
    this.#keys.set(bytes, from, to, series);
    this.#keyBytes += to - from;
    this.uids[series] = 0;
    this.measurements[series] = measurement;
    return series;
  }

  /** Records a series' child table. */
  resolve(series: number, table: { readonly uid: number; readonly vgId: number }): void {
    this.uids[series] = table.uid;
    this.vgIds[series] = table.vgId;
  }

  /** Invalidates the child tables of a measurement. */
  invalidateTables(measurement: number): void {
    for (let series = 0; series < this.#size; series++)
      if (this.measurements[series] === measurement) this.uids[series] = 0;
  }

  get isFull(): boolean {
    return this.#size >= MAX_SERIES || this.#keyBytes >= MAX_KEY_BYTES;
  }

  #grow(size: number): void {
    this.uids = grown(this.uids, new Float64Array(size));
    this.vgIds = grown(this.vgIds, new Int32Array(size));
    this.measurements = grown(this.measurements, new Uint32Array(size));
    this.#successors = grown(this.#successors, new Int32Array(size));
  }
}
