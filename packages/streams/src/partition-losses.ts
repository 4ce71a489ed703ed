/**
 * Finds the losses that affect the results of each partition. A loss whose partition is unknown
 * affects all of them. Pure.
 */
import type { TagValue } from '@tdnode/common';
import { WHOLE_SOURCE, type SourceLoss } from '@tdnode/contracts';
import type { StreamPlan } from '@tdnode/query';
import type { OwnerList } from './owner-list.ts';
import type { PartitionNames } from './partition-names.ts';

/** The losses that concern the results of a partition. */
export type LossesOf = (partition: string) => readonly SourceLoss[];

/** What is needed to find the result table of a source table. */
export interface ResultPlaces {
  readonly plan: Pick<StreamPlan, 'partitions' | 'keysOf'>;
  /** Undefined if all results are in one table. */
  readonly names: PartitionNames | undefined;
  readonly owners: OwnerList | undefined;
}

/** Indexes the losses. */
export function lossesByPartition(losses: readonly SourceLoss[], places: ResultPlaces): LossesOf {
  if (losses.length === 0) return () => [];
  const { names, owners } = places;
  const byChild = new Map<string, SourceLoss[]>();
  for (const loss of losses) {
    const child = childOf(loss, places);
    if (child === undefined) continue;
    byChild.getOrInsert(child, []).push(loss);
  }
  const common = byChild.get(WHOLE_SOURCE) ?? [];
  if (names === undefined) return () => common;
  return (partition) => {
    const child = names.childOf(partition);
    const uids = owners?.uidsOf(child) ?? [];
    return [...common.filter((loss) => mayBeOf(uids, loss)), ...(byChild.get(child) ?? [])];
  };
}

/** The result table that may include the lost rows: `WHOLE_SOURCE` if any may, and undefined if none does. */
function childOf(
  { table, uids, tags }: SourceLoss,
  { plan, names, owners }: ResultPlaces,
): string | undefined {
  if (plan.partitions?.kind === 'table') {
    if (table === WHOLE_SOURCE) return WHOLE_SOURCE;
    return (uids && owners?.childOf(uids.from)) ?? names!.childOf(table);
  }
  if (tags === undefined) return WHOLE_SOURCE;
  const tag = (id: number): TagValue => tags.find(({ colId }) => colId === id)?.value ?? null;
  const keys = plan.keysOf({ name: table === WHOLE_SOURCE ? undefined : table, tag });
  if (keys === 'excluded') return undefined;
  return keys === 'unknown' ? WHOLE_SOURCE : names!.partitionOf(keys).name;
}

/** Whether a loss that covers many tables may include one of these uids. */
function mayBeOf(tables: readonly number[], { uids }: SourceLoss): boolean {
  if (uids === undefined || tables.length === 0) return true;
  return tables.some((uid) => uids.from <= uid && uid <= uids.to);
}
