/**
 * Windows that follow a time zone's wall clock. Days, weeks and months begin at local midnight
 * (plus an offset), so a day has 23 or 25 hours at a DST transition.
 *
 * Windows are numbered, and each begins at a wall-clock time that the zone converts to an instant.
 * An ambiguous time maps to its first occurrence, and a skipped time to the instant of the
 * transition.
 */
import {
  MS_PER_DAY,
  NS_TIME_MAX,
  addMonths,
  civilFromDays,
  civilMonth,
  civilYear,
  daysFromCivil,
  localToUtcMs,
  storedNanoseconds,
  ticksPerSecond,
  timeArithmetic,
  timeZone,
} from '@tdnode/common';
import type { CalendarWindow, DayWindow } from '@tdnode/contracts';
import type { WindowCutter } from './window-cutter.ts';

const MEAN_MONTH_MS = (365.25 / 12) * MS_PER_DAY;

/** Numbered windows over wall-clock times, given in milliseconds as if they were UTC. */
interface ClockWindows {
  /** The first window that contains the time, or one near it. */
  first(clock: number): number;
  /** The last window that begins at or before the time. */
  begun(clock: number): number;
  beginOf(window: number): number;
  endOf(window: number): number;
  readonly overlaps: boolean;
}

/** The cutter of windows of days or months. */
export function clockCutter(window: DayWindow | CalendarWindow): WindowCutter {
  const zone = timeZone(window.zone);
  const times = timeArithmetic(window.precision);
  const perMs = ticksPerSecond(window.precision) / 1000;
  const windows = window.kind === 'days' ? dayWindows(window, perMs) : monthWindows(window, perMs);
  // The sub-millisecond part, which is added outside the zone conversion.
  const beginRest = window.offset % perMs;
  const endRest = beginRest + (window.kind === 'days' ? window.width % perMs : 0);
  const clockAt = (ts: number): number => {
    const ms = times.toMs(times.add(ts, -beginRest));
    return ms + zone.offsetMs(ms);
  };
  const startOf = (number: number): number =>
    times.fromMs(localToUtcMs(zone, windows.beginOf(number)), beginRest);
  const endOf = (number: number): number =>
    times.fromMs(localToUtcMs(zone, windows.endOf(number)), endRest);
  // Nanosecond times end in 2115. No window ends after that time, so a search for one would not end.
  const latest = window.precision === 'ns' ? storedNanoseconds(NS_TIME_MAX - 1n) : Infinity;
  return {
    overlaps: windows.overlaps,
    first(time) {
      const ts = Math.min(time, latest);
      // Near a DST transition, the wall-clock time alone can be off by one window.
      let number = windows.first(clockAt(ts));
      while (endOf(number) <= ts) number++;
      while (endOf(number - 1) > ts) number--;
      return startOf(number);
    },
    end: (start) => endOf(windows.begun(clockAt(start))),
    next: (start) => startOf(windows.begun(clockAt(start)) + 1),
  };
}

function dayWindows(window: DayWindow, perMs: number): ClockWindows {
  const width = Math.floor(window.width / perMs);
  const step = Math.floor(window.step / perMs);
  const offset = Math.floor(window.offset / perMs);
  const beginOf = (number: number): number => number * step + offset;
  return {
    overlaps: window.step !== window.width,
    first: (clock) => Math.floor((clock - offset - width) / step) + 1,
    begun: (clock) => Math.floor((clock - offset) / step),
    beginOf,
    endOf: (number) => beginOf(number) + width,
  };
}

function monthWindows(window: CalendarWindow, perMs: number): ClockWindows {
  const { months, offsetMonths } = window;
  const offset = Math.floor(window.offset / perMs);
  if (window.step !== undefined) return slidingMonths(months, window.step / perMs, offset);
  const begun = (clock: number): number =>
    Math.floor((monthOf(clock - offset) - offsetMonths) / months);
  const beginOf = (number: number): number => monthStart(number * months + offsetMonths) + offset;
  return { overlaps: false, first: begun, begun, beginOf, endOf: (number) => beginOf(number + 1) };
}

/** A window that would end on a day which its last month lacks ends on that month's last day. */
function slidingMonths(months: number, stepMs: number, offsetMs: number): ClockWindows {
  const utc = timeZone('UTC');
  const begun = (clock: number): number => Math.floor((clock - offsetMs) / stepMs);
  const beginOf = (number: number): number => number * stepMs + offsetMs;
  return {
    overlaps: true,
    first: (clock) => begun(clock - months * MEAN_MONTH_MS) + 1,
    begun,
    beginOf,
    endOf: (number) => addMonths(beginOf(number), months, 'ms', utc),
  };
}

/** The number of months from year 0 to a wall-clock time. */
function monthOf(clock: number): number {
  const civil = civilFromDays(Math.floor(clock / MS_PER_DAY));
  return civilYear(civil) * 12 + civilMonth(civil) - 1;
}

/** The wall-clock time at which a month begins. */
function monthStart(month: number): number {
  const year = Math.floor(month / 12);
  return daysFromCivil(year, month - year * 12 + 1, 1) * MS_PER_DAY;
}
