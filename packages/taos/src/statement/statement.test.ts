/** Joining lines into statements, and parsing statements into shell commands. */
import { expect, test } from 'vitest';
import { LineJoiner, type LineSource } from './line-joiner.ts';
import { readStatement } from './statement.ts';

function lines(source: LineSource, text: string): string[] {
  const joiner = new LineJoiner(source);
  const whole = text.split('\n').flatMap((line) => joiner.add(line));
  return [...whole, ...joiner.finish()];
}

test.each<[string, LineSource, string, string[]]>([
  [
    'clauses that begin like statements',
    'file',
    'update t\nset v = 1\nwhere v = 2\nset dialect 3\nalter table t\ndrop column v\ndrop table t',
    [
      'update t\nset v = 1\nwhere v = 2',
      'set dialect 3',
      'alter table t\ndrop column v',
      'drop table t',
    ],
  ],
  [
    'help with a subject',
    'terminal',
    "help what's new\nselect 1;",
    ["help what's new", 'select 1'],
  ],
  ['a multi-line statement', 'terminal', 'select\n*\nfrom t;', ['select\n*\nfrom t']],
  [
    'two statements on one line',
    'terminal',
    'show dnodes;show users;',
    ['show dnodes', 'show users'],
  ],
  ['quit without semicolon', 'terminal', 'quit', ['quit']],
  ['a multi-line string', 'terminal', "insert 'a\nb;\nc';", ["insert 'a\nb;\nc'"]],
  [String.raw`\G without semicolon`, 'terminal', 'show dnodes\\G', ['show dnodes\\G']],
  ['lines of a 2.1.2 file', 'file', 'use d\nselect 1', ['use d', 'select 1']],
  [
    'the query of an insert',
    'file',
    'insert into t (ts, v)\nselect * from u\nselect 1\nflush database d',
    ['insert into t (ts, v)\nselect * from u', 'select 1', 'flush database d'],
  ],
  [
    'the body of a CTE, and the second query of a union',
    'file',
    'with x as (select 1)\nselect * from x union\nselect 2\nselect 3',
    ['with x as (select 1)\nselect * from x union\nselect 2', 'select 3'],
  ],
  ['comments in files', 'file', '# create it\nuse d;\n#end', ['use d']],
  ['continued lines', 'file', 'select \\\n* from t', ['select  * from t']],
  [
    'nested selects',
    'file',
    'select * from (\nselect a from t);',
    ['select * from (\nselect a from t)'],
  ],
  [
    'unions',
    'file',
    'select a from t union all\nselect b from u',
    ['select a from t union all\nselect b from u'],
  ],
  ['blank lines', 'file', '\n\n  \nshow dnodes;\n\n', ['show dnodes']],
])('%s', (_name, source, text, expected) => {
  expect(lines(source, text)).toEqual(expected);
});

const sql = { kind: 'sql', isLong: false, isUse: false, isLive: false, output: { kind: 'table' } };

test.each([
  ['  ', { kind: 'empty' }],
  ['-- nothing', { kind: 'empty' }],
  [' EXIT ', { kind: 'quit' }],
  ['q', { kind: 'quit' }],
  ['clear', { kind: 'clear' }],
  ['set max_binary_display_width 12', { kind: 'setWidth', width: 12 }],
  ['SET max_binary_display_width default', { kind: 'setWidth', width: undefined }],
  ["source '/a b.sql'", { kind: 'source', path: '/a b.sql', options: {} }],
  ['source a with (b).sql ', { kind: 'source', path: 'a with (b).sql', options: {} }],
  ["source a\nWITH(encoding='gbk')\n", { kind: 'source', path: 'a', options: { encoding: 'gbk' } }],
  ['source ~/x.sql', { kind: 'source', path: '~/x.sql', options: {} }],
  ['show dnodes', { ...sql, sql: 'show dnodes' }],
  ['use d1', { ...sql, sql: 'use d1', isUse: true }],
  ['subscribe select * from t', { ...sql, sql: 'subscribe select * from t', isLive: true }],
  ['select * from t', { ...sql, sql: 'select * from t', isLong: true }],
  ['select * from t limit 5', { ...sql, sql: 'select * from t limit 5' }],
  [
    'select * from (select a from t limit 5)',
    { ...sql, sql: 'select * from (select a from t limit 5)', isLong: true },
  ],
  ["select ' limit '", { ...sql, sql: "select ' limit '", isLong: true }],
  ['select * from t \\G', { ...sql, sql: 'select * from t', output: { kind: 'vertical' } }],
  [
    "select * from t >> '/tmp/a b.csv'",
    { ...sql, sql: 'select * from t', output: { kind: 'file', path: '/tmp/a b.csv' } },
  ],
  ["select '>>\\G' from t", { ...sql, sql: "select '>>\\G' from t", isLong: true }],
  [
    "insert\u00a0into `a\u00a0b`\u3000values (1,\u202f'\u00a0')",
    { ...sql, sql: "insert into `a\u00a0b` values (1, '\u00a0')" },
  ],
  // String literals are left for the server to interpret.
  [
    String.raw`insert into t values (1, 'c:\temp\x41')`,
    { ...sql, sql: String.raw`insert into t values (1, 'c:\temp\x41')` },
  ],
  [
    'insert into t file \'x.csv\' s.u (ts, v) FILE "y.csv"',
    {
      kind: 'insertFiles',
      sources: [
        { target: 't', path: 'x.csv', options: {} },
        { target: 's.u (ts, v)', path: 'y.csv', options: {} },
      ],
    },
  ],
  [
    "insert into t using st tags ('file', 1) file x.csv",
    {
      kind: 'insertFiles',
      sources: [{ target: "t using st tags ('file', 1)", path: 'x.csv', options: {} }],
    },
  ],
  [
    `insert into files.file file'x' with (Tags='a,b', quote='"', separator=';', skip=2)`,
    {
      kind: 'insertFiles',
      sources: [
        {
          target: 'files.file',
          path: 'x',
          options: { tags: 'a,b', quote: '"', separator: ';', skip: '2' },
        },
      ],
    },
  ],
  [
    "insert into t file 'x' with (tags)",
    { kind: 'invalid', reason: expect.stringContaining('tags') },
  ],
  [
    "source 'a b.sql' with (encoding='gbk')",
    { kind: 'source', path: 'a b.sql', options: { encoding: 'gbk' } },
  ],
  ["insert into t values (1, 'file')", { ...sql, sql: "insert into t values (1, 'file')" }],
])('%j', (text, expected) => {
  expect(readStatement(text)).toEqual(expected);
});
