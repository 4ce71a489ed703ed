/**
 * Aggregates that need rows outside of the queried range of time: `interp`, `increase`, functions
 * of held values, and `fill(locf)`.
 */
import { invalidOperation, isCalendarUnit, timeArithmetic } from '@tdnode/common';
import type { FixedWindow, Interpolation, TimeRange } from '@tdnode/contracts';
import type { DurationLiteral, Expression, SelectBranch } from '@tdnode/sql';
import { findFunction } from '../functions/table.ts';
import { fieldsIn, readsOnly, type Expr, type Exprs, type Field } from '../logical/expr.ts';
import type {
  AggregateCall,
  AggregateNode,
  LogicalNode,
  LookBack,
  ScanNode,
} from '../logical/nodes.ts';
import { separatesTables } from '../logical/properties.ts';
import { storedOf } from '../logical/ranges.ts';
import { holdsValues, looksBack } from '../logical/series.ts';
import { isTag } from '../logical/time-axes.ts';
import { isIntervalWindow } from '../operators/window.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import { TIMESTAMP } from '../scalar/value-types.ts';
import { constantBeside, literalBeside } from './comparison.ts';
import { plainSite, type BindContext, type Dialect } from './context.ts';
import { bindExpression, ticksOfDuration } from './expression.ts';
import { WINDOWS_MAX, fillValue, type FillOptions } from './fill.ts';
import { lacksValue } from './open-parameters.ts';
import { Scope } from './scope.ts';
import { monthsOf } from './time-window.ts';
import { inStorageType } from './storage-types.ts';

type Points = NonNullable<Interpolation['points']> & Pick<Interpolation, 'clock' | 'within'>;

/**
 * Parameters of the `interp` calls that stand for `_isfilled` and `_irowts_origin`. Written calls
 * have 0, 1 or none.
 */
export const IS_FILLED = 2;
export const ORIGIN = 3;

/** The times of `range(…) every(…)`; undefined if the select has no such clause. */
export function bindPoints(
  { range, every, window }: SelectBranch,
  context: BindContext,
): Points | undefined {
  if (range === undefined && every === undefined) return undefined;
  const last = range?.at(-1);
  const distance = last?.kind === 'duration' ? last : undefined;
  const times = (range ?? [])
    .filter((time) => time !== distance)
    .map((time) => timeOf(time, context));
  // The columns of a statement that is described do not depend on its range.
  const [from, to = from, surplus] = times.includes(NaN) ? times.fill(0) : times;
  if (
    from === undefined ||
    to === undefined ||
    surplus !== undefined ||
    window !== undefined ||
    (every === undefined && from !== to)
  )
    throw invalidOperation(
      'invalid parameters',
      'usage: interp(x) ... range(from, to) every(1s), range(time) or range(time, distance), without a window clause',
    );
  const step = every === undefined ? 1 : ticksOfDuration(shortestOf(every), context);
  if (!(step >= 1))
    throw invalidOperation('invalid parameters', 'every takes a duration of at least one tick');
  if (timeArithmetic(context.environment.precision).between(from, to) / step >= WINDOWS_MAX)
    throw invalidOperation(
      'start(end) time of query range required or time range too large',
      `interp takes at most ${WINDOWS_MAX} points`,
    );
  const clock = every && clockOf(every, context);
  const within = distance && ticksOfDuration(distance, context);
  if (within !== undefined && !(within >= 1))
    throw invalidOperation('invalid parameters', 'the distance in range is at least one tick');
  return { from, to, step, ...(clock && { clock }), ...(within !== undefined && { within }) };
}

/** A month has at least 28 days. */
function shortestOf(every: DurationLiteral): DurationLiteral {
  return isCalendarUnit(every.unit) ? { ...every, amount: monthsOf(every) * 28, unit: 'd' } : every;
}

/** Days and longer units follow the local clock, as in `interval`. */
function clockOf(every: DurationLiteral, { environment }: BindContext): Interpolation['clock'] {
  const { amount, unit } = every;
  const zone = environment.timeZone.name;
  if (isCalendarUnit(unit)) return { months: monthsOf(every), days: 0, zone };
  if (unit !== 'd' && unit !== 'w') return undefined;
  return { months: 0, days: unit === 'w' ? amount * 7 : amount, zone };
}

/** Each point of `interp` is the start of a window. */
export function windowOfPoints({ step }: Points, { environment }: BindContext): FixedWindow {
  return { kind: 'fixed', width: step, step, phase: 0, precision: environment.precision };
}

/** NaN for a parameter without a value. */
function timeOf(expression: Expression, context: BindContext): number {
  const site = plainSite(context, new Scope([]), 'invalid timestamp');
  const bound =
    literalBeside(expression, TIMESTAMP, context) ??
    inStorageType(bindExpression(expression, site), context);
  const time = bound.kind === 'constant' ? constantBeside(bound, TIMESTAMP, context) : bound;
  if (lacksValue(time, context)) return NaN;
  if (time.kind !== 'constant' || time.value === null || time.value instanceof Uint8Array)
    throw invalidOperation('invalid timestamp', 'range takes constant times');
  return storedOf(
    typeof time.value === 'number' ? Math.ceil(time.value) : time.value,
    context.environment.precision,
  );
}

/**
 * The calls of `interp` as a fragment takes them, in which only `_isfilled` has a parameter, and the
 * conditions on their rows: with `interp(x, 1)`, a row in which any argument is NULL is ignored.
 */
