/**
 * The results of uncorrelated subqueries in conditions, which are run before the query is planned.
 * As constants they bound the time range and filter the scans, just as literals do.
 */
import type { TagValue } from '@tdnode/common';
import type { InSubquery, SelectStatement, Subquery } from '@tdnode/sql';
import { newField, type Expr, type Exprs, type Named } from '../logical/expr.ts';
import { haveSameKeys } from '../logical/join-keys.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import { MAX_COMPARED_VALUES } from '../tuning/thresholds.ts';

/** All rows of a subquery that matter to its expression. */
export interface SubqueryResult {
  readonly type: ValueType;
  readonly values: readonly TagValue[];
}

/** The subqueries of one statement whose results are known. */
export class SubqueryValues {
  readonly #results = new Map<SelectStatement, SubqueryResult>();
  readonly #constants: Named[] = [];

  add(select: SelectStatement, result: SubqueryResult): void {
    this.#results.set(select, result);
  }

  resultOf(select: SelectStatement): SubqueryResult | undefined {
    return this.#results.get(select);
  }

  /**
   * The value of the expression; undefined if it must become a join. A scalar subquery is a field
   * until `inline` replaces it, so that it is compared as a column is, not converted as a literal.
   */
  bind(
    expression: Subquery | InSubquery,
    operands: (value: Expr) => readonly [Expr, Expr],
    exprs: Exprs,
  ): Expr | undefined {
    const result = this.#results.get(expression.select);
    if (result === undefined) return undefined;
    const { type, values } = result;
    if (expression.kind === 'exists') return exprs.boolean(values.length > 0);
    const field = newField('subquery', type);
    if (expression.kind !== 'inSubquery') {
      this.#constants.push({ field, expr: exprs.constant(values[0] ?? null, type) });
      return field;
    }
    const [left, right] = operands(field);
    const test = exprs.call(expression.op, [left, right]);
    const constants = [...new Set(values.map((value) => exprs.constant(value, type)))];
    if (constants.length === 0) return exprs.boolean(false);
    if (
      expression.op === '=' &&
      constants.length > 1 &&
      right === field &&
      haveSameKeys(left, type)
    )
      return exprs.call('in', [left, ...constants]);
    if (constants.length > MAX_COMPARED_VALUES.value) return undefined;
    return constants
      .map((expr) => exprs.inliner([{ field, expr }])(test))
      .reduce((a, b) => exprs.call('or', [a, b]));
  }

  /** A condition with the values of its scalar subqueries. */
  inline(condition: Expr, exprs: Exprs): Expr {
    return this.#constants.length === 0 ? condition : exprs.inliner(this.#constants)(condition);
  }
}
