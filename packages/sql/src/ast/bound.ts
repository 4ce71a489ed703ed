/** Literals that are bound values. */
import { mapParts } from './map-parts.ts';
import type { Expression, NumberLiteral, StringLiteral } from './query.ts';

/** The node of a literal that has `BOUND_MARK`. */
export function asBound(literal: NumberLiteral | StringLiteral): Expression {
  return literal.kind === 'number'
    ? { ...literal, isBound: true }
    : { ...literal, isValue: true, isExactName: true };
}

/** The digits and sign of a bound number. Undefined for any other expression. */
export function boundNumberText(expression: Expression): string | undefined {
  const isNegative = expression.kind === 'unary' && expression.op === '-';
  const number = isNegative ? expression.operand : expression;
  if (number.kind !== 'number' || number.isBound !== true) return undefined;
  return isNegative ? `-${number.text}` : number.text;
}

/** The expression as if its bound values had been written in it, except in its subqueries. */
export function asLiterals(expression: Expression): Expression {
  const { kind, start, end } = expression;
  if (kind === 'number') return { kind, form: expression.form, text: expression.text, start, end };
  if (kind === 'string') return { kind, value: expression.value, start, end };
  return mapParts(expression, asLiterals);
}
