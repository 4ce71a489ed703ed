/** Which results are cut, and how they are laid out in a pipe and on a terminal. */
import { SqlType, f64Vector, systemClock, timeZone } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { displayWidth } from '../print/display-width.ts';
import { FakeScreen, FakeServer, oneColumn, rowsOf, strings } from '../testing/fakes.ts';
import { Session } from './session.ts';

type Result = ReturnType<typeof rowsOf>;

const PIPE = undefined;
const LONG = 'abcdefghij'.repeat(9);

/** Numbered notes, one in each batch. */
function notes(...texts: (string | null)[]): Result {
  const columns = [
    { name: 'n', type: SqlType.BIGINT, bytes: 8 },
    { name: 'note', type: SqlType.NCHAR, bytes: 200 },
  ];
  const batches = texts.map((text, i) => ({
    rows: 1,
    columns: [f64Vector(Float64Array.of(i)), strings([text])],
  }));
  return rowsOf(columns, batches);
}

/** The output up to `Query OK`. */
async function printed(script: string, result: Result, width?: number, db = 'd'): Promise<string> {
  const screen = Object.assign(new FakeScreen(), { width });
  const session = new Session({
    server: Object.assign(new FakeServer(() => result), { db }),
    screen,
    clock: systemClock,
    zone: timeZone('UTC'),
    manual: { folder: '/nowhere', origin: 'http://h1:6041' },
    isRawTime: false,
    isInteractive: width !== PIPE,
    isStrict: false,
  });
  for (const statement of script.split(';')) await session.run(statement);
  return screen.out.split('Query OK')[0]!;
}

test.each([
  'create token mine from user root',
  'restore database d as copied',
  '/* why */ EXPLAIN select * from t',
  'show create table t',
  'describe t',
  'select database()',
  'select last_error from Information_Schema.ins_pipes',
  'with q as (select * from performance_schema.perf_queries) select * from q',
  'set max_binary_display_width 8; show tables',
  'syntax of a later release',
])('the answer to %j is whole', async (sql) => {
  for (const width of [PIPE, 2, 40, 96, 97, 200])
    for (const result of [notes('short', LONG), oneColumn('plan', ['short', LONG])])
      expect(await printed(sql, result, width)).toContain(LONG);
});

test('a system table is also recognized in the database in use', async () => {
  const text = await printed('select * from ins_pipes', notes(LONG), PIPE, 'information_schema');
  expect(text).toContain(LONG);
});

test.each([
  'select * from t',
  "(select * from t where note <> 'information_schema')",
  'subscribe select * from t',
])('a pipe gets 30 characters of %j', async (sql) => {
  expect(await printed(sql, notes(LONG))).toContain(` ${LONG.slice(0, 27)}... |\n`);
});

test('in a pipe, a long answer changes only its own line', async () => {
  const short = await printed('show notes', notes('a'));
  expect(await printed('show notes', notes('a', LONG))).toBe(
    `${short}${'1'.padStart(22)} | ${LONG} |\n`,
  );
});

test('the lines of a definition stay apart, and escape sequences are disarmed', async () => {
  for (const sql of ['show create view v', 'show create view v\\G'])
    for (const width of [PIPE, 20, 80])
      expect(await printed(sql, notes('select a\r\nfrom\tt\x1b[2J'), width)).toContain(
        'select a from t[2J',
      );
});

test('on a terminal, columns fit the content of all batches', async () => {
  expect(await printed('select * from t', notes('a', null, '中文字符'), 80)).toBe(` n |   note   |
===============
 0 | a        |
 1 | NULL     |
 2 | 中文字符 |
`);
  expect(await printed('select * from t', notes(), 80)).toBe('');
});

test("users' strings shrink to 30 columns before rows turn vertical", async () => {
  const at = (width: number, first = ''): Promise<string> =>
    printed(`${first}; select * from t`, notes(LONG), width);
  expect(await at(97)).toContain(` 0 | ${LONG} |\n`);
  expect(await at(96)).toContain(` 0 | ${LONG.slice(0, 86)}... |\n`);
  expect(await at(37)).toContain(` 0 | ${LONG.slice(0, 27)}... |\n`);
  expect(await at(36)).toContain(`*\n   n: 0\nnote: ${LONG}\n`);
  expect(await at(200, 'set max_binary_display_width 8')).toContain(' 0 | abcde... |\n');
  expect(await at(60, 'set max_binary_display_width 100')).toContain(`note: ${LONG}\n`);
});

test('later pages repeat the header only if columns grow, and keep counting rows', async () => {
  const page = (text: string): string[] => Array.from({ length: 1000 }, () => text);
  const result = notes(...page('a'), ...page('longer'), ...page('a'), LONG);
  const text = await printed('show notes', result, 80);
  expect(text.match(/^=+$/gmu)).toHaveLength(2);
  expect(text.match(/^ +\d+ \|/gmu)).toHaveLength(3000);
  expect(text).toContain('* 3001.row *');
  expect(await printed('select * from t', result, 80)).toContain(' 99 | a    |\n\n Notice');
});

test('the lines of a table are equally wide, and within the terminal', async () => {
  const text = fc.string({
    unit: fc.constantFrom('a', '中', '👍', 'e\u{301}', '\n'),
    size: 'medium',
  });
  const cases = fc.property(
    fc.array(text, { minLength: 1 }),
    fc.integer({ min: 40, max: 120 }),
    async (texts, width) => {
      const lines = (await printed('select * from t', notes(...texts), width))
        .trimEnd()
        .split('\n');
      expect(new Set(lines.map(displayWidth)).size).toBe(1);
      expect(displayWidth(lines[0]!)).toBeLessThanOrEqual(width);
    },
  );
  await fc.assert(cases, { seed: 3, numRuns: 30 });
});

test('a terminal shows the digits of a tiny number, and a pipe gets the places of 2.1', async () => {
  const columns = [{ name: 'v', type: SqlType.FLOAT, bytes: 4 }];
  const result = rowsOf(columns, [
    { rows: 2, columns: [f64Vector(Float64Array.of(0.000_001_2, 0))] },
  ]);
  expect(await printed('select * from t', result, 80)).toMatch(/ 0\.0000012 \|\n +0\.00000 \|/u);
  expect(await printed('select * from t', result)).not.toContain('0.0000012');
});
