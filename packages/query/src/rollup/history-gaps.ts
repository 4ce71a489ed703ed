/** Finds the history that a read of a table with rollups may lack. Pure. */
import { MS_PER_DAY, timeArithmetic } from '@tdnode/common';
import type { RollupMeta, TimeRange } from '@tdnode/contracts';
import { windowCutter } from '../operators/window.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import type { RemovedBefore } from './final-windows.ts';
import { windowOfRollup } from './fit.ts';

/** A rollup, and how far back it can answer one read. */
export interface RollupReach {
  readonly rollup: RollupMeta;
  /** It cannot answer for the times before this one, which may be infinite. Default: it can for all. */
  readonly limit?: { readonly before: number; readonly reason: string } | undefined;
}

/** The times of a read, and all rollups of its table, the coarsest first. */
export interface HistoryRead extends TimeRange {
  readonly reaches: readonly RollupReach[];
}

/** The statement's time, and what expiry has removed. */
export interface HistoryFacts extends Pick<PlanEnvironment, 'now' | 'precision'> {
  readonly removedBefore: RemovedBefore;
}

/** A part of the queried history that may be missing from the result. */
export interface HistoryGap {
  readonly rollup: RollupMeta;
  /**
   * If set, the result is incomplete only if the rollup has a window that starts in this range. If
   * undefined, it is incomplete in any case.
   */
  readonly starts: TimeRange | undefined;
  readonly reason: string;
}

const CUT_WINDOW = "its time range begins or ends within one of the rollup's windows";

/** The stored time before which a `keep` of this many days hides rows. */
export function cutoffOf(
  days: number,
  { now, precision }: Omit<HistoryFacts, 'removedBefore'>,
): number {
  const times = timeArithmetic(precision);
  return times.fromMs(times.toMs(now) - days * MS_PER_DAY);
}

/** The time from which queries see every raw row of the source of these rollups. */
export function rawRowsFrom(rollups: readonly RollupMeta[], facts: HistoryFacts): number {
  const { sourceUid, sourceKeepDays } = rollups[0]!;
  const restored = rollups.map(({ sourceFrom }) => sourceFrom ?? -Infinity);
  return Math.max(cutoffOf(sourceKeepDays, facts), facts.removedBefore(sourceUid), ...restored);
}

/** Returns the times that neither raw rows nor a usable rollup answer. */
export function historyGaps(read: HistoryRead, facts: HistoryFacts): HistoryGap[] {
  const rollups = read.reaches.map(({ rollup }) => rollup);
  const rowsFrom = rawRowsFrom(rollups, facts);
  return [
    ...unusedStates(read, rowsFrom, facts),
    ...cutWindows(read, rowsFrom, facts),
    ...lostHistory(read, rowsFrom, facts),
  ];
}

/** The time from which a rollup has had, and still stores, a state for every window with rows. */
function storedFrom(rollup: RollupMeta, { removedBefore, precision }: HistoryFacts): number {
  const from = Math.max(rollup.statesFrom ?? -Infinity, removedBefore(rollup.uid));
  if (from === -Infinity) return from;
  const windows = windowCutter(windowOfRollup(rollup, precision));
  const start = windows.first(from);
  return start === from ? from : windows.end(start);
}

function answersFrom({ rollup, limit }: RollupReach, facts: HistoryFacts): number {
  const keptFrom = Math.max(cutoffOf(rollup.keepDays, facts), storedFrom(rollup, facts));
  return Math.max(keptFrom, limit?.before ?? -Infinity);
}

/** Windows that a rollup may have, but cannot give to this read. */
function unusedStates(read: HistoryRead, rowsFrom: number, facts: HistoryFacts): HistoryGap[] {
  const answeredFrom = Math.min(rowsFrom, ...read.reaches.map((one) => answersFrom(one, facts)));
  if (answeredFrom <= read.from) return [];
  const to = Math.min(read.to, timeArithmetic(facts.precision).add(answeredFrom, -1));
  return read.reaches.flatMap(({ rollup, limit }) => {
    const from = Math.max(read.from, cutoffOf(rollup.keepDays, facts));
    if (limit === undefined || from > to) return [];
    const first = windowCutter(windowOfRollup(rollup, facts.precision)).first(from);
    return [{ rollup, starts: { from: first, to }, reason: limit.reason }];
  });
}

/** Windows without raw rows, of which the read wants only a part. */
function cutWindows(read: HistoryRead, rowsFrom: number, facts: HistoryFacts): HistoryGap[] {
  const { now, precision } = facts;
  const end = timeArithmetic(precision).add(Math.min(read.to, now), 1);
  return [read.from, end].flatMap((bound) => {
    const finest = read.reaches.findLast((one) => answersFrom(one, facts) <= bound);
    if (finest === undefined || bound > now) return [];
    const start = windowCutter(windowOfRollup(finest.rollup, precision)).first(bound);
    if (start === bound || Math.max(start, read.from) >= rowsFrom) return [];
    return [{ rollup: finest.rollup, starts: { from: start, to: start }, reason: CUT_WINDOW }];
  });
}

/** Times that a rollup's `keep` includes, but that were gone before any rollup could keep them. */
function lostHistory(read: HistoryRead, rowsFrom: number, facts: HistoryFacts): HistoryGap[] {
  const rollups = read.reaches.map(({ rollup }) => rollup);
  const longest = rollups.reduce((best, one) => (one.keepDays > best.keepDays ? one : best));
  const lostBefore = Math.min(
    rowsFrom,
    ...rollups.map(({ uid, statesFrom }) =>
      Math.max(statesFrom ?? -Infinity, facts.removedBefore(uid)),
    ),
  );
  const from = Math.max(read.from, cutoffOf(longest.keepDays, facts));
  if (from >= lostBefore || from > read.to) return [];
  const reason =
    (longest.statesFrom ?? -Infinity) > from
      ? 'the rollup was created after some of them were removed'
      : 'the rollup had a shorter keep, which has removed some of its windows';
  return [{ rollup: longest, starts: undefined, reason }];
}
