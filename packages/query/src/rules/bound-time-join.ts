/** A range of time on the left rows of an asof or window join bounds the right rows too, which the join holds in memory. */
import { timeArithmetic } from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';
import { conjunctsOf, newField, type Expr, type Exprs } from '../logical/expr.ts';
import { joinKeysOf } from '../logical/join-keys.ts';
import { aggregated, filtered, type JoinNode, type LogicalNode } from '../logical/nodes.ts';
import { fieldOfScan, fieldsOf } from '../logical/properties.ts';
import { ALL_TIME, splitByTime, timeConstant, withinRange } from '../logical/ranges.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { Rule } from './rule.ts';

export const boundTimeJoin: Rule = (node, exprs) => {
  if (node.kind !== 'filter' || node.input.kind !== 'join' || node.input.near === undefined)
    return undefined;
  const join = node.input;
  const { left: time, right: rightTime, match } = node.input.near;
  const { from, to, rest } = splitByTime(conjunctsOf(node.condition), [time], exprs.precision);
  const exact = conjunctsOf(node.condition).filter((one) => !rest.includes(one));
  if (exact.length === 0) return undefined;
  let range: TimeRange = { from, to };
  if (match.kind === 'window') {
    const times = timeArithmetic(exprs.precision);
    range = {
      from: from === MIN_TIME ? from : times.add(from, match.from),
      to: to === MAX_TIME ? to : times.add(to, match.to),
    };
  } else if (match.op !== '=')
    range = match.op.startsWith('>') ? { ...ALL_TIME, to } : { ...ALL_TIME, from };
  const needsLastRow =
    match.kind === 'asof' && match.op.startsWith('>') && from > MIN_TIME && from <= to;
  const rows = (needsLastRow && fromLastRowBefore(join, from, exprs)) || join.right;
  const right = filtered(rows, withinRange(rightTime, range, exprs), exprs);
  return filtered({ ...join, left: filtered(join.left, exact, exprs), right }, rest, exprs);
};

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
