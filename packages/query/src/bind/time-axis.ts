/** Chooses the time axis of a select among those of its `from` clause. */
import { invalidOperation, type TaosError } from '@tdnode/common';
import { someExpression, type Expression, type SelectBranch } from '@tdnode/sql';
import { ignoresOrder, type FunctionDefinition } from '../functions/aggregator.ts';
import type { Expr } from '../logical/expr.ts';
import { filtered } from '../logical/nodes.ts';
import { axesReadBy, timeAxesOf, type TimeAxis } from '../logical/time-axes.ts';
import { plainSite, type BindContext } from './context.ts';
import { bindConjuncts } from './expression.ts';
import type { Relation } from './from.ts';
import type { Scope } from './scope.ts';
import { callsOf, conjunctsIn } from './syntax.ts';

const WINDOW = 'the window';

/**
 * The axis that the select's functions and windows use; undefined if its rows have no time. It does
 * not depend on the order of the tables. Throws TaosError if a time is needed and is ambiguous.
 */
export function chooseTimeAxis(
  select: SelectBranch,
  from: Relation,
  context: BindContext,
): TimeAxis | undefined {
  const { node, scope } = from;
  const conditions = conjunctsIn(select.where);
  const unlinked = timeAxesOf(node, context.exprs);
  if (unlinked.length < 2) return unlinked[0];
  const axes = timeAxesOf(
    filtered(node, equalitiesIn(conditions, scope, context), context.exprs),
    context.exprs,
  );
  if (axes.length < 2) return axes[0];
  const readBy = (parts: readonly Expression[]): TimeAxis[] =>
    axesReadBy(columnsIn(parts, scope), axes);
  const { window } = select;
  const session = window?.kind === 'session' ? readBy([window.column]) : [];
  const calls = callsOf(select);
  const timed = calls.filter(({ definition }) => isOrdered(definition));
  const hasWindow = window !== undefined;
  const deciding = hasWindow || timed.length === 0 ? calls : timed;
  const named = readBy([...deciding.map(({ call }) => call), ...partsOf(window)]);
  const bounded = mostBounded(axes, conditions, scope);
  const signs = { named, bounded, lookUps: axes.filter(({ isLookUp }) => isLookUp), hasWindow };
  const axis = session[0] ?? decide(axes, signs) ?? decide(axes, favouringShared(axes, signs));
  if (!hasWindow && timed.length === 0) return axis ?? axes[0];
  if (axis === undefined) throw ambiguous(hasWindow ? WINDOW : timed[0]!.call.name, axes, scope);
  for (const { call } of timed) {
    const own = readBy([call]);
    if (own.length === 1 && own[0] !== axis && !own[0]!.isLookUp)
      throw ambiguous(call.name, axes, scope);
  }
  return axis;
}

/** The axes whose time has a condition. If some are bounded from both sides, only those. */
function mostBounded(
  axes: readonly TimeAxis[],
  conditions: readonly Expression[],
  scope: Scope,
): TimeAxis[] {
  const sidesOf = (one: Expression): boolean[] =>
    one.kind === 'binary' && ['<', '<=', '>', '>='].includes(one.op)
      ? [one.op.startsWith('<') === columnsIn([one.left], scope).length > 0]
      : [false, true];
  // `a.ts = b.ts` joins two times, and bounds neither.
  const ranges = conditions.filter((one) => !equatesColumns(one, scope));
  const counts = axes.map(({ equal }) => {
    const own = ranges.filter((one) => isOnly(columnsIn([one], scope), equal));
    return new Set(own.filter(({ kind }) => kind !== 'isNull').flatMap(sidesOf)).size;
  });
  const most = Math.max(1, ...counts);
  return axes.filter((_, i) => counts[i] === most);
}

/** What a select says about the time that it means. */
interface Signs {
  /** The axes of the functions' arguments. */
  readonly named: readonly TimeAxis[];
  /** See `mostBounded`. */
  readonly bounded: readonly TimeAxis[];
  readonly lookUps: readonly TimeAxis[];
  readonly hasWindow: boolean;
}

