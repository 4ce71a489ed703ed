/**
 * Lateral subqueries. One that is tied to the left side by equalities has its limit or its groups per
 * key, and is simply joined on those keys. The others are evaluated for each left row.
 */
import { invalidOperation } from '@tdnode/common';
import { conjunctsOf, type Expr, type Exprs, type Named } from '../logical/expr.ts';
import { filtered, joined, type LimitNode, type LogicalNode } from '../logical/nodes.ts';
import { fieldOfScan, fieldsOf, isPerTable } from '../logical/properties.ts';
import { MAX_NEAREST_ROWS } from '../tuning/thresholds.ts';
import { comparisonsIn } from './asof-direction.ts';
import type { BindContext, BoundQuery } from './context.ts';
import { dependentRows, unsupportedCorrelation } from './dependent-join.ts';
import type { DependentRows } from './dependent-join.ts';
import { bindJoinCondition, type WrittenJoin } from './join-condition.ts';
import { joinNear } from './time-join.ts';

/** The rows of the subquery beside each left row, and its columns as expressions over them. */
interface RowsOfLateral extends DependentRows {
  readonly outputs: readonly Named[];
}

/** Whether a correlated subquery cannot simply be joined on its conditions. */
export function isPerRow({ onlyRow, afterJoin, isDependent }: BoundQuery): boolean {
  return (onlyRow ?? afterJoin) !== undefined || isDependent === true;
}

/**
 * Rewrites `order by ts desc limit 1` per key into the form that `distinct on` has, which sorts by
 * the keys first. The vnodes then answer from their latest values. This applies only if the keys
 * and conditions are constant within each table; any other subquery is returned as it is.
 */
export function withLatestValues(query: BoundQuery): BoundQuery {
  const { node } = query;
  if (node.kind !== 'project' || node.input.kind !== 'limit') return query;
  const limit = node.input;
  const { input: sort, keys, rows } = limit;
  if (sort.kind !== 'sort' || keys.length === 0 || rows.limit !== 1 || rows.offset > 0)
    return query;
  const filter = sort.input.kind === 'filter' ? sort.input : undefined;
  const scan = filter?.input ?? sort.input;
  if (scan.kind !== 'scan' || sort.keys.at(-1)!.expr !== fieldOfScan(scan, 'time')) return query;
  // With a condition on rows, reading each table from its end finds the row sooner.
  if (![...keys, ...conjunctsOf(filter?.condition)].every((one) => isPerTable(scan, one)))
    return query;
  const byKeys = [...keys.map((expr) => ({ expr, descending: false })), ...sort.keys];
  return { ...query, node: { ...node, input: { ...limit, input: { ...sort, keys: byKeys } } } };
}

/** The inner or left join of a subquery that `isPerRow`. Throws TaosError. */
export function joinPerRow(
  left: LogicalNode,
  query: BoundQuery,
  written: WrittenJoin,
  context: BindContext,
): LogicalNode {
  const { exprs } = context;
  const { clause, scope } = written;
  const isLeft = clause.side === 'left';
  const { join, isMatched, outputs } = rowsOf(query, isLeft, exprs);
  const rows =
    isLeft || isMatched === undefined ? join(left) : filtered(join(left), [isMatched], exprs);
  const ofLeft = new Set<Expr>(fieldsOf(left));
  // Without a match, a left join has already set the subquery's plain fields to NULL. They are not
  // wrapped in a `case`, because only a plain field still counts as a time column.
  const isPadded = (expr: Expr): boolean =>
    query.onlyRow === undefined && expr.kind === 'field' && !ofLeft.has(expr);
  const valueOf = (expr: Expr): Expr =>
    isLeft && isMatched !== undefined && !isPadded(expr) ? exprs.when(isMatched, expr) : expr;
  const node: LogicalNode = {
    kind: 'project',
    input: rows,
    outputs: [
      ...fieldsOf(left).map((field) => ({ field, expr: field })),
      ...outputs.map(({ field, expr }) => ({ field, expr: valueOf(expr) })),
    ],
  };
  // The rows are joined already, so bind the condition with all columns on the right side and an
  // empty left side. Its subqueries then find every column on one side.
  const noRows: LogicalNode = { kind: 'values', fields: [], rows: [] };
  const bound = bindJoinCondition({ node: noRows, scope }, { node, scope }, written, context);
  const conditions = bound.conditions.filter((one) => one !== exprs.boolean(true));
  if (clause.mode !== undefined || (isLeft && conditions.length > 0))
    throw invalidOperation(
      'invalid expression',
      'this lateral subquery takes an inner join, or a left join on true: move the condition into it',
    );
  return filtered(bound.right.node, conditions, exprs);
}

function rowsOf(query: BoundQuery, isLeft: boolean, exprs: Exprs): RowsOfLateral {
  const { node, columns, correlation, onlyRow, afterJoin } = query;
  const condition = exprs.and(correlation);
  if (onlyRow !== undefined)
    return {
      join: (left) => onlyRow.join(left, condition),
      isMatched: onlyRow.exists === exprs.boolean(true) ? undefined : onlyRow.exists,
      outputs: columns.map(({ field }, i) => ({ field, expr: onlyRow.values[i]! })),
    };
  if (afterJoin !== undefined)
    return {
      join: (left) => joined(isLeft ? 'left' : 'inner', left, node, condition),
      isMatched: isLeft ? afterJoin.isMatched : undefined,
      outputs: afterJoin.values,
    };
  if (node.kind !== 'project') throw unsupportedCorrelation();
  const { input, outputs } = node;
  const limit = input.kind === 'limit' ? input : undefined;
  // The offset or limit would also drop the row of NULLs that a left row without matches gets.
  if (isLeft && limit !== undefined && (limit.rows.offset > 0 || limit.rows.limit === 0))
    throw invalidOperation(
      'invalid expression',
      'in a left join, this lateral subquery takes neither an offset nor limit 0',
    );
  const nearest = limit && nearestRows(limit, correlation, exprs);
  return { ...(nearest ?? dependentRows(input, condition, exprs)), outputs };
}

/**
 * `where ts <= e.ts order by ts desc limit n` is an asof join, which reads only the rows near each
 * left row instead of pairing all. Undefined for any other order.
 */
function nearestRows(
  { input: sort, rows: { limit = Infinity, offset } }: LimitNode,
  conditions: readonly Expr[],
  exprs: Exprs,
): DependentRows | undefined {
  if (sort.kind !== 'sort' || offset > 0 || limit > MAX_NEAREST_ROWS.value) return undefined;
  const key = sort.keys.at(-1)!;
  // The comparison excludes NULL, so its place in the order does not matter.
  const isNull = exprs.call('is null', [key.expr]);
  if (!sort.keys.every((one) => one === key || one.expr === isNull)) return undefined;
  const towards = key.descending ? '>' : '<';
  const nearest = comparisonsIn(conditions, new Set(fieldsOf(sort.input))).find(
    ({ right, op }) => right === key.expr && op.startsWith(towards),
  );
  if (nearest === undefined || key.expr.kind !== 'field') return undefined;
  const near = { type: 'left', nearest, window: undefined, conditions, limit } as const;
  return {
    join: (left) => ({ ...joinNear(left, sort.input, near, exprs), keepsRightTime: true }),
    isMatched: exprs.isNotNull(key.expr),
  };
}
