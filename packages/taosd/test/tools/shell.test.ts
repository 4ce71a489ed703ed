/** What `taos` needs a real process for: the build's banner, terminals, signals and a closed pipe. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { until, endPoint } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { startTaosd, type Taosd } from '../harness.ts';
import { ShellUser } from '../shell-harness.ts';

/** Four lines, as recorded, since scripts skip them. */
const BANNER = /^\nWelcome to the TDnode shell, Client Version:2\.1\.2\.0\nTDnode \d.*\n\n/;

/** A query of nearly a million windows, which takes several seconds. */
const LONG =
  'select count(*) from t where ts >= 1600000000000 and ts < 1600009990000 interval(10a) fill(value, 0) limit 999999';

let taosd: Taosd;
let user: ShellUser;
beforeAll(async () => {
  taosd = await startTaosd();
  user = new ShellUser(taosd);
});
afterAll(async () => {
  user.dispose();
  await taosd.dispose();
});

/** Creates `base.t` with one row. */
async function makeBase(): Promise<void> {
  const statements = [
    'create database if not exists base',
    'create table if not exists base.t (ts timestamp, v int)',
    'insert into base.t values (1600000000000, 1)',
  ];
  const { err } = await user.run(['-s', statements.join(';')]);
  expect(err).toBe('');
}

test('-s prints the banner, the statement and its result; errors go to stderr', async () => {
  const good = await user.run(['-s', 'show mnodes']);
  expect(good.out.replace(BANNER, '')).toMatch(/^taos> show mnodes\n {3}id {3}\|/);
  expect(good.out).toMatch(/\nQuery OK, 1 row\(s\) in set \(\d+\.\d{6}s\)\n\n$/);
  expect([good.err, good.status]).toEqual(['', 0]);
  const bad = await user.run(['-s', 'select * from db.nosuch; show mnodes']);
  expect(bad.err).toMatch(/^\nDB error: .+ \(\d+\.\d{6}s\)\n$/);
  expect(bad.out).toContain('Query OK, 1 row(s)');
  expect(bad.status).toBe(0);
});

test('the shell exits quietly when its output pipe closes', async () => {
  await makeBase();
  const config = path.join(taosd.dir, 'cfg');
  const taos = path.resolve(import.meta.dirname, '../../../taos/bin/taos.mjs');
  const command = `"$0" "$1" -c "$2" -d base -s "$3" | head -n 1 >/dev/null; echo "\${PIPESTATUS[0]}"`;
  const { stdout, stderr } = spawnSync(
    'bash',
    ['-c', command, process.execPath, taos, config, LONG],
    {
      encoding: 'utf8',
    },
  );
  expect([stdout.trim(), stderr]).toEqual(['0', '']);
});

