/** A range of time on the left rows of an asof or window join bounds the right rows too. */
import { timeArithmetic, type Precision } from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';
import { conjunctsOf, newField, type Expr, type Exprs } from '../logical/expr.ts';
import { joinKeysOf } from '../logical/join-keys.ts';
import { aggregated, filtered, type JoinNode, type LogicalNode } from '../logical/nodes.ts';
import { fieldOfScan, fieldsOf } from '../logical/properties.ts';
import { timeConstant, withinRange } from '../logical/ranges.ts';
import { splitByTime } from '../logical/time-range.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import { offsetsOf, type TimeMatch } from '../types/time-match.ts';
import type { Rule } from './rule.ts';

export const boundTimeJoin: Rule = (node, exprs) => {
  if (node.kind !== 'filter' || node.input.kind !== 'join' || node.input.near === undefined)
    return undefined;
  const join = node.input;
  const conditions = conjunctsOf(node.condition);
  const { rest, ...range } = splitByTime(conditions, [node.input.near.left], exprs);
  const exact = conditions.filter((one) => !rest.includes(one));
  if (exact.length === 0) return undefined;
  const left = filtered(join.left, exact, exprs);
  return filtered({ ...join, left, right: rightRowsNear(join, range, exprs) }, rest, exprs);
};

/** The right times that can match left times of this range. */
export function rangeNear(
  match: TimeMatch,
  { from, to }: TimeRange,
  precision: Precision,
): TimeRange {
  const offsets = offsetsOf(match);
  const moved = (bound: number, ticks: number, open: number): number =>
    Math.abs(bound) === MAX_TIME || !Number.isFinite(ticks)
      ? open
      : timeArithmetic(precision).add(bound, ticks);
  return { from: moved(from, offsets.from, MIN_TIME), to: moved(to, offsets.to, MAX_TIME) };
}

/** The right rows that can match left rows of this range. */
export function rightRowsNear(join: JoinNode, { from, to }: TimeRange, exprs: Exprs): LogicalNode {
  const { right: time, match } = join.near!;
  const range = rangeNear(match, { from, to }, exprs.precision);
  const needsLastRow = offsetsOf(match).from === -Infinity && from > MIN_TIME && from <= to;
  const rows = (needsLastRow && fromLastRowBefore(join, from, exprs)) || join.right;
  return filtered(rows, withinRange(time, range, exprs), exprs);
}

/** The right rows from a time on, and the last one before it of each key: no earlier row can be the nearest. */
function fromLastRowBefore(join: JoinNode, from: number, exprs: Exprs): LogicalNode | undefined {
  const { right, near, limit } = join;
  if (right.kind !== 'scan' || limit !== 1 || fieldOfScan(right, 'time') !== near!.right)
    return undefined;
  const { keys: equalities, rest } = joinKeysOf(join);
  // Another condition may reject the last row, and accept an earlier one.
  if (rest.length > 0) return undefined;
  const time = near!.right;
  const rowsWhere = (op: string): LogicalNode =>
    filtered(right, [exprs.call(op, [time, timeConstant(from, exprs)])], exprs);
  const fields = fieldsOf(right);
  const keys = equalities.map(({ right: expr }) => ({
    field: newField('key', expr),
    expr,
  }));
  const calls = fields.map((input) => ({
    field: newField(input.name, input),
    name: 'last_row',
    input,
    parameters: [],
    carries: false,
  }));
  const last = { ...aggregated(rowsWhere('<'), keys, calls), time, followsTables: true };
  const columns: Expr[] = calls.map(({ field }) => field);
  // Without keys, the aggregate has a row even if no earlier row exists.
  const found = filtered(
    last,
    [exprs.isNotNull(columns[fields.findIndex((field) => field === time)]!)],
    exprs,
  );
  return {
    kind: 'set',
    operator: 'union',
    all: true,
    fields,
    inputs: [
      { node: found, columns },
      { node: rowsWhere('>='), columns: fields },
    ],
  };
}
