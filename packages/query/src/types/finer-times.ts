import {
  invalidOperation,
  storedNanoseconds,
  storedSecond,
  ticksOfStored,
  ticksPerSecond,
  type Precision,
  type TaosError,
} from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';
import { MAX_TIME, MIN_TIME } from './all-time.ts';
import type { PlanTable } from './metadata.ts';

const MAX_TICKS = 2n ** 63n - 1n;

/** Converts times between a database's precision and the finer one of a statement. */
export class FinerTimes {
  /** The number of finer ticks in one tick of the database. */
  readonly #factor: number;
  readonly #wanted: Precision;
  readonly #stored: Precision;
  readonly #perSecond: number;

  constructor(stored: Precision, wanted: Precision) {
    this.#factor = ticksPerSecond(wanted) / ticksPerSecond(stored);
    this.#wanted = wanted;
    this.#stored = stored;
    this.#perSecond = ticksPerSecond(stored);
  }

  /**
   * Converts a range's bound to a finer stored time. A bound beyond the range of those times is
   * clamped.
   */
  bound(time: number): number {
    if (!Number.isFinite(time)) return time;
    if (this.#wanted === 'ns')
      return storedNanoseconds(BigInt(Math.floor(time)) * BigInt(this.#factor));
    return Math.max(MIN_TIME, Math.min(MAX_TIME, time * this.#factor));
  }

  /** A row's time as a finer stored time. Throws TaosError if there is none. */
  ofRow(time: number): number {
    const seconds = Math.floor(time / this.#perSecond);
    const finer =
      this.#wanted === 'ns'
        ? storedSecond(seconds, (time - seconds * this.#perSecond) * this.#factor)
        : time * this.#factor;
    if (finer <= MIN_TIME || finer >= MAX_TIME) throw this.#outOfRange(time);
    return finer;
  }

  /** The value of a column or tag in finer ticks. Throws TaosError if they overflow. */
  ofValue(ticks: number | bigint): number | bigint {
    const product = Number(ticks) * this.#factor;
    if (this.#wanted !== 'ns' && Number.isSafeInteger(product)) return product;
    const wide = BigInt(ticks) * BigInt(this.#factor);
    if (wide > MAX_TICKS || wide < -MAX_TICKS) throw this.#outOfRange(ticks);
    return wide;
  }

  /** Converts a range of finer times to the database's precision, rounding both bounds inwards. */
  within({ from, to }: TimeRange): TimeRange {
    return { from: 0 - this.#atOrBefore(-from), to: this.#atOrBefore(to) };
  }

  #atOrBefore(time: number): number {
    if (time <= MIN_TIME || time >= MAX_TIME) return time;
    const ticks = this.#wanted === 'ns' ? ticksOfStored(time) : BigInt(Math.floor(time));
    const factor = BigInt(this.#factor);
    const rest = ((ticks % factor) + factor) % factor;
    return Number((ticks - rest) / factor);
  }

  #outOfRange(ticks: number | bigint): TaosError {
    return invalidOperation(
      'timestamp out of range',
      `${ticks} (${this.#stored}) is outside the range of precision '${this.#wanted}', which another database of the statement has`,
    );
  }
}

/** The conversion for a table; undefined if it has the statement's precision. */
export function finerTimesOf(table: PlanTable, wanted: Precision): FinerTimes | undefined {
  return table.coarserPrecision && new FinerTimes(table.coarserPrecision, wanted);
}
