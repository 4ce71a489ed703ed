/** The `using` or `on` of one join. */
import { invalidOperation, SqlType } from '@tdnode/common';
import type { Expression, InSubquery, JoinClause, Subquery } from '@tdnode/sql';
import { fieldsIn, type Expr } from '../logical/expr.ts';
import { fieldsOf } from '../logical/properties.ts';
import { BOOL } from '../scalar/value-types.ts';
import { plainSite, type BindContext, type Site } from './context.ts';
import { comparable, unified } from './conversions.ts';
import { bindConjuncts } from './expression.ts';
import type { Relation } from './from.ts';
import type { Scope, ScopeColumn, UsingColumn } from './scope.ts';
import { bindSubquery, comparisonOf } from './subquery.ts';
import { columnNamed } from './syntax.ts';

/** The most rows of a subquery in `on` whose operand reads both sides of an outer join. */
export const MAX_UNJOINED_ROWS = 65_536;

const NOWHERE = { start: 0, end: 0 };

/** A join as it is written, and the names of both its sides. */
export interface WrittenJoin {
  readonly clause: JoinClause;
  readonly using: readonly UsingColumn[];
  readonly scope: Scope;
}

/** The conditions of a join, and its sides with the values of the subqueries that those need. */
export interface JoinCondition {
  readonly left: Relation;
  readonly right: Relation;
  readonly conditions: readonly Expr[];
}

/** Resolves `using`. The left column is that of the first of `lefts` that has the name. Throws TaosError. */
export function usingColumns(
  { using, side }: JoinClause,
  lefts: readonly [Scope | undefined, Scope],
  rightScope: Scope,
  context: BindContext,
): UsingColumn[] {
  return using.map((name) => {
    const reference = columnNamed(name, NOWHERE);
    const leftScope = lefts[0]?.has(reference) === true ? lefts[0] : lefts[1];
    const left = leftScope.resolve(reference, 'illegal column name');
    const right = rightScope.resolve(reference, 'illegal column name');
    if (side !== 'full') return { left, right, merged: side === 'right' ? right : left };
    const expr = context.exprs.call('coalesce', unified([left.expr, right.expr], context));
    return { left, right, merged: { ...left, expr } };
  });
}

/** Binds the `using` and `on` of a join, with the subqueries in them. Throws TaosError. */
export function bindJoinCondition(
  left: Relation,
  right: Relation,
  { clause, using, scope }: WrittenJoin,
  context: BindContext,
): JoinCondition {
  const sides = new Sides(left, right);
  const site: Site = {
    ...plainSite(context, scope, 'illegal column name'),
    special: (part) => ('select' in part ? sides.valueOf(part, site) : undefined),
  };
  const on = clause.on && context.dialect.condition(clause.on, scope);
  const conditions = [...usingConditions(clause, using, context), ...bindConjuncts(on, site, 'on')];
  return { left: sides.left, right: sides.right, conditions };
}

/**
 * The conditions of `using`. They are equalities, except that the time of an asof join means "at or
 * before".
 */
function usingConditions(
  { mode, side }: JoinClause,
  using: readonly UsingColumn[],
  context: BindContext,
): Expr[] {
  const isTimestamp = ({ expr }: ScopeColumn): boolean => expr.type === SqlType.TIMESTAMP;
  const times = mode === 'asof' ? using.filter(({ merged }) => isTimestamp(merged)) : [];
  const time = times.find(({ merged }) => merged.role === 'time') ?? times.at(-1);
  const atOrBefore = side === 'right' ? '<=' : '>=';
  return using.map((one) => {
    const op = one === time ? atOrBefore : '=';
    return context.exprs.call(op, comparable(op, one.left.expr, one.right.expr, context));
  });
}

/** Joins each subquery of a condition to the side whose columns it depends on. */
class Sides {
  left: Relation;
  right: Relation;
  readonly #values = new Map<Expression, Expr>();

  constructor(left: Relation, right: Relation) {
    this.left = left;
    this.right = right;
  }

  valueOf(subquery: Subquery | InSubquery, site: Site): Expr {
    return this.#values.getOrInsertComputed(subquery, () => this.#bind(subquery, site));
  }

  #bind(subquery: Subquery | InSubquery, site: Site): Expr {
    const { value, join, ties } = bindSubquery(subquery, site);
    if (join === undefined) return value;
    const read = new Set(fieldsIn(ties));
    const isRead = ({ node }: Relation): boolean => fieldsOf(node).some((field) => read.has(field));
    if (isRead(this.left) && isRead(this.right)) return valueWithoutJoin(subquery, value, site);
    if (isRead(this.left)) this.left = { ...this.left, node: join(this.left.node) };
    else this.right = { ...this.right, node: join(this.right.node) };
    return value;
  }
}

/**
 * The value of a subquery that depends on both sides, and so can be joined to neither. It is made
 * from the rows that the subquery gave during planning. Throws TaosError if those are not known.
 */
function valueWithoutJoin(subquery: Subquery | InSubquery, joinedValue: Expr, site: Site): Expr {
  const { exprs, subqueryValues } = site.context;
  // A plan that only describes its result needs just the type.
  if (subqueryValues === undefined)
    return exprs.constant(null, subquery.kind === 'subquery' ? joinedValue : BOOL);
  const value = subqueryValues.bind(subquery, comparisonOf(subquery, site), exprs, Infinity);
  if (value !== undefined) return value;
  throw invalidOperation(
    'invalid expression',
    `in the on clause of an outer join, a subquery that is compared with both sides must use no outer column, and have at most ${MAX_UNJOINED_ROWS} rows`,
    subquery.start,
  );
}
