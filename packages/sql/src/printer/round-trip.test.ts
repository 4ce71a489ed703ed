/** Whatever the parser accepts prints as a text that parses to an equal tree. */
import { TaosError, seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { withoutSpelling } from '../../test/corpus.ts';
import { parseStatement } from '../parser/statement.ts';
import { printStatement } from './statement.ts';

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const CASES = Number(process.env['TDNODE_CASES'] ?? 1500);
/** From this depth on, only the first alternative of a rule that nests is chosen. */
const MAX_DEPTH = 7;

/** `<rule>` stands for one of its alternatives. */
const GRAMMAR = {
  statement: [
    '<query>',
    'delete from <name> where <e>',
    'update d.<name> set <name> = <e> where <e>',
    'insert into t select <e> from u where <e>',
    'create view <name> as <query>',
    'create topic p as stable <name> where <e>',
    'create alert r every 1m as <query>',
    'create alert r every 1m as no data from <name> where <e> for 5m',
    'grant read on d.<name> with <e> to u',
  ],
  query: [
    'select <item> from <name>',
    'select <item>, <item> from <source> where <e> <clause>',
    'select distinct <item> from <source> <clause>',
    'with c as (<query>) select (select <item> from c) from c',
    '<query> union <query>',
    '(<query>) except all (<query>) order by <e> limit 3',
  ],
  item: ['<e>', '<e> as <name>', '<e> as <string>', '*', '<name>.*'],
  source: [
    '<name>',
    'd.<name> as <name>',
    '(<query>) as <name> (<name>)',
    't left join <source> on <e>',
    't join (u join <source> using (<name>)) on <e>',
  ],
  clause: [
    '',
    'group by <e> having <e>',
    'partition by <e> interval(1m) fill(value, <e>)',
    'order by <e> desc nulls first limit 1 offset 2',
    'state_window(<e>)',
    'event_window start with <e> end with <e>',
    'window <name> as (order by <e>) qualify <e>',
  ],
  e: [
    '<leaf>',
    '<leaf>',
    '<leaf>',
    '<leaf>',
    '(<e>)',
    '<e> <operator> <e>',
    '(<e>) <operator> (<e>)',
    '<e> <pattern> <string>',
    '<e> <pattern> (<e>)',
    "<e> like <string> escape '!'",
    '(not <e>)',
    '- <e>',
    '~(<e>)',
    '<e> is not null',
    '<e> not between (<e>) and (<e>)',
    '<e> in (<e>, <e>)',
    '<e> not in (<query>)',
    '<e> > all (<query>)',
    'exists (<query>)',
    '(<query>)',
    'case when <e> then <e> else <e> end',
    'case (<e>) when <e> then <e> end',
    '<e>::varchar(8)',
    'F(<e>, <e>)',
    'trim(<e>)',
    'position((<e>) in <e>)',
    'sum(<e>) filter (where <e>) over (partition by <e> rows 2 preceding)',
    'rank() over <name>',
  ],
  leaf: ['<name>', '<name>', '<name>.<name>', '<string>', '<constant>'],
  operator: ['and', 'OR', '=', '!=', '<=', '+', '-', '*', '||', '->', 'is distinct from'],
  pattern: ['like', 'not like', 'ilike', 'match', 'nmatch'],
  constant: ['1', '2.5E3', '6M', 'now()', 'TRUE', 'null', '/*?*/7', "/*?*/'V'"],
  name: [
    'a',
    'B',
    'tbname',
    '`Odd ``one`',
    "`it's`",
    '`温度`',
    '`\\\'\\"`',
    '`<word>`',
    '`<word>`',
  ],
  word: 'case with when both leading on left all any date rows window qualify except days 1'.split(
    ' ',
  ),
  string:
    String.raw`'North' "it's" 'a''B' 'a\tB' 'a\\' '\'\"' '\\\'\\"' '5\%' '5\\_' '--' ''`.split(' '),
};
const NESTING = new Set(['query', 'source', 'clause', 'e']);
const COMMENTS = [" -- don't\n", ' /* 5" Pipe */ ', ' /* ` */ '];

function generate(seed) {
  const random = seededRandom(seed);
  const pick = (list) => list[Math.floor(random.next() * list.length)];
  const expand = (rule, depth) => {
    const form = depth > MAX_DEPTH && NESTING.has(rule) ? GRAMMAR[rule][0] : pick(GRAMMAR[rule]);
    const comment = rule === 'e' && random.next() < 0.1 ? pick(COMMENTS) : '';
    const step = 1 + Math.floor(random.next() * 3);
    return comment + form.replaceAll(/<(\w+)>/gu, (_, inner) => expand(inner, depth + step));
  };
  return expand('statement', 0);
}

function treeOf(sql, dialect) {
  try {
    return parseStatement(sql, { dialect });
  } catch (error) {
    if (error instanceof TaosError) return { kind: 'refused', detail: error.detail };
    throw error;
  }
}

test.each([2, 3, 33])('generated statements of dialect %i', (dialect) => {
  let parsed = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + CASES; seed++) {
    const sql = generate(seed);
    const tree = treeOf(sql, dialect);
    if (tree.kind === 'refused') continue;
    parsed++;
    const printed = printStatement(tree);
    // Grants and dumps are read in dialect 2, whichever they were written in.
    for (const reader of new Set([dialect, 2]))
      expect(withoutSpelling(treeOf(printed, reader)), `seed ${seed}\n${sql}\n${printed}`).toEqual(
        withoutSpelling(tree),
      );
  }
  expect(parsed).toBeGreaterThan(CASES / 2);
});

test.each([
  ['select A+1, top(v,3) from t', 'select a+1, top(v,3) from t'],
  ["select f(/* it's */ 'North') from t", "select f('North') from t"],
  ['select 温度 from t', 'select `温度` from t'],
  ["select 1 from t order by (1), ('a'), 2", "select 1 from t order by (1), ('a'), 2"],
])('%s prints as %s', (sql, printed) => {
  expect(printStatement(treeOf(sql, 33))).toBe(printed);
});

const ODD_NAMES = ['`int) or (1`', "'bigint '", '`select`', '`Key`', '` unsigned`', '[a\0]', '[a]'];

test.each([
  'delete from t where cast(v as ?) = 1',
  'delete from t where v::?(8) = try_cast(v as ? unsigned)',
  'create table t (ts timestamp, ? ?)',
  'select t.? as ? from t',
])('any name stays one name in %s', (form) => {
  for (const name of ODD_NAMES) {
    const tree = parseStatement(form.replaceAll('?', name), { dialect: 2 });
    const printed = printStatement(tree);
    expect(withoutSpelling(treeOf(printed, 2)), printed).toEqual(withoutSpelling(tree));
  }
});

test('a string in place of a column has no control character', () => {
  expect(treeOf("select t.'a\n' from t", 2)).toEqual({
    kind: 'refused',
    detail: 'a name with a control character at character 10',
  });
});
