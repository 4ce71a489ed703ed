/** Relates the buckets of a function of the time to interval windows. */
import {
  MS_PER_DAY,
  ticksPerSecond,
  timeArithmetic,
  timeZone,
  type Precision,
} from '@tdnode/common';
import type { IntervalWindow } from '@tdnode/contracts';
import type { Buckets, Grid } from '../types/buckets.ts';
import { clockChanges, type ClockChange } from './clock-changes.ts';
import { windowCutter } from './window.ts';

/** A closed range of milliseconds since 1970. */
interface MsRange {
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * The interval windows that divide the times of a range exactly as the buckets do. Undefined if the
 * zone's offset changes within the range in a way that no kind of window reproduces.
 */
export function windowsOfBuckets(
  buckets: Buckets,
  range: MsRange,
  precision: Precision,
): IntervalWindow | undefined {
  const { grid, zone, reading, shiftMs } = buckets;
  if (range.fromMs < buckets.fromMs) return undefined;
  const fromMs = range.fromMs + shiftMs;
  const toMs = range.toMs + shiftMs;
  if (reading === 'bounds' && shiftMs === 0) return windowsOnClock(grid, zone, precision);

  const atOneOffset = (): IntervalWindow =>
    windowsAtOffset(grid, timeZone(zone).offsetMs(fromMs) + shiftMs, precision);
  // Look a day beyond the range, since a clock change also moves the bounds of the day around it.
  const near = zone === 'UTC' ? [] : clockChanges(zone, fromMs - MS_PER_DAY, toMs + MS_PER_DAY);
  if (reading === 'bounds') return near.length === 0 ? atOneOffset() : undefined;
  const onClockIf = (stays: typeof staysInBucket): IntervalWindow | undefined =>
    shiftMs === 0 && near.every((change) => stays(change, grid))
      ? windowsOnClock(grid, zone, precision)
      : undefined;
  const keepsGrid = ({ beforeMs, afterMs }: ClockChange): boolean =>
    (afterMs - beforeMs) % grid.widthMs === 0;
  if (reading === 'each pass' && near.every(keepsGrid)) return atOneOffset();
  if (reading === 'each pass' || reading === 'later pass') return onClockIf(repeatsNoBound);
  const within = near.filter(({ atMs }) => atMs > fromMs && atMs <= toMs);
  if (within.length === 0) return atOneOffset();
  if (reading === 'own offset') return within.every(keepsGrid) ? atOneOffset() : undefined;
  return onClockIf(staysInBucket);
}

/** Whether the stored times `[start, end)` all lie in one bucket. */
export function isInOneBucket(
  buckets: Buckets,
  start: number,
  end: number,
  precision: Precision,
): boolean {
  const times = timeArithmetic(precision);
  const { shiftMs } = buckets;
  const fromMs = times.toMs(start) + shiftMs;
  const toMs = times.toMs(times.add(end, -1)) + shiftMs;
  const unshifted = { ...buckets, shiftMs: 0, fromMs: buckets.fromMs + shiftMs };
  const window = windowsOfBuckets(unshifted, { fromMs, toMs }, 'ms');
  if (window === undefined) return false;
  const windows = windowCutter(window);
  return toMs < windows.end(windows.first(fromMs));
}

/** The windows that equal the buckets, except perhaps near a change of the clock. */
export function nearestWindows(
  { grid, zone, shiftMs }: Buckets,
  precision: Precision,
): IntervalWindow {
  return windowsOnClock({ ...grid, offsetMs: grid.offsetMs - shiftMs }, zone, precision);
}

/** Whether no bucket begins within the local times that a change skips or repeats. */
function staysInBucket({ atMs, beforeMs, afterMs }: ClockChange, grid: Grid): boolean {
  const local = windowCutter(windowsAtOffset(grid, 0, 'ms'));
  const end = local.end(local.first(atMs + Math.min(beforeMs, afterMs)));
  return end >= atMs + Math.max(beforeMs, afterMs);
}

/**
 * Like `staysInBucket`, but a bucket must not begin exactly at the start of the repeated times
 * either.
 */
function repeatsNoBound(change: ClockChange, grid: Grid): boolean {
  const { beforeMs, afterMs } = change;
  return staysInBucket(afterMs < beforeMs ? { ...change, afterMs: afterMs - 1 } : change, grid);
}

/** The windows on a clock that is always `aheadMs` ahead of UTC. */
function windowsAtOffset(grid: Grid, aheadMs: number, precision: Precision): IntervalWindow {
  const moved = { ...grid, offsetMs: grid.offsetMs - aheadMs };
  if (grid.months > 0) return windowsOnClock(moved, 'UTC', precision);
  const { width, offset } = inTicks(moved, precision);
  return { kind: 'fixed', width, step: width, phase: offset, precision };
}

function windowsOnClock(grid: Grid, zone: string, precision: Precision): IntervalWindow {
  const { months, firstMonth } = grid;
  const { width, offset } = inTicks(grid, precision);
  if (months === 0) return { kind: 'days', width, step: width, offset, zone, precision };
  return { kind: 'calendar', months, offsetMonths: firstMonth % months, offset, zone, precision };
}

/**
 * A grid's width and offset in ticks. With a fixed width, the offset is reduced modulo that width.
 */
function inTicks(
  { widthMs, offsetMs }: Grid,
  precision: Precision,
): { readonly width: number; readonly offset: number } {
  const perMs = ticksPerSecond(precision) / 1000;
  const reducedMs = widthMs === 0 ? offsetMs : ((offsetMs % widthMs) + widthMs) % widthMs;
  return { width: widthMs * perMs, offset: reducedMs * perMs };
}
