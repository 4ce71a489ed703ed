import { TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { printStatement } from '../printer/statement.ts';
import type { ParseOptions } from './cursor.ts';
import { parseStatement } from './statement.ts';

/** The error that parsing throws. */
function refusal(sql: string, options?: Partial<ParseOptions>): TaosError {
  try {
    parseStatement(sql, { dialect: 2, ...options });
  } catch (error) {
    if (error instanceof TaosError) return error;
    throw error;
  }
  throw new Error(`parses: ${sql}`);
}

test('a syntax error says what was expected, what was found and where', () => {
  expect(refusal('select * form t')).toMatchObject({
    code: 534,
    message: 'Syntax error in SQL',
    detail: 'expected the end of the statement, found "form" at character 10',
    position: 9,
  });
  expect(refusal('create table t (a').detail).toBe(
    'expected a type, found the end of the statement at character 18',
  );
  expect(refusal('').detail).toBe(
    'expected a statement, found the end of the statement at character 1',
  );
  expect(refusal('drop x').detail).toMatch(
    /^expected drop table, .* found "drop x" at character 1$/,
  );
});

test('an option or type that is not supported is named', () => {
  expect(refusal('alter database a keep 30 days 5')).toMatchObject({
    code: 534,
    detail: 'days cannot be changed after a database is created',
    position: 25,
  });
  expect(refusal('create table t (ts timestamp, v decimal(10,2))')).toMatchObject({
    code: 534,
    detail: 'column v: the type decimal is not supported, use double',
  });
});

test('a word is not an alias before join, but is elsewhere', () => {
  const joined = parseStatement('select * from a full outer join b x on a.ts = x.ts where v > 1', {
    dialect: 2,
  });
  if (joined.kind !== 'select') throw new Error('a select is wanted');
  expect(printStatement(joined)).toBe(
    'select * from a full join b as x on a.ts = x.ts where v > 1',
  );
  const named = parseStatement('select * from a left, b right where left.ts = right.ts', {
    dialect: 2,
  });
  if (named.kind !== 'select') throw new Error('a select is wanted');
  expect(printStatement(named)).toBe(
    'select * from a as left, b as right where left.ts = right.ts',
  );
  expect(refusal('create table t (ts timestamp, state int)').detail).toMatch(/need backquotes/);
});

test('a second statement is rejected, since it would not be executed', () => {
  expect(parseStatement('use d; ; -- the end', { dialect: 2 }).kind).toBe('use');
  expect(refusal('use d; drop database d').code).toBe(534);
  expect(refusal('; use d').code).toBe(534);
  expect(refusal('use d; (select 1)').code).toBe(534);
});

test('trailing text after ; that is not a statement is ignored', () => {
  for (const rest of ['1', '"', '", NULL);', ' 1 (ts timestamp)'])
    expect(parseStatement(`use d;${rest}`, { dialect: 2 })).toMatchObject({
      kind: 'use',
      name: 'd',
    });
});

test('one pair of quotes may enclose the database and the table name', () => {
  expect(parseStatement("describe 'abc.Dd'", { dialect: 2 })).toMatchObject({
    table: { db: 'abc', name: 'dd' },
  });
  expect(parseStatement('describe `abc.Dd`', { dialect: 2 })).toMatchObject({
    table: { name: 'abc.Dd' },
  });
  expect(refusal("describe 'abc.'").code).toBe(512);
});

test('a new table needs a name that insert can parse, or backquotes', () => {
  for (const name of ['600699', "'pump 1'", "'6a'", "'温度'", "'d.6a'"])
    expect(refusal(`create table ${name} using st tags (1)`)).toMatchObject({ code: 512 });
  expect(refusal("create table '6a' (ts timestamp, v int)").code).toBe(512);
  expect(refusal("create table t1 using st tags (1) '6a' using st tags (1)").code).toBe(512);
  expect(parseStatement('create table `pump 1` using st tags (1)', { dialect: 2 }).kind).toBe(
    'createChildTables',
  );
  expect(parseStatement("drop table '6a'", { dialect: 2 }).kind).toBe('dropTable');
});

test('insert and import are markers', () => {
  expect(parseStatement(' insert into t values (', { dialect: 2 })).toEqual({
    kind: 'insert',
    start: 1,
    end: 23,
  });
  expect(parseStatement('IMPORT into', { dialect: 2 }).kind).toBe('insert');
});

test('limits: length, tokens, depth, operators', () => {
  expect(refusal('use d', { maxSqlLength: 4 }).code).toBe(537);
  expect(refusal('select a, b from t', { maxTokens: 4 }).code).toBe(534);
  const nested = (depth: number): string =>
    `select ${'('.repeat(depth)}a${')'.repeat(depth)} from t`;
  expect(parseStatement(nested(100), { dialect: 2 }).kind).toBe('select');
  expect(refusal(nested(101)).code).toBe(534);
  expect(refusal(`${'('.repeat(100_000)}select 1`).code).toBe(534);
  expect(refusal(`select * from t where ${'f('.repeat(100_000)}`).code).toBe(534);
  expect(refusal(`select * from t where a${' + 1'.repeat(100_000)}`).code).toBe(534);
  expect(refusal(`select * from t where a${' is null'.repeat(100_000)}`).code).toBe(534);
  const runs = `${'('.repeat(90)}a${`${' + 1'.repeat(500)})`.repeat(90)}`;
  expect(refusal(`select * from t where ${runs}`).code).toBe(534);
});

