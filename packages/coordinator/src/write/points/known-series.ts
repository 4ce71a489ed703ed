/**
 * Caches one database's measurements (the names that points are sent under, each stored as a
 * supertable) and series (a measurement with one set of tag values, stored as a child table).
 * Concurrent requests share it, so that a series has the same number in all of them.
 */
import { CACHED_SERIES_BYTES, SeriesCache } from './series-cache.ts';
import type { Supertable } from './supertable.ts';

/** The memory of a measurement with a typical supertable. */
const MEASUREMENT_BYTES = 1024;
/** Stands for the supertable's uid when the tables of a measurement must be found again. */
const OUTDATED = -1;
/** Fewer changed supertables and tables than this are not worth finding all series again. */
const MIN_STALE = { measurements: 256, tables: 10_000 };

/** The likeness number of a measurement whose rows cannot be shared. */
export const NO_LIKENESS = -1;

/** Series, and the supertables of their measurements. */
export class KnownSeries {
  readonly series = new SeriesCache();
  /** By measurement number. */
  readonly names: string[] = [];
  /** By measurement number; undefined until it has been looked up. */
  readonly supertables: (Supertable | undefined)[] = [];
  /**
   * By measurement number: the number of its supertable's `likeness`. Supertables with the same
   * likeness have the same columns, so their rows can be parsed and sent together.
   */
  readonly likenesses: number[] = [];
  /** By likeness number: the first supertable that had it. */
  readonly alike: Supertable[] = [];
  readonly #likenessNumbers = new Map<string, number>();
  /** By measurement number: the uid of the supertable that its series' tables belong to, or 0. */
  readonly #uids: number[] = [];
  readonly #numbers = new Map<string, number>();
  /** The measurements that have a series whose sender names its table. */
  readonly withNamedTables = new Set<number>();

  /** The measurements whose supertable was dropped or altered, and that have not been sent since. */
  readonly #staleMeasurements = new Set<number>();
  /** How many other tables were dropped or changed. Their series cannot be found by name. */
  #staleTables = 0;

  /** Whether most entries are probably those of dropped tables. */
  get isMostlyStale(): boolean {
    return (
      this.#staleMeasurements.size > Math.max(MIN_STALE.measurements, this.names.length / 2) ||
      this.#staleTables > Math.max(MIN_STALE.tables, this.series.size / 2)
    );
  }

  get byteSize(): number {
    const supertables = Math.max(this.names.length, this.alike.length);
    return this.series.size * CACHED_SERIES_BYTES + supertables * MEASUREMENT_BYTES;
  }

  /** Returns a smaller copy. Series have other numbers in it, so running requests keep this one. */
  afterEviction(): KnownSeries {
    const kept = new KnownSeries();
    const numbers = new Int32Array(this.names.length).fill(-1);
    this.series.copySurvivors(kept.series, (old) => {
      if (numbers[old]! >= 0) return numbers[old]!;
      const number = kept.numberOf(this.names[old]!);
      kept.#put(number, this.supertables[old]);
      kept.#uids[number] = this.#uids[old]!;
      if (this.withNamedTables.has(old)) kept.withNamedTables.add(number);
      numbers[old] = number;
      return number;
    });
    return kept;
  }

  /** Returns a measurement's number, assigning the next one if it is new. */
  numberOf(measurement: string): number {
    let number = this.#numbers.get(measurement);
    if (number === undefined) {
      number = this.names.push(measurement) - 1;
      this.supertables.push(undefined);
      this.likenesses.push(NO_LIKENESS);
      this.#uids.push(0);
      this.#numbers.set(measurement, number);
    }
    return number;
  }

  /**
   * Records a measurement's supertable. If it has another uid than before, the cached child tables
   * of the measurement's series are invalidated.
   */
  setSupertable(measurement: string, supertable: Supertable): void {
    const number = this.numberOf(measurement);
    const before = this.#uids[number];
    if (before !== 0 && before !== supertable.schemaUid) this.series.invalidateTables(number);
    this.#uids[number] = supertable.schemaUid;
    this.#put(number, supertable);
    this.#staleMeasurements.delete(number);
  }

  /** Invalidates what depends on one table or supertable, or all supertables. */
  invalidate(measurement?: string): void {
    const number = measurement === undefined ? undefined : this.#numbers.get(measurement);
    if (measurement === undefined) {
      this.supertables.fill(undefined);
      this.likenesses.fill(NO_LIKENESS);
    } else if (number === undefined) {
      this.#staleTables++;
      this.#invalidateNamedTables();
    } else if (this.supertables[number] !== undefined) {
      this.#put(number, undefined);
      this.#staleMeasurements.add(number);
    }
  }

  #put(measurement: number, supertable: Supertable | undefined): void {
    this.supertables[measurement] = supertable;
    this.likenesses[measurement] = this.#likenessNumberOf(supertable);
  }

  #likenessNumberOf(supertable: Supertable | undefined): number {
    if (supertable?.likeness === undefined) return NO_LIKENESS;
    let number = this.#likenessNumbers.get(supertable.likeness);
    if (number === undefined) {
      number = this.alike.push(supertable) - 1;
      this.#likenessNumbers.set(supertable.likeness, number);
    }
    return number;
  }

  /**
   * Invalidates the series whose senders name their tables. Such a table may have been renamed,
   * which no vnode would notice in a write.
   */
  #invalidateNamedTables(): void {
    // `clear` allocates, and this runs for each dropped table.
    if (this.withNamedTables.size === 0) return;
    for (const number of this.withNamedTables) {
      this.#put(number, undefined);
      this.#uids[number] = OUTDATED;
    }
    this.withNamedTables.clear();
  }
}
