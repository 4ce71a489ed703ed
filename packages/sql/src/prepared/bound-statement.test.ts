import { expect, test } from 'vitest';
import { withoutSpelling } from '../../test/corpus.ts';
import { ParseCache } from '../parse-cache/parse-cache.ts';
import { parseStatement } from '../parser/statement.ts';
import { printStatement } from '../printer/statement.ts';
import type { NameCatalog } from './bound-names.ts';
import { BoundStatement } from './bound-statement.ts';
import type { BoundLiteral } from './bound-text.ts';

type Value = string | number;

const TABLES: Record<string, string[]> = { d: ['SN1', 'sn1', 'a.b', 'a\\b'], Plant: ['P1', 'p2'] };
const catalog: NameCatalog = {
  hasDatabase: async (name) => name in TABLES,
  tablesAmong: async (db, names) => new Set(names.filter((name) => TABLES[db]?.includes(name))),
};

function statementOf(sql: string, values: readonly (Value | readonly Value[])[]): BoundStatement {
  const literalOf = (value: Value): BoundLiteral => ({
    form: typeof value === 'string' ? 'string' : 'number',
    text: String(value),
  });
  return new BoundStatement(
    sql,
    values.map((one) => (typeof one === 'object' ? one.map(literalOf) : literalOf(one))),
  );
}

async function bind(sql: string, ...values: (Value | readonly Value[])[]): Promise<string> {
  const statement = statementOf(sql, values);
  await statement.resolveNames({ catalog, db: 'd', dialect: 2 });
  return statement.toBytes().toString();
}

async function toRun(sql: string, ...values: (Value | readonly Value[])[]) {
  const statement = statementOf(sql, values);
  await statement.resolveNames({ catalog, db: 'd', dialect: 2 });
  const { sql: bytes, bindings } = statement.toRun();
  return { text: Buffer.from(bytes).toString(), options: { dialect: 2, bindings } as const };
}

test.each([
  ['select ?, f(?) from t where (?) = nullif(a, ?)', ['v', 1, "it's \\ 😀", -2]],
  ['delete from t where a in (select ? from u /* ? */ where b between ? and ?)', ['A', -1, 5]],
  ['update t set a = ?, b = 1 where case s when ? then ? else 2 end > 0', [1, 'x', 2]],
  ['insert into t select ts, ? from u where a not in (?, 3, ?)', [1, 2, 4]],
])('? is the node that $1 gives: %s', async (sql, values) => {
  let count = 0;
  const numbered = sql.replaceAll(/\?(?! \*)/gu, () => `$${++count}`);
  const parameters = values.map((value) => ({
    type: typeof value === 'string' ? 'text' : 'integer',
    text: String(value),
  }));
  const { text, options } = await toRun(sql, ...values);
  expect(text).not.toContain('/*?*/');
  expect(withoutSpelling(parseStatement(text, options))).toEqual(
    withoutSpelling(parseStatement(numbered, { postgres: { parameters } })),
  );
});

test('the parse cache tells bound values from literals, and exact names from others', async () => {
  const cache = new ParseCache();
  const runs = [
    await toRun('select s = ? from t where a = 1', 1),
    await toRun('select s = 1 from t where a = ?', 1),
    { text: 'select s = 1 from t where a = 1', options: { dialect: 2 } },
    await toRun('select 1 from m where tbname in (?)', ['SN1', 'SN2']),
    await toRun('select 1 from m where tbname in (?)', ['SN2', 'SN1']),
  ];
  for (const { text, options } of runs.flatMap((run) => [run, run, run]))
    expect(cache.parse(text, options).branches).toEqual(parseStatement(text, options).branches);
  const { text, options } = runs.at(-1);
  const { shape, branches } = cache.parse(text, options);
  expect(shape).toBeDefined();
  expect(branches[0].where.items.map(({ isExactName }) => isExactName)).toEqual([undefined, true]);
});

