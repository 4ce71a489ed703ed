/** PostgreSQL's arithmetic of dates. TDnode has them as timestamps, where an integer would count ticks. */
import { someExpression, type Binary, type Expression } from '@tdnode/sql';
import { isInterval } from './intervals.ts';
import { literalText, refusal } from './nodes.ts';
import type { Scope } from './scope.ts';
import { asNumber } from './untyped.ts';

function isDate(expression: Expression): boolean {
  switch (expression.kind) {
    case 'cast':
      return expression.type === 'date';
    case 'call':
      return expression.name === 'date';
    case 'column':
      return expression.table === undefined && expression.name === 'current_date';
    case 'binary':
      return literalText(expression.right) !== undefined && isDate(expression.left);
    default:
      return false;
  }
}

/** Translates `date + days`, `date - days` and `date - date`; undefined for any other operation. */
export function translateDateArithmetic(
  { op, left, right }: Binary,
  scope: Scope,
): Expression | undefined {
  if ((op !== '+' && op !== '-') || !isDate(left)) return undefined;
  const isDifference = op === '-' && isDate(right);
  if (!isDifference && someExpression(right, isInterval)) return undefined;
  const args = [scope.translate(left), asNumber(scope.translate(right))];
  // A day has 23 to 25 hours.
  if (isDifference) return scope.expand('round((_1 - _2) / 1d)::int', args);
  if (op === '+' || literalText(args[1]!) !== undefined)
    return scope.expand(`date(_1 ${op} _2 * 1d + 12h)`, args);
  throw refusal("subtract an integer literal, a date or n * interval '1 day' from a date", right);
}

/** Throws for a field other than `epoch` of the difference of two times, which would be read as a time in 1970. */
export function checkExtract([field, value]: readonly Expression[]): void {
  const isDifference =
    value?.kind === 'binary' &&
    value.op === '-' &&
    !isDate(value) &&
    !someExpression(value.right, isInterval);
  if (isDifference && literalText(field!)?.toLowerCase() !== 'epoch')
    throw refusal('only epoch can be extracted from a difference of times', value);
}
