/** The equalities in a join's condition that have a left value on one side and a right value on the other. */
import { isFloatType, isTextType, isWideType, SqlType } from '@tdnode/common';
import type { ValueType } from '../scalar/scalar-function.ts';
import { isNumber, isTime } from '../scalar/value-types.ts';
import { conjunctsOf, fieldsIn, isVolatile } from './expr.ts';
import type { Expr } from './expr.ts';
import type { JoinNode } from './nodes.ts';
import { fieldsOf } from './properties.ts';

export interface JoinKey {
  readonly left: Expr;
  readonly right: Expr;
  readonly condition: Expr;
}

/** The keys among the parts of a condition, and the other parts. */
export function joinKeysOf(
  join: JoinNode,
  condition: Expr | undefined = join.condition,
): { readonly keys: JoinKey[]; readonly rest: Expr[] } {
  const sideOf = sideFinder(join);
  const keys: JoinKey[] = [];
  const rest: Expr[] = [];
  for (const part of conjunctsOf(condition)) {
    const sides = part.kind === 'call' && part.name === '=' && !isVolatile(part) ? part.args : [];
    const [left, right] = ['left', 'right'].map((side) =>
      sides.find((expr) => sideOf(expr) === side),
    );
    if (left !== undefined && right !== undefined && hashAlike(left.type, right.type))
      keys.push({ left, right, condition: part });
    else rest.push(part);
  }
  return { keys, rest };
}

/** Returns a function that tells which input an expression reads; undefined for both or neither. */
export function sideFinder(join: JoinNode): (expr: Expr) => 'left' | 'right' | undefined {
  const rightFields = new Set(fieldsOf(join.right));
  return (expr) => {
    const sides = new Set(
      fieldsIn([expr]).map((field) => (rightFields.has(field) ? 'right' : 'left')),
    );
    return sides.size === 1 ? [...sides][0] : undefined;
  };
}

/** Integers beyond 2⁵³ have other hash codes than the doubles that equal them. */
function hashAlike(a: SqlType, b: SqlType): boolean {
  const isWide = (type: SqlType): boolean => isWideType(type) && type !== SqlType.DOUBLE;
  return !(isFloatType(a) && isWide(b)) && !(isFloatType(b) && isWide(a));
}

/** Whether `in`, which looks values up by their keys, agrees with `=` for these types. */
export function haveSameKeys(a: ValueType, b: ValueType): boolean {
  const isWhole = (one: ValueType): boolean =>
    (isNumber(one) || isTime(one)) && !isFloatType(one.type);
  if (a.type === b.type) return a.type !== SqlType.JSON;
  return (isWhole(a) && isWhole(b)) || (isTextType(a.type) && isTextType(b.type));
}
