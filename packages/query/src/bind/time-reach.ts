/**
 * Finds out which right rows a join's condition on two times allows. The condition may call any
 * function, so it is probed by evaluation: for one fixed left time, and for right times at doubling
 * distances on both sides of it.
 */
import { MS_PER_DAY, ticksPerSecond } from '@tdnode/common';
import { isJunction, type Call, type Expr, type Exprs } from '../logical/expr.ts';
import { OPPOSITE } from '../logical/ranges.ts';

/** A time of each side of a join. */
export interface Times {
  readonly left: Expr;
  readonly right: Expr;
}

/**
 * The right rows that a condition allows: only earlier ones, only later ones, only those of the
 * same time, or (`age`) all later ones and the earlier ones up to some age. `unknown` stands for
 * all else.
 */
export type Reach = 'earlier' | 'later' | 'same' | 'age' | 'unknown';

/** The left time of all probes. No unit of the calendar begins near it. */
const SAMPLE_MS = Date.UTC(2005, 6, 20, 21, 43, 52, 437);
const MAX_DISTANCE_MS = 30 * 365 * MS_PER_DAY;

const Side = { earlier: -1n, later: 1n } as const;
type Side = (typeof Side)[keyof typeof Side];

export function reachOf(condition: Expr, times: Times, exprs: Exprs): Reach {
  const probe = new Probe(times, exprs);
  const hasEarlier = !probe.excludes(condition, Side.earlier);
  const hasLater = !probe.excludes(condition, Side.later);
  if (hasEarlier && hasLater) return probe.allowsAllLater(condition) ? 'age' : 'unknown';
  if (hasEarlier || hasLater) return hasEarlier ? 'earlier' : 'later';
  // No probe meets the condition. For an equality that means the same time, but for an inequality
  // it says nothing about the direction.
  return condition.kind === 'call' && condition.name === '=' ? 'same' : 'unknown';
}

class Probe {
  readonly #times: Times;
  readonly #exprs: Exprs;
  readonly #sample: bigint;
  readonly #distances: bigint[] = [];

  constructor(times: Times, exprs: Exprs) {
    this.#times = times;
    this.#exprs = exprs;
    const perMs = BigInt(ticksPerSecond(exprs.precision) / 1000);
    this.#sample = BigInt(SAMPLE_MS) * perMs;
    for (let ticks = 1n; ticks < BigInt(MAX_DISTANCE_MS) * perMs; ticks *= 2n)
      this.#distances.push(ticks);
  }

  /** Whether no row on that side of the left time meets the condition. */
  excludes(condition: Expr, side: Side): boolean {
    if (condition.kind !== 'call') return false;
    const isExcluding = (part: Expr): boolean => this.excludes(part, side);
    if (isJunction('and', condition)) return condition.args.some(isExcluding);
    if (isJunction('or', condition)) return condition.args.every(isExcluding);
    // An equality holds for so few times that the probes would miss them, so probe `<=` and `>=`.
    if (condition.name === '=')
      return ['<=', '>='].some((op) => isExcluding(this.#exprs.call(op, condition.args)));
    return this.#isAlways('false', condition, side);
  }

  /** Whether an inequality holds for every later row, as a limit on the age does. */
  allowsAllLater(condition: Expr): boolean {
    return this.#isAlways('true', condition, Side.later);
  }

  /**
   * Whether an inequality has the wanted result for every probe on one side. For `false`, a probe
   * is ignored if it gives the operands the same values as the left time does, as happens within
   * one second in a comparison of whole seconds.
   */
  #isAlways(wanted: 'true' | 'false', condition: Expr, side: Side): boolean {
    const inequality = this.#inequalityOf(condition);
    if (inequality === undefined) return false;
    const atLeftTime = inequality.args.map(this.#withRightTime(this.#sample));
    return this.#distances.every((distance) => {
      const valueOf = this.#withRightTime(this.#sample + side * distance);
      const result = valueOf(inequality);
      // The inequality reads other columns, or its evaluation fails.
      if (result.kind !== 'constant') return false;
      if ((result.value === 1) === (wanted === 'true')) return true;
      const isSameTime = inequality.args.every((arg, i) => valueOf(arg) === atLeftTime[i]);
      return wanted === 'false' && isSameTime;
    });
  }

  #inequalityOf(condition: Expr): Call | undefined {
    if (condition.kind !== 'call') return undefined;
    if (/^[<>]=?$/u.test(condition.name)) return condition;
    const negated = condition.name === 'not' ? this.#inequalityOf(condition.args[0]!) : undefined;
    return negated && (this.#exprs.call(OPPOSITE.get(negated.name)!, negated.args) as Call);
  }

  /** Returns a function that computes an expression as far as it depends on the two times. */
  #withRightTime(ticks: bigint): (expr: Expr) => Expr {
    const exprs = this.#exprs;
    const { left, right } = this.#times;
    return exprs.mapper((part) => {
      if (part !== left && part !== right) return undefined;
      const own = part === left ? this.#sample : ticks;
      return exprs.constant(exprs.precision === 'ns' ? own : Number(own), part);
    });
  }
}
