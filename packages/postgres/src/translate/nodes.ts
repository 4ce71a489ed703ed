/** Builds and reads the nodes of translated trees. A new node has the span of the one that it replaces. */
import { someExpression, type BinaryOperator, type Expression, type Span } from '@tdnode/sql';
import { PostgresError, SqlState } from '../wire/errors.ts';

/** The literal of a string, an integer, a boolean or NULL. */
export function literal(value: string | number | boolean | null, { start, end }: Span): Expression {
  if (value === null) return { kind: 'null', start, end };
  if (typeof value === 'string') return { kind: 'string', value, isValue: true, start, end };
  if (typeof value === 'boolean') return { kind: 'bool', value, start, end };
  const operand: Expression = {
    kind: 'number',
    form: 'integer',
    text: String(Math.abs(value)),
    start,
    end,
  };
  return value < 0 ? { kind: 'unary', op: '-', operand, start, end } : operand;
}

export function binary(op: BinaryOperator, left: Expression, right: Expression): Expression {
  return { kind: 'binary', op, left, right, start: left.start, end: left.end };
}

/** A cast to one of TDnode's types. */
export function castTo(type: string, operand: Expression): Expression {
  return { kind: 'cast', operand, type, length: undefined, start: operand.start, end: operand.end };
}

/** A balanced tree of one or more conditions. */
export function joinConditions(op: 'and' | 'or', conditions: readonly Expression[]): Expression {
  if (conditions.length === 1) return conditions[0]!;
  const half = conditions.length >> 1;
  return binary(
    op,
    joinConditions(op, conditions.slice(0, half)),
    joinConditions(op, conditions.slice(half)),
  );
}

/** The text of a literal; null for NULL, and undefined for any other expression. */
export function literalText(expression: Expression): string | null | undefined {
  switch (expression.kind) {
    case 'null':
      return null;
    case 'string':
      return expression.value;
    case 'number':
      return expression.text;
    case 'bool':
      return expression.value ? 't' : 'f';
    case 'unary': {
      const text = expression.op === '-' ? literalText(expression.operand) : undefined;
      return /^[\d.]/.test(text ?? '') ? `-${text}` : undefined;
    }
    case 'cast': {
      const text = literalText(expression.operand);
      const keepsValue =
        /^(?:big|small)?int$/.test(expression.type) && /^-?\d{1,4}$/.test(text ?? '');
      return text === null || keepsValue ? text : undefined;
    }
    default:
      return undefined;
  }
}

/** Whether its value is unknown, because the statement is only described. */
export function hasParameter(expression: Expression): boolean {
  return someExpression(expression, ({ kind }) => kind === 'parameter');
}

/** The text of an argument that must be a literal; null if it has no value. `what` names its function. */
export function requireText(argument: Expression, what: string): string | null {
  if (hasParameter(argument)) return null;
  const text = literalText(argument);
  if (text === undefined) throw refusal(`${what} takes only literals and parameters`, argument);
  return text;
}

/** Like `requireText`, for an integer. */
export function requireInteger(argument: Expression, what: string): number | null {
  const text = literalText(argument);
  if (text === null) return null;
  if (text !== undefined && /^-?\d{1,15}$/.test(text)) return Number(text);
  throw refusal(`${what} takes only integer literals and parameters`, argument);
}

/** The error for an expression that cannot be translated. */
export function refusal(message: string, { start }: Span): PostgresError {
  return new PostgresError(SqlState.featureNotSupported, message, { position: start });
}
