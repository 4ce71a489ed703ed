/**
 * Cuts the rows of some partitions into session, state or event windows again, with one select, and
 * corrects their stored results. This file reads and writes; `PartitionRecut` decides.
 *
 * An example: `count(*)` with `session(ts, 10s)`, and a late row at second 12.
 *
 *     rows           0  5  (12)  20  25     40  45     60
 *     stored         0: 2        20: 2      40: 2      60: 1
 *     cut            [----------------------)
 *     stored after   0: 5                   40: 2      60: 1
 *
 * A *cut* is the range of one partition in which windows may have moved: here from the last stored
 * start before the change to the second after it. The select finds one window there. It replaces the
 * result at 0. The result at 20 has no successor with its start, so it is deleted.
 *
 * Rows can also go, and the way in which they go decides what becomes of the results:
 *
 * - A *retraction* encloses rows that were wrong, and the results follow it. A delete of exactly the
 *   row at 60 is one, so the result at 60 is deleted too.
 * - A *loss* encloses rows that were right, and that expiry, a drop or the delete of a time range has
 *   removed. A result that may include them stays. After a delete from 44 to 50, the result at 40 is
 *   still 2. Late rows at 41 and 42 do not change it: the window is *skipped*, and the user is told.
 * - A *recalculation* is the user's word that the rows which are left in a range are the right ones. It
 *   ends the losses there, so `recalculate` from 40 to 50 makes that result 3.
 */
import { assert, ticksPerSecond, timeArithmetic, type Batch } from '@tdnode/common';
import { WHOLE_SOURCE, type TimeSpan } from '@tdnode/contracts';
import { storedTime } from '@tdnode/coordinator';
import type { BoundQuery } from './bound-query.ts';
import { endOfTime } from './end-of-time.ts';
import { StoredStarts, type Cut, type RowWindow } from './partition-cut.ts';
import { PartitionRecut, type OpenTest } from './partition-recut.ts';
import { windowOf, type WindowRange } from './result-batch.ts';
import type { TableFailures } from './result-child-tables.ts';
import type { Skipped, StaleWindows, StoredRows } from './result-table.ts';
import type { SourceCoverage } from './source-coverage.ts';
import type { Members } from './source-partitions.ts';
import type { Retraction } from './stream-feed.ts';
import type { TimeSlice } from './stream-reads.ts';
import { nowOf } from './stream-start.ts';
import type { SoundWindows } from './sound-windows.ts';

/** The change for which windows are cut again. */
export interface RecutScope {
  readonly query: BoundQuery;
  readonly slice: TimeSlice;
  readonly coverage: SourceCoverage;
  /** The changed times. */
  readonly changed: WindowRange;
  readonly retractions: readonly Retraction[];
}

/** What `recut` could not store or has left as it was, and its decisions for each partition. */
export interface RecutOutcome {
  readonly failures: TableFailures;
  /** The stored windows that stay, because they include rows that the source has lost. */
  readonly skipped: readonly Skipped[];
  readonly partitions: readonly PartitionRecut[];
}

/** After a value has made the select fail, these narrow the next attempt so that it does not read that value. */
export interface Narrowing {
  /** The tables of each partition. If given, the select reads only those of the cuts. */
  readonly members?: Members | undefined;
  /** If given, there is one cut, and this reads those of its windows that do not fail, in place of the select. */
  readonly sound?: SoundWindows;
}

interface Recut extends RecutScope, Narrowing {
  /** Encloses all cuts. */
  readonly range: WindowRange;
  readonly stored: StoredRows;
  readonly byPartition: ReadonlyMap<string, PartitionRecut>;
}

/** Stores the new windows of the cuts, then deletes the stale ones. Throws TaosError, and can then be repeated. */
export async function recut(
  cuts: readonly Cut[],
  scope: RecutScope,
  narrowing: Narrowing,
): Promise<RecutOutcome> {
  const work = { ...(await readStored(cuts, scope)), ...narrowing };
  const failures = await storeNewWindows(work);
  await retractStaleWindows(work);
  const partitions = [...work.byPartition.values()];
  const leftOut = partitions.flatMap(({ cut, skipped }) =>
    skipped.map((start) => ({ partition: cut.partition, start })),
  );
  return { failures, skipped: [...work.stored.skipped, ...leftOut], partitions };
}

async function readStored(cuts: readonly Cut[], scope: RecutScope): Promise<Recut> {
  const { plan, table } = scope.query.parts;
  const names = cuts.map(({ partition }) => partition);
  const from = Math.min(...cuts.map((cut) => cut.from));
  // Several tables can have a row at the time where a cut ends, and some of those rows may belong to
  // the cut's last window. So the range includes that time.
  const end = plan.windows.next(Math.max(...cuts.map((cut) => cut.end)));
  const stored = await table.read({ from, end }, scope.slice.signal, names);
  const asOpen = await readOpenTest(names, from, scope);
  const byPartition = new Map<string, PartitionRecut>();
  for (const cut of cuts) {
    const starts = new StoredStarts(stored.tables.get(table.childOf(cut.partition))?.keys() ?? []);
    byPartition.set(cut.partition, new PartitionRecut(cut, starts, scope.changed.from, asOpen));
  }
  return { ...scope, range: { from, end }, stored, byPartition };
}

