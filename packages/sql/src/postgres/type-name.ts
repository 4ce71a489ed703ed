/** The production for PostgreSQL's type names. */
import {
  SqlType,
  postgresTypeOf,
  postgresTypes,
  typeName,
  type PostgresTypeName,
} from '@tdnode/common';
import type { Cast } from '../ast/query.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from '../parser/cursor.ts';

/** TDnode's names for PostgreSQL's types. */
const NATIVE_TYPES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    bigint: ['int8', 'oid'],
    bool: ['boolean'],
    double: ['float', 'float8'],
    float: ['float4', 'real'],
    int: ['int4', 'integer'],
    nchar: ['bpchar', 'char', 'character', 'name', 'text', 'varchar'],
    json: ['jsonb'],
    smallint: ['int2'],
    timestamp: ['timestamptz'],
    varbinary: ['bytea'],
  }).flatMap(([native, names]) => names.map((name) => [name, native])),
);

/** TDnode's name for a type that `parsePostgresType` has returned. Other names are unchanged. */
export function nativeType(name: string): string {
  return NATIVE_TYPES.get(name) ?? name;
}

/** The type in which a client sends the values of a type that `parsePostgresType` has returned. */
export function postgresTypeNamed(name: string): PostgresTypeName {
  // Without quotes, `char` is not the type of one byte that has this name in the catalog.
  if (name === 'char') return 'bpchar';
  if (Object.hasOwn(postgresTypes, name)) return name as PostgresTypeName;
  const native = nativeType(name).toUpperCase();
  const type = Object.values(SqlType).find((one) => typeName(one) === native);
  return type === undefined ? 'text' : postgresTypeOf(type).name;
}

/**
 * type ::= 'pg_catalog.'? word ('varying' | 'precision' | 'unsigned')? ('(' INTEGER, … ')')? zone? '[]'?
 *
 * The name of an array ends in `[]`. The `length` of a numeric is its scale.
 */
export function parsePostgresType(cursor: Cursor): Pick<Cast, 'type' | 'length'> {
  if (cursor.optionalWord('pg_catalog')) cursor.expect(TokenKind.DOT, '.');
  let type = cursor.text().toLowerCase().replaceAll('"', '');
  if (!/^[a-z_]\w*$/.test(type)) cursor.fail('a type');
  cursor.next();
  if (type.startsWith('char') && cursor.optionalWord('varying')) type = 'varchar';
  if (type === 'double') cursor.optionalKeyword('precision');
  if (type === 'decimal') type = 'numeric';
  if (cursor.optionalKeyword('unsigned')) type += ' unsigned';
  const [first, second = 0] =
    cursor.kind === TokenKind.LEFT_PAREN ? cursor.listInParens(parseModifier) : [];
  if ((cursor.atWord('with') || cursor.atWord('without')) && cursor.peek().word === 'time') {
    if (cursor.atWord('with')) type += 'tz';
    cursor.next();
    cursor.next();
    cursor.expectWord('zone');
  }
  const length = type === 'numeric' && first !== undefined ? second : first;
  if (!cursor.optional(TokenKind.LEFT_BRACKET)) return { type, length };
  cursor.expect(TokenKind.RIGHT_BRACKET, ']');
  return { type: `${type}[]`, length };
}

function parseModifier(cursor: Cursor): number {
  const value = Number(cursor.text());
  cursor.expect(TokenKind.INTEGER, 'an integer');
  return value;
}
