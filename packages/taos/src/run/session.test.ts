/**
 * Sessions and scripts against a fake server: each message, the stream that it goes to, and the
 * outcome.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ErrorCode, SqlType, TaosError, f64Vector, timeZone, type Batch } from '@tdnode/common';
import type { SqlCallResult } from '@tdnode/contracts';
import { afterEach, expect, test } from 'vitest';
import { FakeScreen, FakeServer, numbers, oneColumn, rowsOf } from '../testing/fakes.ts';
import { checkTables } from './check-tables.ts';
import { planFiles } from './directory.ts';
import { linesOf, runScript, type Outcome } from './script.ts';
import { Session, type SessionOptions } from './session.ts';

const folders: string[] = [];
afterEach(() => {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
});

function folder(): string {
  const made = mkdtempSync(path.join(tmpdir(), 'tdnode-taos-'));
  folders.push(made);
  return made;
}

type Answer = (sql: string, signal: AbortSignal | undefined) => SqlCallResult;

/** The clock advances 1.604 ms on every reading. */
function session(
  answer: Answer,
  options: Partial<SessionOptions> = {},
): { run: Session; screen: FakeScreen; server: FakeServer } {
  const screen = new FakeScreen();
  const server = new FakeServer(answer);
  let time = 0;
  const run = new Session({
    server,
    screen,
    clock: { now: () => 0, monotonic: () => (time += 1.604) },
    zone: timeZone('UTC'),
    manual: { folder: '/nowhere', origin: 'http://h1:6041' },
    isRawTime: false,
    isInteractive: false,
    isStrict: false,
    ...options,
  });
  return { run, screen, server };
}

test('prints rows, counts and use, ignores empty statements, and quits', async () => {
  const { run, screen, server } = session((sql) => {
    if (sql.startsWith('select')) return numbers(2);
    if (sql.startsWith('show')) return numbers(0);
    return { kind: 'affected', rows: sql.startsWith('insert') ? 3 : 0 };
  });
  for (const statement of [
    'select v from t',
    'show tables',
    'insert into t values (1)',
    'use d',
    ' ',
  ])
    expect(await run.run(statement)).toBe('ok');
  expect(await run.run('quit')).toBe('quit');
  expect(screen.out).toBe(
    `      v      |
==============
           0 |
           1 |
Query OK, 2 row(s) in set (0.001604s)

Query OK, 0 row(s) in set (0.001604s)

Query OK, 3 of 3 row(s) in database (0.001604s)

Database changed.

`,
  );
  expect(server.statements).toHaveLength(4);
});

test.each<[string, TaosError, string, string]>([
  [
    'selec * from types',
    new TaosError(534, undefined, { position: 0, detail: 'expected a statement, found "selec"' }),
    'syntax error near "selec * from types"',
    '          selec * from types\n          ^ expected a statement, found "selec"\n',
  ],
  [
    'select',
    new TaosError(534, undefined, { position: 6, detail: 'more' }),
    'Incomplete SQL statement',
    '          select\n                ^ more\n',
  ],
  [
    'insert into types values (1, 2)',
    new TaosError(534, undefined, {
      position: 30,
      detail: "no value for 'si': value '2', column 'ti', row 1",
    }),
    "syntax error near ')' (invalid data or symbol)",
    "          insert into types values (1, 2)\n                                        ^ no value for 'si': value '2', column 'ti', row 1\n",
  ],
  [
    "insert into t values (1,'北京','too long')",
    new TaosError(534, undefined, {
      position: 33,
      detail: "string data overflow: value 'too long', column 'b', row 1",
    }),
    "invalid operation: 'too long' (string data overflow)",
    `          insert into t values (1,'北京','too long')\n${' '.repeat(39)}^ string data overflow: value 'too long', column 'b', row 1\n`,
  ],
  [
    'select x',
    new TaosError(512, 'invalid SQL: invalid operation: only one expression allowed'),
    'invalid operation: only one expression allowed',
    '',
  ],
  [
    'select * from nosuch',
    new TaosError(866, undefined, { detail: 'there is no table nosuch' }),
    'Table does not exist',
    '          there is no table nosuch\n',
  ],
])('%s fails as recorded, and helps people', async (sql, error, text, hint) => {
  const { run, screen } = session(() => {
    throw error;
  });
  expect(await run.run(sql)).toBe('failed');
  expect(screen.err).toBe(`\nDB error: ${text} (0.001604s)\n`);
  screen.err = '';
  screen.isTerminal = true;
  await run.run(sql);
  expect(screen.err).toBe(`\nDB error: ${text} (0.001604s)\n${hint}`);
  expect(screen.out).toBe('');
});

