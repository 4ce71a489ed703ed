/** Subqueries in expressions. Each becomes a join that adds its value to the rows as a field. */
import { invalidOperation } from '@tdnode/common';
import type { Expression, InSubquery, Subquery } from '@tdnode/sql';
import { findFunction } from '../functions/table.ts';
import { conjunctsOf, fieldsIn, newField } from '../logical/expr.ts';
import type { Expr, Exprs, Field } from '../logical/expr.ts';
import { aggregated, joined, limited } from '../logical/nodes.ts';
import type { LogicalNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { BOOL, NULL } from '../scalar/value-types.ts';
import type { BindContext, BoundQuery, OnlyRow, Site } from './context.ts';
import { comparable } from './conversions.ts';
import { NO_COLUMNS } from './demand.ts';
import { dependentJoin, unsupportedCorrelation } from './dependent-join.ts';
import { shownAsDouble, withExactColumns } from './exact-integers.ts';
import { bindExpression } from './expression.ts';
import type { Scope } from './scope.ts';
import { conjunctsIn, fieldsOfRow } from './syntax.ts';

/** A subquery in an expression. */
export interface BoundSubquery {
  readonly value: Expr;
  /** Adds the fields of the value to the rows; undefined if the value needs none. */
  readonly join: ((rows: LogicalNode) => LogicalNode) | undefined;
  /** The conditions and tests that relate the subquery to the outer rows. */
  readonly ties: readonly Expr[];
}

/** How the rows that a subquery is joined to differ from the input of their select. */
interface Stage {
  /** Restates an expression over the select's input in terms of these rows. */
  readonly lift: (expr: Expr) => Expr;
  /** The condition that filters them. */
  readonly where: Expression | undefined;
}

const INPUT_ROWS: Stage = { lift: (expr) => expr, where: undefined };

/** The subqueries of one stage of a select: before its aggregate, or after it. */
export class Subqueries {
  readonly #stage: Stage;
  readonly #bound = new Map<Expression, BoundSubquery>();
  #pending: BoundSubquery[] = [];

  constructor(lift: Stage['lift'], where?: Expression) {
    this.#stage = { lift, where };
  }

  /** The conditions and tests by which they depend on this stage's rows. */
  get ties(): Expr[] {
    return [...this.#bound.values()].flatMap(({ ties }) => ties);
  }

  /** The value of a subquery that is already bound. */
  known(expression: Expression): Expr | undefined {
    return this.#bound.get(expression)?.value;
  }

  bind(expression: Subquery | InSubquery, site: Site): Expr {
    const known = this.known(expression);
    if (known !== undefined) return known;
    const subquery = bindSubquery(expression, site, this.#stage);
    this.#bound.set(expression, subquery);
    this.#pending.push(subquery);
    return subquery.value;
  }

  /** Returns a function that joins an input to the subqueries bound since the last call. */
  pending(): (input: LogicalNode) => LogicalNode {
    const subqueries = this.#pending;
    this.#pending = [];
    return (input) => subqueries.reduce((rows, { join }) => join?.(rows) ?? rows, input);
  }

  /**
   * Joins to `narrow`, which has only some of the fields of `input`, those subqueries that need
   * none of the missing fields.
   */
  joinedTo(narrow: LogicalNode, input: LogicalNode): LogicalNode {
    let [some, all] = [narrow, input];
    for (const { join, ties } of this.#bound.values()) {
      if (join === undefined) continue;
      const present = new Set(fieldsOf(some));
      const absent = new Set(fieldsOf(all).filter((field) => !present.has(field)));
      if (!fieldsIn(ties).some((field) => absent.has(field))) some = join(some);
      all = join(all);
    }
    return some;
  }
}

/** Binds a subquery in an expression, as a constant or as a join. Throws TaosError. */
export function bindSubquery(
  expression: Subquery | InSubquery,
  site: Site,
  { lift, where }: Stage = INPUT_ROWS,
): BoundSubquery {
  const { context, scope } = site;
  const { exprs, subqueryValues } = context;
  const known = subqueryValues?.bind(expression, comparisonOf(expression, site), exprs);
  if (known !== undefined) return { value: known, join: undefined, ties: [] };
  const query = bindQueryOf(expression, scope, context);
  const condition = exprs.and(query.correlation.map(lift));
  const { onlyRow, correlation: ties } = query;
  if (onlyRow !== undefined) {
    if (expression.kind !== 'exists') onlyColumn(query);
    const value =
      expression.kind === 'exists' ? onlyRow.exists : valueOfRow(expression, onlyRow, site);
    return { value, join: (rows) => onlyRow.join(rows, condition), ties };
  }
  if (expression.kind === 'subquery') {
    const { value, join } = bindScalar(query, condition, exprs);
    const isDouble = query.columns.some(({ isShownAsDouble }) => isShownAsDouble);
    return { value: isDouble ? shownAsDouble(value, exprs) : value, join, ties };
  }
  if (query.isDependent) throw unsupportedCorrelation();
  const inlineValues = exprs.inliner(query.afterJoin?.values ?? []);
  const test =
    expression.kind === 'inSubquery'
      ? lift(inlineValues(testOf(expression, query, site)))
      : undefined;
  const isAlone = condition === undefined && query.afterJoin === undefined;
  const right = isAlone ? decidingRows(expression, query, exprs) : query.node;
  // As a conjunct of `where`, a NULL result counts as false. So the comparisons of a row value, as
  // in `(a, b) in (select …)`, can become keys of the join.
  const hasKeys =
    expression.kind === 'inSubquery' &&
    fieldsOfRow(expression.operand) !== undefined &&
    conjunctsIn(where).includes(expression);
  const on = hasKeys ? exprs.and([...conjunctsOf(condition), test!]) : condition;
  const mark = { field: newField('exists', BOOL), test: hasKeys ? undefined : test };
  const bounded = subqueryValues?.withEnds(
    expression,
    mark.field,
    comparisonOf(expression, site),
    exprs,
  );
  return {
    value: bounded ?? mark.field,
    join: (rows) => ({ ...joined('mark', rows, right, on), mark }),
    ties: test === undefined ? ties : [...ties, test],
  };
}

function bindScalar(
  query: BoundQuery,
  condition: Expr | undefined,
  exprs: Exprs,
): Omit<BoundSubquery, 'ties'> {
  const value = onlyColumn(query);
  const { node, afterJoin } = query;
  if (query.isDependent) return dependentJoin(node, value, condition, exprs);
  const literal = afterJoin === undefined ? literalOf(query) : undefined;
  if (literal !== undefined) return { value: literal, join: undefined };
  const right = condition === undefined ? firstRows(node, 2) : node;
  const join = (rows: LogicalNode): LogicalNode => joined('single', rows, right, condition);
  if (afterJoin === undefined) return { value, join };
  return {
    value: exprs.when(afterJoin.isMatched, exprs.inliner(afterJoin.values)(value)),
    join,
  };
}

/** Binds the select of a subquery, which may use the names of `outer`. */
export function bindQueryOf(
  { kind, select }: Subquery | InSubquery,
  outer: Scope,
  context: BindContext,
): BoundQuery {
  const ofStars = kind === 'exists' ? context.sources.starsOf(select, NO_COLUMNS) : undefined;
  return withExactColumns(context.bindQuery(select, outer, ofStars));
}

/** Returns a function that gives both sides of the comparison of `in`, for a value of its subquery. */
export function comparisonOf(
  expression: Subquery | InSubquery,
  site: Site,
): (value: Expr) => readonly [Expr, Expr] {
  return (value) => operandsOf(expression as InSubquery, value, site);
}

/** The comparison of the operand with one row of the subquery. */
function testOf(expression: InSubquery, query: BoundQuery, site: Site): Expr {
  const { exprs } = site.context;
  const { op } = expression;
  const fields = fieldsOfRow(expression.operand);
  if (fields === undefined) return exprs.call(op, operandsOf(expression, onlyColumn(query), site));
  if (op !== '=' || fields.length !== query.columns.length)
    throw invalidOperation(
      'invalid expression',
      `a row of ${fields.length} values takes in, and a subquery of as many columns`,
    );
  const tests = fields.map((operand, i) =>
    exprs.call(op, operandsOf({ ...expression, operand }, query.columns[i]!.field, site)),
  );
  return exprs.and(tests)!;
}

/** The two sides of `operand op any (select value)`. */
function operandsOf({ op, operand }: InSubquery, value: Expr, site: Site): readonly [Expr, Expr] {
  return comparable(op, bindExpression(operand, site), value, site.context);
}

/** The constant of `(select 5)`. */
export function literalOf({ node }: BoundQuery): Expr | undefined {
  if (node.kind !== 'project' || node.input.kind !== 'values') return undefined;
  const value = node.outputs[0]?.expr;
  return node.input.rows.length === 1 && value?.kind === 'constant' ? value : undefined;
}

export function firstRows(node: LogicalNode, limit: number): LogicalNode {
  return limited(node, [], { limit, offset: 0 });
}

/**
 * The rows of an uncorrelated subquery that decide `exists` or a comparison with `any`. An
 * inequality needs only the extreme value, and whether there is a NULL.
 */
export function decidingRows(
  expression: Subquery | InSubquery,
  query: BoundQuery,
  exprs: Exprs,
): LogicalNode {
  if (expression.kind === 'exists') return firstRows(query.node, 1);
  if (expression.kind !== 'inSubquery' || expression.op === '=') return query.node;
  const field = onlyColumn(query);
  const value = newField(field.name, field);
  const as = (input: LogicalNode): LogicalNode => ({
    kind: 'project',
    input,
    outputs: [{ field, expr: value }],
  });
  // Any value differs from one of two, and a third may be NULL.
  if (expression.op === '<>')
    return as(firstRows(aggregated(query.node, [{ field: value, expr: field }], []), 3));
  const name = expression.op.startsWith('>') ? 'min' : 'max';
  if (!findFunction(name)!.accepts(field.type, false)) return query.node;
  const isNull = { field: newField('null', BOOL), expr: exprs.call('is null', [field]) };
  const call = { field: value, name, input: field, parameters: [], carries: false };
  return as(aggregated(query.node, [isNull], [call]));
}

function valueOfRow(
  expression: Subquery | InSubquery,
  { values, exists }: OnlyRow,
  site: Site,
): Expr {
  const value = values[0]!;
  const { exprs } = site.context;
  const [result, otherwise] =
    expression.kind === 'inSubquery'
      ? [exprs.call(expression.op, operandsOf(expression, value, site)), exprs.boolean(false)]
      : [value, exprs.constant(null, NULL)];
  return exists === exprs.boolean(true) ? result : exprs.call('case', [exists, result, otherwise]);
}

export function onlyColumn({ columns }: BoundQuery): Field {
  const listed = columns.filter(({ visibility }) => visibility === 'listed');
  if (listed.length !== 1)
    throw invalidOperation(
      'invalid expression',
      `a subquery in an expression must select one column, not ${listed.length}`,
    );
  return listed[0]!.field;
}
