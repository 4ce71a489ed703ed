/** Gives a select its rollups, and finds the history that it lacks in spite of them. */
import type { Account } from '@tdnode/common';
import type { DbMeta, RollupMeta } from '@tdnode/contracts';
import {
  useRollups,
  type PlanEnvironment,
  type QueryPlan,
  type TableHistoryRead,
} from '@tdnode/query';
import { skipsRollups, type SelectStatement } from '@tdnode/sql';
import type { PlacedVnodes } from '../catalog/placed-vnodes.ts';
import { missingRowsWarning } from '../history/missing-rows.ts';
import type { RemovalEnvironment } from '../history/removals.ts';

type Environment = PlanEnvironment & {
  readonly vnodes: PlacedVnodes;
  readonly databases: readonly DbMeta[];
};

/** Whether any database of the select has a rollup. */
export function hasRollups({ databases }: Environment): boolean {
  return databases.some(({ rollups }) => rollups !== undefined);
}

/** Applies the rollups that neither a hint nor `usable`, a list of uids, rules out. */
export function planRollups(
  plan: QueryPlan,
  select: SelectStatement,
  environment: Environment,
  usable: readonly number[] | undefined,
): ReturnType<typeof useRollups> {
  if (!hasRollups(environment) || skipsRollups(select)) return { plan, reads: [] };
  const { databases } = environment;
  const rollups = (db: string): RollupMeta[] => {
    const all = databases.find(({ name }) => name === db)?.rollups ?? [];
    return all.filter(({ uid }) => usable?.includes(uid) ?? true);
  };
  return useRollups(plan, { ...environment, rollups });
}

/** Returns the warning about the history that these reads lack, if they lack any. */
export async function historyWarning(
  reads: readonly TableHistoryRead[],
  { now, precision, vnodes, memoryBudgetBytes }: Environment,
  cluster: RemovalEnvironment,
  account: Account,
): Promise<string | undefined> {
  const reader = { now, precision, cluster, states: { vnodes, memoryBudgetBytes, account } };
  // One table is enough to make the point, and a statement may read hundreds.
  for (const read of reads) {
    const warning = await missingRowsWarning(read, reader);
    if (warning !== undefined) return warning;
  }
  return undefined;
}
