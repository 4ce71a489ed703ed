import { MS_PER_DAY, timeArithmetic } from '@tdnode/common';
import type { MnodeService, RollupMeta } from '@tdnode/contracts';
import {
  cutoffOf,
  finerTimesOf,
  historyGaps,
  rawRowsFrom,
  type HistoryFacts,
  type TableHistoryRead,
} from '@tdnode/query';
import { warnOrRefuse, type HistoryClient } from './missing-history.ts';
import { recentRemovals, type RemovalEnvironment } from './removals.ts';
import { hasStates, type StateReader } from './stored-states.ts';

/** The statement that reads. */
export interface HistoryReader extends Pick<HistoryFacts, 'now' | 'precision'> {
  readonly client: HistoryClient;
  readonly cluster: RemovalEnvironment & { readonly mnode: MnodeService };
  readonly states: StateReader;
}

/**
 * Returns the warning for reads that reach into times whose rows they cannot get, if any does. Throws
 * it as a TaosError if the client wants that.
 */
export async function missingRowsWarning(
  reads: readonly TableHistoryRead[],
  reader: HistoryReader,
): Promise<string | undefined> {
  // Stop at the first warning: one is enough, and a statement may read hundreds of tables.
  for (const read of reads) {
    const warning = await warningOf(read, reader);
    if (warning !== undefined) return warnOrRefuse(warning, reader.client, reader.cluster.mnode);
  }
  return undefined;
}

async function warningOf(
  read: TableHistoryRead,
  { now, precision, cluster, states }: HistoryReader,
): Promise<string | undefined> {
  const times = timeArithmetic(precision);
  const { table, vgIds } = read;
  const rollups = read.reaches.map(({ rollup }) => rollup);
  // No `keep` is shorter than a day, but a size limit may be.
  const isRecent = read.from >= times.fromMs(times.toMs(now) - MS_PER_DAY);
  if (isRecent && rollups[0]!.hasSizeLimit !== true) return undefined;
  const removed = await recentRemovals({ rollups, vgIds }, cluster);
  // The vnodes count in the table's own precision.
  const finer = finerTimesOf(table, precision);
  const removedBefore = (uid: number): number => finer?.bound(removed(uid)) ?? removed(uid);
  const facts = { now, precision, removedBefore };
  for (const { rollup, starts: wanted, reason } of historyGaps(read, facts)) {
    const starts = wanted && (finer?.within(wanted) ?? wanted);
    if (starts !== undefined && !(await hasStates({ table, vgIds, rollup, starts }, states)))
      continue;
    return `the result may be incomplete: rows of ${table.db}.${table.name} ${expiredRowsText(rollups, facts)} have expired, and the query cannot take all of them from rollup ${rollup.name}, because ${reason}`;
  }
  return undefined;
}

/** Which raw rows have expired, as in "older than 30 days". */
export function expiredRowsText(rollups: readonly RollupMeta[], facts: HistoryFacts): string {
  const days = rollups[0]!.sourceKeepDays;
  const from = rawRowsFrom(rollups, facts);
  if (from === cutoffOf(days, facts)) return `older than ${days} days`;
  return `from before ${new Date(timeArithmetic(facts.precision).toMs(from)).toISOString()}`;
}
