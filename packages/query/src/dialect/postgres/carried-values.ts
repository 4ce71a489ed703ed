/** TimescaleDB's `locf` and `interpolate`, which give the missing buckets of a gap fill their values. */
import { invalidOperation, isFloatType, SqlType } from '@tdnode/common';
import type { Call, Expression } from '@tdnode/sql';
import type { BindContext } from '../../bind/context.ts';
import { fieldsOfRow } from '../../bind/syntax.ts';
import { newField, type Expr, type Exprs, type Field } from '../../logical/expr.ts';
import { badArgument } from '../../scalar/literals.ts';
import { BOOL, isNumber } from '../../scalar/value-types.ts';
import { noSuchForm } from './signatures.ts';
import { argumentAs } from './time-arguments.ts';

/** A value at a time. */
interface Point {
  readonly time: Expr;
  readonly value: Expr;
}

/**
 * A bound call of `locf` or `interpolate`. `value` is its first argument, an expression over the
 * aggregate's rows, and `field` stands for its result.
 */
export type Carried = { readonly value: Expr; readonly field: Field } & (
  | { readonly name: 'locf'; readonly prev: Expr | undefined; readonly skipsNulls: boolean }
  | {
      readonly name: 'interpolate';
      readonly prev: Point | undefined;
      readonly next: Point | undefined;
    }
);

/** The context in which the arguments are bound. Times are converted to the type of `bucket`. */
export interface CarriedSite {
  readonly bind: (argument: Expression) => Expr;
  readonly bucket: Expr;
  readonly context: BindContext;
}

/** `locf(value [, prev [, treat_null_as_missing]])` or `interpolate(value [, prev [, next]])`. */
export function bindCarried({ name, args }: Call, site: CarriedSite): Carried {
  const { bind, context } = site;
  const [first, second, third] = args.map((arg, at) =>
    at > 0 && arg.kind === 'null' ? undefined : arg,
  );
  if (first === undefined || args.length > 3)
    throw badArgument(`${name} takes 1 to 3 arguments, not ${args.length}`);
  const value = bind(first);
  const field = newField(name, value);
  if (name === 'locf') {
    const prev = second && argumentAs(bind(second), value, context);
    const flag = third && argumentAs(bind(third), BOOL, context);
    if (flag !== undefined && flag.kind !== 'constant')
      throw badArgument('treat_null_as_missing of locf must be a constant');
    return { name, value, field, prev, skipsNulls: flag?.value === 1 };
  }
  if (!isNumber(value)) throw noSuchForm(name, [value]);
  const prev = second && bindPoint(second, value, site);
  const next = third && bindPoint(third, value, site);
  return { name: 'interpolate', value, field, prev, next };
}

function bindPoint(written: Expression, like: Expr, site: CarriedSite): Point {
  const { bind, bucket, context } = site;
  const [time, value, surplus] = fieldsOfRow(written) ?? fieldsOfSubquery(written) ?? [];
  if (time === undefined || value === undefined || surplus !== undefined)
    throw invalidOperation(
      'invalid parameters',
      'prev and next of interpolate take a time and a value, as in (select (ts, v) from …)',
    );
  return {
    time: argumentAs(bind(time), bucket, context),
    value: argumentAs(bind(value), like, context),
  };
}

/** For `(select (a, b) from …)`, a subquery for each field, since a row value cannot be selected. */
function fieldsOfSubquery(written: Expression): Expression[] | undefined {
  if (written.kind !== 'subquery' || written.select.branches.length > 1) return undefined;
  const { select } = written;
  const branch = select.branches[0]!;
  const [item, other] = branch.items;
  if (item === undefined || other !== undefined) return undefined;
  return fieldsOfRow(item.expression)?.map((expression) => ({
    ...written,
    select: { ...select, branches: [{ ...branch, items: [{ ...item, expression }] }] },
  }));
}

/**
 * The expressions in a call's `prev` and `next` arguments, which stand for rows outside the range.
 */
