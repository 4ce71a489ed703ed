/**
 * Correlated scalar and lateral subqueries with non-equality conditions on outer columns, which cannot be
 * decorrelated by grouping the inner rows. Each outer row is numbered and joined to its inner rows,
 * and the aggregate or the limit is applied per row number.
 */
import { invalidOperation } from '@tdnode/common';
import type { TaosError } from '@tdnode/common';
import { newField } from '../logical/expr.ts';
import type { Expr, Exprs, Field } from '../logical/expr.ts';
import { isUnlimited, joined, limited, sorted } from '../logical/nodes.ts';
import type { AggregateNode, LimitNode, LogicalNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { findFunction } from '../functions/table.ts';
import { BIGINT, BOOL, TIMESTAMP } from '../scalar/value-types.ts';

/** A subquery's value, and a function that joins the fields it needs to the outer rows. */
export interface DependentJoin {
  readonly value: Expr;
  readonly join: (left: LogicalNode) => LogicalNode;
}

/** The error for a correlated subquery that cannot be evaluated per outer row. */
export function unsupportedCorrelation(): TaosError {
  return invalidOperation(
    'invalid expression',
    'this subquery can use outer columns only in equalities; other comparisons need a scalar or lateral subquery with plain aggregates or a limit',
  );
}

/**
 * `node` is the subquery without its `condition` on outer columns, and `column` its result. Throws
 * TaosError for other shapes.
 */
export function dependentJoin(
  node: LogicalNode,
  column: Expr,
  condition: Expr | undefined,
  exprs: Exprs,
): DependentJoin {
  if (node.kind !== 'project') throw unsupportedCorrelation();
  const { input, outputs } = node;
  if (input.kind === 'limit' && (input.rows.limit !== 1 || input.rows.offset !== 0))
    throw unsupportedCorrelation();
  const { join, isMatched } = dependentRows(input, condition, exprs);
  const { expr } = outputs.find(({ field }) => field === column)!;
  return { value: isMatched === undefined ? expr : exprs.when(isMatched, expr), join };
}

/** The rows of an aggregate or a limit, for each outer row. */
export interface DependentRows {
  /**
   * Adds the subquery's fields to the outer rows. An outer row without inner rows stays, unless an
   * offset skips it.
   */
  readonly join: (left: LogicalNode) => LogicalNode;
  /** True for the outer rows that have an inner row; undefined if all of them do. */
  readonly isMatched: Expr | undefined;
}

/**
 * Evaluates `node` for each outer row. `condition`, which uses outer columns, is not yet part of
 * the node. Throws TaosError unless the node is a plain aggregate or limit.
 */
export function dependentRows(
  node: LogicalNode,
  condition: Expr | undefined,
  exprs: Exprs,
): DependentRows {
  const pairs = new Pairs(condition, exprs);
  if (node.kind === 'aggregate' && hasOneRow(node))
    return { join: (left) => aggregatePerRow(left, node, pairs, exprs), isMatched: undefined };
  if (node.kind === 'limit' && node.keys.length === 0 && isUnlimited(node.groups))
    return { join: (left) => firstPerRow(left, node, pairs), isMatched: pairs.matched };
  throw unsupportedCorrelation();
}

/** The left join of outer and inner rows. */
class Pairs {
  readonly rowNumber: Field = newField('row', BIGINT);
  readonly matched = newField('matched', BOOL);
  readonly #condition: Expr | undefined;
  readonly #exprs: Exprs;

  constructor(condition: Expr | undefined, exprs: Exprs) {
    this.#condition = condition;
    this.#exprs = exprs;
  }

  /** The value, or `otherwise` for an outer row without inner rows. */
  ifMatched(value: Expr, otherwise?: Expr): Expr {
    return this.#exprs.when(this.matched, value, otherwise);
  }

  of(left: LogicalNode, inner: LogicalNode): LogicalNode {
    const outputs = [
      ...fieldsOf(inner).map((field) => ({ field, expr: field })),
      { field: this.matched, expr: this.#exprs.boolean(true) },
    ];
    const right: LogicalNode = { kind: 'project', input: inner, outputs };
    return { ...joined('left', left, right, this.#condition), rowNumber: this.rowNumber };
  }
}

function hasOneRow({ keys, window, calls, companions, lookBack }: AggregateNode): boolean {
  const isPlain = calls.every(({ name }) =>
    ['aggregate', 'last_row'].includes(findFunction(name)!.family),
  );
  return isPlain && keys.length + companions.length === 0 && (window ?? lookBack) === undefined;
}

function aggregatePerRow(
  left: LogicalNode,
  aggregate: AggregateNode,
  pairs: Pairs,
  exprs: Exprs,
): LogicalNode {
  const outer = fieldsOf(left);
  const keys = [pairs.rowNumber, ...outer].map((expr) => ({
    field: newField(expr.name, expr),
    expr,
  }));
  const calls = aggregate.calls.map((call) => ({
    ...call,
    input: pairs.ifMatched(call.input ?? exprs.constant(1, BIGINT)),
  }));
  const input: LogicalNode = {
    ...aggregate,
    input: pairs.of(left, aggregate.input),
    keys,
    calls,
    time: aggregate.time && pairs.ifMatched(aggregate.time, exprs.constant(0, TIMESTAMP)),
    order: { ...aggregate.order, groups: 'ascending' },
    followsTables: false,
  };
  const outputs = [
    ...outer.map((field, i) => ({ field, expr: keys[i + 1]!.field })),
    ...calls.map(({ field }) => ({ field, expr: field })),
  ];
  return { kind: 'project', input, outputs };
}

function firstPerRow(left: LogicalNode, { input, rows }: LimitNode, pairs: Pairs): LogicalNode {
  const { rowNumber } = pairs;
  const ordered =
    input.kind === 'sort'
      ? sorted(pairs.of(left, input.input), [{ expr: rowNumber, descending: false }, ...input.keys])
      : pairs.of(left, input);
  return limited(ordered, [rowNumber], rows);
}