test('a terminal shows 100 rows of a long result, and a file or pipe gets all', async () => {
  const shown = async (statement: string, isInteractive: boolean): Promise<string> => {
    const { run, screen } = session(() => numbers(250), { isInteractive });
    await run.run(statement);
    return screen.out;
  };
  const cut = await shown('select v from t', true);
  expect(cut).toContain('          99 |\n\n Notice: The result shows only the first 100 rows.\n');
  expect(cut).not.toContain(' 100 |');
  expect(cut).toContain('Query OK, 250 row(s) in set');
  for (const text of [
    await shown('select v from t', false),
    await shown('select v from t limit 250', true),
  ]) {
    expect(text).toContain('         249 |\nQuery OK, 250 row(s)');
    expect(text).not.toContain('Notice');
  }
  expect(await shown('select v from t\\G', true)).toContain('* 250.row *');
});

test('a cancelled statement reports the rows read so far', async () => {
  const made: { readonly run: Session; readonly screen: FakeScreen } = session((_sql, signal) => {
    const batches = (function* (): Generator<Batch> {
      const all = numbers(128);
      if (all.kind === 'rows') yield* all.batches as Iterable<Batch>;
      made.run.cancel();
      if (signal!.aborted) throw new TaosError(ErrorCode.TSC_QUERY_CANCELLED);
    })();
    return rowsOf([{ name: 'v', type: SqlType.INT, bytes: 4 }], batches);
  });
  const { run } = made;
  expect(await run.run('select v from t')).toBe('interrupted');
  expect(made.screen.out).toContain('Query interrupted (Query terminated), 128 row(s) in set');
  expect(run.cancel()).toBe(false);
});

test('rows go into a file; files that cannot be opened are named', async () => {
  const file = path.join(folder(), 'a b.csv');
  const { run, screen } = session(() => numbers(3));
  expect(await run.run(`select v from t >> '${file}'`)).toBe('ok');
  expect(readFileSync(file, 'utf8')).toBe('v\n0\n1\n2\n');
  expect(screen.out).toContain('Query OK, 3 row(s) in set');
  expect(await run.run(`select v from t >> '${file}.gz'`)).toBe('ok');
  expect(screen.err).toContain('.gz gets plain CSV');
  expect(await run.run('insert into u file nowhere.csv')).toBe('failed');
  expect(screen.err).toContain('DB error: invalid operation: nowhere.csv cannot be read: ENOENT');
  expect(await run.run('select v from t >> /nowhere/x.csv')).toBe('failed');
  expect(screen.err).toContain('ERROR: failed to open file: /nowhere/x.csv');
});

test('sourced files echo their statements, may nest, and continue after errors unless strict', async () => {
  const dir = folder();
  const [outer, inner] = [path.join(dir, 'outer.sql'), path.join(dir, 'inner.sql')];
  writeFileSync(outer, `\u{feff}# outer\r\nbad;\r\nsource ${inner};\ncreate database d\nuse d`);
  writeFileSync(inner, 'show\n dnodes;\n');
  const answer: Answer = (sql) => {
    if (sql === 'bad') throw new TaosError(534);
    return sql.startsWith('show') ? numbers(0) : { kind: 'affected', rows: 0 };
  };
  const lax = session(answer);
  expect(await lax.run.run(`source ${outer}`)).toBe('failed');
  expect(lax.server.statements).toEqual(['bad', 'show\n dnodes', 'create database d', 'use d']);
  expect(lax.screen.out).toContain('taos> create database d;\nQuery OK, 0 of 0 row(s) in database');
  const strict = session(answer, { isStrict: true });
  expect(await strict.run.run(`source ${outer}`)).toBe('failed');
  expect(strict.server.statements).toEqual(['bad']);
  writeFileSync(inner, `source ${inner};`);
  expect(await lax.run.run(`source ${inner}`)).toBe('failed');
  expect(lax.screen.err).toContain('source is nested more than 16 levels deep');
  expect(await lax.run.run('source /nowhere.sql')).toBe('failed');
  expect(lax.screen.err).toContain('ERROR: failed to open file /nowhere.sql');
});

