/** The range of time that conditions imply, and that the rows of a plan node lie in. */
import type { TimeRange } from '@tdnode/contracts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import { conjunctsOf, fieldsIn, isJunction, type Call, type Expr, type Exprs } from './expr.ts';
import { isPeriodic, solveInequality, type TimeBounds } from './monotonic.ts';
import type { LogicalNode } from './nodes.ts';
import { fieldsOf } from './properties.ts';
import { ALL_TIME, MIRRORED, OPPOSITE, rangeOf, storedOf } from './ranges.ts';

/** A range of time, and the conditions that it does not express. */
export interface TimeSplit extends TimeRange {
  readonly rest: readonly Expr[];
}

const UNBOUNDED: TimeBounds = { ...ALL_TIME, isExact: false };
const NEVER: TimeBounds = { from: MAX_TIME, to: MIN_TIME, isExact: false };

/** Solved inequalities, since the binder, the rules and the scan each ask for them. */
const solved = new WeakMap<Expr, TimeBounds>();

/** The stored times outside of which the conditions fail. All of `times` count as the same time. */
export function splitByTime(
  conditions: readonly Expr[],
  times: readonly Expr[],
  exprs: Exprs,
  within: TimeRange = ALL_TIME,
): TimeSplit {
  let { from, to } = within;
  const rest: Expr[] = [];
  const solver = new Solver(times, within, exprs);
  for (const condition of conditions) {
    const bounds = solver.boundsOf(condition, false);
    from = Math.max(from, bounds.from);
    to = Math.min(to, bounds.to);
    if (!bounds.isExact) rest.push(condition);
  }
  // `month(ts) = 1` sets bounds once the range lies within one year.
  const isNarrower = from > MIN_TIME && to < MAX_TIME && (from > within.from || to < within.to);
  return isNarrower && rest.length > 0
    ? splitByTime(rest, times, exprs, { from, to })
    : { from, to, rest };
}

/**
 * Whether a condition may set a bound that `splitByTime` has not found: it compares a function of
 * the time with values that are the same for all rows. `ofRows` has the fields that are not.
 */
export function hasUnknownBound(
  condition: Expr,
  times: readonly Expr[],
  ofRows: ReadonlySet<Expr>,
  exprs: Exprs,
): boolean {
  if (condition.kind !== 'call') return false;
  if (isJunction('or', condition) || isJunction('and', condition)) {
    const isUnknown = (arg: Expr): boolean => hasUnknownBound(arg, times, ofRows, exprs);
    return condition.name === 'or'
      ? condition.args.every(isUnknown)
      : condition.args.some(isUnknown);
  }
  if (condition.name === '<>' || condition.name === 'not' || condition.name === 'is null')
    return false;
  if (fieldsIn([condition]).some((field) => ofRows.has(field) && !times.includes(field)))
    return false;
  const grows = (expr: Expr): boolean => {
    if (times.includes(expr)) return true;
    if (expr.kind !== 'call' || isPeriodic(expr)) return false;
    // Two times cancel out, as in `a.ts = b.ts` and `ts - date(ts)`.
    const cancels = MIRRORED.has(expr.name) || expr.name.endsWith('-') || expr.name === 'timediff';
    return cancels ? expr.args.filter(grows).length === 1 : expr.args.some(grows);
  };
  return (
    grows(condition) && new Solver(times, ALL_TIME, exprs).boundsOf(condition, false) === UNBOUNDED
  );
}

/** The range that a time of a node lies in, as far as the conditions below the node tell. */
export function timeRangeOf(node: LogicalNode, time: Expr, exprs: Exprs): TimeRange {
  switch (node.kind) {
    case 'filter':
      return rangeUnder(conjunctsOf(node.condition), [node.input], time, exprs);
    case 'join': {
      const { type, left, right, condition } = node;
      const isMet =
        type === 'inner' || (type === 'left' && fieldsOf(right).some((one) => one === time));
      return rangeUnder(isMet ? conjunctsOf(condition) : [], [left, right], time, exprs);
    }
    case 'project': {
      const output = node.outputs.find(({ field }) => field === time);
      return output === undefined ? ALL_TIME : timeRangeOf(node.input, output.expr, exprs);
    }
    case 'set': {
      const at = node.fields.findIndex((field) => field === time);
      if (at < 0) return ALL_TIME;
      return node.inputs.map((one) => timeRangeOf(one.node, one.columns[at]!, exprs)).reduce(hull);
    }
    case 'sort':
    case 'limit':
    case 'window':
      return timeRangeOf(node.input, time, exprs);
    default:
      return ALL_TIME;
  }
}

function rangeUnder(
  conditions: readonly Expr[],
  inputs: readonly LogicalNode[],
  time: Expr,
  exprs: Exprs,
): TimeRange {
  const times = [time];
  for (const one of conditions)
    if (one.kind === 'call' && one.name === '=' && one.args.includes(time))
      times.push(...one.args.filter((arg) => arg !== time && arg.kind === 'field'));
  let { from, to } = splitByTime(conditions, times, exprs);
  for (const input of inputs)
    for (const one of times) {
      const below = timeRangeOf(input, one, exprs);
      [from, to] = [Math.max(from, below.from), Math.min(to, below.to)];
    }
  return { from, to };
}

/** Whether the values of a function of the time come round again. */
function repeats(expr: Expr): boolean {
  return expr.kind === 'call' && (isPeriodic(expr) || expr.args.some(repeats));
}