test('the deepest trees that parse can be walked, and long lists of conditions are balanced', () => {
  const wherePrints = (where: string): boolean => {
    const tree = parseStatement(`delete from t where ${where}`, { dialect: 2 });
    return tree.kind === 'delete' && printStatement(tree) === `delete from t where ${where}`;
  };
  expect(wherePrints(`a${' + 1'.repeat(512)}`)).toBe(true);
  expect(
    wherePrints(`a${' + 1'.repeat(500)} > 0${` and a${' + 1'.repeat(490)} > 0`.repeat(7)}`),
  ).toBe(true);
  expect(wherePrints(`a = 1${' or a = 2'.repeat(8000)}`)).toBe(true);
});

test('a select may be as wide as a table, and is no costlier than 2.1.2 allows', () => {
  const wide = (items: number): string => `select a${',a'.repeat(items - 1)} from t`;
  parseStatement(wide(4096), { dialect: 2 });
  expect(refusal(wide(4097)).code).toBe(512);
  expect(refusal(`select a from t where a = 1${' or a = 2'.repeat(10_000)}`).code).toBe(512);
  const union = (selects: number): string => `select 1${' union all select 1'.repeat(selects - 1)}`;
  parseStatement(union(500), { dialect: 2 });
  expect(refusal(union(501)).code).toBe(512);
});

test('names are lower-cased, words and quoted aliases are not', () => {
  expect(parseStatement("create user 'U1' pass 'Secret'", { dialect: 2 })).toMatchObject({
    name: 'u1',
    password: { text: 'Secret', quoted: true },
  });
  expect(
    parseStatement('create table DB.C1 using S (T) tags (-1.50)', { dialect: 2 }),
  ).toMatchObject({
    entries: [
      {
        table: { db: 'db', name: 'c1' },
        stable: { db: undefined, name: 's' },
        tagNames: ['t'],
        tagValues: [{ form: 'float', text: '-1.50' }],
      },
    ],
  });
  expect(parseStatement('select A as X, B "Y z", Sum(C) from T', { dialect: 2 })).toMatchObject({
    branches: [
      {
        items: [
          { text: 'a', alias: 'x' },
          { text: 'b', alias: 'Y z' },
          { text: 'sum(c)', alias: undefined },
        ],
        from: [{ kind: 'table', name: 't', alias: undefined }],
      },
    ],
  });
});

test('some forms match the grammar but are rejected with the code of 2.1.2', () => {
  expect(refusal('select * from d .t').code).toBe(866);
  expect(refusal('select * from d. t').message).toBe(
    'invalid SQL: invalid operation: invalid table name',
  );
  expect(refusal('select count(*) from t interval(1s) session(ts, 5s)').message).toBe(
    'invalid SQL: invalid operation: only one type time window allowed',
  );
});

test('statements that 2.1.2 does not have', () => {
  expect(parseStatement('explain analyze select * from t', { dialect: 2 })).toMatchObject({
    analyze: true,
  });
  expect(parseStatement('delete from d.t where ts < now', { dialect: 2 })).toMatchObject({
    kind: 'delete',
  });
  expect(parseStatement('compact vnodes in (2, 3)', { dialect: 2 })).toMatchObject({
    vgIds: [{ text: '2' }, { text: '3' }],
  });
  expect(refusal('delete from t').code).toBe(534);
  expect(parseStatement('GRANT ALL ON Power.* TO u', { dialect: 2 })).toMatchObject({
    rights: ['read', 'write'],
    db: 'power',
    user: 'u',
  });
  expect(parseStatement('revoke write, write on *.* from u', { dialect: 2 })).toMatchObject({
    rights: ['write'],
    db: '',
  });
  expect(parseStatement('grant select, insert on d.* to u', { dialect: 33 })).toMatchObject({
    rights: ['read', 'insert'],
  });
  expect(parseStatement('revoke select on d.* from u', { dialect: 2 })).toMatchObject({
    rights: ['read'],
  });
  for (const text of ['grant on d.* to u', 'grant read on * to u', 'revoke read on d.* to u'])
    expect(refusal(text).code, text).toBe(534);
  expect(refusal('grant read on d.* with g = 1 to u').code).toBe(512);
});
