/**
 * When a continuous query computes which windows: pure arithmetic over its windows and the time.
 *
 * A window is computed once, when it is closed: its end has passed by `delay`, the time that late rows have. Windows are
 * computed in order. Invariants: every window from the first one on is in exactly one run; no run has a window that is
 * still open; after a failed run `next` stands where it stood.
 */
import { ticksPerSecond, timeArithmetic, type Precision } from '@tdnode/common';
import type { WindowCutter } from '@tdnode/query';
import type { WindowRange } from './result-batch.ts';

/** How long closed windows wait for late rows. */
export interface DelayRules {
  /** Share of the distance between windows (`streamCompDelayRatio`). */
  readonly ratio: number;
  /** At most so long (`maxStreamCompDelay`), ms. */
  readonly maxMs: number;
}

/** One continuous query, as far as it is computed. Times are as its database stores them. */
export interface StreamCourse {
  readonly windows: WindowCutter;
  /** Start of the first window that is not computed. */
  readonly next: number;
  /** Windows that begin later are not computed; undefined: it never ends. */
  readonly to: number | undefined;
  /** Most windows of one run. */
  readonly windowsMax: number;
  readonly precision: Precision;
}

/** What to do with a continuous query now. */
export type StreamStep =
  /** Compute the windows that begin in `[from, end)`; their rows lie in `[from, rowsEnd)`. */
  | {
      readonly kind: 'run';
      readonly from: number;
      readonly end: number;
      readonly rowsEnd: number;
      /** The first window that is still open; after `end` where there are more than one run takes. */
      readonly openFrom: number;
    }
  /** Nothing before this time, ms. */
  | { readonly kind: 'wait'; readonly untilMs: number }
  /** All its windows are computed. */
  | { readonly kind: 'finished' };

/** The next step of a continuous query at `nowMs`. */
export function planStreamStep(course: StreamCourse, nowMs: number, rules: DelayRules): StreamStep {
  const { windows, next, to = Infinity, windowsMax, precision } = course;
  if (next > to) return { kind: 'finished' };
  const times = timeArithmetic(precision);
  const delay = delayOf(course, next, rules);
  const openFrom = windows.first(times.add(times.fromMs(nowMs), -delay));
  let end = next;
  let rowsEnd = next;
  for (let count = 0; count < windowsMax && end < openFrom && end <= to; count++) {
    rowsEnd = windows.end(end);
    end = windows.next(end);
  }
  if (end === next) return { kind: 'wait', untilMs: dueAt(course, next, rules) };
  return { kind: 'run', from: next, end, rowsEnd, openFrom };
}

/** When a window closes, in ms since 1970, rounded up. */
export function dueAt(course: StreamCourse, start: number, rules: DelayRules): number {
  const times = timeArithmetic(course.precision);
  const ticksPerMs = ticksPerSecond(course.precision) / 1000;
  const delay = delayOf(course, start, rules);
  return times.toMs(times.add(course.windows.end(start), delay + ticksPerMs - 1));
}

/** How long a window waits for late rows, in ticks. */
function delayOf({ windows, precision }: StreamCourse, start: number, rules: DelayRules): number {
  const step = timeArithmetic(precision).between(start, windows.next(start));
  return Math.min(rules.maxMs * (ticksPerSecond(precision) / 1000), Math.floor(rules.ratio * step));
}

/** Windows that are computed together; their rows lie in `[from, rowsEnd)`. */
export interface Piece extends WindowRange {
  readonly rowsEnd: number;
}

/** The first `count` windows of a range, or all of them. */
export function firstPiece(windows: WindowCutter, range: WindowRange, count: number): Piece {
  let end = range.from;
  let rowsEnd = end;
  for (let i = 0; i < count && end < range.end; i++) {
    rowsEnd = windows.end(end);
    end = windows.next(end);
  }
  return { from: range.from, end, rowsEnd };
}

/** The same windows as ascending ranges that are not empty and do not touch. */
export function joinRanges(ranges: readonly WindowRange[]): WindowRange[] {
  const joined: WindowRange[] = [];
  for (const range of ranges.toSorted((a, b) => a.from - b.from)) {
    if (range.from >= range.end) continue;
    const last = joined.at(-1);
    if (last === undefined || last.end < range.from) joined.push(range);
    else joined[joined.length - 1] = { from: last.from, end: Math.max(last.end, range.end) };
  }
  return joined;
}

/** The latest window that holds `ts`. */
export function windowAt(windows: WindowCutter, ts: number): number {
  let start = windows.first(ts);
  for (let next = windows.next(start); next <= ts; next = windows.next(start)) start = next;
  return start;
}

/** The first window that begins after `ts`. */
export function windowAfter(windows: WindowCutter, ts: number): number {
  return windows.next(windowAt(windows, ts));
}