/** The last resort: a time on which tables are joined counts as that of a series with a range. */
function favouringShared(axes: readonly TimeAxis[], signs: Signs): Signs {
  return {
    ...signs,
    bounded: axes.filter((axis) => axis.isShared || signs.bounded.includes(axis)),
    lookUps: signs.lookUps.filter(({ isShared }) => !isShared),
  };
}

function decide(
  axes: readonly TimeAxis[],
  { named, bounded, lookUps, hasWindow }: Signs,
): TimeAxis | undefined {
  const isLookUp = (axis: TimeAxis): boolean => lookUps.includes(axis);
  if (named.length === 1 && !hasWindow) return named[0];
  if (named.length === 1 && !isLookUp(named[0]!)) {
    // With a range on the readings only, `sum(price)` per day may well mean their days.
    const agrees = bounded.includes(named[0]!) || bounded.every(isLookUp);
    return agrees ? named[0] : undefined;
  }
  // `count(distinct owner)` per hour may well mean the hours of the table that is looked up for.
  if (named.length === 1) return only(bounded);
  const candidates = named.length > 1 ? named : axes;
  const described = only(candidates.filter((axis) => !isLookUp(axis)));
  const ranged = only(candidates.filter((axis) => bounded.includes(axis)));
  // Readings in a plain table may just as well be joined to the tags of their devices.
  if (hasWindow && described && ranged && described !== ranged && !ranged.onlyFilters)
    return undefined;
  return described ?? ranged ?? only(candidates.filter(({ isOptional }) => !isOptional));
}

function only(axes: readonly TimeAxis[]): TimeAxis | undefined {
  return axes.length === 1 ? axes[0] : undefined;
}

function isOnly(columns: readonly Expr[], times: readonly Expr[]): boolean {
  return columns.length > 0 && columns.every((column) => times.includes(column));
}

/** Whether a condition is an equality with columns on both sides. */
function equatesColumns(condition: Expression, scope: Scope): boolean {
  if (condition.kind !== 'binary' || condition.op !== '=') return false;
  return [condition.left, condition.right].every((side) => columnsIn([side], scope).length > 0);
}

function isOrdered(definition: FunctionDefinition): boolean {
  return !ignoresOrder(definition) && definition.order !== 'given';
}

function partsOf(window: SelectBranch['window']): Expression[] {
  if (window?.kind === 'state') return [window.state];
  return window?.kind === 'event' ? [window.opens, window.closes] : [];
}

/** The columns that the expressions name, also through `table.*`. */
function columnsIn(parts: readonly Expression[], scope: Scope): Expr[] {
  const columns: Expr[] = [];
  const visit = (part: Expression): boolean => {
    const isStar = part.kind === 'star' && part.table !== undefined;
    const column = isStar ? scope.star(part.table)?.[0] : scope.find(part);
    if (column !== undefined) columns.push(column.expr);
    return false;
  };
  for (const part of parts) someExpression(part, visit);
  return columns;
}

/** The conditions that equate columns of this scope, bound. */
function equalitiesIn(
  conditions: readonly Expression[],
  scope: Scope,
  context: BindContext,
): Expr[] {
  const isForeign = (part: Expression): boolean =>
    'select' in part || (part.kind === 'column' && !scope.has(part));
  const site = plainSite(context, scope, 'illegal column name');
  return conditions.flatMap((one) => {
    if (!equatesColumns(one, scope) || someExpression(one, isForeign)) return [];
    return bindConjuncts(context.dialect.condition(one, scope), site, 'where');
  });
}

function ambiguous(what: string, axes: readonly TimeAxis[], scope: Scope): TaosError {
  const [a, b] = axes.map(({ equal }) => scope.nameOf(equal));
  const advice =
    what === WINDOW
      ? 'give a range to the one that you mean and aggregate a column of its table, or select from a subquery that returns only that time'
      : 'join the tables on their times, or aggregate each table in a subquery and join those';
  return invalidOperation('ambiguous time', `${what} could use ${a} or ${b}: ${advice}`);
}