describe('at a terminal', () => {
  test('multi-line statements, error positions, wide characters and history', async () => {
    const terminal = user.open();
    const banner = await terminal.readTo('taos> ');
    expect(banner).toMatch(BANNER);
    expect(banner).toContain('SQL dialect: 2');
    await terminal.enter('create database if not exists typed;');
    expect(await terminal.enter('use typed;', 'Database changed.')).toContain(
      'Database changed.\n\n',
    );
    terminal.type('create table t (ts timestamp,\r');
    await terminal.readTo('   -> ');
    await terminal.enter('name nchar(20));');
    await terminal.enter("insert into t values (1600000000000, '中文字符 and latin');", '1 of 1');
    await terminal.enter('set max_binary_display_width 12;', '\n');
    expect(await terminal.enter('select * from t;')).toContain(
      `           ts            |     name     |
=========================================
 2020-09-13 12:26:40.000 | 中文字符 ... |
Query OK`,
    );
    expect(await terminal.enter('select * from t\\G')).toContain('name: 中文字符 and latin\n');
    expect(await terminal.enter('selec * from t;', 'DB error')).toMatch(
      /DB error: syntax error near "selec \* from t" \(\d\.\d{6}s\)\n {10}selec \* from t\n {10}\^ expected a statement/,
    );
    terminal.type('quit\r');
    expect(await terminal.ended()).toBe(0);
    const history = readFileSync(path.join(user.home, '.taos_history'), 'utf8');
    expect(history).toContain('create table t (ts timestamp, name nchar(20));\n');
    const later = user.open(['-d', 'typed']);
    await later.readTo('taos> ');
    later.type('create t\x1b[A\r'); // the latest history entry with this prefix
    await later.readTo('Table already exists');
    await later.readTo('taos> ');
    later.type('latin\x12\r');
    await later.readTo('Query OK, 1 of 1 row(s)');
    await later.readTo('taos> ');
    later.type('\x04');
    expect(await later.ended()).toBe(0);
  });

  test('columns fit their content, wide rows turn vertical, and a new token can be used', async () => {
    await makeBase();
    const terminal = user.open();
    await terminal.readTo('taos> ');
    expect(await terminal.enter('select v from base.t;')).toContain('\n v |\n====\n 1 |\n');
    expect(await terminal.enter('show databases;')).toContain(' name: base\n');
    const typed = await terminal.enter('create token typed from user root;');
    const piped = await user.run([], 'create token piped from user root');
    for (const output of [typed, piped.out]) {
      const [token] = /tdn\.\S+/.exec(output)!;
      expect((await user.run([`-p${token}`], 'select v from base.t')).out).toContain(' 1 |');
    }
  });

  test('Tab completes keywords, databases, tables and columns', async () => {
    await user.run([
      '-s',
      'create database if not exists tabbed; create table if not exists tabbed.meters1 (ts timestamp, voltage int)',
    ]);
    const terminal = user.open();
    await terminal.readTo('taos> ');
    terminal.type('descr');
    terminal.type('\t');
    await terminal.readTo('describe');
    terminal.type(' tabb');
    terminal.type('\t');
    await terminal.readTo('tabbed.');
    terminal.type('\t');
    await terminal.readTo('meters1');
    expect(await terminal.enter(';')).toContain('voltage');
    terminal.type('select * from tabbed.meters1 where vol');
    terminal.type('\t');
    await terminal.readTo('voltage');
    await terminal.enter(' > 0;');
  });

  test('Ctrl-C cancels a statement, also on the server, and clears the input', async () => {
    await makeBase();
    const terminal = user.open(['-d', 'base']);
    await terminal.readTo('taos> ');
    terminal.type(`${LONG};\r`);
    await terminal.readTo(' 2020-09-13 12:26:40.000 |');
    terminal.type('\x03');
    const interrupted = await terminal.readTo('taos> ');
    const rows = /Query interrupted \(Query terminated\), (\d+) row\(s\) in set/.exec(
      interrupted,
    )?.[1];
    expect(Number(rows)).toBeLessThan(999_000);
    await until(async () =>
      expect(await terminal.enter('show queries;')).toContain('Query OK, 0 row(s) in set'),
    );
    terminal.type('select forgotten\x03');
    await terminal.readTo('^C');
    await terminal.readTo('taos> ');
    await terminal.enter('show mnodes;');
  });

  test('a change with a likely slip runs only after a yes, and can be undone', async () => {
    const terminal = user.open();
    await terminal.readTo('taos> ');
    await terminal.enter('create database slip;');
    await terminal.enter('create table slip.t (ts timestamp, v int);');
    await terminal.enter('insert into slip.t values (now - 1h, 1);', '1 of 1');
    const answer = async (keys: string): Promise<string> => {
      terminal.type('delete from slip.t where ts < now - 6M;\r');
      expect(await terminal.readTo('Run it anyway? [y/N] ')).toContain('read as 6 minutes');
      terminal.type(keys);
      return terminal.readTo('taos> ');
    };
    for (const keys of ['n\r', '\r', 'y\x03'])
      expect(await answer(keys)).toContain('Statement skipped');
    const deleted = await answer('y\r');
    expect(deleted).toContain('1 of 1');
    await terminal.enter(`${/undo \d+/.exec(deleted)?.[0]};`, '1 of 1');
  });

  test('a paste of several lines is one line until Enter', async () => {
    const terminal = user.open();
    await terminal.readTo('taos> ');
    terminal.type('\x1b[200~show mnodes;\nshow\n dnodes;\n\x1b[201~');
    await terminal.readTo('show mnodes; show  dnodes;');
    terminal.type('\r');
    const both = await terminal.readTo('taos> ');
    expect(both).toContain('role');
    expect(both).toContain('offline reason');
  });

  test('the password prompt does not echo', async () => {
    const terminal = user.open(['-p']);
    await terminal.readTo('Enter password: ');
    terminal.type('taosdata\r');
    expect(await terminal.readTo('taos> ')).not.toContain('taosdata');
    await terminal.enter('show mnodes;');
  });
});

test('the shell fails over to another dnode', async () => {
  const cluster = new TestCluster({ numOfMnodes: 1 });
  try {
    await cluster.join();
    const second = await cluster.join();
    const terminal = user.open(['-h', 'localhost', '-P', String(second.port)]);
    await terminal.readTo('taos> ');
    await terminal.enter('show dnodes;');
    await second.stop('SIGKILL');
    expect(await terminal.enter('show dnodes;')).toContain(endPoint(second));
    await terminal.enter('create database survives;');
  } finally {
    await cluster.dispose();
  }
});
