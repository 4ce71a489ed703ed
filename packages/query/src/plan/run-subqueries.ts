/** Runs the uncorrelated subqueries in a statement's conditions and pivots, before it is bound. */
import { invalidOperation, isTooComplex, TaosError } from '@tdnode/common';
import {
  expressionsOf,
  someExpression,
  type Expression,
  type InSubquery,
  type SelectStatement,
  type Subquery,
} from '@tdnode/sql';
import type { BindContext, BoundQuery } from '../bind/context.ts';
import { MAX_PIVOT_COLUMNS } from '../bind/pivot.ts';
import { Scope } from '../bind/scope.ts';
import { bindQueryOf, decidingRows, firstRows, literalOf, onlyColumn } from '../bind/subquery.ts';
import type { SubqueryResult, SubqueryValues } from '../bind/subquery-values.ts';
import { fieldsOfRow } from '../bind/syntax.ts';
import { newField } from '../logical/expr.ts';
import { aggregated, filtered, sorted } from '../logical/nodes.ts';
import type { PlanOf, PlanSteps } from './plan-steps.ts';
import { MAX_SUBQUERY_ROWS } from '../tuning/thresholds.ts';

interface Found {
  readonly expression: Subquery | InSubquery;
  readonly isOfPivot: boolean;
}

/** Adds the results to `values`, innermost first. */
export function* runSubqueries(
  select: SelectStatement,
  context: BindContext,
  values: SubqueryValues,
  planOf: PlanOf,
): PlanSteps<void> {
  const found = new Map<SelectStatement, Found>();
  collect(select, found, new Set());
  for (const { expression, isOfPivot } of found.values()) {
    if (isOfPivot) {
      values.add(expression.select, yield* pivotValues(expression, context, planOf));
      continue;
    }
    const query = boundAlone(expression, context);
    if (query === undefined || (expression.kind === 'subquery' && literalOf(query))) continue;
    const value = expression.kind === 'exists' ? context.exprs.boolean(true) : onlyColumn(query);
    const most = expression.kind === 'inSubquery' ? MAX_SUBQUERY_ROWS.value : 1;
    const node = firstRows(decidingRows(expression, query, context.exprs), most + 1);
    const [rows] = (yield [yield* planOf(node, [value])]) ?? [];
    // A scalar subquery with several rows fails only if a row reaches it.
    if (rows === undefined || rows.length > most) continue;
    values.add(expression.select, { type: value, values: rows.map(([first = null]) => first) });
  }
}

/** The distinct values other than NULL, in the subquery's order if it has one, and otherwise ascending. */
function* pivotValues(
  subquery: Subquery | InSubquery,
  context: BindContext,
  planOf: PlanOf,
): PlanSteps<SubqueryResult> {
  const { exprs } = context;
  const query = bindQueryOf(subquery, new Scope([]), context);
  const expr = onlyColumn(query);
  const field = newField('value', expr);
  const distinct = aggregated(
    filtered(query.node, [exprs.isNotNull(expr)], exprs),
    [{ field, expr }],
    [],
  );
  const { branches, tail = branches.at(-1)! } = subquery.select;
  const node = sorted(
    distinct,
    tail.orderBy.length > 0 ? [] : [{ expr: field, descending: false }],
  );
  const plan = yield* planOf(firstRows(node, MAX_PIVOT_COLUMNS + 1), [field]);
  const [rows] = (yield [{ ...plan, isRequired: true }]) ?? [];
  if (rows === undefined || rows.length > MAX_PIVOT_COLUMNS)
    throw invalidOperation(
      'invalid pivot',
      `its subquery must be a simple one, with at most ${MAX_PIVOT_COLUMNS} short values`,
    );
  return { type: field, values: rows.map(([first = null]) => first) };
}

function collect(
  select: SelectStatement,
  found: Map<SelectStatement, Found>,
  seen: Set<SelectStatement>,
): void {
  if (seen.has(select)) return;
  seen.add(select);
  for (const branch of select.branches) {
    for (const item of branch.from) if (item.kind === 'subquery') collect(item.select, found, seen);
    for (const clause of expressionsOf(branch)) {
      const isCondition =
        clause === branch.where || branch.from.some(({ join }) => join?.on === clause);
      someExpression(clause, (part: Expression) => {
        if (!('select' in part)) return false;
        collect(part.select, found, seen);
        const isOfRows = part.kind === 'inSubquery' && fieldsOfRow(part.operand) !== undefined;
        const isOfPivot = branch.pivot?.lists.some(({ query }) => query === part) === true;
        if (isOfPivot || (isCondition && !isOfRows))
          found.set(part.select, { expression: part, isOfPivot });
        return false;
      });
    }
  }
}

/** Undefined if the select needs outer columns or is invalid, which binding it in its place tells apart. */
function boundAlone(subquery: Subquery | InSubquery, context: BindContext): BoundQuery | undefined {
  try {
    return bindQueryOf(subquery, new Scope([]), context);
  } catch (error) {
    if (error instanceof TaosError && !isTooComplex(error)) return undefined;
    throw error;
  }
}
