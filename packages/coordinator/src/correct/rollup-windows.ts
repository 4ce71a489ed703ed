/** A rollup's window whose raw rows were removed can be deleted only as a whole. */
import {
  formatTimestamp,
  invalidOperation,
  ticksOfStored,
  timeArithmetic,
  type VgId,
} from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';
import { boundingRange, windowCutter, windowOfRollup } from '@tdnode/query';
import { boundsOf, fetchFeedHeader } from '../feed/feed-requests.ts';
import { hasStates } from '../select/select-rollups.ts';
import type { Correction } from './correction.ts';

/** Throws TaosError if the range begins or ends within such a window. */
export async function requireWholeWindows(
  { from, to }: TimeRange,
  deletion: Correction,
): Promise<void> {
  const { table, planEnvironment, session, account } = deletion;
  const { databases, precision, now } = planEnvironment;
  const schemaUid = table.schemaUid ?? table.uid;
  const rollups = databases[0]?.rollups?.filter(({ sourceUid }) => sourceUid === schemaUid) ?? [];
  if (rollups.length === 0 || from > to) return;
  const removedBefore = await readRemovedBefore(schemaUid, deletion);
  const end = timeArithmetic(precision).add(Math.min(Math.max(to, 0), now), 1);
  const bounds = [from, end].filter((bound) => bound > 0 && bound <= now);
  const print = (time: number): string =>
    formatTimestamp(ticksOfStored(time), precision, session.zone);
  // A recursive rollup follows its base, and has the wider windows.
  for (const rollup of rollups.toReversed()) {
    const windows = windowCutter(windowOfRollup(rollup, precision));
    for (const bound of bounds) {
      const start = windows.first(bound);
      if (start === bound || start >= Math.max(removedBefore, rollup.sourceFrom ?? -Infinity))
        continue;
      const starts = { from: start, to: start };
      if (!(await hasStates({ table, rollup, starts }, planEnvironment, account))) continue;
      throw invalidOperation(
        'invalid time range',
        `nothing was deleted: the rows from '${print(start)}' to before '${print(windows.end(start))}' are left only as one window of rollup ${rollup.name}; delete all of that window or none of it`,
      );
    }
  }
}

/** Warns if a correction's time range has windows whose raw rows are gone. */
export async function reportUnreachedWindows(correction: Correction): Promise<void> {
  const { table, where, planEnvironment, account } = correction;
  const { databases, precision } = planEnvironment;
  const schemaUid = table.schemaUid ?? table.uid;
  const rollups = databases[0]?.rollups?.filter(({ sourceUid }) => sourceUid === schemaUid) ?? [];
  if (rollups.length === 0) return;
  const { from, to } = boundingRange(table, where, planEnvironment);
  const removedBefore = await readRemovedBefore(schemaUid, correction);
  for (const rollup of rollups) {
    const windows = windowCutter(windowOfRollup(rollup, precision));
    const lastRemoved = timeArithmetic(precision).add(Math.max(0, removedBefore), -1);
    const starts = { from: windows.first(Math.max(0, from)), to: Math.min(to, lastRemoved) };
    if (starts.from > starts.to) continue;
    if (!(await hasStates({ table, rollup, starts }, planEnvironment, account))) continue;
    correction.warnings.add(
      `the statement does not reach the windows of rollup ${rollup.name} whose rows have expired`,
    );
    return;
  }
}

async function readRemovedBefore(
  schemaUid: number,
  { table, planEnvironment, environment: { vnodes } }: Correction,
): Promise<number> {
  const vgIds = table.kind === 'stable' ? planEnvironment.vgroups(table.db) : [table.vgId];
  const read = async (vgId: VgId): Promise<number> => {
    const { end } = await boundsOf(vnodes, vgId);
    const request = { selection: { kind: 'times', schemaUid }, from: end, splits: [] } as const;
    return (await fetchFeedHeader(vnodes, vgId, request)).removedBefore ?? -Infinity;
  };
  return Math.max(...(await Promise.all(vgIds.map((vgId) => read(vgId as VgId)))));
}
