/** Looks up objects of the catalog by their names and oids, as casts such as `::regclass` do. */
import type { Expression } from '@tdnode/sql';
import { literal } from './nodes.ts';
import type { Scope } from './scope.ts';

/** The types of oids that are written as names. */
export const OBJECT_TYPES: ReadonlySet<string> = new Set([
  'regclass',
  'regnamespace',
  'regrole',
  'regtype',
]);

/**
 * The template for a value in the row of a catalog table whose key is `_1`. The inner select
 * renames the columns, which would otherwise hide those that the argument names.
 */
export function lookUp(value: string, table: string, key = 'oid'): string {
  return `(select _value from (select ${value} as _value, ${key} as _key from pg_catalog.${table}) _row where _key = _1)`;
}

/** The type and the untranslated operand of `x::regclass`, `to_regclass(x)` and the like. */
function objectCastOf(
  expression: Expression,
): { readonly type: string; readonly operand: Expression } | undefined {
  if (expression.kind === 'cast') return OBJECT_TYPES.has(expression.type) ? expression : undefined;
  if (expression.kind !== 'call' || !expression.name.startsWith('to_')) return undefined;
  const type = expression.name.slice('to_'.length);
  const isCast = OBJECT_TYPES.has(type) && expression.args.length === 1;
  return isCast ? { type, operand: expression.args[0]! } : undefined;
}

/**
 * The name that a cast such as `x::regclass` shows in a result or as text. Everywhere else it is an
 * oid. Undefined for any other expression.
 */
export function objectName(expression: Expression, scope: Scope): Expression | undefined {
  const cast = objectCastOf(expression);
  return cast && objectColumn('name', cast.type, scope.translate(cast.operand), scope);
}

/** A value in the row of the object that a translated name or oid stands for. */
export function objectColumn(
  value: string,
  type: string,
  key: Expression,
  scope: Scope,
): Expression {
  if (key.kind === 'null') return key;
  const spelling =
    key.kind === 'string'
      ? literal(objectKey(key.value, scope.session.publicSchema), key)
      : scope.expand(type === 'regtype' || key.kind === 'number' ? '_1::text' : UNQUOTED, [key]);
  return scope.expand(lookUp(value, `_${type}`, 'spelling'), [spelling]);
}

const UNQUOTED = `replace(_1::text, '"', '')`;

function objectKey(written: string, publicSchema = 'public'): string {
  const parts = identifiersOf(written);
  const catalog = parts.length === 3 ? parts.shift() : undefined;
  return (parts[0] === 'public' ? parts.with(0, catalog ?? publicSchema) : parts).join('.');
}

/** The parts of a name such as `Power."My table"`, as the catalog has them. */
export function identifiersOf(written: string): string[] {
  const parts = [...written.matchAll(/"((?:[^"]|"")*)"?|[^."]+/g)].filter(
    ([all]) => all.trim() !== '',
  );
  return parts.map(([bare, quoted]) =>
    quoted === undefined
      ? bare.trim().replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase())
      : quoted.replaceAll('""', '"'),
  );
}

/** A translated operand of a comparison. A `regproc` column holds a name, but equals an oid or a number. */
export function asComparedWith(operand: Expression, other: Expression, scope: Scope): Expression {
  const kindOf = (expression: Expression): string | undefined => {
    if (expression.kind !== 'column') return undefined;
    return scope.members
      .filter(({ alias }) => (expression.table ?? alias) === alias)
      .flatMap(({ catalogColumns }) => catalogColumns ?? [])
      .findLast(({ name }) => name === expression.name)?.kind;
  };
  if (operand.kind !== 'column' || kindOf(operand) !== 'regproc') return operand;
  const isOid = other.kind === 'number' || kindOf(other) === 'oid';
  return isOid ? { ...operand, name: `_${operand.name}` } : operand;
}
