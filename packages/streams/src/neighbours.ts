/**
 * `twa` and `elapsed` read the nearest row on each side of a window, however far away it is. Those
 * rows are the window's neighbours.
 */
import { timeArithmetic } from '@tdnode/common';
import { WHOLE_SOURCE, type TimeSpan } from '@tdnode/contracts';
import type { EdgeSelects } from '@tdnode/query';
import { endOfTime } from './end-of-time.ts';
import type { WindowRange } from './result-batch.ts';
import { mergeRanges } from './schedule.ts';
import { inSelects, type SourcePartitions } from './source-partitions.ts';
import type { Retraction } from './stream-feed.ts';
import type { TimeSlice } from './stream-reads.ts';

/**
 * The distances, in windows, of successive searches for a neighbour. They start short, because most
 * neighbours are near, and a search may read all rows in its range.
 */
const SEARCH_WINDOWS = [1, 64, Infinity];
/**
 * Tables share a select if the distances to their neighbours differ by less than about this factor.
 */
const DISTANCE_FACTOR = 8;

/** The times that one select reads, in all partitions or `only` in some. */
export interface Read extends WindowRange {
  readonly only: readonly string[] | undefined;
}

/**
 * Widens a read so that it includes each partition's neighbours. Tables are grouped by how far away
 * those are, so that one table with a long gap does not widen the read for all.
 */
export async function withNeighbours(
  source: SourcePartitions,
  read: Read,
  slice: TimeSlice,
): Promise<Read[]> {
  const { neighbours } = source.parts.plan;
  if (neighbours === undefined) return [read];
  const times = timeArithmetic(source.parts.planEnvironment.precision);
  const present = await source.timesOf(
    neighbours.ofAnyRows.last(read.from, read.end),
    slice,
    read.only,
  );
  const ranges = new Map<string, WindowRange>(Array.from(present.keys(), (name) => [name, read]));
  for (const edges of neighbours.ofCalls) {
    const valued = await source.timesOf(edges.last(read.from, read.end), slice, read.only);
    for (const [name, time] of await findNeighbours(
      source,
      edges,
      { ...read, only: [...valued.keys()] },
      slice,
    ))
      ranges.set(
        name,
        enclosing(ranges.get(name) ?? read, { from: time, end: times.add(time, 1) }),
      );
  }
  const rangeOf = (names: readonly string[]): WindowRange =>
    names.map((name) => ranges.get(name)!).reduce(enclosing, read);
  const length = times.between(read.from, read.end);
  const classOf = (from: number, to: number): number =>
    Math.floor(Math.log(1 + times.between(from, to) / length) / Math.log(DISTANCE_FACTOR));
  const groups = new Map<string, string[]>();
  for (const [name, { from, end }] of ranges) {
    const key = `${classOf(from, read.from)} ${classOf(read.end, end)}`;
    groups.getOrInsert(key, []).push(name);
  }
  if (groups.size <= 1 || !source.areTables)
    return [{ ...rangeOf([...ranges.keys()]), only: read.only }];
  return [...groups.values()].flatMap(inSelects).map((only) => ({ ...rangeOf(only), only }));
}

/**
 * Returns the times of the nearest rows before and after each change. The windows of those rows
 * must be recomputed too, because the change may have altered their neighbours.
 */
export async function neighboursOfChanges(
  source: SourcePartitions,
  changes: readonly (TimeSpan | Retraction)[],
  slice: TimeSlice,
): Promise<number[]> {
  const { plan, planEnvironment } = source.parts;
  if (plan.neighbours === undefined) return [];
  const times = timeArithmetic(planEnvironment.precision);
  const last = endOfTime(source.parts);
  const ranges = changes.map(({ from, to }) => ({
    from: Math.max(0, from),
    end: to < last ? times.add(to, 1) : last,
  }));
  const retracted = new Set(changes.flatMap((change) => ('table' in change ? change.table : [])));
  // The feed does not say which keys a row had before it was deleted or updated.
  const mayBeAny = source.areTables
    ? retracted.has(WHOLE_SOURCE)
    : retracted.size > 0 || plan.partitions?.hasValueKeys === true;
  const found = new Set<number>();
  for (const range of mergeRanges(ranges)) {
    const present = await source.timesOf(
      plan.neighbours.ofAnyRows.last(range.from, range.end),
      slice,
    );
    const only = mayBeAny ? undefined : [...new Set([...present.keys(), ...retracted])];
    for (const edges of plan.neighbours.ofCalls)
      for (const [, time] of await findNeighbours(source, edges, { ...range, only }, slice))
        found.add(time);
  }
  return [...found];
}

/** The time of each partition's last row before a range, and of its first after it. */
async function findNeighbours(
  source: SourcePartitions,
  edges: EdgeSelects,
  { from, end, only }: Read,
  slice: TimeSlice,
): Promise<[partition: string, time: number][]> {
  const { plan, planEnvironment } = source.parts;
  const times = timeArithmetic(planEnvironment.precision);
  const start = plan.windows.first(from);
  const length = times.between(start, plan.windows.end(start));
  const last = endOfTime(source.parts);
  const sides = [
    (ticks: number) =>
      edges.last(ticks < times.between(0, from) ? times.add(from, -ticks) : 0, from),
    (ticks: number) =>
      edges.first(end, ticks < times.between(end, last) ? times.add(end, ticks) : last),
  ];
  const all: [string, number][] = [];
  for (const selectWithin of sides) {
    let wanted = only;
    for (const windows of only === undefined ? [Infinity] : SEARCH_WINDOWS) {
      const found = await source.timesOf(selectWithin(windows * length), slice, wanted);
      for (const entry of found) all.push(entry);
      wanted = wanted?.filter((name) => !found.has(name));
    }
  }
  return all;
}

function enclosing(a: WindowRange, b: WindowRange): WindowRange {
  return { from: Math.min(a.from, b.from), end: Math.max(a.end, b.end) };
}
