/**
 * A time in a workbook is a fraction of a day, which formulas and other programs leave a few
 * milliseconds off. If its format shows no fraction of a second, it is rounded as it is shown.
 * Otherwise 02:00 could be stored as 01:59:59.997, in the wrong hour.
 */
import { MS_PER_DAY } from '@tdnode/common';
import { timeField, type NumberKind } from './cell-values.ts';

/** A time whose format hides its milliseconds. */
export interface CoarseTime {
  /** The fields of the time's row. Rounding replaces the one at `column`. */
  readonly fields: (string | null)[];
  readonly column: number;
  readonly days: number;
  readonly kind: NumberKind;
}

const SECONDS_PER_DAY = MS_PER_DAY / 1000;
/**
 * Two times that round to the same second but are this far apart are separate readings, so their
 * column is not rounded.
 */
const MIN_READING_GAP_MS = 10;
/** Closer times also prevent rounding, if more than this share of a column's times are such. */
const MAX_NOISY_SHARE = 0.1;

/** Rounds the times of one sheet, except in the columns where rows would then collide. */
export class ShownTimes {
  /** The times that rounding has changed. */
  rounded = 0;
  readonly #countsFrom1904: boolean;
  readonly #exactColumns = new Set<number>();
  /** By column, the times since the last `settle`. */
  readonly #waiting = new Map<number, CoarseTime[]>();

  constructor(countsFrom1904: boolean) {
    this.#countsFrom1904 = countsFrom1904;
  }

  /**
   * Queues a time for `settle`. Its field must hold the exact time, which stays if it is not
   * rounded.
   */
  add(time: CoarseTime): void {
    if (this.#exactColumns.has(time.column)) return;
    if (!this.#waiting.has(time.column)) this.#waiting.set(time.column, []);
    this.#waiting.get(time.column)!.push(time);
  }

  /** Replaces the fields of the times so far with the rounded ones. */
  settle(): void {
    for (const [column, times] of this.#waiting) {
      if (wouldCollide(times)) this.#exactColumns.add(column);
      else for (const time of times) this.#round(time);
    }
    this.#waiting.clear();
  }

  #round({ fields, column, days, kind }: CoarseTime): void {
    const seconds = secondsOf(days);
    if (seconds * 1000 === msOf(days)) return;
    fields[column] = timeField(seconds / SECONDS_PER_DAY, kind, this.#countsFrom1904);
    this.rounded++;
  }
}

function wouldCollide(times: readonly CoarseTime[]): boolean {
  const firstMsBySecond = new Map<number, number>();
  let closeTimes = 0;
  for (const { days } of times) {
    const firstMs = firstMsBySecond.get(secondsOf(days)) ?? msOf(days);
    firstMsBySecond.set(secondsOf(days), firstMs);
    const gapMs = Math.abs(msOf(days) - firstMs);
    if (gapMs >= MIN_READING_GAP_MS) return true;
    if (gapMs > 0) closeTimes++;
  }
  return closeTimes > times.length * MAX_NOISY_SHARE;
}

function msOf(days: number): number {
  return Math.round(days * MS_PER_DAY);
}

function secondsOf(days: number): number {
  return Math.round(days * SECONDS_PER_DAY);
}
