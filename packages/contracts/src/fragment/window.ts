/**
 * The time windows of an aggregate. Durations are ticks, and indexes refer to the fragment's
 * `scan.columns`.
 */
import { count, f64, since, string, union, variant, type Member, type TypeOf } from '@tdnode/codec';
import { precision } from '../values.ts';

const intervals = {
  /** Windows `[start, start + width)` whose starts are `phase` modulo `step`. `step ≤ width`. */
  fixed: variant(0, { width: f64, step: f64, phase: f64, precision }),
  /**
   * Windows that begin every `step`, an integer number of days in a time zone, shifted by an
   * offset. `step ≤ width`.
   */
  days: variant(1, { width: f64, step: f64, offset: f64, zone: string, precision }),
  /** Windows of whole months in a zone's calendar, shifted by an offset. */
  calendar: variant(2, {
    months: f64,
    offsetMonths: f64,
    offset: f64,
    zone: string,
    precision,
    /** If set, a window begins every `step`, as for the variant `days`, and `offsetMonths` is 0. */
    step: since(38, f64),
  }),
};

/** Windows whose bounds do not depend on the rows. */
export const intervalWindow = union(intervals);

/** How rows are grouped into windows. */
export const window = union({
  ...intervals,
  /** Consecutive rows that are at most `gap` apart. */
  session: variant(3, { gap: f64, precision }),
  /** Consecutive rows with the same value of a column; rows where it is NULL are skipped. */
  state: variant(4, { index: count }),
  /** From a row where the column `opens` is true to the next where `closes` is, which may be the same row. */
  event: variant(5, { opens: count, closes: count }),
  /** A window of `rows` rows begins every `step` rows. */
  count: variant(6, { rows: f64, step: f64 }),
});
export type Window = TypeOf<typeof window>;

export type FixedWindow = Member<Window, 'fixed'>;
export type DayWindow = Member<Window, 'days'>;
export type CalendarWindow = Member<Window, 'calendar'>;

/** Windows whose bounds do not depend on the rows. */
export type IntervalWindow = FixedWindow | DayWindow | CalendarWindow;

/** Windows that depend on the rows. All rows of a group must come from one table. */
export type RowWindow = Exclude<Window, IntervalWindow>;