test("taosdump's escapes are decoded in dump files and left alone in other scripts", async () => {
  const { run, server } = session(() => oneColumn('a', []));
  const source = async (name: string, text: string): Promise<string> => {
    const file = path.join(folder(), name);
    writeFileSync(file, `#!UTF-8\ninsert into t values (1, '${text}');\n`);
    expect(await run.run(`source ${file}`)).toBe('ok');
    return /'(.*)'\)$/s.exec(server.statements.at(-1)!)![1]!;
  };
  const windows = String.raw`c:\temp\new \\x41 it\'s`;
  expect(await source('mine.sql', windows)).toBe(windows);
  expect(await source('power.tables.0.sql', windows)).toBe(`c:\temp\new \\\\x41 it\\'s`);
  expect(await source('varbinary.sql', String.raw`\x7f8290`)).toBe(String.raw`\x7f8290`);
  const bytes = String.raw`\xe5\x8c\x97\t20\xb0C \x27 c:\\temp`;
  expect(await source('power.tables.0.sql', bytes)).toBe(`北\t20°C \\' c:\\\\temp`);
  expect(await source('mine.sql', bytes)).toBe(bytes);
});

test.each([
  [String.raw`insert into d.t values (1, 'D:\tools\x64\report')`, undefined],
  [String.raw`INSERT INTO d.t VALUES (1, 'D:\tools\x86\report')`, undefined],
  [String.raw`INSERT INTO d.t VALUES (1, 'D:\tools\x64') `, undefined],
  [String.raw`INSERT INTO d.t VALUES (1, 'D:\bin\x86') `, undefined],
  [String.raw`INSERT INTO d.t VALUES (1, '\x7f8290') `, undefined],
  [String.raw`CREATE TABLE IF NOT EXISTS d.t USING d.s TAGS ('D:\x86')`, undefined],
  [String.raw`INSERT INTO d.t VALUES (1, '20\xb0C\t') `, "'20°C\t'"],
  [String.raw`CREATE TABLE IF NOT EXISTS d.t USING d.s TAGS ('\xe5\x8c\x97')`, "'北'"],
])("under another file name, only taosdump's form is unescaped: %s", async (sql, unescaped) => {
  const { run, server, screen } = session(() => oneColumn('a', []));
  const file = path.join(folder(), 'other.sql');
  writeFileSync(file, `${sql};\n`);
  await run.source(file);
  expect(server.statements.at(-1)).toContain(unescaped ?? sql.trim());
  expect(screen.err.startsWith('NOTE: line 1 of')).toBe(unescaped !== undefined);
});

test("a dump's tiered keep becomes the longest, with a note", async () => {
  const { run, server, screen } = session(() => oneColumn('a', []));
  const create = (keep: string): string => `CREATE DATABASE IF NOT EXISTS d KEEP ${keep} CACHE 16`;
  const file = path.join(folder(), 'dbs.sql');
  writeFileSync(file, `#!UTF-8\n${create('30,90,365')};\n\n${create('50,50,50')};\n`);
  await run.source(file);
  expect(server.statements).toEqual([create('365'), create('50')]);
  expect(screen.err).toMatch(
    /^NOTE: line 2 of .*: keep 30,90,365 is read as keep 365, since there are no storage tiers\n$/,
  );
});

test('the width of strings can be set', async () => {
  const { run, screen } = session(() => oneColumn('name', ['abcdefghij']));
  await run.run('set max_binary_display_width 8');
  await run.run('select name from t');
  await run.run('set max_binary_display_width default');
  await run.run('select name from t');
  expect(screen.out).toContain(' abcde... |\n');
  expect(screen.out).toContain(` ${'abcdefghij'.padEnd(30)} |\n`);
});

test('splits chunks into lines', async () => {
  const got: string[] = [];
  async function* pieces(): AsyncGenerator<string> {
    yield* ['a', 'b\r', '\nc\n\n', 'd'];
  }
  for await (const line of linesOf(pieces())) got.push(line);
  expect(got).toEqual(['ab', 'c', '', 'd']);
});

