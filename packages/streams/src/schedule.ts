/**
 * Pure scheduling of a continuous query's windows.
 *
 * A window is closed once its end lies `delay` in the past, which is the allowance for late rows.
 * Closed windows are computed once, in order. Every window from the first one on is in exactly one
 * run, no run includes an open window, and a failed run leaves `next` unchanged.
 */
import { ticksPerSecond, timeArithmetic, type Precision } from '@tdnode/common';
import type { TimeSpan } from '@tdnode/contracts';
import type { WindowCutter } from '@tdnode/query';
import type { WindowRange } from './result-batch.ts';

/** How long a window waits for late rows after its end. */
export interface DelayRules {
  /** The delay as a fraction of the distance between windows (`streamCompDelayRatio`). */
  readonly ratio: number;
  /** The upper limit of the delay (`maxStreamCompDelay`). */
  readonly maxMs: number;
}

/** How far a continuous query has been computed. Times are as its database stores them. */
export interface StreamCursor {
  readonly windows: WindowCutter;
  /** Start of the first uncomputed window. */
  readonly next: number;
  /** Windows that begin later are not computed. Undefined if the query never ends. */
  readonly to: number | undefined;
  /** Maximum number of windows in one run. */
  readonly windowsMax: number;
  readonly precision: Precision;
}

/** The next action for a continuous query. */
export type StreamStep =
  /** Compute the windows that begin in `[from, end)`; their rows lie in `[from, rowsEnd)`. */
  | {
      readonly kind: 'run';
      readonly from: number;
      readonly end: number;
      readonly rowsEnd: number;
      /**
       * The first window that is still open. It is after `end` if more windows are closed than one
       * run takes.
       */
      readonly openFrom: number;
    }
  /** Nothing is due before this time. */
  | { readonly kind: 'wait'; readonly untilMs: number }
  /** All windows have been computed. */
  | { readonly kind: 'finished' };

/** Returns the next step of a continuous query at `nowMs`. */
export function planStreamStep(cursor: StreamCursor, nowMs: number, rules: DelayRules): StreamStep {
  const { windows, next, to = Infinity, windowsMax, precision } = cursor;
  if (next > to) return { kind: 'finished' };
  const times = timeArithmetic(precision);
  const delay = delayOf(cursor, next, rules);
  const openFrom = windows.first(times.add(times.fromMs(nowMs), -delay));
  let end = next;
  let rowsEnd = next;
  for (let count = 0; count < windowsMax && end < openFrom && end <= to; count++) {
    rowsEnd = windows.end(end);
    end = windows.next(end);
  }
  if (end === next) return { kind: 'wait', untilMs: dueAt(cursor, next, rules) };
  return { kind: 'run', from: next, end, rowsEnd, openFrom };
}

/** Returns when the window that begins at `start` closes, in epoch ms, rounded up. */
export function dueAt(cursor: StreamCursor, start: number, rules: DelayRules): number {
  const times = timeArithmetic(cursor.precision);
  const ticksPerMs = ticksPerSecond(cursor.precision) / 1000;
  const delay = delayOf(cursor, start, rules);
  return times.toMs(times.add(cursor.windows.end(start), delay + ticksPerMs - 1));
}

/** How long a window waits for late rows, in ticks. */
function delayOf({ windows, precision }: StreamCursor, start: number, rules: DelayRules): number {
  const step = timeArithmetic(precision).between(start, windows.next(start));
  return Math.min(rules.maxMs * (ticksPerSecond(precision) / 1000), Math.floor(rules.ratio * step));
}

/** Windows that are computed together; their rows lie in `[from, rowsEnd)`. */
export interface Piece extends WindowRange {
  readonly rowsEnd: number;
}

/** Returns the first `count` windows of a range, or all if it has fewer. */
export function firstPiece(windows: WindowCutter, range: WindowRange, count: number): Piece {
  let end = range.from;
  let rowsEnd = end;
  for (let i = 0; i < count && end < range.end; i++) {
    rowsEnd = windows.end(end);
    end = windows.next(end);
  }
  return { from: range.from, end, rowsEnd };
}

/** Merges ranges into ascending, non-empty ranges that do not touch. */
export function mergeRanges(ranges: readonly WindowRange[]): WindowRange[] {
  const joined: WindowRange[] = [];
  for (const range of ranges.toSorted((a, b) => a.from - b.from)) {
    if (range.from >= range.end) continue;
    const last = joined.at(-1);
    if (last === undefined || last.end < range.from) joined.push(range);
    else joined[joined.length - 1] = { from: last.from, end: Math.max(last.end, range.end) };
  }
  return joined;
}

/** Returns the start of the latest window that contains `ts`. */
export function windowAt(windows: WindowCutter, ts: number): number {
  let start = windows.first(ts);
  for (let next = windows.next(start); next <= ts; next = windows.next(start)) start = next;
  return start;
}

/** Returns the start of the first window that begins after `ts`. */
export function windowAfter(windows: WindowCutter, ts: number): number {
  return windows.next(windowAt(windows, ts));
}

/** Returns the start of the first window that begins at or after `ts`. */
export function windowFrom(windows: WindowCutter, ts: number): number {
  const start = windowAt(windows, ts);
  return start === ts ? start : windows.next(start);
}

/** Returns those windows of `within` that overlap one of the spans. Spans may be unbounded. */
export function windowsOver(
  windows: WindowCutter,
  spans: readonly TimeSpan[],
  within: WindowRange,
): WindowRange[] {
  if (within.from >= within.end) return [];
  const rowsEnd = windows.end(within.end);
  const ranges = spans
    .filter(({ from, to }) => from <= to && to >= within.from && from < rowsEnd)
    .map(({ from, to }) => ({
      from: from <= within.from ? within.from : Math.max(within.from, windows.first(from)),
      end: to >= within.end ? within.end : windowAfter(windows, to),
    }));
  return mergeRanges(ranges);
}
