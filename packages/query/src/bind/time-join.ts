/** Asof and window joins: which times they compare, and how near they must be. */
import { invalidOperation } from '@tdnode/common';
import type { Expression, JoinClause } from '@tdnode/sql';
import { newField, readsOnly, type Expr, type Exprs } from '../logical/expr.ts';
import { filtered, joined, type JoinNode, type LogicalNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { axesReadBy, timeAxesOf } from '../logical/time-axes.ts';
import { BIGINT } from '../scalar/value-types.ts';
import type { TimeMatch } from '../types/time-match.ts';
import { nearestBy, requireBackwards, toleranceOf, type TimeComparison } from './asof-direction.ts';
import type { BindContext } from './context.ts';
import { hasParametersOf } from './open-parameters.ts';
import { ticksOfDuration } from './expression.ts';
import type { Relation } from './from.ts';
import { intervalTicks } from './constant.ts';

/** The most matches that `jlimit` may ask for, as in TDengine. */
const MAX_MATCHES = 1024;

/** `left` is the side whose rows look for matches. Throws TaosError. */
export function bindTimeJoin(
  left: Relation,
  right: Relation,
  clause: JoinClause,
  conditions: readonly Expr[],
  context: BindContext,
): JoinNode {
  const { exprs } = context;
  const { mode, side, limit = mode === 'asof' ? 1 : undefined } = clause;
  if (limit !== undefined && (limit < 0 || limit > MAX_MATCHES))
    throw invalidOperation('invalid parameters', `jlimit ${limit} is not from 0 to ${MAX_MATCHES}`);
  const rightFields = new Set(fieldsOf(right.node));
  const tableTimes = [left, right]
    .flatMap(({ node }) => timeAxesOf(node, exprs))
    .flatMap(({ equal }) => equal);
  const written =
    mode === 'asof' ? nearestBy(conditions, rightFields, tableTimes, exprs) : undefined;
  const times = written ?? {
    left: timeOf(left, conditions, clause, context),
    right: timeOf(right, conditions, clause, context),
  };
  if (mode === 'asof' && written === undefined) requireBackwards(conditions, times, exprs);
  return joinNear(
    left.node,
    right.node,
    {
      type: side === 'inner' ? 'inner' : 'left',
      nearest: written ?? { ...times, op: '>=', condition: undefined },
      window: mode === 'window' ? windowMatch(clause.offsets, context) : undefined,
      conditions,
      limit,
    },
    exprs,
  );
}

/** An asof or window join, with its conditions bound. */
interface NearJoin {
  readonly type: 'inner' | 'left';
  /** The times, and for an asof join how they compare. */
  readonly nearest: TimeComparison;
  readonly window: TimeMatch | undefined;
  readonly conditions: readonly Expr[];
  readonly limit: number | undefined;
}

/** Joins each left row to the right rows that are near it in time. */
export function joinNear(
  left: LogicalNode,
  right: LogicalNode,
  { type, nearest: times, window, conditions, limit }: NearJoin,
  exprs: Exprs,
): JoinNode {
  const rightFields = new Set(fieldsOf(right));
  const { op } = times;
  const tolerances = new Map<Expr, number>();
  for (const one of window === undefined && op !== '=' ? conditions : []) {
    const ticks = op.startsWith('>')
      ? toleranceOf(one, times.left, times.right)
      : toleranceOf(one, times.right, times.left);
    if (ticks !== undefined) tolerances.set(one, ticks);
  }
  const tolerance = Math.min(Infinity, ...tolerances.values());
  const match: TimeMatch = window ?? { kind: 'asof', op, tolerance };
  const rest = conditions.filter((one) => one !== times.condition && !tolerances.has(one));
  // Conditions on the right rows alone are applied before the nearest rows are chosen.
  const isOfRight = (condition: Expr): boolean => readsOnly(condition, rightFields);
  const candidates = filtered(
    right,
    [exprs.isNotNull(times.right), ...rest.filter(isOfRight)],
    exprs,
  );
  const condition = exprs.and(rest.filter((one) => !isOfRight(one)));
  return {
    ...joined(type, left, candidates, condition),
    near: { left: times.left, right: times.right, match },
    limit,
    rowNumber: window && newField('row', BIGINT),
  };
}

/** The time of one side, where `on` does not compare the times. */
function timeOf(
  { node, scope }: Relation,
  conditions: readonly Expr[],
  { mode }: JoinClause,
  { exprs }: BindContext,
): Expr {
  const axes = timeAxesOf(node, exprs);
  if (axes.length === 0)
    throw invalidOperation(
      'timestamp join condition missing',
      `both sides of ${mode} joins need a timestamp column`,
    );
  const choices = [axes, axes.filter(({ isLookUp }) => !isLookUp), axesReadBy(conditions, axes)];
  const [axis] = choices.find(({ length }) => length === 1) ?? [];
  if (axis !== undefined) return axis.time;
  const names = axes.slice(0, 2).map(({ equal }) => scope.nameOf(equal));
  throw invalidOperation(
    'ambiguous time',
    `the ${mode} join could use ${names.join(' or ')}: join a subquery that returns only one of the times`,
  );
}

function windowMatch(offsets: readonly Expression[], context: BindContext): TimeMatch {
  const ticksOf = (offset: Expression): number => {
    if (offset.kind === 'duration') return ticksOfDuration(offset, context);
    if (offset.kind !== 'unary' || (offset.op !== '-' && offset.op !== '+'))
      return intervalTicks(offset, context.environment);
    return offset.op === '-' ? 0 - ticksOf(offset.operand) : ticksOf(offset.operand);
  };
  const open = offsets.filter((one) => hasParametersOf('interval', one, context.environment));
  if (open.length > 0) return { kind: 'window', from: 0, to: 0 };
  const [from = NaN, to = NaN] = offsets.map(ticksOf);
  if (offsets.length !== 2 || !(from <= to))
    throw invalidOperation(
      'invalid parameters',
      'window_offset takes two durations, the earlier one first: window_offset(-1s, 1s)',
    );
  return { kind: 'window', from, to };
}
