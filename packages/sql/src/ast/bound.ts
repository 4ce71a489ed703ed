/** Literals that are bound values. */
import { isMarkedAt } from '../lexer/bound-mark.ts';
import { mapParts } from './map-parts.ts';
import type { Expression, NumberLiteral, StringLiteral } from './query.ts';

/** Tells the parser which literals of a text are the values of `?` placeholders. */
export interface Bindings {
  /** Which of the statement's tokens are placeholders, as a key for caches. */
  readonly tokens: string;
  /** The position of each value's token. That of a negative number follows its sign. */
  readonly starts: ReadonlySet<number>;
  /** The strings that are compared with `tbname`, and are the name of a table. */
  readonly exactTables: ReadonlySet<string>;
}

/**
 * Returns the node for the literal whose token begins at `at` in `text`. If the literal is a bound
 * value, or has `BOUND_MARK`, it gets the same node as the value of a parameter such as `$1`.
 */
export function literalNode(
  literal: NumberLiteral | StringLiteral,
  text: string,
  at: number,
  bindings: Bindings | undefined,
): Expression {
  const isMarked = isMarkedAt(text, at);
  if (!isMarked && bindings?.starts.has(at) !== true) return literal;
  if (literal.kind === 'number') return { ...literal, isBound: true };
  const isExact = isMarked || bindings!.exactTables.has(literal.value);
  return isExact ? { ...literal, isValue: true, isExactName: true } : { ...literal, isValue: true };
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
