/**
 * What one request brings for one database: rows by measurement, and the series that have no table yet. Parsers fill it,
 * the store empties it (store/) and uses it again for another request.
 */
import { KnownSeries } from './known-series.ts';
import { MeasurementRows } from './measurement-rows.ts';
import type { SeriesCache } from './series-cache.ts';
import { readSeriesKey, type SeriesKey } from './series-key.ts';

/** A series whose child table is to be found or made. */
export interface NewSeries {
  readonly series: number;
  readonly key: SeriesKey;
}

/** A line or object that was refused, and why. */
export interface Refusal {
  /** Counted from 1. */
  readonly line: number;
  readonly reason: string;
}

/** Bytes of the longest key. */
const KEY_MAX = 65_535;

/** Rows of one request; see the head of this file. */
export class PointBatch {
  readonly series: SeriesCache;
  /** Measurements that have rows in this request. */
  readonly used: MeasurementRows[] = [];
  newSeries: NewSeries[] = [];
  readonly refusals: Refusal[] = [];
  readonly #known: KnownSeries;
  /** By number of the measurement; undefined: no request had it. */
  readonly #measurements: (MeasurementRows | undefined)[] = [];
  /** Keys of series that had no table yet: a request with such may be read several times. */
  #keys = new Map<number, SeriesKey>();
  /** Series that were listed as new. */
  #listed = new Set<number>();

  constructor(known = new KnownSeries()) {
    this.#known = known;
    this.series = known.series;
  }

  /** Forgets the rows of the request before. */
  begin(): void {
    for (const rows of this.used) rows.isUsed = false;
    this.used.length = 0;
    this.refusals.length = 0;
    if (this.#listed.size === 0) {
      if (this.#keys.size > 0) this.#keys.clear();
      return;
    }
    this.newSeries = [];
    this.#listed = new Set();
  }

  /**
   * Whether its rows are still as they would be read now, with all that `known` says. Series that have their table by now are new
   * no more.
   */
  isCurrent(known: KnownSeries): boolean {
    if (known !== this.#known) return false;
    const { uids } = this.series;
    this.newSeries = this.newSeries.filter(({ series }) => uids[series] === 0);
    return this.used.every(({ name, stored }) => stored === known.stored[known.numberOf(name)]);
  }

  /**
   * The series of the key in `[from, to)`; a string says what is wrong with it. A protocol with keys of its own brings
   * `readKey`; no two protocols may give one key to different series.
   */
  seriesOf(
    bytes: Uint8Array,
    from: number,
    to: number,
    readKey: typeof readSeriesKey = readSeriesKey,
  ): number | string {
    if (to - from > KEY_MAX) return `a series key is limited to ${KEY_MAX} bytes`;
    let series = this.series.find(bytes, from, to);
    if (series >= 0 && this.series.uids[series] !== 0) return series;
    const key = this.#keys.get(series) ?? readKey(bytes, from, to);
    if (typeof key === 'string') return key;
    if (series < 0)
      series = this.series.add(bytes, from, to, this.#known.numberOf(key.measurement));
    if (this.#listed.has(series)) return series;
    this.#keys.set(series, key);
    this.#listed.add(series);
    this.newSeries.push({ series, key });
    return series;
  }

  /** The rows of a series' measurement. */
  rowsOf(series: number): MeasurementRows {
    const number = this.series.measurements[series]!;
    const rows = this.#measurements[number] ?? this.#measurement(number);
    if (!rows.isUsed) {
      rows.stored = this.#known.stored[number];
      rows.begin();
      this.used.push(rows);
    }
    return rows;
  }

  #measurement(number: number): MeasurementRows {
    const measurements = this.#measurements;
    while (measurements.length <= number) measurements.push(undefined); // without holes it stays an array
    return (measurements[number] = new MeasurementRows(this.#known.names[number]!));
  }

  refuse(line: number, reason: string): void {
    this.refusals.push({ line, reason });
  }
}
