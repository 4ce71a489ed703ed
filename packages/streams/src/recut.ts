/**
 * One select that cuts the rows of some partitions into windows again, and corrects their results.
 * This file reads and writes; `PartitionRecut` decides.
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
import type { Skipped, StoredRows } from './result-table.ts';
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

/** What `recut` has found. */
export interface RecutOutcome {
  readonly failures: TableFailures;
  /** The stored windows that stay, because they include rows that the source has lost. */
  readonly skipped: readonly Skipped[];
  readonly partitions: readonly PartitionRecut[];
}

/** How a recut avoids the values that have made a select fail. */
export interface Narrowing {
  /** With these, it reads only the tables of its partitions. */
  readonly members?: Members | undefined;
  /** Reads its one partition instead of a select. */
  readonly sound?: SoundWindows;
}

interface Recut extends RecutScope, Narrowing {
  /** Encloses all cuts. */
  readonly range: WindowRange;
  readonly stored: StoredRows;
  readonly byPartition: ReadonlyMap<string, PartitionRecut>;
}

/** Throws TaosError, and can then be repeated. */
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
  // Rows of other tables at the start of the next window may belong to the one before it.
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

/** The clock or a partition's own later rows may have closed a window. */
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

/** Takes the windows that still exist out of `stored`. */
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

/** The windows that are left in `stored` have no successor: they were merged, moved or reopened. */
async function retractStaleWindows(work: Recut): Promise<void> {
  const { query, slice, coverage, range, stored, byPartition, sound } = work;
  const lossesOf = await coverage.findLosses(range, slice.signal);
  for (const [name, partition] of byPartition) {
    const losses = lossesOf(name);
    const isStale = (start: number): boolean =>
      sound?.failed.has(start) !== true &&
      partition.hasCovered(start, losses) &&
      !outlastsRows(name, partition.reachOf(start), work);
    stored.isIncomplete = (_name, start) => partition.hasLoss(start, losses);
    await query.parts.table.clear(name, isStale, stored, false);
  }
}

/** A recalculation ends the losses in its range, but keeps the results from before a table's oldest row. */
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
