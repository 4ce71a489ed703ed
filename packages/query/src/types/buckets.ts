/** The spans of time within which a function of the time keeps its value. Sizes are milliseconds. */

/** Where buckets begin on a clock. */
export interface Grid {
  /** Exactly one of these two is not 0. */
  readonly months: number;
  readonly widthMs: number;
  /** The number of a month in which a bucket begins, counted from the year 0. */
  readonly firstMonth: number;
  /** A bucket begins this long after 1970, or after the start of its month. */
  readonly offsetMs: number;
}

/**
 * How a function applies its grid to a zone's clock. The readings differ only where the zone's
 * offset changes. When the clock is set back, an hour is repeated, and has two *passes*.
 */
export type ClockReading =
  /** The buckets' local bounds are converted to instants, as `interval` does. */
  | 'bounds'
  /** Only the local time counts, so both passes of a repeated hour are in the same buckets. */
  | 'wall clock'
  /** Each time is rounded with its own offset, so the two passes stay apart. */
  | 'own offset'
  /** A bucket begins whenever the clock shows a bound, so twice within a repeated hour. */
  | 'each pass'
  /** A bound within a repeated hour counts only the second time. */
  | 'later pass';

/** The buckets of a row's time. */
export interface Buckets {
  readonly grid: Grid;
  readonly zone: string;
  readonly reading: ClockReading;
  /** What is added to the time before the zone's clock is read. */
  readonly shiftMs: number;
  /**
   * The buckets are valid only from this time on. For example, a division rounds negative times up,
   * not down.
   */
  readonly fromMs: number;
}

/** Buckets of a fixed length. */
export function fixedGrid(widthMs: number, offsetMs = 0): Grid {
  return { months: 0, widthMs, firstMonth: 0, offsetMs };
}

/** Buckets of whole months. */
export function calendarGrid(months: number, firstMonth = 0): Grid {
  return { months, widthMs: 0, firstMonth, offsetMs: 0 };
}