test.each<[string, (Value | Value[])[], string]>([
  [
    "select '?', `?` from t -- ?\n where s = ?",
    ["it's a \\ ?"],
    "select '?', `?` from t -- ?\n where s = 'it''s a \\\\ ?'",
  ],
  ['delete from t where v < 5-?', [-1], 'delete from t where v < 5- -/*?*/1'],
  [
    'select top(v, ?) from d? interval(?m) limit?',
    [1, 2, 3, 4],
    'select top(v, /*?*/1) from d2 interval(3m) limit /*?*/4',
  ],
  ['select * from t where ts > now - ?h', [2], 'select * from t where ts > now - 2h'],
  ['select * from t where c? = 1', [2], 'select * from t where c2 = 1'],
  ['alter table t set tag g = ?', [1], 'alter table t set tag g = 1'],
  ['insert into t values (?, ?)', [1, 'SN1'], "insert into t values (1, 'SN1')"],
  ['update t set v = ? where s = ?', [1, -2], 'update t set v = 1 where s = -/*?*/2'],
  [
    'select 1 from t where s in (?, ?)',
    [[1, 2], 3],
    'select 1 from t where s in (/*?*/1, /*?*/2, /*?*/3)',
  ],
  ['select 1 from t where ? is null', ['v'], "select 1 from t where /*?*/'v' is null"],
  [
    'select 1 from m where tbname in (?)',
    [['SN1', 'SN2']],
    "select 1 from m where tbname in (/*?*/'SN1', 'SN2')",
  ],
  [
    'select 1 from ?.m where tbname = ?',
    ['Plant', 'P1'],
    "select 1 from `Plant`.m where tbname = /*?*/'P1'",
  ],
])('%s', async (sql, values, text) => expect(await bind(sql, ...values)).toBe(text));

test.each([
  ['select * from ?', 'SN1', '`SN1`'],
  ['select * from ?', 'Sn1', "'Sn1'"],
  ['select * from t, ?', 'a.b', '`a.b`'],
  ['select * from t join ? on true', 'a\\b', '`a\\b`'],
  ['select * from d.?', 'SN1', '`SN1`'],
  ['select * from e.?', 'SN1', "'SN1'"],
  ['select * from ?', 'D.SN1', '`d`.`SN1`'],
  ['select * from ?', 'Plant.P2', '`Plant`.`p2`'],
  ['select * from ?', 'e.t', "'e.t'"],
  ['select 1 from t where v in (select v from u, ?)', 'SN1', '`SN1`'],
  ['select 1 from t where (select max(v) from ?) > v', 'SN1', '`SN1`'],
  ['select ? from t', 'SN1', "'SN1'"],
  ['drop table if exists ?', 'SN1', '`SN1`'],
  ['update ? set v = 1 where true', 'SN1', '`SN1`'],
  ['insert into ? select * from t', 'SN1', '`SN1`'],
  ['insert into t values (1, 1) d.? using m tags (1) values (1, 1)', 'SN1', '`SN1`'],
  ['insert into ? using m tags (1) values (1, 1)', '`New`', '`New`'],
  ['create user u pass ?', 'SN1', "'SN1'"],
  ['use ?', 'Plant', '`Plant`'],
  ['drop database if exists ?', 'Plant', '`Plant`'],
  ['drop database ?', 'D', "'D'"],
  ['show ?.tables', 'Plant', '`Plant`'],
])('in %s, %s becomes %s', async (sql, value, token) => {
  expect((await toRun(sql, value)).text).toBe(sql.replace('?', token));
});

test('a value cannot be SQL, and needs its placeholder', () => {
  const sent = new BoundStatement('select ?', [{ form: 'integer', text: '1 or true' }]);
  const refusal = (detail: string) => expect.objectContaining({ detail });
  expect(() => sent.toBytes()).toThrow(refusal('parameter 1 is sent as a number, but is none'));
  expect(() => statementOf('select ?, ?', [])).toThrow(
    refusal('the statement has 2 placeholders, but 0 values are bound'),
  );
});

test('a mark outlasts printing and the parse cache, and is in no column name', async () => {
  const cache = new ParseCache();
  for (const value of [1, 2, 3, 4]) {
    const text = await bind('select s = ? from t where s = ? and ? = n', 0, value, `x${value}`);
    const plain = text.replaceAll('/*?*/', '');
    expect(printStatement(cache.parse(text, { dialect: 2 }))).toContain(
      `where s = /*?*/${value} and /*?*/'x${value}' = n`,
    );
    expect(printStatement(cache.parse(plain, { dialect: 2 }))).not.toContain('/*');
    expect(parseStatement(text, { dialect: 2 })).toMatchObject({
      branches: [{ items: [{ text: 's = 0' }] }],
    });
  }
});

test("an insert's values are matched with their fields", () => {
  const sql = `insert into a (v, ts) values (?, ?), (?, now()) b using e.m (g) tags (?) values (?, 1)
    c (w) using m tags (1, ?) values (?) f using m tags (1) (x) values (?)`;
  const fields = statementOf(sql, [1, 2, 3, 4, 5, 6, 7, 8]).fieldsOf(() => true);
  expect(
    fields.map(({ field: { table, isTag, field } }) => [table.name, isTag, field].join()),
  ).toEqual([
    'a,false,v',
    'a,false,ts',
    'a,false,v',
    'm,true,g',
    'm,false,0',
    'm,true,1',
    'm,false,w',
    'm,false,x',
  ]);
});
