/** Gives a select its rollups, and warns if it reaches into times that only an unusable one has. */
import { decodeOwnBatch, type Account } from '@tdnode/common';
import type { DbMeta, Fragment, RollupMeta } from '@tdnode/contracts';
import { useRollups, type PlanEnvironment, type QueryPlan, type UnusedStates } from '@tdnode/query';
import { skipsRollups, type SelectStatement } from '@tdnode/sql';
import type { PlacedVnodes } from '../catalog/placed-vnodes.ts';
import { QueryFragments } from './query-fragments.ts';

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
  if (!hasRollups(environment) || skipsRollups(select)) return { plan, unused: [] };
  const { databases, now, precision } = environment;
  const rollups = (db: string): RollupMeta[] => {
    const all = databases.find(({ name }) => name === db)?.rollups ?? [];
    return all.filter(({ uid }) => usable?.includes(uid) ?? true);
  };
  return useRollups(plan, { rollups, now, precision });
}

/** Returns the warning for the first of these ranges in which the rollup has a state. */
export async function rollupWarning(
  candidates: readonly UnusedStates[],
  environment: Environment,
  account: Account,
): Promise<string | undefined> {
  for (const unused of candidates) {
    if (!(await hasStates(unused, environment, account))) continue;
    const { table, rollup, reason } = unused;
    return `the result may be incomplete: rows of ${table.db}.${table.name} older than ${rollup.sourceKeepDays} days have expired, and the query cannot take all of them from rollup ${rollup.name}, because ${reason}`;
  }
  return undefined;
}

/** Whether the rollup has a state of the table, or of any child table, for one of these windows. */
export async function hasStates(
  { table, rollup, starts }: Omit<UnusedStates, 'reason'>,
  environment: Environment,
  account: Account,
): Promise<boolean> {
  const isSupertable = table.kind === 'stable';
  const fragment: Fragment = {
    kind: 'rows',
    tables: { kind: 'children', stableUid: rollup.uid },
    filter: isSupertable
      ? undefined
      : {
          kind: 'test',
          operand: { source: 'tag', colId: rollup.sourceTagId },
          test: { kind: 'range', low: table.uid, high: table.uid, negated: false },
        },
    scan: { ...starts, columns: [] },
    outputs: [{ kind: 'time' }],
    order: 'none',
    descending: false,
    limit: 1,
    tableLimit: 1,
    memoryBudgetBytes: environment.memoryBudgetBytes,
  };
  const fragments = new QueryFragments(environment.vnodes, account);
  try {
    for (const vgId of isSupertable ? environment.vgroups(table.db) : [table.vgId])
      for await (const bytes of fragments.stream({ vgId, fragment }))
        if (decodeOwnBatch(bytes).rows > 0) return true;
    return false;
  } finally {
    fragments.end();
  }
}
