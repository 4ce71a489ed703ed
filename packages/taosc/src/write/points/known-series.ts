/**
 * Caches one database's measurements (the names that points are sent under, each stored as a
 * supertable) and series (a measurement with one set of tag values, stored as a child table).
 * Concurrent requests share it, so that a series has the same number in all of them.
 */
import { SeriesCache } from './series-cache.ts';
import type { Supertable } from './supertable.ts';

/** Series, and the supertables of their measurements. */
export class KnownSeries {
  readonly series = new SeriesCache();
  /** By measurement number. */
  readonly names: string[] = [];
  /** By measurement number; undefined until it has been looked up. */
  readonly supertables: (Supertable | undefined)[] = [];
  /** By measurement number: the uid of the supertable that its series' tables belong to, or 0. */
  readonly #uids: number[] = [];
  readonly #numbers = new Map<string, number>();

  /** Returns a measurement's number, assigning the next one if it is new. */
  numberOf(measurement: string): number {
    let number = this.#numbers.get(measurement);
    if (number === undefined) {
      number = this.names.push(measurement) - 1;
      this.supertables.push(undefined);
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
    this.supertables[number] = supertable;
  }

  /** Invalidates the supertable of one measurement, or of all. */
  invalidate(measurement?: string): void {
    const number = measurement === undefined ? undefined : this.#numbers.get(measurement);
    if (measurement === undefined) this.supertables.fill(undefined);
    else if (number !== undefined) this.supertables[number] = undefined;
  }
}
