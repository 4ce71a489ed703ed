import { SqlType, TaosError, type Schema, type TagValue } from '@tdnode/common';
import { expect, test } from 'vitest';
import type { Literal } from '../ast/name.ts';
import { parseStatement } from '../parser/statement.ts';
import { TagReader } from './tag-reader.ts';
import { TokenReader } from './token.ts';
import { convertLiteral } from './value.ts';

const literal = (form: Literal['form'], text: string): Literal => ({
  kind: 'literal',
  form,
  text,
  start: 0,
  end: 0,
});
const tag = (type: SqlType, bytes = 8) => ({ name: 't', type, bytes, colId: 1 });
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

test.each([
  ['integer', '12', SqlType.INT, 12],
  ['string', '12', SqlType.INT, 12],
  ['string', '1e1', SqlType.INT, 10],
  ['string', '0x10', SqlType.INT, 16],
  ['string', '-5.0', SqlType.TINYINT, -5],
  ['string', ' 5 ', SqlType.UINT, 5],
  ['string', '2.5 ', SqlType.FLOAT, 2.5],
  ['float', '1.6', SqlType.INT, 2],
  ['float', '-1.6', SqlType.INT, -2],
  ['bool', 'true', SqlType.INT, 1],
  ['integer', '2147483647', SqlType.INT, 2_147_483_647],
  ['integer', '254', SqlType.UTINYINT, 254],
  ['integer', '9223372036854775807', SqlType.BIGINT, 9_223_372_036_854_775_807n],
  ['integer', '-9223372036854775807', SqlType.BIGINT, -9_223_372_036_854_775_807n],
  ['integer', '18446744073709551614', SqlType.UBIGINT, 18_446_744_073_709_551_614n],
  ['string', 'TRUE', SqlType.BOOL, 1],
  ['integer', '0', SqlType.BOOL, 0],
  ['float', '1.1', SqlType.FLOAT, Math.fround(1.1)],
  ['string', '2.5', SqlType.DOUBLE, 2.5],
  ['integer', '33', SqlType.BINARY, bytes('33')],
  ['float', '6.20', SqlType.BINARY, bytes('6.20')],
  ['float', '-1e3', SqlType.NCHAR, bytes('-1e3')],
  ['bool', 'true', SqlType.BINARY, bytes('true')],
  ['null', 'null', SqlType.BINARY, null],
  ['string', '四四四四四四四四', SqlType.NCHAR, bytes('四四四四四四四四')],
] as const)('%s %s as type %i', (form, text, type, value) => {
  expect(convertLiteral(literal(form, text), tag(type))).toEqual({ value });
});

test.each([
  ['string', 'x', SqlType.INT, /invalid|illegal|data overflow/],
  ['string', '1.6', SqlType.INT, /invalid/],
  ['string', '1e3', SqlType.TINYINT, /invalid/],
  ['string', '-1.0', SqlType.UINT, /invalid/],
  ['string', '', SqlType.INT, /invalid|illegal|data overflow/],
  ['integer', '2147483648', SqlType.INT, /invalid|illegal|data overflow/],
  ['integer', '-2147483649', SqlType.INT, /invalid|illegal|data overflow/],
  ['integer', '-129', SqlType.TINYINT, /invalid|illegal|data overflow/],
  ['integer', '256', SqlType.UTINYINT, /invalid|illegal|data overflow/],
  ['integer', '-1', SqlType.UBIGINT, /invalid|illegal|data overflow/],
  ['integer', '18446744073709551615', SqlType.UBIGINT, /invalid|illegal|data overflow/],
  ['integer', '9223372036854775808', SqlType.BIGINT, /invalid|illegal|data overflow/],
  ['float', '1e300', SqlType.BIGINT, /invalid|illegal|data overflow/],
  ['float', '1e39', SqlType.FLOAT, /invalid|illegal|data overflow/],
  ['string', 'abc', SqlType.DOUBLE, /invalid|illegal|data overflow/],
  ['string', 'maybe', SqlType.BOOL, /invalid|illegal|data overflow/],
  ['string', '123456789', SqlType.BINARY, 'string data overflow'],
  ['string', '四四四', SqlType.BINARY, 'string data overflow'],
  ['string', '四四四四四四四四四', SqlType.NCHAR, 'string data overflow'],
] as const)('%s %s is not a valid value of type %i', (form, text, type, why) => {
  expect(convertLiteral(literal(form, text), tag(type)).reason).toMatch(why);
});

