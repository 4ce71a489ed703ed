/**
 * Decides in which direction an asof join looks for the nearest right row. The join's conditions
 * determine that; by default, the nearest row is the latest one at or before the left row.
 */
import { invalidOperation, SqlType } from '@tdnode/common';
import { fieldsIn, readsOnly, type Expr, type Exprs, type Field } from '../logical/expr.ts';
import { MIRRORED } from '../logical/ranges.ts';
import type { AsofOperator } from '../types/time-match.ts';
import { reachOf, type Times } from './time-reach.ts';

/** A comparison of a left and a right time, as `left op right`. */
export interface TimeComparison extends Times {
  /**
   * The written condition that is exactly this comparison; undefined if it is only implied by one.
   */
  readonly condition: Expr | undefined;
  readonly op: AsofOperator;
}

/**
 * The weights by which `nearestBy` ranks comparisons. Each exceeds the most that the lower ones can
 * add up to, counting both sides of a comparison.
 */
const Rank = { inequality: 20, column: 6, tableTime: 2, written: 1 } as const;

/**
 * Chooses the comparison that says which rows are the nearest, whatever the order of the
 * conditions. In order of importance, it prefers an inequality to an equality, columns to
 * expressions, the tables' time columns to other columns, and a written comparison to an implied
 * one. Throws TaosError if several rank highest and would choose different rows.
 */
export function nearestBy(
  conditions: readonly Expr[],
  rightFields: ReadonlySet<Field>,
  tableTimes: readonly Expr[],
  exprs: Exprs,
): TimeComparison | undefined {
  const written = comparisonsIn(conditions, rightFields);
  // A written inequality of the tables' times outranks all else, so the other conditions need not
  // be probed.
  const isDecided = written.some(
    ({ left, right, op }) => op !== '=' && tableTimes.includes(left) && tableTimes.includes(right),
  );
  const implied = (isDecided ? [] : conditions)
    .filter((one) => !written.some(({ condition }) => condition === one))
    .flatMap((one) => impliedBy(one, rightFields, exprs) ?? []);
  // An equality of other timestamps, such as two dates of installation, is a key like any other.
  const isKey = ({ left, right, op }: TimeComparison): boolean =>
    op === '=' &&
    !tableTimes.some((time) => time === left || time === right) &&
    !fieldsIn([left, right]).some((field) => tableTimes.includes(field));
  const comparisons = [...written.filter((one) => !isKey(one)), ...implied];
  const rankOfTime = (time: Expr): number =>
    (time.kind === 'field' ? Rank.column : 0) + (tableTimes.includes(time) ? Rank.tableTime : 0);
  const rankOf = ({ left, right, op, condition }: TimeComparison): number =>
    (op === '=' ? 0 : Rank.inequality) +
    rankOfTime(left) +
    rankOfTime(right) +
    (condition === undefined ? 0 : Rank.written);
  const top = Math.max(...comparisons.map(rankOf));
  const [best, ...others] = comparisons.filter((one) => rankOf(one) === top);
  if (best === undefined || best.op === '=') return best;
  if (others.every(({ op, right }) => op[0] === best.op[0] && right === best.right)) return best;
  const lagging = [best, ...others].find(isOneSided);
  if (lagging !== undefined && others.every(({ right }) => right === best.right)) return lagging;
  throw ambiguousDirection();
}

/**
 * For a join whose conditions give no direction. Throws TaosError if one of them compares its times
 * in a way that may be meant to allow later rows, as `abs(a.ts - b.ts) < 5s` does.
 */
export function requireBackwards(conditions: readonly Expr[], times: Times, exprs: Exprs): void {
  const [left, right] = [new Set(fieldsIn([times.left])), new Set(fieldsIn([times.right]))];
  const reads = (expr: Expr, time: ReadonlySet<Field>): boolean =>
    fieldsIn([expr]).some((field) => time.has(field));
  const readsBoth = (expr: Expr): boolean => reads(expr, left) && reads(expr, right);
  // A condition such as `hour(a.ts) = hour(b.ts)` only groups the rows, and gives no direction.
  const isKey = (one: Expr): boolean =>
    one.kind === 'call' && (one.name === '=' || one.name === '<>') && !one.args.some(readsBoth);
  for (const condition of conditions.filter((one) => readsBoth(one) && !isKey(one))) {
    const reach = reachOf(condition, times, exprs);
    if (reach !== 'age' && reach !== 'same') throw ambiguousDirection();
  }
}

function ambiguousDirection(): Error {
  return invalidOperation(
    'ambiguous time',
    'an asof join needs one comparison of two plain times that says which row is the nearest, as b.ts <= a.ts does in: b.ts <= a.ts and b.ts > a.ts - 1h',
  );
}

/** The conditions that compare a timestamp of each side. */
export function comparisonsIn(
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

/** The direction that a condition such as `b.ts - a.ts >= 0` gives, if it reads one time of each side. */
function impliedBy(
  condition: Expr,
  rightFields: ReadonlySet<Field>,
  exprs: Exprs,
): TimeComparison | undefined {
  const fields = fieldsIn([condition]).filter(({ type }) => type === SqlType.TIMESTAMP);
  if (fields.length !== 2) return undefined;
  const left = fields.find((field) => !rightFields.has(field));
  const right = fields.find((field) => rightFields.has(field));
  if (left === undefined || right === undefined) return undefined;
  const reach = reachOf(condition, { left, right }, exprs);
  if (reach !== 'earlier' && reach !== 'later') return undefined;
  return { condition: undefined, left, right, op: reach === 'earlier' ? '>=' : '<=' };
}

/** Whether a comparison, such as `b.ts <= a.ts - 1h`, allows only earlier rows or only later ones. */
function isOneSided({ condition, left, right, op }: TimeComparison): boolean {
  if (condition === undefined) return true;
  const [later, earlier] = fieldsIn(op.startsWith('>') ? [right, left] : [left, right]);
  return earlier !== undefined && (toleranceOf(condition, later!, earlier) ?? Infinity) <= 0;
}

/** The greatest `later - earlier` that a condition allows; undefined if it is another kind of condition. */
export function toleranceOf(condition: Expr, later: Expr, earlier: Expr): number | undefined {
  if (condition.kind !== 'call' || !/^[<>]=?$/u.test(condition.name)) return undefined;
  // Rewrite the condition as `sum < 0` or `sum <= 0`. `sum` has the coefficients of the two times,
  // and the constant term.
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
