import type { DbMeta } from '@tdnode/contracts';
import { targetsOfPlan, type PlanEnvironment, type QueryPlan } from '@tdnode/query';
import { tablesOf, type SelectStatement } from '@tdnode/sql';
import { catalogOf, type MetadataSource } from './look-up-select.ts';

interface PlannedSelect {
  readonly statement: SelectStatement;
  readonly planEnvironment: PlanEnvironment & { readonly databases: readonly DbMeta[] };
  readonly environment: MetadataSource;
}

/**
 * Returns the plan without the vgroups that its conditions on tags rule out. If the choice
 * `isShown` to a user with limited rights, only the grants' conditions are used, since it could
 * otherwise reveal the tag values of hidden tables.
 */
export function withChosenVgroups(
  plan: QueryPlan,
  select: PlannedSelect,
  { isShown }: { readonly isShown: boolean },
): QueryPlan | Promise<QueryPlan> {
  const catalog = catalogOf(select.environment);
  if (catalog === undefined || targetsOfPlan(plan).length < 2) return plan;
  const basis = isShown && isLimited(select) ? 'grants' : 'conditions';
  return catalog.tags.choose(plan, select.planEnvironment.databases, basis);
}

function isLimited({ statement, planEnvironment }: PlannedSelect): boolean {
  return tablesOf(statement).some(
    ({ db, name, readers }) =>
      readers !== undefined || planEnvironment.table(db, name)?.permitted !== undefined,
  );
}