export function bindInterpCalls(
  calls: readonly AggregateCall[],
  { mode }: FillOptions,
  exprs: Exprs,
): { readonly calls: AggregateCall[]; readonly conditions: Expr[] } {
  const written = calls.filter(isWritten);
  if (written.length === 0)
    throw invalidOperation('invalid parameters', 'range and every require interp');
  const ignoring = written.filter(({ parameters }) => parameters[0] === 1);
  if (ignoring.length > 0 && ignoring.length < written.length)
    throw invalidOperation(
      'invalid parameters',
      'all calls of interp read the same rows: give the second argument 1 to each or to none',
    );
  const hasOrigin = calls.some(({ parameters }) => parameters[0] === ORIGIN);
  if (hasOrigin && !takesOneRow(mode))
    throw invalidOperation(
      'invalid fill option',
      '_irowts_origin requires fill(prev), fill(next) or fill(near)',
    );
  return {
    calls: calls.map((call) =>
      call.parameters[0] === IS_FILLED ? call : { ...call, parameters: [] },
    ),
    conditions: ignoring.map(({ input }) => exprs.isNotNull(input!)),
  };
}

function isWritten({ parameters: [flag = 0] }: AggregateCall): boolean {
  return flag < IS_FILLED;
}

function takesOneRow(mode: FillOptions['mode']): boolean {
  return mode === 'prev' || mode === 'next' || mode === 'near';
}

/**
 * The times at which `interp` takes values, and how it fills those without a row. `range` is that
 * of the where clause, and the calls are those before `bindInterpCalls`.
 */
export function bindInterp(
  { calls, window }: AggregateNode,
  points: Points | undefined,
  range: TimeRange,
  fill: FillOptions,
  dialect: Dialect,
): Interpolation {
  const { mode } = fill;
  if (fill.carries)
    throw invalidOperation(
      'invalid fill option',
      'interp takes fill(prev) for the last known value',
    );
  const hasDistance = points?.within !== undefined;
  if (hasDistance && (!takesOneRow(mode) || fill.values.length === 0))
    throw invalidOperation(
      'invalid fill option',
      'a distance in range requires prev, next or near with a value, as in fill(prev, 0)',
    );
  const takers = mode === 'value' || hasDistance ? calls.filter(isWritten) : [];
  const values = calls.map((call) => {
    const position = Math.min(takers.indexOf(call), fill.values.length - 1);
    if (position < 0 || call.input === undefined) return null;
    return fillValue(fill.values[position]!, call.input.type, dialect);
  });
  if (points !== undefined) {
    const { clock, within, ...grid } = points;
    const filling = mode === 'near' ? { mode: 'prev' as const, takesNearer: true } : { mode };
    const options = { ...(clock && { clock }), ...(within !== undefined && { within }) };
    return { points: grid, extends: true, values, ...filling, ...options };
  }
  if (mode === 'near')
    throw invalidOperation('invalid fill option', 'interp takes fill(near) only with range(…)');
  const { from, to } = range;
  const hasTime =
    window === undefined ? from === to : from > MIN_TIME && (to < MAX_TIME || mode !== 'none');
  if (!hasTime) throw invalidOperation('point interpolation query needs timestamp');
  if (window !== undefined && !isIntervalWindow(window.shape))
    throw invalidOperation('invalid parameters', 'interp takes interval windows only');
  return {
    points: window === undefined ? { from, to, step: 1 } : undefined,
    extends: false,
    mode,
    values,
  };
}

/** The calls under `fill(locf)`. */
export function carrying(calls: readonly AggregateCall[]): AggregateCall[] {
  return calls.map((call) =>
    findFunction(call.name)!.carries ? { ...call, carries: true } : call,
  );
}

/** Undefined if no call looks before the range. `tags`: the fields that are constant in each series of rows. */
export function bindLookBack(
  { calls, window, keys }: AggregateNode,
  range: TimeRange,
  now: number,
  tags: ReadonlySet<Field> | undefined,
): Omit<LookBack, 'series'> | undefined {
  if (!calls.some(looksBack)) return undefined;
  const holding = calls.find(holdsValues);
  const { from, to } = range;
  if (holding === undefined) return { from, to, heldTo: undefined };
  const what = holding.carries ? 'fill(locf)' : holding.name;
  if (window !== undefined && !isIntervalWindow(window.shape))
    throw invalidOperation('invalid parameters', `${what} takes interval windows only`);
  if (tags !== undefined && !keys.every(({ expr }) => readsOnly(expr, tags)))
    throw invalidOperation('invalid parameters', `${what} can only be grouped by tbname and tags`);
  const isHeld = to < MAX_TIME || calls.some(({ carries }) => carries);
  return { from, to, heldTo: isHeld ? Math.min(to, now) : undefined };
}

/**
 * Over a join no step leads from one group to another. Where a call follows a stored table from row
 * to row, its groups must therefore be whole tables: other groups would lose the steps between
 * them, or mix the values of several tables.
 */
export function checkJoinedSeries({ calls, keys }: AggregateNode, join: LogicalNode): void {
  const values = keys.map(({ expr }) => expr);
  const scans = joinedScans(join);
  for (const { name, input } of calls) {
    if (input === undefined || findFunction(name)!.consecutive === undefined) continue;
    const read = scans.filter(({ sources }) => fieldsIn([input]).some((one) => sources.has(one)));
    if (read.length === 0) continue;
    if (
      read.some((scan) => separatesTables(scan, values)) &&
      fieldsIn(values).every((field) => isTag(join, field))
    )
      continue;
    throw invalidOperation(
      'invalid parameters',
      `over a join, ${name} needs one table in each group, and no other keys than tbname and tags: compute it in a subquery, and join that`,
    );
  }
}

function joinedScans(node: LogicalNode): ScanNode[] {
  if (node.kind === 'join') return [...joinedScans(node.left), ...joinedScans(node.right)];
  if (node.kind === 'filter') return joinedScans(node.input);
  return node.kind === 'scan' ? [node] : [];
}
