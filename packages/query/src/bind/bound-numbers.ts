/**
 * Comparisons of a text with a number that a client has bound as a parameter. Dialect 3 normally
 * compares them as numbers, so `customer = ?` with 7 would also hold for the customer `007`.
 */
import { isTextType } from '@tdnode/common';
import { boundNumberText, type Expression } from '@tdnode/sql';
import type { Expr } from '../logical/expr.ts';
import { DOUBLE } from '../scalar/value-types.ts';
import { textConstant } from './comparison.ts';
import type { BindContext } from './context.ts';
import { ORDERED } from './conversions.ts';

/** An operand of a comparison. */
export interface Operand {
  readonly value: Expr;
  readonly written: Expression;
}

/**
 * Converts an operand for its comparison with `other`, if one is a text and the other a bound
 * number. For equality, the number becomes the text of its digits. For an order, the text is cast
 * to a number, and is neither less nor greater unless all of it is a number.
 */
export function besideBound(
  op: string,
  operand: Operand,
  other: Operand,
  context: BindContext,
): Expr {
  const { value } = operand;
  if (ORDERED.has(op)) {
    // The other dialects treat every number in this way.
    if (!context.dialect.isLenient) return value;
    const isBesideNumber =
      !isTextType(other.value.type) && boundNumberText(other.written) !== undefined;
    return isBesideNumber && isTextType(value.type)
      ? context.exprs.call('cast', [value], DOUBLE)
      : value;
  }
  const digits = isTextType(other.value.type) ? boundNumberText(operand.written) : undefined;
  return digits === undefined ? value : textConstant(digits, context);
}
