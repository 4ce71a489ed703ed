/** Runs the uncorrelated subqueries in a statement's conditions and pivots, before it is bound. */
import { invalidOperation, isTooComplex, SqlType, TaosError } from '@tdnode/common';
import {
  expressionsOf,
  someExpression,
  type Expression,
  type InSubquery,
  type SelectBranch,
  type SelectStatement,
  type Subquery,
} from '@tdnode/sql';
import type { BindContext, BoundQuery } from '../bind/context.ts';
import { MAX_UNJOINED_ROWS } from '../bind/join-condition.ts';
import { MAX_PIVOT_COLUMNS } from '../bind/pivot.ts';
import { Scope } from '../bind/scope.ts';
import { bindQueryOf, decidingRows, firstRows, literalOf, onlyColumn } from '../bind/subquery.ts';
import type { SubqueryEnds, SubqueryResult, SubqueryValues } from '../bind/subquery-values.ts';
import { areInnerJoins, fieldsOfRow } from '../bind/syntax.ts';
import { newField, type Expr } from '../logical/expr.ts';
import { aggregated, filtered, sorted } from '../logical/nodes.ts';
import type { AggregateCall, LogicalNode } from '../logical/nodes.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import { BIGINT, isNumber } from '../scalar/value-types.ts';
import type { PlanOf, PlanSteps, ResultRows } from './plan-steps.ts';
import { MAX_SUBQUERY_ROWS } from '../tuning/thresholds.ts';

interface Found {
  readonly expression: Subquery | InSubquery;
  /** The select whose clause it is in. */
  readonly branch: SelectBranch;
  readonly place: 'pivot' | 'where' | 'on';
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
  for (const one of found.values()) {
    const { expression, place } = one;
    if (place === 'pivot') {
      values.add(expression.select, yield* pivotValues(expression, context, planOf));
      continue;
    }
    const query = boundAlone(expression, context);
    if (query === undefined || (expression.kind === 'subquery' && literalOf(query))) continue;
    const value = expression.kind === 'exists' ? context.exprs.boolean(true) : onlyColumn(query);
    const most = mostRowsOf(one);
    const node = firstRows(decidingRows(expression, query, context.exprs), most + 1);
    const rows = yield* requiredRows(node, [value], planOf);
    if (rows !== undefined && rows.length <= most)
      values.add(expression.select, { type: value, values: rows.map(([first = null]) => first) });
    else if (mayBoundTime(one, value)) {
      const ends = yield* endsOf(query, planOf);
      if (ends !== undefined) values.addEnds(expression.select, ends);
    }
  }
}

function* requiredRows(
  node: LogicalNode,
  values: readonly Expr[],
  planOf: PlanOf,
): PlanSteps<ResultRows | undefined> {
  const plan = yield* planOf(node, values);
  const [rows] = (yield [{ ...plan, isRequired: true }]) ?? [];
  return rows;
}

/**
 * The most rows of a subquery that are turned into constants. One with more rows becomes a join, so
 * a scalar subquery then fails only if a row needs its value.
 */
function mostRowsOf({ expression, branch, place }: Found): number {
  if (expression.kind !== 'inSubquery') return 1;
  // No join can take the place of a list whose operand reads both sides of an outer join.
  const mayNeedList =
    place === 'on' && !areInnerJoins(branch.from) && namesCount(expression.operand) > 1;
  return mayNeedList ? MAX_UNJOINED_ROWS : MAX_SUBQUERY_ROWS.value;
}

function namesCount(expression: Expression): number {
  let count = 0;
  someExpression(expression, (part) => {
    if (part.kind === 'column') count++;
    return false;
  });
  return count;
}

/**
 * Whether an `in` subquery, had its values been listed, might have bounded the select's time range.
 * That range shows in the result if the select has a `fill`.
 */
function mayBoundTime({ expression }: Found, value: Expr): boolean {
  if (expression.kind !== 'inSubquery' || expression.op !== '=') return false;
  // A number can bound the time only through a function of the time, as in `year(ts) in (…)`.
  return (
    value.type === SqlType.TIMESTAMP || (isNumber(value) && expression.operand.kind !== 'column')
  );
}

function* endsOf(query: BoundQuery, planOf: PlanOf): PlanSteps<SubqueryEnds | undefined> {
  const value = onlyColumn(query);
  const callOf = (name: string, input: Expr | undefined, type: ValueType): AggregateCall => ({
    field: newField(name, type),
    name,
    input,
    parameters: [],
    carries: false,
  });
  const calls = [
    callOf('min', value, value),
    callOf('max', value, value),
    callOf('count', value, BIGINT),
    callOf('count', undefined, BIGINT),
  ];
  const fields = calls.map(({ field }) => field);
  const [row] = (yield* requiredRows(aggregated(query.node, [], calls), fields, planOf)) ?? [];
  if (row === undefined) return undefined;
  const [least = null, greatest = null, values, rows] = row;
  // Without a value there is no range to state.
  return least === null ? undefined : { type: value, least, greatest, hasNull: values !== rows };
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
  const rows = yield* requiredRows(firstRows(node, MAX_PIVOT_COLUMNS + 1), [field], planOf);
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
      const isOn = branch.from.some(({ join }) => join?.on === clause);
      someExpression(clause, (part: Expression) => {
        if (!('select' in part)) return false;
        collect(part.select, found, seen);
        const isOfRows = part.kind === 'inSubquery' && fieldsOfRow(part.operand) !== undefined;
        const isOfPivot = branch.pivot?.lists.some(({ query }) => query === part) === true;
        if (isOfPivot) found.set(part.select, { expression: part, branch, place: 'pivot' });
        else if ((isOn || clause === branch.where) && !isOfRows)
          found.set(part.select, { expression: part, branch, place: isOn ? 'on' : 'where' });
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
