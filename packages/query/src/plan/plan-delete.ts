/** The table and time range of `delete from t where ts …`. */
import type { TimeRange } from '@tdnode/contracts';
import { conjunctsOf, someExpression, type Expression, type TableName } from '@tdnode/sql';
import { plainSite } from '../bind/context.ts';
import { bindConjuncts } from '../bind/expression.ts';
import { bindTable, type Relation } from '../bind/from.ts';
import { bindContext } from '../bind/query.ts';
import { both } from '../bind/syntax.ts';
import { DIALECTS } from '../dialect/dialects.ts';
import { splitByTime, type TimeSplit } from '../logical/time-range.ts';
import type { PlanEnvironment, PlanTable } from '../types/metadata.ts';

/** Returns the table that a statement changes. Throws TaosError if it is missing. */
export function storedTable(name: TableName, environment: PlanEnvironment): PlanTable {
  return bindTable({ alias: undefined, ...name }, environment).node.table;
}

/** Returns the range of timestamps that a condition selects, or undefined if it tests anything else. */
export function deletedRange(
  name: Pick<TableName, 'db' | 'name'>,
  where: Expression,
  environment: PlanEnvironment,
): TimeRange | undefined {
  const relation = bindTable(
    { alias: undefined, start: 0, db: name.db, name: name.name },
    environment,
  );
  if (!isOfTime(where, relation)) return undefined;
  const { from, to, rest } = timeRangeOf(where, relation, environment);
  return rest.length === 0 ? { from, to } : undefined;
}

/** Returns a range of timestamps outside which a condition selects no row. */
export function boundingRange(
  name: Pick<TableName, 'db' | 'name'>,
  where: Expression,
  environment: PlanEnvironment,
): TimeRange {
  const relation = bindTable(
    { alias: undefined, start: 0, db: name.db, name: name.name },
    environment,
  );
  const withoutSubqueries = conjunctsOf(where)
    .filter((conjunct) => !someExpression(conjunct, (part) => 'select' in part))
    .reduce<Expression | undefined>(both, undefined);
  const { from, to } = timeRangeOf(withoutSubqueries, relation, environment);
  return { from, to };
}

/** Whether every conjunct compares the timestamp. Subqueries are left to the planner of selects. */
function isOfTime(where: Expression, relation: Relation): boolean {
  if (someExpression(where, (part) => 'select' in part)) return false;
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
