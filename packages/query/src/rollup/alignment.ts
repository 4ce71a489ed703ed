/** Whether the windows of a query consist of whole windows of a rollup. Pure. */
import { BoundedCache, MS_PER_DAY, durationTicks, timeArithmetic } from '@tdnode/common';
import type { Fragment, IntervalWindow } from '@tdnode/contracts';
import { nearestWindows } from '../operators/bucket-windows.ts';
import { isIntervalWindow, windowCutter } from '../operators/window.ts';
import { MIN_TIME } from '../types/all-time.ts';
import { bucketsOfKeys } from './computed-keys.ts';

/**
 * The distance between the times at which alignment is tested. A time zone keeps each offset for
 * longer than this, so every offset is sampled.
 */
const SAMPLE_MS = 28 * MS_PER_DAY;
/**
 * Consecutive windows that are tested per sample. If two are aligned, so is the step between them.
 */
const SAMPLE_WINDOWS = 2;

const known = new BoundedCache<string, number>(1024);

/** The days before a time. */
interface Past {
  readonly nowMs: number;
  readonly days: number;
}

/**
 * Returns the time from which each bound of a fragment's windows, and of the buckets of its keys, is
 * a bound of the rollup's windows, or `MIN_TIME` if that holds for all of the past. It depends on
 * the time, because a zone's offset does.
 */
export function alignedFrom(fragment: Fragment, rollup: IntervalWindow, past: Past): number {
  if (fragment.kind !== 'aggregate') return MIN_TIME;
  const { precision } = rollup;
  const { window } = fragment;
  let from = isIntervalWindow(window) ? windowsAlignedFrom(window, rollup, past) : MIN_TIME;
  for (const buckets of bucketsOfKeys(fragment) ?? []) {
    from = Math.max(from, windowsAlignedFrom(nearestWindows(buckets, precision), rollup, past));
    if (Number.isFinite(buckets.fromMs))
      from = Math.max(from, timeArithmetic(precision).fromMs(buckets.fromMs));
  }
  return from;
}

function windowsAlignedFrom(
  query: IntervalWindow,
  rollup: IntervalWindow,
  { nowMs, days }: Past,
): number {
  const newestMs = Math.ceil(nowMs / SAMPLE_MS) * SAMPLE_MS;
  const key = JSON.stringify([query, rollup, newestMs, days]);
  let from = known.get(key);
  if (from === undefined) {
    from = search(regularOf(query), rollup, Math.max(0, nowMs - days * MS_PER_DAY), newestMs);
    known.set(key, from);
  }
  return from;
}

/**
 * Replaces sliding calendar windows with windows of one day. They can end on any day, which two
 * windows per sample would not reveal.
 */
function regularOf(query: IntervalWindow): IntervalWindow {
  if (query.kind !== 'calendar' || query.step === undefined) return query;
  const { zone, precision } = query;
  const day = durationTicks(1, 'd', precision);
  return { kind: 'days', width: day, step: day, offset: query.offset % day, zone, precision };
}

function search(
  query: IntervalWindow,
  rollup: IntervalWindow,
  oldestMs: number,
  newestMs: number,
): number {
  const times = timeArithmetic(query.precision);
  const windows = windowCutter(query);
  const states = windowCutter(rollup);
  const isBound = (time: number): boolean => {
    const start = states.first(time);
    // The last nanosecond time ends a window, and starts none.
    return start === time || states.end(start) === time;
  };
  for (let ms = newestMs; ms > oldestMs - SAMPLE_MS; ms -= SAMPLE_MS) {
    let start = windows.first(times.fromMs(ms));
    for (let count = 0; count < SAMPLE_WINDOWS; count++) {
      if (!isBound(start) || !isBound(windows.end(start))) return times.fromMs(ms + SAMPLE_MS);
      start = windows.next(start);
    }
  }
  return MIN_TIME;
}
