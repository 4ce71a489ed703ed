/** The `from` clause as a tree of joins, in the order in which they are written. */
import { invalidOperation, SqlType } from '@tdnode/common';
import type { Expression, FromItem, JoinClause } from '@tdnode/sql';
import { fieldsIn, newField, readsOnly } from '../logical/expr.ts';
import type { Expr, Field } from '../logical/expr.ts';
import { filtered, joined } from '../logical/nodes.ts';
import type { JoinNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { MIRRORED } from '../logical/ranges.ts';
import type { TimeMatch } from '../types/metadata.ts';
import { BIGINT } from '../scalar/value-types.ts';
import { plainSite } from './context.ts';
import type { BindContext } from './context.ts';
import { bindConjuncts, ticksOfDuration } from './expression.ts';
import { bindSource } from './from.ts';
import type { Relation } from './from.ts';
import { Scope } from './scope.ts';
import type { ScopeColumn } from './scope.ts';
import { both, columnNamed } from './syntax.ts';

/** The rows of a `from` clause. */
export interface BoundFrom extends Relation {
  /** The conditions of joins that are all inner. They are bound as part of `where`. */
  readonly on: Expression | undefined;
}

/** The most matches that `jlimit` may ask for, as in TDengine. */
const MAX_MATCHES = 1024;

export function bindFrom(from: readonly FromItem[], context: BindContext): BoundFrom {
  const [first, ...others] = from;
  if (first === undefined)
    return {
      node: { kind: 'values', fields: [], rows: [[]] },
      scope: new Scope([]),
      on: undefined,
    };
  let relation = bindSource(first, context, others.length > 0);
  const areInner = others.every(
    ({ join }) =>
      join === undefined ||
      (join.mode === undefined && (join.side === 'inner' || join.side === 'cross')),
  );
  let on: Expression | undefined;
  for (const item of others) {
    const clause = item.join ?? CROSS;
    if (areInner && clause.on !== undefined) on = both(on, clause.on);
    relation = bindJoin(
      relation,
      bindSource(item, context, true),
      areInner ? { ...clause, on: undefined } : clause,
      context,
    );
  }
  return { node: relation.node, scope: relation.scope, on };
}

const CROSS: JoinClause = {
  side: 'cross',
  mode: undefined,
  on: undefined,
  using: [],
  offsets: [],
  limit: undefined,
};

function bindJoin(
  left: Relation,
  right: Relation,
  clause: JoinClause,
  context: BindContext,
): Relation {
  const { exprs, dialect } = context;
  const { side, mode, on, using } = clause;
  const members = [...left.scope.members, ...right.scope.members];
  const { qualifier } = members.at(-1)!;
  if (qualifier !== undefined && left.scope.star(qualifier) !== undefined)
    throw invalidOperation(
      'self join not allowed',
      `${qualifier} is named twice: give each an alias of its own`,
    );
  const pairs = using.map((name) =>
    [left, right].map(({ scope }) =>
      scope.resolve(columnNamed(name, { start: 0, end: 0 }), 'illegal column name'),
    ),
  );
  const merged = pairs.map(([a, b]): ScopeColumn => {
    if (side === 'full') return { ...a!, expr: exprs.call('coalesce', [a!.expr, b!.expr]) };
    return side === 'right' ? b! : a!;
  });
  const scope = new Scope(members, undefined, [
    ...merged,
    ...left.scope.merged.filter(({ name }) => !using.includes(name)),
  ]);
  const conditions = [
    ...pairs.map((pair) =>
      exprs.call(
        '=',
        pair.map(({ expr }) => expr),
      ),
    ),
    ...bindConjuncts(
      on && dialect.condition(on, scope),
      plainSite(context, scope, 'illegal column name'),
      'on',
    ),
  ];
  // A right join is a left join with the inputs swapped.
  const [kept, other] = side === 'right' ? [right, left] : [left, right];
  if (mode === 'asof' || mode === 'window')
    return { node: bindTimeJoin(kept, other, clause, conditions, context), scope };
  const outer = side === 'full' ? 'full' : 'left';
  const type =
    mode === 'anti'
      ? 'anti'
      : mode === 'semi' || side === 'inner' || side === 'cross'
        ? 'inner'
        : outer;
  const node = joined(type, kept.node, other.node, exprs.and(conditions));
  return { node: mode === 'semi' ? { ...node, limit: 1 } : node, scope };
}

function bindTimeJoin(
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
  const written = mode === 'asof' ? asofCondition(conditions, rightFields) : undefined;
  const [leftTime, rightTime] =
    written?.times ?? [left, right].map(({ scope }) => scope.time?.expr);
  if (leftTime === undefined || rightTime === undefined)
    throw invalidOperation(
      'timestamp join condition missing',
      `both sides of ${mode} joins need a timestamp column`,
    );
  const match: TimeMatch =
    mode === 'asof'
      ? { kind: 'asof', op: written?.op ?? '>=' }
      : windowMatch(clause.offsets, context);
  const rest = conditions.filter((condition) => condition !== written?.condition);
  // Conditions on the right rows alone are applied before the nearest rows are chosen.
  const isOfRight = (condition: Expr): boolean => readsOnly(condition, rightFields);
  const candidates = filtered(
    right.node,
    [exprs.isNotNull(rightTime), ...rest.filter(isOfRight)],
    exprs,
  );
  const condition = exprs.and(rest.filter((one) => !isOfRight(one)));
  return {
    ...joined(side === 'inner' ? 'inner' : 'left', left.node, candidates, condition),
    near: { left: leftTime, right: rightTime, match },
    limit,
    rowNumber: mode === 'window' ? newField('row', BIGINT) : undefined,
  };
}

type AsofOperator = Extract<TimeMatch, { kind: 'asof' }>['op'];

/**
 * The comparison of a left and a right time, as `left op right`. An inequality takes precedence
 * over an equality.
 */
function asofCondition(
  conditions: readonly Expr[],
  rightFields: ReadonlySet<Field>,
):
  | { readonly condition: Expr; readonly times: readonly Expr[]; readonly op: AsofOperator }
  | undefined {
  const isRight = (expr: Expr): boolean => expr.kind !== 'constant' && readsOnly(expr, rightFields);
  const isLeft = (expr: Expr): boolean =>
    expr.kind !== 'constant' && !fieldsIn([expr]).some((field) => rightFields.has(field));
  const found = conditions.flatMap((condition) => {
    if (condition.kind !== 'call' || !MIRRORED.has(condition.name) || condition.name === '<>')
      return [];
    const [a, b] = condition.args as readonly [Expr, Expr];
    if (a.type !== SqlType.TIMESTAMP) return [];
    if (isLeft(a) && isRight(b))
      return [{ condition, times: [a, b], op: condition.name as AsofOperator }];
    return isRight(a) && isLeft(b)
      ? [{ condition, times: [b, a], op: MIRRORED.get(condition.name) as AsofOperator }]
      : [];
  });
  return found.find(({ op }) => op !== '=') ?? found[0];
}

function windowMatch(offsets: readonly Expression[], context: BindContext): TimeMatch {
  const ticksOf = (offset: Expression): number => {
    if (offset.kind === 'duration') return ticksOfDuration(offset, context);
    if (offset.kind !== 'unary' || (offset.op !== '-' && offset.op !== '+')) return NaN;
    return offset.op === '-' ? 0 - ticksOf(offset.operand) : ticksOf(offset.operand);
  };
  const [from = NaN, to = NaN] = offsets.map(ticksOf);
  if (offsets.length !== 2 || !(from <= to))
    throw invalidOperation(
      'invalid parameters',
      'window_offset takes two durations, the earlier one first: window_offset(-1s, 1s)',
    );
  return { kind: 'window', from, to };
}
