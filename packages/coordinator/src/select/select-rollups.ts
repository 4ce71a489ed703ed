/** Applies rollups to a select's plan, and warns of expired rows that no rollup makes up for. */
import type { Account } from '@tdnode/common';
import type { DbMeta, RollupMeta } from '@tdnode/contracts';
import {
  noteUnusedRollups,
  useRollups,
  type PlanEnvironment,
  type QueryPlan,
  type RollupEnvironment,
  type TableHistoryRead,
} from '@tdnode/query';
import { skipsRollups, type SelectStatement } from '@tdnode/sql';
import type { PlacedVnodes } from '../catalog/placed-vnodes.ts';
import { missingRowsWarning, type HistoryReader } from '../history/missing-rows.ts';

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
  return useRollups(plan, rollupEnvironmentOf(environment, usable));
}

/** The plan of `planRollups`, with notes on the rollups that it does not use. */
export function explainedRollups(
  plan: QueryPlan,
  select: SelectStatement,
  environment: Environment,
  usable: readonly number[] | undefined,
): QueryPlan {
  const isSkipped = skipsRollups(select);
  const noted = noteUnusedRollups(plan, rollupEnvironmentOf(environment, usable), { isSkipped });
  return planRollups(noted, select, environment, usable).plan;
}

function rollupEnvironmentOf(
  environment: Environment,
  usable: readonly number[] | undefined,
): RollupEnvironment {
  const { databases } = environment;
  const rollups = (db: string): RollupMeta[] => {
    const all = databases.find(({ name }) => name === db)?.rollups ?? [];
    return all.filter(({ uid }) => usable?.includes(uid) ?? true);
  };
  return { ...environment, rollups };
}

/** Like `missingRowsWarning`, for the reads of a select. */
export function historyWarning(
  reads: readonly TableHistoryRead[],
  { now, precision, vnodes, memoryBudgetBytes }: Environment,
  { client, cluster }: Pick<HistoryReader, 'client' | 'cluster'>,
  account: Account,
): Promise<string | undefined> {
  const states = { vnodes, memoryBudgetBytes, account };
  return missingRowsWarning(reads, { now, precision, client, cluster, states });
}