/** The items of a list that decide its bounds under a monotonic function: of numbers, the least and the greatest. */
function outermost(items: readonly Expr[]): readonly Expr[] {
  let ends: [least: NumberItem, greatest: NumberItem] | undefined;
  for (const item of items) {
    if (item.kind !== 'constant' || item.value instanceof Uint8Array) return items;
    if (item.value === null) continue;
    const own = { item, value: item.value };
    ends ??= [own, own];
    if (own.value < ends[0].value) ends[0] = own;
    if (own.value > ends[1].value) ends[1] = own;
  }
  return ends?.map(({ item }) => item) ?? [];
}

interface NumberItem {
  readonly item: Expr;
  readonly value: number | bigint;
}

function hull(a: TimeRange, b: TimeRange): TimeBounds {
  return { from: Math.min(a.from, b.from), to: Math.max(a.to, b.to), isExact: false };
}

function overlap(a: TimeBounds, b: TimeBounds): TimeBounds {
  if (a === UNBOUNDED && b === UNBOUNDED) return UNBOUNDED;
  const isExact = a.isExact && b.isExact;
  return { from: Math.max(a.from, b.from), to: Math.min(a.to, b.to), isExact };
}

/** Finds the bounds of single conditions. It returns `UNBOUNDED` itself for one that it cannot solve. */
class Solver {
  readonly #times: readonly Expr[];
  readonly #within: TimeRange;
  readonly #exprs: Exprs;

  constructor(times: readonly Expr[], within: TimeRange, exprs: Exprs) {
    this.#times = times;
    this.#within = within;
    this.#exprs = exprs;
  }

  boundsOf(condition: Expr, isNegated: boolean): TimeBounds {
    if (condition.kind === 'constant' && condition.value === null) return NEVER;
    if (condition.kind !== 'call') return UNBOUNDED;
    const { name, args } = condition;
    if (name === 'not') return this.boundsOf(args[0]!, !isNegated);
    if (name === 'in') return isNegated ? UNBOUNDED : this.#ofList(args[0]!, args.slice(1));
    if (isJunction('and', condition) || isJunction('or', condition)) {
      // The right side first: a long chain of `or` nests to the left, and usually sets no bound.
      const right = this.boundsOf(args[1]!, isNegated);
      if ((name === 'and') !== isNegated) return overlap(this.boundsOf(args[0]!, isNegated), right);
      return right === UNBOUNDED ? right : hull(this.boundsOf(args[0]!, isNegated), right);
    }
    if (!MIRRORED.has(name)) return UNBOUNDED;
    const isMirrored = args[0]!.kind === 'constant';
    const written = isMirrored ? MIRRORED.get(name)! : name;
    const op = isNegated ? OPPOSITE.get(written)! : written;
    const plain =
      !isNegated && this.#times.includes(args[isMirrored ? 1 : 0]!) && this.#ofPlain(condition);
    return plain || this.#ofComparison(args[isMirrored ? 1 : 0]!, op, args[isMirrored ? 0 : 1]!);
  }

  #ofPlain(comparison: Expr): TimeBounds | undefined {
    const range = rangeOf(comparison);
    if (range === undefined || range.negated) return undefined;
    const { precision } = this.#exprs;
    return {
      from: storedOf(range.low, precision),
      to: storedOf(range.high, precision),
      isExact: true,
    };
  }

  #ofComparison(operand: Expr, op: string, constant: Expr): TimeBounds {
    if (constant.kind !== 'constant' || op === '<>' || !this.#reads(operand)) return UNBOUNDED;
    if (constant.value === null) return NEVER;
    if (op === '=')
      return overlap(
        this.#ofComparison(operand, '>=', constant),
        this.#ofComparison(operand, '<=', constant),
      );
    const comparison = this.#exprs.call(op, [operand, constant]);
    if (comparison.kind !== 'call') return UNBOUNDED;
    return (
      (this.#times.includes(operand) ? this.#ofPlain(comparison) : this.#solve(comparison)) ??
      UNBOUNDED
    );
  }

  #solve(comparison: Call): TimeBounds | undefined {
    const bounds =
      solved.get(comparison) ?? solveInequality(comparison, this.#times, this.#within, this.#exprs);
    if (bounds !== undefined && this.#within === ALL_TIME) solved.set(comparison, bounds);
    return bounds;
  }

  #ofList(operand: Expr, items: readonly Expr[]): TimeBounds {
    if (!this.#reads(operand)) return UNBOUNDED;
    let bounds = NEVER;
    for (const item of repeats(operand) ? items : outermost(items)) {
      const own = this.#ofItem(operand, item);
      if (own === UNBOUNDED) return own;
      bounds = items.length === 1 ? own : hull(bounds, own);
    }
    return bounds;
  }

  #ofItem(operand: Expr, item: Expr): TimeBounds {
    const value = item.kind === 'constant' ? item.value : null;
    const isWhole = typeof value === 'bigint' || Number.isInteger(value);
    if (!isWhole || !this.#times.includes(operand)) return this.#ofComparison(operand, '=', item);
    const time = storedOf(value as number | bigint, this.#exprs.precision);
    return { from: time, to: time, isExact: true };
  }

  /** Whether the expression is a function of the time alone. */
  #reads(expr: Expr): boolean {
    if (expr.kind !== 'call' || this.#times.includes(expr)) return this.#times.includes(expr);
    const variables = expr.args.filter(({ kind }) => kind !== 'constant');
    return variables.length === 1 && !expr.isVolatile && this.#reads(variables[0]!);
  }
}
