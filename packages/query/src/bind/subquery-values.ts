/**
 * The results of uncorrelated subqueries in conditions, which are run before the query is planned.
 * As constants they bound the time range and filter the scans, just as literals do.
 */
import type { TagValue } from '@tdnode/common';
import type { InSubquery, SelectStatement, Subquery } from '@tdnode/sql';
import { isVolatile, newField, type Expr, type Exprs, type Named } from '../logical/expr.ts';
import { haveSameKeys } from '../logical/join-keys.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import { MAX_COMPARED_VALUES } from '../tuning/thresholds.ts';
import { BOOL, isNumber, isTime } from '../scalar/value-types.ts';

/** All rows of a subquery that matter to its expression. */
export interface SubqueryResult {
  readonly type: ValueType;
  readonly values: readonly TagValue[];
}

/** What is known of a subquery of `in` whose rows are too many to list. */
export interface SubqueryEnds {
  readonly type: ValueType;
  readonly least: TagValue;
  readonly greatest: TagValue;
  readonly hasNull: boolean;
}

/** Gives both sides of the comparison of `in`, for a value of its subquery. */
type Comparison = (value: Expr) => readonly [Expr, Expr];

/** The subqueries of one statement whose results are known. */
export class SubqueryValues {
  readonly #results = new Map<SelectStatement, SubqueryResult>();
  readonly #ends = new Map<SelectStatement, SubqueryEnds>();
  readonly #constants: Named[] = [];

  add(select: SelectStatement, result: SubqueryResult): void {
    this.#results.set(select, result);
  }

  addEnds(select: SelectStatement, ends: SubqueryEnds): void {
    this.#ends.set(select, ends);
  }

  resultOf(select: SelectStatement): SubqueryResult | undefined {
    return this.#results.get(select);
  }

  /**
   * The value of the expression; undefined if it must become a join. A scalar subquery is a field
   * until `inline` replaces it, so that it is compared as a column is, not converted as a literal.
   * Values that `in` cannot look up are compared one by one, up to `maxCompared` of them.
   */
  bind(
    expression: Subquery | InSubquery,
    operands: Comparison,
    exprs: Exprs,
    maxCompared = MAX_COMPARED_VALUES.value,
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
    if (constants.length > maxCompared) return undefined;
    return exprs.or(constants.map((expr) => exprs.inliner([{ field, expr }])(test)));
  }

  /**
   * Rewrites `mark`, the result of an `in` that runs as a join, as `operand >= least and operand <=
   * greatest and mark`. The subquery then bounds the time range, as a list of its values would.
   * Undefined if its least and greatest value are not known.
   */
  withEnds(
    { select }: Subquery | InSubquery,
    mark: Expr,
    operands: Comparison,
    exprs: Exprs,
  ): Expr | undefined {
    const ends = this.#ends.get(select);
    if (ends === undefined) return undefined;
    const field = newField('subquery', ends.type);
    const [left, right] = operands(field);
    // Only for numbers and times: other values may be equal in one order, and differ in another.
    if (isVolatile(left) || ![left, right].every((one) => isNumber(one) || isTime(one)))
      return undefined;
    const compared = (op: string, value: TagValue): Expr => {
      const inline = exprs.inliner([{ field, expr: exprs.constant(value, ends.type) }]);
      return exprs.call(op, [left, inline(right)]);
    };
    const found = exprs.and([compared('>=', ends.least), compared('<=', ends.greatest), mark])!;
    // If the subquery has a NULL, `in` gives NULL instead of false for a value that it does not
    // find.
    return ends.hasNull ? exprs.or([found, exprs.constant(null, BOOL)]) : found;
  }

  /** A condition with the values of its scalar subqueries. */
  inline(condition: Expr, exprs: Exprs): Expr {
    return this.#constants.length === 0 ? condition : exprs.inliner(this.#constants)(condition);
  }
}
