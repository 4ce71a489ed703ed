/** Decides how expired rows leave the disk. Pure. All times are stored times. */
import type { TimeRange } from '@tdnode/contracts';
import type { PartitionSpan } from '@tdnode/tsdb';
import type { SurveyedPart } from './row-survey.ts';

/** Which rows of one schema may be removed. */
export interface RemovalLimit {
  readonly before: number;
  /** This partition and earlier ones stay, because rows that were loaded into them are unread. */
  readonly lastUnread?: number;
  /** A partition that reaches beyond `before` is rewritten only for a row that is older than this. */
  readonly overdueBefore: number;
  /** By tid, the times that some tables keep all the same. */
  readonly spared?: ReadonlyMap<number, TimeRange>;
}

export interface RemovalPlan {
  /** The partitions that go as a whole, ascending. */
  readonly partitions: readonly number[];
  /** By schema uid, the times `[from, before)` to delete from the partitions that stay. */
  readonly deletes: ReadonlyMap<number, { readonly from: number; readonly before: number }>;
  /** For each schema that loses rows, the time from which it loses none. */
  readonly removedBefore: ReadonlyMap<number, number>;
}

/**
 * A schema without a limit has been dropped. `parts` must have all rows before `databaseCutoff`,
 * and no later partition goes as a whole.
 */
export function planRemoval(
  parts: readonly SurveyedPart[],
  limits: ReadonlyMap<number, RemovalLimit>,
  span: PartitionSpan,
  databaseCutoff: number,
): RemovalPlan {
  const staying = new Set<number>();
  for (const { partition, oldest } of parts) {
    const end = span.from(partition + 1);
    const isSpared = ({ from, to }: TimeRange): boolean => from < end && to >= span.from(partition);
    const needs = (limit: RemovalLimit | undefined): boolean =>
      (limit?.before ?? end) < end ||
      isUnread(partition, limit) ||
      limit?.spared?.values().some(isSpared) === true;
    const isNeeded = oldest.keys().some((uid) => needs(limits.get(uid)));
    if (isNeeded || end > databaseCutoff) staying.add(partition);
  }
  const partitions = new Set<number>();
  const deletes = new Map<number, { from: number; before: number }>();
  const removedBefore = new Map<number, number>();
  for (const { partition, oldest } of parts.toSorted((a, b) => a.partition - b.partition)) {
    const end = span.from(partition + 1);
    if (!staying.has(partition)) partitions.add(partition);
    for (const [uid, from] of oldest) {
      const limit = limits.get(uid);
      if (limit === undefined || from >= limit.before || isUnread(partition, limit)) continue;
      if (end > limit.before && from >= limit.overdueBefore) continue;
      const before = Math.min(end, limit.before);
      removedBefore.set(uid, before);
      // A delete rewrites every file in its range, so it begins at the oldest row.
      if (staying.has(partition))
        deletes.set(uid, { from: Math.min(from, deletes.get(uid)?.from ?? from), before });
    }
  }
  return { partitions: [...partitions], deletes, removedBefore };
}

function isUnread(partition: number, limit: RemovalLimit | undefined): boolean {
  return partition <= (limit?.lastUnread ?? -Infinity);
}

/** Takes removed rows out of a survey's result, since their files stay until they are compacted. */
export function forgetRemoved(
  parts: readonly SurveyedPart[],
  removedBefore: ReadonlyMap<number, number>,
  limits: ReadonlyMap<number, RemovalLimit>,
): void {
  for (const { partition, oldest, to } of parts) {
    for (const [uid, time] of oldest) {
      const limit = limits.get(uid);
      // A later removal must still find the rows that stay.
      if (isUnread(partition, limit) || (limit?.spared?.size ?? 0) > 0) continue;
      const left = Math.max(time, removedBefore.get(uid) ?? time);
      if (left > to) oldest.delete(uid);
      else oldest.set(uid, left);
    }
  }
}
