/**
 * Range conditions on time in a join. Each is read as an overlap of a left row's period and a right
 * row's: in `r.ts between b.ts and b.ended`, the period of `r` starts and ends at `r.ts`.
 */
import { SqlType, sqlTypes } from '@tdnode/common';
import { isInteger, TIMESTAMP } from '../scalar/value-types.ts';
import { canFail, conjunctsOf, isVolatile, operandsOf, type Expr, type Exprs } from './expr.ts';
import { sideFinder } from './join-keys.ts';
import type { JoinNode } from './nodes.ts';
import { isNeverNull } from './properties.ts';
import { MAX_INEQUALITIES } from '../tuning/thresholds.ts';

/** Both times are included. A row in which one is NULL matches nothing. */
export interface Period<Time = Expr> {
  readonly start: Time;
  readonly end: Time;
}

/** Two rows match only if neither's period starts after the other's end. */
export type JoinPeriods<Time = Expr> = Readonly<Record<'left' | 'right', Period<Time>>>;

/** `earlier <= later`. */
interface Inequality {
  readonly earlier: Expr;
  readonly later: Expr;
}

const [EARLIEST, LATEST] = sqlTypes[SqlType.BIGINT].range!;

/** The periods that the join's condition implies. They do not replace it, since it may be stricter. */
export function joinPeriodsOf(join: JoinNode, exprs: Exprs): JoinPeriods | undefined {
  if (join.near !== undefined) return undefined;
  const inequalities = conjunctsOf(join.condition)
    .filter((part) => !isVolatile(part))
    .flatMap((part) => inequalitiesOf(part, join, exprs))
    .map(({ earlier, later }) => ({
      earlier: unlessFailing(earlier, EARLIEST, exprs),
      later: unlessFailing(later, LATEST, exprs),
    }));
  if (inequalities.length < 2) return undefined;
  const sideOf = sideFinder(join);
  const leading = (from: keyof JoinPeriods, to: keyof JoinPeriods): Inequality[] =>
    inequalities
      .filter(({ earlier, later }) => sideOf(earlier) === from && sideOf(later) === to)
      .slice(0, MAX_INEQUALITIES.value);
  const backward = leading('right', 'left');
  const choices = leading('left', 'right').flatMap((forth) =>
    backward.map((back) => ({
      left: { start: forth.earlier, end: back.later },
      right: { start: back.earlier, end: forth.later },
    })),
  );
  // Two bounds of one time belong together.
  return choices.find(({ left, right }) => isInstant(left) || isInstant(right)) ?? choices[0];
}

/**
 * Periods are computed for all rows, even those that the condition would never see. One that fails
 * is therefore open, which leaves the error to the condition.
 */
function unlessFailing(time: Expr, ticks: bigint, exprs: Exprs): Expr {
  if (!canFail(time)) return time;
  const hasFailed = exprs.weakened(exprs.call('<>', [time, time]));
  return exprs.call('case', [hasFailed, exprs.constant(ticks, TIMESTAMP), time], TIMESTAMP);
}

function isInstant({ start, end }: Period): boolean {
  return start === end;
}

function inequalitiesOf(condition: Expr, join: JoinNode, exprs: Exprs): Inequality[] {
  if (condition.kind !== 'call') return [];
  const [a, b] = condition.args as readonly [Expr, Expr];
  switch (condition.name) {
    case '<':
    case '<=':
      return ofComparison(a, b, exprs);
    case '>':
    case '>=':
      return ofComparison(b, a, exprs);
    case 'or':
      return ofOpenPeriod(operandsOf('or', condition), join, exprs);
    default:
      return [];
  }
}

/** `low <= high` of two times, or of a difference of times and a duration. */
function ofComparison(low: Expr, high: Expr, exprs: Exprs): Inequality[] {
  if (isTimestamp(low) && isTimestamp(high)) return [{ earlier: low, later: high }];
  const [duration, difference] = low.kind === 'constant' ? [low, high] : [high, low];
  if (duration.kind !== 'constant' || !isInteger(duration)) return [];
  // A longer duration could make the sum overflow.
  if (!Number.isSafeInteger(Number(duration.value))) return [];
  const moved = (time: Expr): Expr => exprs.call('+', [time, duration], TIMESTAMP);
  const isDistance = difference === low && low.kind === 'call' && low.name === 'abs';
  const [a, b] = subtractedTimes(isDistance ? low.args[0]! : difference);
  if (a === undefined || b === undefined) return [];
  if (difference === high) return [{ earlier: moved(b), later: a }];
  const upper = { earlier: a, later: moved(b) };
  return isDistance ? [upper, { earlier: b, later: moved(a) }] : [upper];
}

function subtractedTimes(expr: Expr): readonly Expr[] {
  return expr.kind === 'call' && expr.name === '-' && expr.args.every(isTimestamp) ? expr.args : [];
}

/** `ts < ended or ended is null`: a period without an end, or without a start, lasts for ever. */
function ofOpenPeriod(alternatives: readonly Expr[], join: JoinNode, exprs: Exprs): Inequality[] {
  const test = alternatives.find((one) => one.kind === 'call' && one.name === 'is null');
  if (alternatives.length !== 2 || test?.kind !== 'call') return [];
  const open = test.args[0]!;
  const comparison = alternatives.find((one) => one !== test)!;
  // The condition also holds if both times are NULL.
  const orElse = (time: Expr, ticks: bigint): Expr =>
    isNeverNull(join.left, time) || isNeverNull(join.right, time)
      ? time
      : exprs.call('coalesce', [time, exprs.constant(ticks, TIMESTAMP)], TIMESTAMP);
  return inequalitiesOf(comparison, join, exprs)
    .filter(({ earlier, later }) => earlier === open || later === open)
    .map(({ earlier, later }) => ({
      earlier: orElse(earlier, EARLIEST),
      later: orElse(later, LATEST),
    }));
}

function isTimestamp({ type }: Expr): boolean {
  return type === SqlType.TIMESTAMP;
}