test('a value stays intact when others are converted after it', () => {
  const texts = Array.from({ length: 3000 }, (_, i) => `${i % 7 === 0 ? '四' : 'n'}${i}`);
  texts.push('x'.repeat(2000), 'y'.repeat(100));
  const type = tag(SqlType.NCHAR, 4000);
  const values = texts.map((text) => convertLiteral(literal('string', text), type));
  expect(values).toEqual(texts.map((text) => ({ value: bytes(text) })));
});

const types = [SqlType.INT, SqlType.DOUBLE, SqlType.BOOL, SqlType.BINARY];
const words = [
  '12',
  '-12',
  '+12',
  '- 12',
  '+\t12.5',
  '- 0x1',
  '- a',
  ' 12 ',
  "'a' ",
  'now ( )',
  '12.5',
  '.5',
  '-.5',
  '5.',
  '1e2',
  '.5e1',
  '0x10',
  '0xFf',
  '0x',
  '0x1g',
  '-0x1',
  '12s',
  '1a',
  '007',
  "'12'",
  "'.5'",
  "'TRUE'",
  "'false'",
  "'yes'",
  "'null'",
  "''",
  "'c:\\t'",
  "'it\\'s'",
  "'it''s'",
  '"a"',
  'null',
  'NULL',
  'true',
  'False',
  'Stocks',
  'now',
  'now()',
  'Desc',
  'select',
  'a.b',
  '`a`',
  'a b',
  '1 2',
  '1, 2',
  '',
  '?',
];

/** The value, or undefined if the text is invalid. */
function valueOr(
  read: () => { readonly value?: TagValue; readonly reason?: string | undefined },
): unknown {
  try {
    const { value, reason } = read();
    if (reason !== undefined) return undefined;
    return value instanceof Uint8Array ? Buffer.from(value).toString() : value;
  } catch (error) {
    if (error instanceof TaosError) return undefined;
    throw error;
  }
}

test.each(words)('insert, create and alter read the tag %s alike', (word) => {
  for (const type of types) {
    const schema = { tags: [tag(type, 16)], columns: [] } as unknown as Schema;
    const sql = new TextEncoder().encode(`(${word})`);
    const inserted = valueOr(() => ({
      value: new TagReader(new TokenReader()).read({ schema, precision: 'ms' }, sql, {
        listed: 0,
        values: 0,
        end: sql.length,
      })[0]!,
    }));
    const created = valueOr(() => {
      const statement = parseStatement(`create table c using s tags (${word})`, { dialect: 2 });
      const entry = statement.kind === 'createChildTables' ? statement.entries[0] : undefined;
      const [value, ...more] = entry!.tagValues;
      return more.length > 0 ? { reason: 'too many' } : convertLiteral(value!, tag(type, 16));
    });
    const altered = valueOr(() => {
      const statement = parseStatement(`alter table c set tag t = ${word}`, { dialect: 2 });
      const action = statement.kind === 'alterTable' ? statement.action : undefined;
      const value = action?.kind === 'setTag' ? action.values[0]?.value : undefined;
      return convertLiteral(value!, tag(type, 16));
    });
    expect([word, type, created, altered]).toEqual([word, type, inserted, inserted]);
  }
});

test.each([
  "('a',-1)",
  "( 'a' , -1 )",
  "('a'\n,\t- 1\r\n)",
  "('a',-1,)",
  "('a', -1 , )",
  "('a' -1)",
])('an insert reads the tag list %j', (list) => {
  const schema = { tags: [tag(SqlType.BINARY), tag(SqlType.INT)] } as unknown as Schema;
  const sql = bytes(list);
  const reader = new TagReader(new TokenReader());
  const values = reader.read({ schema, precision: 'ms' }, sql, {
    listed: 0,
    values: 0,
    end: sql.length,
  });
  expect([values, reader.next]).toEqual([[bytes('a'), -1], sql.length]);
});
