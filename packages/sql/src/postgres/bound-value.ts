/** Productions for `$n`. A bound value enters the tree as a literal node, and is never read as SQL. */
import { invalidOperation, syntaxError, type PostgresTypeName } from '@tdnode/common';
import { mapParameters } from '../ast/map-parts.ts';
import type { Expression, ParameterReference } from '../ast/query.ts';
import type { Span } from '../ast/span.ts';
import type { Cursor } from '../parser/cursor.ts';
import type { Parameter } from './parameter.ts';
import type { ParameterTypes } from './parameter-types.ts';
import { postgresTypeNamed } from './type-name.ts';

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
  time: 'time',
};

/** Consumes a PARAMETER that is a count or a duration of a clause. Undefined if it has no value. */
export function takeParameter(cursor: Cursor, type: PostgresTypeName): Parameter | undefined {
  const reference = parseReference(cursor);
  cursor.postgres!.types?.infer(reference, type);
  return cursor.postgres!.parameters[reference.index];
}

/**
 * For a clause that takes only a literal, on whose value no type depends. A parameter without a value
 * gets this type, and becomes 0.
 */
export function asNumberIfOpen(
  value: Expression,
  type: PostgresTypeName,
  cursor: Cursor,
): Expression {
  const operand = value.kind === 'unary' ? value.operand : value;
  if (operand.kind !== 'parameter') return value;
  cursor.postgres!.types?.infer(operand, type);
  return { kind: 'number', form: 'integer', text: '0', start: value.start, end: value.end };
}

/** PARAMETER as an expression. */
export function parseParameter(cursor: Cursor): Expression {
  const { parameters, types } = cursor.postgres!;
  const reference = parseReference(cursor);
  if (types?.isArray(reference) !== true) return withValues(reference, parameters, cursor);
  const { start, end } = reference;
  return { kind: 'call', name: 'array[]', args: [{ ...reference, isItem: true }], start, end };
}

/**
 * The expression with literals in place of the parameters that have values, except in its
 * subqueries. `used` counts for the whole statement.
 */
export function withValues(
  expression: Expression,
  parameters: readonly Parameter[],
  used: { arrayItems: number },
): Expression {
  return mapParameters(expression, (reference) => {
    const parameter = parameters[reference.index];
    if (parameter === undefined) return reference;
    if (parameter.type === 'array') used.arrayItems += parameter.items.length;
    if (used.arrayItems > MAX_ARRAY_ITEMS)
      throw invalidOperation(
        'invalid parameters',
        `arrays have more than ${MAX_ARRAY_ITEMS} items`,
      );
    return literalOf(parameter, reference);
  });
}

/** Gives the parameter of `$1::type` that type. Returns whether the expression has this form. */
export function inferFromCast(expression: Expression, types: ParameterTypes): boolean {
  if (expression.kind !== 'cast' || expression.operand.kind !== 'parameter') return false;
  const isArray = expression.type.endsWith('[]');
  const name = postgresTypeNamed(expression.type.replace('[]', ''));
  types.infer(isArray ? { ...expression.operand, isItem: true } : expression.operand, name);
  return true;
}

function parseReference(cursor: Cursor): ParameterReference {
  const { start, end } = cursor;
  const index = Number(cursor.text().slice(1)) - 1;
  if (index < 0) throw syntaxError(`there is no parameter ${cursor.text()}`, start);
  cursor.next();
  return { kind: 'parameter', index, start, end };
}

/** A value without a literal form is the cast of a string. */
function literalOf(parameter: Parameter, span: Span): Expression {
  const { start, end } = span;
  if (parameter.type === 'null') {
    const type = parameter.of && CASTS[parameter.of];
    const operand: Expression = { kind: 'null', start, end };
    return type === undefined
      ? operand
      : { kind: 'cast', operand, type, length: undefined, sentAs: parameter.sentAs, start, end };
  }
  if (parameter.type === 'array') {
    const args = parameter.items.map((item) => literalOf(item, span));
    return { kind: 'call', name: 'array[]', args, start, end };
  }
  const { type, text } = parameter;
  if (type === 'bool') return { kind: 'bool', value: text === 't', start, end };
  const operand: Expression = { kind: 'string', value: text, isValue: true, start, end };
  if (type === 'text') return operand;
  if (type === 'unknown')
    return { kind: 'string', value: text, isValue: true, isUntyped: true, start, end };
  const isNumber = (type === 'integer' || type === 'float') && text.length <= MAX_NUMBER_LENGTH;
  const parts = isNumber ? NUMBER.exec(text) : null;
  if (parts === null)
    return {
      kind: 'cast',
      operand,
      type: CASTS[type]!,
      length: undefined,
      sentAs: parameter.sentAs,
      start,
      end,
    };
  const isWhole = (parts[3] ?? parts[4]) === undefined;
  const form = type === 'integer' && isWhole ? 'integer' : 'float';
  const number: Expression = {
    kind: 'number',
    form,
    text: form === 'float' && isWhole ? `${parts[2]}.0` : parts[2]!,
    isBound: true,
    sentAs: parameter.sentAs,
    start,
    end,
  };
  return parts[1] === '-' ? { kind: 'unary', op: '-', operand: number, start, end } : number;
}
