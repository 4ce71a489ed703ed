/** The values of an INSERT that need no query: literals, as drivers write them, and `now` with an offset. */
import {
  SqlType,
  isFloatType,
  isTextType,
  postgresTypes,
  ticksPerSecond,
  typeName,
} from '@tdnode/common';
import {
  addDuration,
  nativeType,
  type Cast,
  type Expression,
  type ValueContext,
} from '@tdnode/sql';
import { timeOfText } from '../types/times.ts';
import type { ColumnInput } from './column-input.ts';
import { NULL, type Constant } from './input-forms.ts';

/** A sign and the digits of a 64-bit integer. */
const MAX_TICKS_LENGTH = 20;

/** The literal that an expression amounts to in a column. Undefined if it must be computed. */
export function directValue(expression: Expression, input: ColumnInput): Constant | undefined {
  const { type } = input.column;
  if (expression.kind === 'cast') return uncast(expression, type);
  return (
    literalOf(expression) ??
    (type === SqlType.TIMESTAMP ? ticksOf(expression, input.context) : undefined)
  );
}

/** Whether the expression is one of the names of the current time. */
export function isNow(expression: Expression): boolean {
  if (expression.kind === 'call') return expression.name === 'localtimestamp';
  if (expression.kind !== 'column') return expression.kind === 'now';
  return expression.table === undefined && expression.name === 'current_timestamp';
}

function literalOf(expression: Expression): Constant | undefined {
  switch (expression.kind) {
    case 'null':
      return NULL;
    case 'string':
      return { form: 'string', text: expression.value };
    case 'bool':
      return { form: 'bool', text: String(expression.value) };
    case 'number':
      return { form: expression.form === 'float' ? 'float' : 'integer', text: expression.text };
    case 'unary': {
      if (expression.op !== '-' || expression.operand.kind !== 'number') return undefined;
      const { form, text } = literalOf(expression.operand)!;
      return { form, text: `-${text}` };
    }
    default:
      return undefined;
  }
}

/** The operand of a cast that does only what storing it in a column of this type does anyway. */
function uncast({ operand, type: name, length, isTry }: Cast, type: SqlType): Constant | undefined {
  const literal = literalOf(operand);
  if (literal === undefined || length !== undefined || isTry) return undefined;
  const { form } = literal;
  const cast = nativeType(name);
  if (form === 'null' && Object.hasOwn(postgresTypes, name)) return literal;
  if (isTextType(type))
    return form === 'string' && /^(?:text|varchar|jsonb?)$/.test(name) ? literal : undefined;
  if (
    type === SqlType.TIMESTAMP &&
    form === 'string' &&
    (name === 'timestamp' || name === 'date')
  ) {
    // These types drop the offset or the time of day.
    const text = timeOfText(literal.text, name);
    return text === undefined ? undefined : { form, text };
  }
  const isSame = cast === typeName(type).toLowerCase() || (cast === 'double' && isFloatType(type));
  if (!isSame) return undefined;
  return form !== 'bool' && (form !== 'float' || isFloatType(type)) ? literal : undefined;
}

/** ticks ::= (now | INTEGER) (('+' | '-') DURATION)* — in the precision of the column's database */
function ticksOf(expression: Expression, context: ValueContext): Constant | undefined {
  if (isNow(expression)) {
    const perMs = ticksPerSecond(context.precision) / 1000;
    return { form: 'integer', text: String(BigInt(context.nowMs) * BigInt(perMs)) };
  }
  if (expression.kind !== 'binary') return undefined;
  const { op, left, right } = expression;
  if ((op !== '+' && op !== '-') || right.kind !== 'duration') return undefined;
  const base = literalOf(left) ?? ticksOf(left, context);
  if (base?.form !== 'integer' || base.text.length > MAX_TICKS_LENGTH) return undefined;
  const amount = op === '-' ? -right.amount : right.amount;
  const sum = addDuration(BigInt(base.text), { amount, unit: right.unit }, context);
  return sum.reason === undefined ? { form: 'integer', text: String(sum.value) } : undefined;
}
