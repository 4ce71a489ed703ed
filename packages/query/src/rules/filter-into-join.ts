/**
 * Moves conditions into a join and on to its inputs. A condition on a column holds for the columns
 * that equal it too, so that no vnode sends rows which nothing can match.
 */
import { conjunctsOf, fieldsIn, isVolatile, readsOnly } from '../logical/expr.ts';
import type { Expr, Exprs } from '../logical/expr.ts';
import { filtered } from '../logical/nodes.ts';
import type { JoinNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { keepsRightRows } from '../types/metadata.ts';
import { dependsOnlyOn, partition, splitMovable } from './rule.ts';
import type { Rule } from './rule.ts';

/**
 * A filter over a join. It merges entirely into an inner join's condition; for other joins, the
 * conditions on the left rows alone move below the join.
 */
export const filterIntoJoin: Rule = (node, exprs) => {
  if (node.kind !== 'filter' || node.input.kind !== 'join' || keepsRightRows(node.input.type))
    return undefined;
  const join = node.input;
  const leftFields = new Set(fieldsOf(join.left));
  const conditions = conjunctsOf(node.condition);
  const [moved, kept] = isPlainInner(join)
    ? partition(conditions, (one) => !isVolatile(one))
    : splitMovable(conditions, (one) => !isVolatile(one) && readsOnly(one, leftFields), exprs);
  if (moved.length === 0) return undefined;
  if (isPlainInner(join))
    return filtered(
      { ...join, condition: exprs.and([...conjunctsOf(join.condition), ...moved]) },
      kept,
      exprs,
    );
  const rightFields = new Set<Expr>(fieldsOf(join.right));
  const implied = impliedBy(moved, classesOf(conjunctsOf(join.condition)), exprs).filter((one) =>
    dependsOnlyOn(one, rightFields),
  );
  return filtered(
    {
      ...join,
      left: filtered(join.left, moved, exprs),
      right: filtered(join.right, implied, exprs),
    },
    kept,
    exprs,
  );
};

/**
 * The parts of a join's condition that concern one input only filter that input, unless the join
 * keeps its unmatched rows.
 */
export const pushJoinCondition: Rule = (node, exprs) => {
  if (node.kind !== 'join' || keepsRightRows(node.type) || node.near !== undefined)
    return undefined;
  const [leftFields, rightFields] = [new Set(fieldsOf(node.left)), new Set(fieldsOf(node.right))];
  const isLeft = (one: Expr): boolean =>
    node.type === 'inner' && !isVolatile(one) && readsOnly(one, leftFields);
  const isRight = (one: Expr): boolean => !isVolatile(one) && readsOnly(one, rightFields);
  const conditions = conjunctsOf(node.condition);
  const classes = node.type === 'inner' ? classesOf(conditions) : [];
  // Of equal columns on one side, only one need be compared with the other side.
  const within = classes.flatMap((members) =>
    [leftFields, rightFields].flatMap((fields) => {
      const [first, ...others] = members.filter((member) => readsOnly(member, fields));
      return others.map((other) => exprs.call('=', [first!, other]));
    }),
  );
  const [single, both] = splitMovable(conditions, (one) => isLeft(one) || isRight(one), exprs);
  if (single.length === 0 && within.length === 0) return undefined;
  const pushed = [...new Set([...single, ...within, ...impliedBy(single, classes, exprs)])];
  const across = classes.flatMap((members) => {
    const pair = [leftFields, rightFields].flatMap(
      (fields) => members.find((member) => readsOnly(member, fields)) ?? [],
    );
    return pair.length === 2 ? [exprs.call('=', pair)] : [];
  });
  const kept = [
    ...across,
    ...both.filter((one) => classes.length === 0 || equalFields(one) === undefined),
  ];
  const [left, right] = [
    filtered(node.left, pushed.filter(isLeft), exprs),
    filtered(node.right, pushed.filter(isRight), exprs),
  ];
  return { ...node, left, right, condition: exprs.and(kept) };
};

function isPlainInner({ type, near, limit }: JoinNode): boolean {
  return type === 'inner' && near === undefined && limit === undefined;
}

function equalFields(condition: Expr): readonly Expr[] | undefined {
  if (condition.kind !== 'call' || condition.name !== '=') return undefined;
  const [a, b] = condition.args as readonly [Expr, Expr];
  return a.kind === 'field' && b.kind === 'field' && a !== b && a.type === b.type
    ? condition.args
    : undefined;
}

/** The sets of fields that the conditions make equal. */
function classesOf(conditions: readonly Expr[]): Expr[][] {
  let classes: Expr[][] = [];
  for (const pair of conditions.map(equalFields)) {
    if (pair === undefined) continue;
    const [touching, others] = partition(classes, (members) =>
      members.some((member) => pair.includes(member)),
    );
    classes = [...others, [...new Set([...touching.flat(), ...pair])]];
  }
  return classes;
}

/** Each condition on a single field, restated for the other fields of its class. */
function impliedBy(
  conditions: readonly Expr[],
  classes: readonly (readonly Expr[])[],
  exprs: Exprs,
): Expr[] {
  return conditions.flatMap((condition) => {
    const [field, other] = fieldsIn([condition]);
    const members =
      field === undefined || other !== undefined
        ? undefined
        : classes.find((one) => one.includes(field));
    return (members ?? []).flatMap((expr) =>
      expr === field ? [] : [exprs.inliner([{ field: field!, expr }])(condition)],
    );
  });
}
