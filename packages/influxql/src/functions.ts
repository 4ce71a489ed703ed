/** The InfluxQL functions by family, and helpers that inspect the calls in an expression. Pure. */
import { InfluxQueryError } from './query-error.ts';
import type { Call, Expression } from './syntax.ts';

/**
 * `math` works on one point, `aggregate` gives one value per window, `rows` several, and
 * `transform` follows a series in time.
 */
export type Family = 'math' | 'aggregate' | 'rows' | 'integral' | 'transform';

const names: { readonly [F in Family]: string } = {
  math: 'abs acos asin atan atan2 ceil cos exp floor ln log log2 log10 pow round sin sqrt tan',
  aggregate: 'count first last max mean median min mode percentile spread stddev sum',
  rows: 'bottom distinct sample top',
  integral: 'integral',
  transform:
    'cumulative_sum derivative difference elapsed moving_average non_negative_derivative non_negative_difference',
};

const families = new Map(
  Object.entries(names).flatMap(([family, list]) =>
    list.split(' ').map((name) => [name, family as Family] as const),
  ),
);

/**
 * Functions that return values of points, so that the time and other values of those points can be
 * selected with them.
 */
export const SELECTORS: ReadonlySet<string> = new Set(
  'bottom first last max min percentile sample top'.split(' '),
);

/** Functions that also take strings and booleans. */
export const TAKES_ANY_KIND: ReadonlySet<string> = new Set(
  'count distinct elapsed first last mode sample'.split(' '),
);

/** Throws InfluxQueryError for an unknown function, and for a call without arguments. */
export function familyOf({ name, args }: Call): Family {
  const family = families.get(name);
  if (family === undefined) throw new InfluxQueryError(`undefined function ${name}()`);
  if (args.length === 0) throw new InfluxQueryError(`${name}() needs a field`);
  return family;
}

/** What arithmetic and math functions work on: fields, tags and calls of all other functions. */
export type Operand = Extract<Expression, { kind: 'call' | 'reference' }>;

/** The operands of expressions, each once. */
export function operandsOf(expressions: readonly Expression[]): Operand[] {
  const found = new Map<string, Operand>();
  const visit = (part: Expression): void => {
    if (part.kind === 'binary') [part.left, part.right].forEach(visit);
    else if (part.kind === 'call' && familyOf(part) === 'math') part.args.forEach(visit);
    else if (part.kind === 'call' || part.kind === 'reference') found.set(keyOf(part), part);
  };
  expressions.forEach(visit);
  return [...found.values()];
}

/** Whether the expressions have one value per point. */
export function arePointwise(expressions: readonly Expression[]): boolean {
  return operandsOf(expressions).every(({ kind }) => kind === 'reference');
}

/** Equal for equal expressions. */
export function keyOf(expression: Expression): string {
  return JSON.stringify(expression, (_, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );
}

/** The last argument of a call such as `percentile(v, 95)`; throws InfluxQueryError. */
export function numberArgument({ name, args }: Call): number {
  const last = args.at(-1);
  if (args.length < 2 || last?.kind !== 'number' || !Number.isFinite(last.value))
    throw new InfluxQueryError(`${name}() needs a number`);
  return last.value;
}

/** The last argument of a call such as `top(v, 3)`; throws InfluxQueryError. */
export function countArgument(call: Call): number {
  const count = Math.trunc(numberArgument(call));
  if (count < 1)
    throw new InfluxQueryError(`limit (${count}) in ${call.name} function must be at least 1`);
  return Math.min(count, Number.MAX_SAFE_INTEGER);
}

/** The unit of a call such as `derivative(v, 1s)` in nanoseconds, if it has one; throws InfluxQueryError. */
export function unitArgument({ name, args: [, unit] }: Call): bigint | undefined {
  if (unit === undefined) return undefined;
  if (unit.kind !== 'duration' || unit.nanoseconds <= 0n)
    throw new InfluxQueryError(`second argument to ${name} must be a positive duration`);
  return unit.nanoseconds;
}
