/** Productions for `$n`. A bound value enters the tree as a literal node, and is never read as SQL. */
import { invalidOperation, syntaxError } from '@tdnode/common';
import type { Expression } from '../ast/query.ts';
import type { Span } from '../ast/span.ts';
import type { Cursor } from '../parser/cursor.ts';
import type { Parameter } from './parameter.ts';

/** Each use of an array makes nodes for all its items. */
const MAX_ARRAY_ITEMS = 262_144;
/** Each use of a number reads its text. */
const MAX_NUMBER_LENGTH = 64;
const NUMBER = /^([+-]?)(\d+(\.\d+)?(e[+-]?\d+)?)$/i;
const CASTS: { readonly [Type in Parameter['type']]?: string } = {
  bool: 'bool',
  integer: 'int8',
  float: 'float8',
  timestamp: 'timestamptz',
  interval: 'interval',
  bytes: 'bytea',
};

/** Consumes a PARAMETER. */
export function takeParameter(cursor: Cursor): Parameter {
  const parameter = cursor.postgres?.parameters[Number(cursor.text().slice(1)) - 1];
  if (parameter === undefined)
    throw syntaxError(`there is no parameter ${cursor.text()}`, cursor.start);
  cursor.next();
  return parameter;
}

/** PARAMETER as an expression. A value without a literal form is the cast of a string. */
export function parseParameter(cursor: Cursor): Expression {
  const { start, end } = cursor;
  const parameter = takeParameter(cursor);
  if (parameter.type === 'array' && (cursor.arrayItems += parameter.items.length) > MAX_ARRAY_ITEMS)
    throw invalidOperation('invalid parameters', `arrays have more than ${MAX_ARRAY_ITEMS} items`);
  return literalOf(parameter, { start, end });
}

function literalOf(parameter: Parameter, span: Span): Expression {
  const { start, end } = span;
  if (parameter.type === 'null') {
    const type = parameter.of && CASTS[parameter.of];
    const operand: Expression = { kind: 'null', start, end };
    return type === undefined
      ? operand
      : { kind: 'cast', operand, type, length: undefined, start, end };
  }
  if (parameter.type === 'array') {
    const args = parameter.items.map((item) => literalOf(item, span));
    return { kind: 'call', name: 'array[]', args, start, end };
  }
  const { type, text } = parameter;
  if (type === 'bool') return { kind: 'bool', value: text === 't', start, end };
  const operand: Expression = { kind: 'string', value: text, start, end };
  if (type === 'text') return operand;
  if (type === 'unknown') return { kind: 'string', value: text, isUntyped: true, start, end };
  const isNumber = (type === 'integer' || type === 'float') && text.length <= MAX_NUMBER_LENGTH;
  const parts = isNumber ? NUMBER.exec(text) : null;
  if (parts === null)
    return { kind: 'cast', operand, type: CASTS[type]!, length: undefined, start, end };
  const isWhole = (parts[3] ?? parts[4]) === undefined;
  const form = type === 'integer' && isWhole ? 'integer' : 'float';
  const number: Expression = {
    kind: 'number',
    form,
    text: form === 'float' && isWhole ? `${parts[2]}.0` : parts[2]!,
    isBound: true,
    start,
    end,
  };
  return parts[1] === '-' ? { kind: 'unary', op: '-', operand: number, start, end } : number;
}