export function outerValuesOf(call: Carried): Expr[] {
  if (call.name === 'locf') return call.prev === undefined ? [] : [call.prev];
  return [call.prev, call.next].flatMap((point) => (point ? [point.time, point.value] : []));
}

/**
 * A row of the gap fill's result. Each row of the aggregate is repeated, once for its own bucket
 * and once for each missing bucket that follows it. `filled` is the bucket that this copy stands
 * for.
 */
export interface FilledRow {
  readonly filled: Expr;
  /**
   * The bucket of the aggregate's row that is repeated; NULL if the range has no rows. Only a
   * group's first row is also repeated for missing buckets before it.
   */
  readonly own: Expr;
  /** The bucket of the group's next row. */
  readonly next: Expr;
  /** The first bucket of the range. */
  readonly first: Expr;
  /** A value in the group's next row, and in the last earlier one in which it is not NULL. */
  readonly inNextRow: (value: Expr) => Expr;
  readonly lastKnown: (value: Expr) => Expr;
}

/** The result of a call in such a row. */
export function carriedValue(call: Carried, row: FilledRow, exprs: Exprs): Expr {
  const { value } = call;
  const { filled, own, first } = row;
  if (call.name === 'interpolate') {
    const inGap = onLine(leftPoint(call, row, exprs), rightPoint(call, row, exprs), filled, exprs);
    return exprs.when(exprs.call('=', [filled, own]), value, inGap);
  }
  const { prev, skipsNulls } = call;
  const known = skipsNulls ? exprs.call('coalesce', [value, row.lastKnown(value)], value) : value;
  const carried = exprs.when(exprs.call('>=', [filled, own]), known);
  if (prev === undefined) return carried;
  // `prev` is the value at the start of the range, unless an earlier row gives one.
  const isInRange = exprs.call('>=', [filled, first]);
  const isReplaced = exprs.call('and', [
    exprs.call('>=', [filled, own]),
    exprs.call('>=', [own, first]),
  ]);
  const orPrev = exprs.call('coalesce', [carried, exprs.when(isInRange, prev)], value);
  return skipsNulls ? orPrev : exprs.when(isReplaced, carried, orPrev);
}

type Interpolation = Extract<Carried, { name: 'interpolate' }>;

function leftPoint({ value, prev }: Interpolation, row: FilledRow, exprs: Exprs): Point {
  const { filled, own, first } = row;
  const isAfterOwn = exprs.call('>', [filled, own]);
  // As for `locf`, a row before the range replaces `prev` only if its value is not NULL.
  const counts = exprs.call('or', [exprs.call('>=', [own, first]), exprs.isNotNull(value)]);
  const takesOwn = prev === undefined ? isAfterOwn : exprs.call('and', [isAfterOwn, counts]);
  return chosenPoint(takesOwn, { time: own, value }, prev, exprs);
}

function rightPoint(call: Interpolation, row: FilledRow, exprs: Exprs): Point {
  const { value } = call;
  const inNextRow = { time: row.next, value: row.inNextRow(value) };
  const later = chosenPoint(exprs.isNotNull(row.next), inNextRow, call.next, exprs);
  return chosenPoint(
    exprs.call('<', [row.filled, row.own]),
    { time: row.own, value },
    later,
    exprs,
  );
}

function chosenPoint(test: Expr, point: Point, otherwise: Point | undefined, exprs: Exprs): Point {
  return {
    time: exprs.when(test, point.time, otherwise?.time),
    value: exprs.when(test, point.value, otherwise?.value),
  };
}

/** The value at a time on the line through two points. */
function onLine(left: Point, right: Point, time: Expr, exprs: Exprs): Expr {
  const minus = time.type === SqlType.TIMESTAMP ? '-' : 'integer -';
  const since = (end: Expr): Expr => exprs.call(minus, [end, left.time]);
  const share = exprs.call('/', [since(time), since(right.time)]);
  const rise = exprs.call('*', [exprs.call('-', [right.value, left.value]), share]);
  const exact = exprs.call('+', [left.value, rise]);
  const rounded = isFloatType(left.value.type) ? exact : exprs.call('round', [exact]);
  return exprs.call('cast', [rounded], left.value);
}
