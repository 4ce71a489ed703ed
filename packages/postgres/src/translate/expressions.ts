/** Translates one node of an expression. Subqueries and template arguments are the translator's. */
import {
  mapParts,
  type Binary,
  type Call,
  type ColumnReference,
  type Expression,
  type Star,
} from '@tdnode/sql';
import { translateArrayUse } from './arrays.ts';
import { translateCast } from './casts.ts';
import { asComparedWith } from './catalog-objects.ts';
import { translateCall } from './functions.ts';
import { arrayText, arrayToString, isArray } from './joined-arrays.ts';
import { castTo, literal, refusal } from './nodes.ts';
import type { Scope } from './scope.ts';
import { returnsRows, rowsOf } from './set-functions.ts';

/** The catalog's columns of schema names. */
const SCHEMA_COLUMNS: ReadonlySet<string> = new Set([
  'nspname',
  'schema_name',
  'schemaname',
  'table_schema',
]);

/** Translates an expression and, through the scope, its parts. */
export function translateNode(expression: Expression, scope: Scope): Expression {
  if (isArray(expression))
    throw refusal(
      'an array can only be selected, cast to text, indexed, or passed to any, all or an array function',
      expression,
    );
  switch (expression.kind) {
    case 'number':
      return expression.text.endsWith('.')
        ? { ...expression, text: `${expression.text}0` }
        : expression;
    case 'string':
      return expression.isValue ? expression : { isValue: true, ...expression };
    case 'column':
    case 'star':
      return withSchema(expression, scope);
    case 'cast':
      return isArray(expression.operand) && expression.type === 'text'
        ? arrayText(expression.operand, scope)
        : translateCast(expression, scope);
    case 'binary':
      return translateBinary(expression, scope);
    case 'call':
      return translateAnyCall(expression, scope);
    case 'in': {
      const operand = scope.translate(expression.operand);
      return {
        ...expression,
        operand,
        items: expression.items.map((item) => comparedWith(operand, item, scope)),
      };
    }
    default:
      return mapParts(expression, (part) => scope.translate(part));
  }
}

/** Catalog tables get their names as aliases, so their columns lose the schema. */
function withSchema(reference: ColumnReference | Star, { session }: Scope): Expression {
  if (reference.db === undefined) return reference;
  const { db, ...unqualified } = reference;
  if (db === 'pg_catalog' || db === 'information_schema') return unqualified;
  return db === 'public' ? { ...reference, db: session.publicSchema ?? db } : reference;
}

function translateAnyCall(call: Call, scope: Scope): Expression {
  if (call.name === 'array_to_string') return arrayToString(call, scope);
  if (call.name === '~') {
    const text = scope.translate(call.args[0]!);
    return translateCall(
      { ...call, args: [text, comparedWith(text, call.args[1]!, scope)] },
      scope,
    );
  }
  if (returnsRows(call)) {
    if (rowsOf(call, scope).length === 0) return literal(null, call);
    throw refusal(`${call.name} returns rows: use it in the from clause`, call);
  }
  return (
    translateArrayUse(call, scope) ??
    translateCall(mapParts(call, (part) => scope.translate(part)) as Call, scope)
  );
}

function translateBinary(expression: Binary, scope: Scope): Expression {
  const { op, right: written, start, end } = expression;
  const left = scope.translate(expression.left);
  const right = comparedWith(left, written, scope);
  if (op === '=' || op === '<>')
    return {
      ...expression,
      left: asComparedWith(left, right, scope),
      right: asComparedWith(right, left, scope),
    };
  if (op === '^') return { kind: 'call', name: 'power', args: [left, right], start, end };
  if (op !== 'like' && op !== 'ilike') return { kind: 'binary', op, left, right, start, end };
  if (right.kind === 'null') return castTo('bool', right);
  // A pattern without a backslash needs no clause.
  if (right.kind === 'string' && !right.value.includes('\\')) return { ...expression, left, right };
  return { ...expression, left, right, escape: expression.escape ?? '\\' };
}

/**
 * Translates the other operand. Beside a schema's name in the catalog, `'public'` is the database
 * that it stands for.
 */
function comparedWith(operand: Expression, other: Expression, scope: Scope): Expression {
  const value = scope.translate(other);
  if (value.kind !== 'string' || operand.kind !== 'column' || !SCHEMA_COLUMNS.has(operand.name))
    return value;
  const { publicSchema } = scope.session;
  const member = scope.members.findLast(({ alias }) => (operand.table ?? alias) === alias);
  if (publicSchema === undefined || member?.catalogColumns === undefined) return value;
  if (value.value === '^(public)$') return literal(`^\\Q${publicSchema}\\E$`, value);
  return value.value === 'public' ? literal(publicSchema, value) : value;
}
