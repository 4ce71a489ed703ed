/** Scripted use of `taos`: recorded output, pipes, files and exit statuses. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { startDnode } from '@tdnode/testcluster';
import { RECORDED_SETTINGS, endPoint } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { LocalShell } from './local-shell.ts';

const recorded = path.resolve(
  path.dirname(fileURLToPath(import.meta.url)),
  '../../../conformance/shell/taos-s.txt',
);

const dnode = await startDnode(RECORDED_SETTINGS);
const user = new LocalShell(dnode);

/** Creates `base.t` with one row, on demand, because the recording starts on an empty server. */
async function makeBase(): Promise<void> {
  const statements = [
    'create database if not exists base',
    'create table if not exists base.t (ts timestamp, v int)',
    'insert into base.t values (1600000000000, 1)',
  ];
  const { err } = await user.run(['-s', statements.join(';')]);
  expect(err).toBe('');
}

interface Block {
  readonly statement: string;
  readonly output: string;
}

function recordedBlocks(): Block[] {
  const [, ...parts] = readFileSync(recorded, 'utf8').split(/^=== /m);
  return parts.map((part) => {
    const at = part.indexOf('\n');
    return { statement: part.slice(0, at), output: part.slice(at).trim() };
  });
}

/**
 * Replays the statements in one run of `-f`. Each one's output is what follows its echo, or else
 * the next line of stderr.
 */
async function replayed(blocks: readonly Block[]): Promise<Block[]> {
  const script = path.join(user.home, 'recorded.sql');
  writeFileSync(script, blocks.map(({ statement }) => `${statement};\n`).join(''));
  const { out, err } = await user.run(['-f', script]);
  const failures = err
    .split('\n')
    .filter((line) => line !== '')
    .values();
  const [, ...parts] = out.split(/^taos> /m);
  return parts.map((part) => {
    const at = part.indexOf(';\n');
    const output = part.slice(at + 2).trim();
    const statement = part.slice(0, at);
    const isSilent = output === '' && !statement.startsWith('set ');
    return { statement, output: isSilent ? (failures.next().value ?? '') : output };
  });
}

/** Statements whose rows describe the server itself. Only column names and widths are compared. */
const OWN_ROWS = /^show (?:connections|users|scores|variables|modules|tables|mnodes|dnodes)/;

function comparable({ statement, output }: Block): string {
  const text = output
    .replaceAll(/\d+\.\d{6}s/g, '(seconds)')
    .replaceAll(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3}/g, 'yyyy-mm-dd hh:mm:ss.mmm');
  if (!OWN_ROWS.test(statement)) return text;
  const [head = '', rule = '', row = ''] = text.split('\n');
  return [head, rule, row.replaceAll(/[^|]/g, ' ')].join('\n');
}

/**
 * Intentional differences from the recording: `use` prints its own message, and rows line up with
 * wide column names.
 */
const OTHERWISE: Readonly<Record<string, string>> = {
  'use shell': 'Database changed.',
  'select server_version(), client_version(), database(), server_status()': `server_version() | client_version() |           database()           | server_status() |
=========================================================================================
 2.1.2.0          | 2.1.2.0          | shell                          |               1 |
Query OK, 1 row(s) in set ((seconds))`,
  'select avg(current) as "平均电流" from meters interval(1m)': `           ts            |         平均电流          |
======================================================
 yyyy-mm-dd hh:mm:ss.mmm |              11.733333588 |
Query OK, 1 row(s) in set ((seconds))`,
  'select ts as a_rather_long_alias_for_a_timestamp_column, f as f from types': ` a_rather_long_alias_for_a_timestamp_column |          f           |
====================================================================
 yyyy-mm-dd hh:mm:ss.mmm                    |              3.14159 |
 yyyy-mm-dd hh:mm:ss.mmm                    |                 NULL |
Query OK, 2 row(s) in set ((seconds))`,
};

test('every recorded statement prints what was recorded', async () => {
  const blocks = recordedBlocks();
  expect(blocks.length).toBeGreaterThan(45);
  const got = await replayed(blocks);
  expect(got.map(({ statement }) => statement)).toEqual(blocks.map(({ statement }) => statement));
  for (const [i, block] of blocks.entries()) {
    const { statement } = block;
    const expected = OTHERWISE[statement]?.trim() ?? comparable(block);
    let actual = comparable(got[i]!);
    if (statement.startsWith('show create')) {
      // The recording cuts definitions at 30 characters.
      expect(actual).not.toContain('...');
      actual = actual.replace(/\| (create .{20}).+ \|/i, '| $1... |');
    }
    expect(actual, statement).toBe(expected);
  }
});