test.each(['quit', 'interrupted'] as const)('%s ends a script', async (end) => {
  const ran: string[] = [];
  async function* text(): AsyncGenerator<string> {
    yield 'show dnodes;\nquit\nshow users;\n';
  }
  const runner = {
    run: async (statement: string): Promise<Outcome> => {
      ran.push(statement);
      return statement === 'quit' ? end : 'ok';
    },
  };
  const options = { screen: new FakeScreen(), isStrict: false, isEchoed: false, file: undefined };
  expect(await runScript(text(), runner, options)).toBe(end === 'quit' ? 'ok' : end);
  expect(ran).toEqual(['show dnodes', 'quit']);
});

test('the check reads all tables and names those that cannot be read', async () => {
  const server = new FakeServer((sql) => {
    if (sql === 'show tables') return oneColumn('table_name', ['t1', 't2', 't3']);
    if (sql.includes('t2')) throw new TaosError(866);
    return numbers(1);
  });
  const screen = new FakeScreen();
  expect(await checkTables(server, screen, 2)).toEqual({ tables: 3, failed: 1 });
  expect(screen.out).toBe('table t2: Table does not exist\ntotal 3 tables, 1 cannot be read\n');
});

test('a folder is run in the order that taosdump needs', () => {
  expect(planFiles(['b.sql', 'tables.sql', 'a.sql', 'dbs.sql', 'x.csv'])).toEqual({
    first: ['dbs.sql', 'tables.sql'],
    rest: ['a.sql', 'b.sql'],
  });
});

test.each([
  ['select v from t', false],
  ['subscribe topic t', true],
])('the Parquet file of an interrupted %s has a footer: %s', async (sql, hasFooter) => {
  function* batches(): Generator<Batch> {
    yield { rows: 1, columns: [f64Vector(Float64Array.of(7))] };
    throw new TaosError(ErrorCode.TSC_QUERY_CANCELLED);
  }
  const file = path.join(folder(), 'rows.parquet');
  const { run } = session(() => rowsOf([{ name: 'v', type: SqlType.INT, bytes: 4 }], batches()));
  await run.run(`${sql} >> ${file}`);
  expect(readFileSync(file, 'latin1').endsWith('PAR1')).toBe(hasFooter);
});

test('a typed change with a likely slip runs only if the user confirms it', async () => {
  const { run, screen, server } = session((sql) => {
    if (!sql.startsWith('explain')) return { kind: 'affected', rows: 1 };
    return { ...numbers(1), ...(sql.includes('6M') && { warning: '6M is read as 6 minutes' }) };
  });
  const slip = '/* old */ DELETE from t where ts < now - 6M';
  const ran = (): string[] => server.statements.splice(0).filter((sql) => !/^explain/u.test(sql));
  expect(await run.run(slip, async () => false)).toBe('interrupted');
  expect([ran(), screen.err]).toEqual([[], 'Warning: 6M is read as 6 minutes\n']);
  expect(await run.run(slip, async () => true)).toBe('ok');
  expect(await run.run('delete from t where v = 1', async () => false)).toBe('ok');
  expect(ran()).toHaveLength(2);
  await run.run(slip);
  expect(server.statements).toHaveLength(1);
});

test('a typed undo last asks first, and then undoes the change that it has named', async () => {
  const { run, screen, server } = session((sql) =>
    sql.startsWith('explain')
      ? { ...numbers(1), warning: 'it means that' }
      : { kind: 'affected', rows: 1 },
  );
  expect(await run.run('undo last', async () => false)).toBe('interrupted');
  expect([server.statements.splice(0), screen.err]).toEqual([
    ['explain undo last'],
    'Warning: it means that\n',
  ]);
  await run.run('UNDO change  last as old', async () => true);
  await run.run('undo last into copy', async () => false);
  await run.run('undo last');
  expect(server.statements.slice(1)).toEqual([
    'UNDO change  0 as old',
    'undo last into copy',
    'undo last',
  ]);
});

test.each([true, false])(
  'the id of a change is shown only if interactive: %s',
  async (isInteractive) => {
    const { run, screen } = session(() => ({ kind: 'affected', rows: 1, changeId: 17 }), {
      isInteractive,
    });
    await run.run('delete from t where v = 1');
    expect(screen.out.includes('run: undo 17\n')).toBe(isInteractive);
  },
);

test('help names the manual on the server, also if this program has none to search', async () => {
  const { run, screen } = session(() => numbers(0));
  await run.run('help');
  expect(screen.out).toContain('The manual is at http://h1:6041/manual/\n');
  await run.run('HELP  a&b c ');
  expect(screen.out).toContain('Search the manual at http://h1:6041/manual/?q=a%26b%20c\n');
});
