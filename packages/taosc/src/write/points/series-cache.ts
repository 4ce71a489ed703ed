/**
 * Where the series of one database are stored: from the bytes of a series' key to a dense ordinal, and by ordinal to its
 * child table. About 54 bytes a series and its key; no object a series.
 */
import { NameMap } from '@tdnode/common';
import { grown } from '../rows/field-column.ts';

/** Series remembered at once; when there are more, all are looked up again. */
const MAX_SERIES = 1_000_000;
const MAX_KEY_BYTES = 512 * 1024 * 1024;

/** Finds series by the bytes of their keys, and predicts the next one from the sender's last order. */
export class SeriesCache {
  #keys = new NameMap();
  /** uid of the child table; 0 while it is not known. */
  uids = new Float64Array(64);
  vgIds = new Int32Array(64);
  /** Number of the measurement. */
  measurements = new Uint32Array(64);
  /** Which series came behind each one last time: senders repeat their order, and a look at one key is cheaper than a search. */
  #followers = new Int32Array(64);
  #last = 0;
  #size = 0;
  #keyBytes = 0;

  /** The series found last. */
  get last(): number {
    return this.#last;
  }

  /** The series of a key, or -1. */
  find(bytes: Uint8Array, from: number, to: number): number {
    if (this.follow(bytes, from) === to) return this.#last;
    const series = this.#keys.find(bytes, from, to);
    if (series >= 0) this.#found(series);
    return series;
  }

  /**
   * Looks whether the key of a likely series stands at `from`: the one that came behind the last one before, or that again. The
   * position behind the key, with the series as `last`; or -1. A longer key may stand there.
   */
  follow(bytes: Uint8Array, from: number): number {
    const last = this.#last;
    if (last >= this.#size) return -1;
    let series = this.#followers[last]!;
    let end = series < this.#size ? this.#keys.endOfNth(series, bytes, from) : -1;
    if (end < 0 && series !== last) {
      series = last;
      end = this.#keys.endOfNth(series, bytes, from);
    }
    if (end >= 0) this.#found(series);
    return end;
  }

  #found(series: number): void {
    if (series === this.#last) return;
    this.#followers[this.#last] = series;
    this.#last = series;
  }

  /** Remembers a series whose table is not known yet. */
  add(bytes: Uint8Array, from: number, to: number, measurement: number): number {
    const series = this.#size++;
    if (series === this.uids.length) this.#grow(series * 2);
    this.#keys.set(bytes, from, to, series);
    this.#keyBytes += to - from;
    this.uids[series] = 0;
    this.measurements[series] = measurement;
    return series;
  }

  /** Its child table is there. */
  resolve(series: number, table: { readonly uid: number; readonly vgId: number }): void {
    this.uids[series] = table.uid;
    this.vgIds[series] = table.vgId;
  }

  /** The tables of a measurement are to be looked up again. */
  forget(measurement: number): void {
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
    this.#followers = grown(this.#followers, new Int32Array(size));
  }
}