/**
 * Returns the test for windows that are still open, and so are not stored yet. A window closes when the
 * clock, or a later row of its partition, has passed its end by the gap and the watermark. A state
 * window also needs a row of another state.
 */
async function readOpenTest(
  names: readonly string[],
  from: number,
  { query, slice }: RecutScope,
): Promise<OpenTest> {
  const { parts } = query;
  const { maxDelayMs, watermarkMs = 0 } = parts.definition.options ?? {};
  // With a trigger, open windows are stored like closed ones.
  if (maxDelayMs !== undefined) return () => undefined;
  const { kind, gap, lastBoundOf } = parts.plan.rowWindows!;
  const { precision } = parts.planEnvironment;
  const wait = gap + watermarkMs * (ticksPerSecond(precision) / 1000);
  const lastBounds = await query.partitions.timesOf(
    lastBoundOf(from, endOfTime(parts)),
    slice,
    names,
  );
  return (partition, { start, end }) => {
    const lastBound = lastBounds.get(partition) ?? -Infinity;
    if (kind === 'state' && end >= lastBound) return { start, end, closesAt: undefined };
    const closesAt = timeArithmetic(precision).add(end, wait);
    return closesAt > Math.max(lastBound, nowOf(parts)) ? { start, end, closesAt } : undefined;
  };
}

/** Stores the windows that the select finds, and takes them out of `stored`, which leaves the stale ones there. */
async function storeNewWindows(work: Recut): Promise<TableFailures> {
  const { query, slice, coverage, range, stored, byPartition, members, sound } = work;
  const { plan, table } = query.parts;
  const failures: TableFailures = new Map();
  const names = [...byPartition.keys()].filter(
    (name) => name === WHOLE_SOURCE || (members?.has(name) ?? true),
  );
  if (names.length === 0) return failures;
  const select = query.partitions.restricted(plan.selectOf(range.from, range.end), names, members);
  stored.isIncomplete = (name, start) => byPartition.get(name)!.mustKeep(start);
  for await (const batch of sound?.read(range) ?? query.read(select, slice)) {
    const found = query.partitionsOf(batch, range);
    await query.owners?.claim(found, slice);
    const lossesOf = await coverage.findLosses(range, slice.signal);
    const partitions = found.flatMap((partition) => {
      const windows = partition.rows.map((row) => windowAt(batch, row));
      const chosen =
        byPartition.get(partition.name)?.choose(windows, lossesOf(partition.name)) ?? [];
      return chosen.length === 0 ? [] : { ...partition, rows: chosen.map(({ row }) => row) };
    });
    for (const [name, reason] of await table.replace({ batch, partitions }, stored))
      failures.set(name, reason);
  }
  if (sound?.reason !== undefined) failures.set(names[0]!, sound.reason);
  return failures;
}

/**
 * Deletes the results in the cuts that are left in `stored`. No new window has their start: they were
 * merged, moved, emptied or reopened. A result stays if its window has failed or has a loss.
 */
async function retractStaleWindows(work: Recut): Promise<void> {
  const { query, slice, coverage, range, stored, byPartition, sound } = work;
  const lossesOf = await coverage.findLosses(range, slice.signal);
  const { table } = query.parts;
  const stale: StaleWindows[] = [];
  for (const [name, partition] of byPartition) {
    const losses = lossesOf(name);
    const isStale = (start: number): boolean =>
      sound?.failed.has(start) !== true &&
      partition.hasCovered(start, losses) &&
      !outlastsRows(name, partition.reachOf(start), work);
    stored.isIncomplete = (_name, start) => partition.hasLoss(start, losses);
    stale.push(table.takeStale(name, isStale, stored, false));
  }
  await table.retract(stale, false);
}

/**
 * Whether a stored window must stay although a recalculation has found no rows for it.
 *
 * A recalculation ends the losses in its range, so they no longer protect any result. But a result from
 * before a table's oldest row is all that is left of its rows. The recalculation's retractions begin
 * at that row, so a window in its range stays unless a retraction of its partition overlaps it.
 */
function outlastsRows(
  partition: string,
  window: WindowRange,
  { query, coverage, retractions }: RecutScope,
): boolean {
  const overlaps = ({ from, to }: TimeSpan): boolean => from < window.end && to >= window.from;
  if (!coverage.recalculations.some(overlaps)) return false;
  const isOwn = ({ table }: Retraction): boolean =>
    !query.partitions.areTables || table === WHOLE_SOURCE || table === partition;
  return !retractions.some((one) => overlaps(one) && isOwn(one));
}

function windowAt(batch: Batch, row: number): RowWindow & { readonly row: number } {
  const end = storedTime(batch.columns.at(-1)!, row);
  assert(end !== undefined, 'a window has an end');
  return { start: windowOf(batch, row), end, row };
}
