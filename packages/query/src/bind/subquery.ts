/** Subqueries in expressions. Each becomes a join that adds its value to the rows as a field. */
import { invalidOperation } from '@tdnode/common';
import type { Expression, InSubquery, Subquery } from '@tdnode/sql';
import { newField } from '../logical/expr.ts';
import type { Expr } from '../logical/expr.ts';
import { joined, limited } from '../logical/nodes.ts';
import type { LogicalNode } from '../logical/nodes.ts';
import { BOOL, NULL } from '../scalar/value-types.ts';
import type { BoundQuery, OnlyRow, Site } from './context.ts';
import { dependentJoin, unsupportedCorrelation } from './dependent-join.ts';
import { bindExpression } from './expression.ts';

/** The subqueries of one stage of a select: before its aggregate, or after it. */
export class Subqueries {
  /** The conditions and tests by which they depend on this stage's rows. */
  readonly ties: Expr[] = [];
  readonly #lift: (expr: Expr) => Expr;
  readonly #values = new Map<Expression, Expr>();
  #joins: ((left: LogicalNode) => LogicalNode)[] = [];

  /** `lift` restates an expression over the select's input in terms of this stage's rows. */
  constructor(lift: (expr: Expr) => Expr = (expr) => expr) {
    this.#lift = lift;
  }

  /** The value of a subquery that is already bound. */
  known(expression: Expression): Expr | undefined {
    return this.#values.get(expression);
  }

  bind(expression: Subquery | InSubquery, site: Site): Expr {
    let value = this.#values.get(expression);
    if (value === undefined) this.#values.set(expression, (value = this.#bind(expression, site)));
    return value;
  }

  /** Returns a function that joins an input to the subqueries bound since the last call. */
  pending(): (input: LogicalNode) => LogicalNode {
    const joins = this.#joins;
    this.#joins = [];
    return (input) => joins.reduce<LogicalNode>((left, join) => join(left), input);
  }

  #bind(expression: Subquery | InSubquery, site: Site): Expr {
    const { context, scope } = site;
    const { exprs } = context;
    const query = context.bindQuery(expression.select, scope);
    const condition = exprs.and(query.correlation.map(this.#lift));
    this.ties.push(...query.correlation);
    const { onlyRow } = query;
    if (onlyRow !== undefined) {
      this.#joins.push((left) => onlyRow.join(left, condition));
      if (expression.kind === 'exists') return onlyRow.exists;
      onlyColumn(query);
      return valueOfRow(expression, onlyRow, site);
    }
    if (expression.kind === 'subquery') return this.#bindScalar(query, condition, site);
    if (query.isDependent) throw unsupportedCorrelation();
    const test =
      expression.kind === 'inSubquery'
        ? this.#lift(
            exprs.call(expression.op, [
              bindExpression(expression.operand, site),
              onlyColumn(query),
            ]),
          )
        : undefined;
    if (test !== undefined) this.ties.push(test);
    const needsOneRow = test === undefined && condition === undefined;
    const right = needsOneRow ? limited(query.node, [], { limit: 1, offset: 0 }) : query.node;
    const mark = { field: newField('exists', BOOL), test };
    this.#joins.push((left) => ({ ...joined('mark', left, right, condition), mark }));
    return mark.field;
  }

  #bindScalar(query: BoundQuery, condition: Expr | undefined, { context: { exprs } }: Site): Expr {
    const value = onlyColumn(query);
    const { node } = query;
    if (query.isDependent) {
      const dependent = dependentJoin(node, value, condition, exprs);
      this.#joins.push(dependent.join);
      return dependent.value;
    }
    const right = condition === undefined ? limited(node, [], { limit: 2, offset: 0 }) : node;
    this.#joins.push((left) => joined('single', left, right, condition));
    return value;
  }
}

function valueOfRow(
  expression: Subquery | InSubquery,
  { value, exists }: OnlyRow,
  site: Site,
): Expr {
  const { exprs } = site.context;
  const [result, otherwise] =
    expression.kind === 'inSubquery'
      ? [
          exprs.call(expression.op, [bindExpression(expression.operand, site), value]),
          exprs.boolean(false),
        ]
      : [value, exprs.constant(null, NULL)];
  return exists === exprs.boolean(true) ? result : exprs.call('case', [exists, result, otherwise]);
}

function onlyColumn({ columns }: BoundQuery): Expr {
  const listed = columns.filter(({ visibility }) => visibility === 'listed');
  if (listed.length !== 1)
    throw invalidOperation(
      'invalid expression',
      `a subquery in an expression must select one column, not ${listed.length}`,
    );
  return listed[0]!.field;
}
