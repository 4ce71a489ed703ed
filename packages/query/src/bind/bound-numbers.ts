/**
 * A number that a client binds beside a text. Dialect 3 would read every text as the number that it
 * starts with, so that `customer = ?` with 0 held for all customers.
 */
import { isTextType } from '@tdnode/common';
import { boundNumberText, type Expression } from '@tdnode/sql';
import type { Expr } from '../logical/expr.ts';
import { DOUBLE } from '../scalar/value-types.ts';
import { textConstant } from './comparison.ts';
import type { BindContext } from './context.ts';

/** An operand of a comparison. */
export interface Operand {
  readonly value: Expr;
  readonly written: Expression;
}

const ORDERED: ReadonlySet<string> = new Set(['<', '<=', '>', '>=']);

/**
 * The operand as it is compared with `other`. A text equals a bound number only if it is that
 * number's digits, and is less or greater only if all of it is a number.
 */
export function besideBound(
  op: string,
  operand: Operand,
  other: Operand,
  context: BindContext,
): Expr {
  const { value } = operand;
  if (ORDERED.has(op) && context.dialect.convertsOperands) {
    const isBesideNumber =
      !isTextType(other.value.type) && boundNumberText(other.written) !== undefined;
    return isBesideNumber && isTextType(value.type)
      ? context.exprs.call('cast', [value], DOUBLE)
      : value;
  }
  const digits = isTextType(other.value.type) ? boundNumberText(operand.written) : undefined;
  return digits === undefined ? value : textConstant(digits, context);
}