describe('scripts', () => {
  test('--strict stops at the first failure, with a non-zero status', async () => {
    const { out, status } = await user.run([
      '--strict',
      '-s',
      'select * from db.nosuch; show mnodes',
    ]);
    expect(out).not.toContain('Query OK');
    expect(status).toBe(1);
  });

  test('a pipe gets only results, untruncated', async () => {
    const input = `create database if not exists piped;
use piped;
create table if not exists t
  (ts timestamp, v int);
insert into t values ${Array.from({ length: 150 }, (_, i) => `(${1_600_000_000_000 + i}, ${i})`).join('\n')};
select v from t`;
    const { out, err, status } = await user.run([], input);
    expect([err, status]).toEqual(['', 0]);
    expect(out).not.toContain('taos>');
    expect(out).not.toContain('Welcome');
    expect(out).not.toContain('\x1b');
    expect(out).toContain('         149 |\nQuery OK, 150 row(s) in set');
  });

  test('an unreachable server, a wrong password or a wrong option exits with 1', async () => {
    const unreachable = await user.run(['-P', '1', '-s', 'show dnodes']);
    expect(unreachable.err).toContain('DB error: Unable to establish connection');
    expect(unreachable.err).toContain('localhost:1 does not answer (ECONNREFUSED)');
    const wrongPassword = await user.run(['-pwrong', '-s', 'show dnodes']);
    expect(wrongPassword.err).toContain('DB error: Authentication failure');
    const typo = await user.run(['--hots', 'h1']);
    expect([unreachable.status, wrongPassword.status, typo.status]).toEqual([1, 1, 1]);
  });

  test('-n startup reports whether taosd serves', async () => {
    const up = await user.run(['-n', 'startup']);
    expect([up.status, up.out]).toEqual([
      0,
      `check startup, host:localhost port:${dnode.port}\ncheck startup finished, version:2.1.2.0\n`,
    ]);
    expect((await user.run(['-n', 'startup', '-pwrong'])).status).toBe(0);
    const down = await user.run(['-n', 'startup', '-P', '1']);
    expect([down.status, down.err.split('\n')[0]]).toEqual([
      1,
      'failed to check startup step, code:0x8000000b Unable to establish connection',
    ]);
  });

  test('-C, -V and -r', async () => {
    expect((await user.run(['-C'])).out).toContain(`serverPort:             ${dnode.port} `);
    expect((await user.run(['-V'])).out).toBe('version: 2.1.2.0\n');
    await makeBase();
    const raw = await user.run(['-r', '-d', 'base', '-s', 'select ts from t limit 1']);
    expect(raw.out).toContain('\n 1600000000000  |\n');
  });

  test('secondEp is used when firstEp does not respond', async () => {
    const config = path.join(user.home, 'taos.cfg');
    writeFileSync(config, `firstEp localhost:1\nsecondEp ${endPoint(dnode)}\n`);
    const { out } = await user.run(['-c', config, '-s', 'show mnodes']);
    expect(out).toContain('Query OK, 1 row(s)');
  });

  test('rows round-trip through a file, including wide characters and quotes', async () => {
    const file = path.join(user.home, 'rows.csv');
    const { out, err } = await user.run([
      '-s',
      String.raw`create database if not exists files; use files;
create table a (ts timestamp, f float, d double, b binary(20), n nchar(20), o bool);
insert into a values (1600000000000, 3.14159274, 1e-20, 'it\'s, "so"', '北京 👍', true) (1600000000001, null, null, null, null, null);
select * from a >> ${file};
create table b (ts timestamp, f float, d double, b binary(20), n nchar(20), o bool);
insert into b file '${file}'; select * from a; select * from b`,
    ]);
    expect(err).toBe('');
    expect(readFileSync(file, 'utf8')).toBe(`ts,f,d,b,n,o
'2020-09-13 12:26:40.000',3.1415927,1e-20,'it''s, "so"','北京 👍',1
'2020-09-13 12:26:40.001',NULL,NULL,NULL,NULL,NULL
`);
    const tables = [...out.matchAll(/ {11}ts[^]*?(?=Query OK)/g)].map(([table]) => table);
    expect(tables).toHaveLength(2);
    expect(tables[0]).toBe(tables[1]);
    expect(out).toContain('Query OK, 2 of 2 row(s) in database');
  });

  test('-D runs a folder, -k reads every table', async () => {
    const dir = path.join(user.home, 'dump');
    await user.run(['-s', 'create database if not exists dumped']);
    mkdirSync(dir);
    writeFileSync(path.join(dir, 'tables.sql'), 'create table dumped.t1 (ts timestamp, v int);\n');
    for (const n of [1, 2, 3])
      writeFileSync(
        path.join(dir, `${n}.sql`),
        `use dumped;\ninsert into t1 values (now - ${n}s, ${n});\n`,
      );
    expect((await user.run(['-D', dir, '-T', '2'])).status).toBe(0);
    const counted = await user.run(['-d', 'dumped', '-s', 'select count(*) from t1']);
    expect(counted.out).toContain('                     3 |');
    const checked = await user.run(['-d', 'dumped', '-k', '1']);
    expect(checked.out).toContain('total 1 tables, 0 cannot be read');
  });
});

test.each([
  ['select * from nowhere.t', 0],
  ['/* rows */ insert into nowhere.t values (now, 1); show databases', 1],
])('without --strict, the failure of %s gives the status %i', async (script, status) => {
  expect((await new LocalShell(dnode).run(['-s', script])).status).toBe(status);
});

test('an export to CSV fails for bytes that it would change', async () => {
  const shell = new LocalShell(dnode);
  const setUp = `create database raw; create table raw.t (ts timestamp, b varbinary(4)); insert into raw.t values (now, '\\xff')`;
  const select = 'select cast(b as binary(4)) as s from raw.t';
  expect((await shell.run(['-s', `${setUp}; ${select} >> raw.parquet`])).status).toBe(0);
  const { status, out } = await shell.run(['-s', `${select} >> raw.csv`]);
  expect([status, out]).toEqual([1, expect.stringContaining('s has a value that is not UTF-8')]);
});
