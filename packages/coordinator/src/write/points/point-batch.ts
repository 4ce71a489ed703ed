/**
 * The points of one request as columns: what a protocol's parser fills and the coordinator stores.
 * It is reused for later requests.
 */
import { TDENGINE_2 } from '@tdnode/common';
import { MeasurementRows } from '../rows/measurement-rows.ts';
import { WriteMemory } from '../rows/write-memory.ts';
import { KnownSeries, NO_LIKENESS } from './known-series.ts';
import { RequestPart } from './request-part.ts';
import type { SeriesCache } from './series-cache.ts';
import type { SeriesKey } from './series-key.ts';
import type { Supertable } from './supertable.ts';
import { withoutDots, type PointNaming } from './stored-names.ts';
import { UsedMeasurements } from './used-measurements.ts';

/**
 * The rows of one measurement (the name that points are sent under, stored as a supertable), or the
 * shared rows of several whose supertables are alike.
 */
export type PointRows = MeasurementRows<Supertable>;

/** A line or object that was refused, and why. */
export interface Refusal {
  /** Counted from 1. */
  readonly line: number;
  readonly reason: string;
}

/**
 * Parses the series key (a measurement and its tags) in `[from, to)`. Returns an error message if
 * it is invalid.
 */
export type ReadKey = (bytes: Uint8Array, from: number, to: number) => SeriesKey | string;

/** The maximum length of a series key, in bytes. */
export const SERIES_KEY_MAX = 65_535;

/** Bytes that a new series takes besides its key, and that a refusal takes. */
const SERIES_BYTES = 256;
const REFUSAL_BYTES = 64;

/** Parsers call `seriesOf`, then `rowsOf(series).add`, or `refuse`. */
export class PointBatch {
  readonly known: KnownSeries;
  /** For the protocols that TDengine 3 has too. */
  readonly naming: PointNaming;
  readonly series: SeriesCache;
  readonly memory: WriteMemory;
  /** The rows of this request. */
  readonly used: PointRows[] = [];
  /** The measurements that have rows, in the order of their first points. */
  readonly measurements: UsedMeasurements;
  /**
   * Whether measurements whose supertables have the same columns share one `PointRows`, which suits
   * thousands of metrics with a few samples each. In shared rows, only the columns of `stored` are
   * meaningful, and `name` is not.
   */
  sharesRows = false;
  /** The points to read. */
  part = new RequestPart();
  /** The keys of series whose table was not known when they were read. */
  readonly newSeries = new Map<number, SeriesKey>();
  readonly refusals: Refusal[] = [];
  /** By measurement number; undefined if no request has used it. */
  readonly #ownRows: (PointRows | undefined)[] = [];
  /** By likeness number. */
  readonly #sharedRows: (PointRows | undefined)[] = [];

  constructor(known = new KnownSeries(), naming: PointNaming = TDENGINE_2) {
    this.naming = naming;
    this.known = known;
    this.series = known.series;
    this.measurements = new UsedMeasurements(known);
    this.memory = new WriteMemory();
  }

  /** Forgets the rows and releases their memory. */
  clear(): void {
    // Setting an array's length is slow, and most requests have one measurement and no refusal.
    while (this.used.length > 0) this.used.pop()!.isUsed = false;
    this.measurements.clear();
    if (this.refusals.length > 0) this.refusals.length = 0;
    if (this.newSeries.size > 0) this.newSeries.clear();
    this.series.digest.release();
    this.memory.release();
  }

  /**
   * Forgets the tables of this request's series. Their supertables are invalidated too, so that
   * every request that relies on those tables is parsed again.
   */
  invalidate(): void {
    const { uids } = this.series;
    for (const { rows, series } of this.used)
      for (let row = 0; row < rows; row++) uids[series[row]!] = 0;
    for (const name of this.measurements.names()) this.known.invalidate(name);
  }

  /** Whether these rows of the batch are shared. */
  isShared({ stored }: PointRows): boolean {
    return this.sharesRows && stored?.likeness !== undefined;
  }

  /**
   * Returns the series number of the key in `[from, to)`, or an error message. Each protocol has
   * its own key syntax and all share one cache, so no two protocols may use the same bytes for
   * different series.
   */
  seriesOf(
    bytes: Uint8Array,
    from: number,
    to: number,
    readKey: ReadKey,
    replacesDots = false,
  ): number | string {
    if (to - from > SERIES_KEY_MAX) return `a series key is limited to ${SERIES_KEY_MAX} bytes`;
    let series = this.series.find(bytes, from, to);
    if (series >= 0 && (this.series.uids[series] !== 0 || this.newSeries.has(series)))
      return series;
    this.memory.takeForWrite(SERIES_BYTES + 2 * (to - from));
    const sent = readKey(bytes, from, to);
    if (typeof sent === 'string') return sent;
    const key = replacesDots ? keyWithoutDots(sent) : sent;
    if (series < 0) series = this.series.add(bytes, from, to, this.known.numberOf(key.measurement));
    this.newSeries.set(series, key);
    return series;
  }

  /** The rows of a series' measurement. */
  rowsOf(series: number): PointRows {
    const number = this.series.measurements[series]!;
    this.measurements.add(number);
    const like = this.sharesRows ? this.known.likenesses[number]! : NO_LIKENESS;
    const all = like === NO_LIKENESS ? this.#ownRows : this.#sharedRows;
    const at = like === NO_LIKENESS ? number : like;
    const rows = all[at] ?? this.#newRows(all, at, number);
    if (!rows.isUsed) {
      rows.begin(like === NO_LIKENESS ? this.known.supertables[number] : this.known.alike[like]);
      this.used.push(rows);
    }
    return rows;
  }

  /** Records a point that could not be read. */
  refuse(line: number, reason: string): void {
    this.memory.takeForWrite(REFUSAL_BYTES);
    this.refusals.push({ line, reason });
  }

  #newRows(all: (PointRows | undefined)[], at: number, measurement: number): PointRows {
    while (all.length <= at) all.push(undefined); // avoids holes in the array
    return (all[at] = new MeasurementRows(this.known.names[measurement]!, this.memory));
  }
}

function keyWithoutDots(key: SeriesKey): SeriesKey {
  const { measurement, tags, table } = key;
  if (!measurement.includes('.')) return key;
  return { measurement: withoutDots(measurement), tags, ...(table !== undefined && { table }) };
}
