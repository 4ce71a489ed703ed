/** Asof and window joins: which times they compare, and how near they must be. */
import { invalidOperation, SqlType } from '@tdnode/common';
import type { Expression, JoinClause } from '@tdnode/sql';
import { fieldsIn, newField, readsOnly, type Expr, type Field } from '../logical/expr.ts';
import { filtered, joined, type JoinNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { MIRRORED } from '../logical/ranges.ts';
import { axesReadBy, timeAxesOf } from '../logical/time-axes.ts';
import { BIGINT } from '../scalar/value-types.ts';
import type { AsofOperator, TimeMatch } from '../types/time-match.ts';
import type { BindContext } from './context.ts';
import { hasParametersOf } from './open-parameters.ts';
import { ticksOfDuration } from './expression.ts';
import type { Relation } from './from.ts';
import { intervalTicks } from './constant.ts';

/** The most matches that `jlimit` may ask for, as in TDengine. */
const MAX_MATCHES = 1024;

/** A comparison of a left and a right time, as `left op right`. */
interface TimeComparison {
  readonly condition: Expr;
  readonly left: Expr;
  readonly right: Expr;
  readonly op: AsofOperator;
}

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
  const axes = [left, right].flatMap(({ node }) => timeAxesOf(node, exprs));
  const written =
    mode === 'asof'
      ? nearestBy(
          comparisonsIn(conditions, rightFields),
          axes.flatMap(({ equal }) => equal),
        )
      : undefined;
  const times = written ?? {
    left: timeOf(left, conditions, clause, context),
    right: timeOf(right, conditions, clause, context),
  };
  const op = written?.op ?? '>=';
  const tolerances = new Map<Expr, number>();
  for (const one of mode === 'asof' && op !== '=' ? conditions : []) {
    const ticks = op.startsWith('>')
      ? toleranceOf(one, times.left, times.right)
      : toleranceOf(one, times.right, times.left);
    if (ticks !== undefined) tolerances.set(one, ticks);
  }
  const match: TimeMatch =
    mode === 'asof'
      ? { kind: 'asof', op, tolerance: Math.min(Infinity, ...tolerances.values()) }
      : windowMatch(clause.offsets, context);
  const rest = conditions.filter((one) => one !== written?.condition && !tolerances.has(one));
  // Conditions on the right rows alone are applied before the nearest rows are chosen.
  const isOfRight = (condition: Expr): boolean => readsOnly(condition, rightFields);
  const candidates = filtered(
    right.node,
    [exprs.isNotNull(times.right), ...rest.filter(isOfRight)],
    exprs,
  );
  const condition = exprs.and(rest.filter((one) => !isOfRight(one)));
  return {
    ...joined(side === 'inner' ? 'inner' : 'left', left.node, candidates, condition),
    near: { left: times.left, right: times.right, match },
    limit,
    rowNumber: mode === 'window' ? newField('row', BIGINT) : undefined,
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

function comparisonsIn(
  conditions: readonly Expr[],
  rightFields: ReadonlySet<Field>,
): TimeComparison[] {
  const isRight = (expr: Expr): boolean => expr.kind !== 'constant' && readsOnly(expr, rightFields);
  const isLeft = (expr: Expr): boolean =>
    expr.kind !== 'constant' && !fieldsIn([expr]).some((field) => rightFields.has(field));
  return conditions.flatMap((condition) => {
    if (condition.kind !== 'call' || !MIRRORED.has(condition.name) || condition.name === '<>')
      return [];
    const [a, b] = condition.args as readonly [Expr, Expr];
    if (a.type !== SqlType.TIMESTAMP) return [];
    if (isLeft(a) && isRight(b))
      return [{ condition, left: a, right: b, op: condition.name as AsofOperator }];
    return isRight(a) && isLeft(b)
      ? [{ condition, left: b, right: a, op: MIRRORED.get(condition.name) as AsofOperator }]
      : [];
  });
}

/**
 * The comparison that says which rows are the nearest, whatever the order of the conditions: an
 * inequality before an equality, of columns before expressions, of the tables' times before other
 * columns. Throws TaosError if that leaves several which choose different rows.
 */
function nearestBy(
  comparisons: readonly TimeComparison[],
  tableTimes: readonly Expr[],
): TimeComparison | undefined {
  const rankOf = ({ left, right, op }: TimeComparison): number =>
    [left, right].reduce(
      (rank, time) => rank + (time.kind === 'field' ? 3 : 0) + (tableTimes.includes(time) ? 1 : 0),
      op === '=' ? 0 : 10,
    );
  const top = Math.max(...comparisons.map(rankOf));
  const [best, ...others] = comparisons.filter((one) => rankOf(one) === top);
  if (best === undefined || best.op === '=') return best;
  if (others.every(({ op, right }) => op[0] === best.op[0] && right === best.right)) return best;
  const lagging = [best, ...others].find(isOneSided);
  if (lagging !== undefined && others.every(({ right }) => right === best.right)) return lagging;
  throw invalidOperation(
    'ambiguous time',
    'an asof join needs one comparison of two plain times that says which row is the nearest, as b.ts <= a.ts does in: b.ts <= a.ts and b.ts > a.ts - 1h',
  );
}

/** Whether a comparison, such as `b.ts <= a.ts - 1h`, allows only earlier rows or only later ones. */
function isOneSided({ condition, left, right, op }: TimeComparison): boolean {
  const [later, earlier] = fieldsIn(op.startsWith('>') ? [right, left] : [left, right]);
  return earlier !== undefined && (toleranceOf(condition, later!, earlier) ?? Infinity) <= 0;
}

/** The greatest `later - earlier` that a condition allows; undefined if it is another kind of condition. */
function toleranceOf(condition: Expr, later: Expr, earlier: Expr): number | undefined {
  if (condition.kind !== 'call' || !/^[<>]=?$/u.test(condition.name)) return undefined;
  // The condition as a sum that is below 0, or at most 0.
  const sum = { later: 0, earlier: 0, ticks: 0 };
  const add = (term: Expr, sign: number): boolean => {
    if (term === later) sum.later += sign;
    else if (term === earlier) sum.earlier += sign;
    else if (term.kind === 'constant' && typeof term.value === 'number')
      sum.ticks += sign * term.value;
    else if (term.kind !== 'call' || !/^(?:integer )?[+-]$/u.test(term.name)) return false;
    else
      return add(term.args[0]!, sign) && add(term.args[1]!, term.name.endsWith('-') ? -sign : sign);
    return true;
  };
  const sign = condition.name.startsWith('<') ? 1 : -1;
  const isSum = add(condition.args[0]!, sign) && add(condition.args[1]!, -sign);
  if (!isSum || sum.later !== 1 || sum.earlier !== -1 || !Number.isSafeInteger(sum.ticks))
    return undefined;
  return (condition.name.endsWith('=') ? 0 : -1) - sum.ticks;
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
