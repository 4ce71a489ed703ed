/** The table and time range of `delete from t where ts …`. */
import { invalidOperation } from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';
import type { Delete, Expression } from '@tdnode/sql';
import { plainSite } from '../bind/context.ts';
import { bindConjuncts } from '../bind/expression.ts';
import { bindTable, type Relation } from '../bind/from.ts';
import { bindContext } from '../bind/query.ts';
import { DIALECTS } from '../dialect/dialects.ts';
import { splitByTime, type TimeSplit } from '../logical/time-range.ts';
import type { PlanEnvironment, PlanTable } from '../types/metadata.ts';

export interface DeletePlan extends TimeRange {
  readonly table: PlanTable;
  /** The vgroups that hold rows of the table. */
  readonly vgIds: readonly number[];
}

/** Plans a DELETE. Throws TaosError for conditions on anything but the timestamp. */
export function planDelete(
  { table: name, where }: Delete,
  environment: PlanEnvironment,
): DeletePlan {
  const relation = bindTable({ alias: undefined, ...name }, environment);
  const { from, to, rest } = timeRangeOf(where, relation, environment);
  if (rest.length > 0 || !isOfTime(where, relation))
    throw invalidOperation(
      'delete takes =, <, <=, >, >= and between on the timestamp, joined by and',
    );
  const { table } = relation.node;
  return {
    table,
    from,
    to,
    vgIds: table.kind === 'stable' ? environment.vgroups(table.db) : [table.vgId],
  };
}

/**
 * Whether every conjunct tests the timestamp. An always-true condition such as `1 = 1` leaves no
 * trace in the range, but must not delete everything.
 */
function isOfTime(where: Expression, relation: Relation): boolean {
  const isTime = (part: Expression): boolean => relation.scope.find(part)?.role === 'time';
  if (where.kind === 'between') return isTime(where.operand);
  if (where.kind !== 'binary') return false;
  return where.op === 'and'
    ? isOfTime(where.left, relation) && isOfTime(where.right, relation)
    : isTime(where.left) || isTime(where.right);
}

/** Splits a condition on a table into its time range and the remaining conjuncts. */
export function timeRangeOf(
  where: Expression | undefined,
  { scope }: Relation,
  environment: PlanEnvironment,
): TimeSplit {
  const context = bindContext(environment, DIALECTS);
  const site = plainSite(context, scope, 'illegal column name');
  const conditions = bindConjuncts(where && context.dialect.condition(where, scope), site, 'where');
  return splitByTime(
    conditions,
    scope.times.map(({ expr }) => expr),
    context.exprs,
  );
}
