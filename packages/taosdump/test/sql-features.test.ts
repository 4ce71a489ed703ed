/** Features of SQL through taosdump and the shell, on a dnode that is not the mnode leader. */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { startCluster, startDnode } from '@tdnode/testcluster';
import { sql, until, temporaryFolder } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test } from 'vitest';
import {
  attemptTool,
  runTool,
  type ToolName,
  type ToolResult,
} from '../../cli/test/local-tools.ts';
import { createOddNames, expectOddNames } from '../../coordinator/test/odd-names.ts';
import { createViews, expectOwnViews } from '../../mnode/test/nested-views.ts';
import { expectFilled, fill } from '../../mnode/test/optioned-tables.ts';
import { createNanosecondRows, expectEveryDigit } from '../../query/test/nanosecond-rows.ts';
import { createRollups, expectRollupsGoOn } from '../../streams/test/outliving-rollups.ts';
import {
  STREAM_DELAYS,
  createTables,
  expectWhole,
  startWriter,
} from '../../streams/test/windows.ts';
import { LocalShell } from '../../taos/test/local-shell.ts';

// Under `update 0`, a repeated restore finds its rows in place, and writes none.
const { dnodes } = await startCluster({ dnodes: 2, settings: { ...STREAM_DELAYS, update: 0 } });
const dnode = dnodes[1]!;
let folder: string;

beforeEach(() => {
  folder = temporaryFolder('dumps');
});
afterEach(async () => {
  for (const [name] of await sql(dnode, 'show databases'))
    await sql(dnode, `drop database \`${String(name)}\``);
});

function tool(name: ToolName, ...words: string[]): Promise<ToolResult> {
  return runTool(name, ['-h', 'localhost', '-P', String(dnode.port), ...words], folder);
}

function dump(line: string): Promise<ToolResult> {
  return tool('taosdump', ...line.split(' '));
}

async function run(...texts: string[]): Promise<void> {
  for (const text of texts) await sql(dnode, text);
}

test('the shell prints nine digits of a time, and a dump keeps them', async () => {
  await createNanosecondRows(dnode);
  expect((await tool('taos', '-s', 'select * from n.t1')).out).toContain(
    '2021-01-01 00:00:00.000000008',
  );
  const sums = 'select count(*), sum(v), first(ts), last(ts), last(at) from n.st';
  const before = await sql(dnode, sums);
  await dump('-o out n');
  await run('drop database n');
  await dump('-i out');
  expect(await sql(dnode, sums)).toEqual(before);
  await expectEveryDigit(dnode);
});

test('a dump of quoted names stays in its folder, and is restored as it was', async () => {
  await createOddNames(dnode);
  await dump('-o out iot-data');
  expect(readdirSync(path.join(folder, 'out', 'iot-data', 'stable'))).toEqual(['Wetter%2EKöln']);
  expect(existsSync(path.join(folder, 'out', 'iot-data', 'normal', 'values.parquet'))).toBe(true);
  await run('drop database `iot-data`');
  await dump('-i out');
  await dump('-i out --verify');
  await expectOddNames(dnode);
});

test('a dump has comments, expiry and TIMESTAMP tags', async () => {
  await fill(dnode, 'u');
  await dump('-D u -o dump');
  await dump('-i dump --rename u=u2');
  await expectFilled(dnode, 'u2');
  await run('alter table u2.a set tag built = null', "alter table u2.n comment ''");
  await dump('-i dump --rename u=u2');
  await expectFilled(dnode, 'u2');
  await dump(`--rest ${dnode.rest} -D u -o rest`);
  await dump('-i rest --rename u=u3');
  await expectFilled(dnode, 'u3');
  expect((await tool('taos', '-s', 'show table tags from u.m')).out).toContain('00.123456789');
});

test('the shell copies a supertable, and a dump has a later delete and renames', async () => {
  await run(
    'create database d vgroups 2',
    'create table d.source (ts timestamp, v int) tags (g int)',
    'create table d.m (ts timestamp, v int) tags (g int)',
    "insert into d.source (tbname, g, ts, v) values ('a', 1, now, 1) ('b', 2, now, 2) ('c', 3, now, 4)",
  );
  const shell = new LocalShell(dnode);
  const script =
    "insert into d.m (tbname, g, ts, v)\nselect concat(tbname, '2'), g, ts, v as file from d.source;";
  const { out } = await shell.run([], script);
  expect(out).toContain('3 row(s)');
  await run(
    'delete from d.m where g = 2',
    'alter stable d.m rename column v to w',
    'alter stable d.m rename tag g to h',
  );
  await dump('-o dump d');
  await run('drop database d');
  await dump('-i dump');
  expect(await sql(dnode, 'select h, w from d.m order by h')).toEqual([
    [1, 1],
    [3, 4],
  ]);
});

test('a nanosecond query resumes after its last row when dumped and restored', async () => {
  await createTables(dnode, "precision 'ns'");
  const select = 'select count(*), sum(v), last(v) from m interval(500a) fill(null)';
  expect(await dnode.sql(`create table w as ${select}`, '/rest/sql/d')).toMatchObject({ rows: 1 });
  const parts = 'select max(v) from d.m partition by tbname interval(500a)';
  await sql(dnode, `create table d.parts as ${parts}`);
  const count = async (): Promise<number> => (await sql(dnode, 'select * from d.w')).length;
  const writer = startWriter([dnode]);
  await until(async () => (await count()) >= 3);
  await writer.stop();
  await until(async () => (await count()) >= 6);
  await expectWhole(dnode, 500, 'count(*), sum(v), last(v)');
  await dump('-o out d');
  await sql(dnode, 'drop database d');
  await dump('-i out');
  const streams = await sql(dnode, 'show streams');
  expect(streams.map((stream) => [stream[2], stream[7]])).toEqual([
    ['d.w', select],
    ['d.parts', parts],
  ]);
  expect(await sql(dnode, 'select count(tbname) from d.parts')).toEqual([[3]]);
  const restored = await count();
  expect(restored).toBeGreaterThanOrEqual(6);
  await until(async () => (await count()) >= restored + 3);
  await expectWhole(dnode, 500, 'count(*), sum(v), last(v)');
});

test('a restored dump has views that read the copy', async () => {
  await createViews(dnode);
  await dump('-o dump d');
  await run('drop database d');
  expect((await dump('-i dump --rename d=dumped')).err).toContain(
    'view dumped.broken cannot be read: there is no table dumped.gone',
  );
  expect(await sql(dnode, 'show alerts')).toHaveLength(1);
  await expectOwnViews(dnode, ['dumped']);
});

test('a restored dump has the states of expired rows', async () => {
  await createRollups(dnode);
  expect((await dump('-o dump d')).out).not.toContain('lacks');
  await run('drop database d');
  // The second time, it finds everything in place.
  for (let i = 0; i < 2; i++)
    expect((await dump('-i dump --rename d=dumped')).err).not.toContain('rollup');
  await expectRollupsGoOn(dnode, ['dumped']);
});

test.each(['UTC', 'Asia/Shanghai'])(
  'a dump is incomplete without expired rows that a rollup has not stored, in %s',
  async (timezone) => {
    // Without continuous queries, the rollup stays behind.
    const paused = await startDnode({ stream: 0, timezone });
    for (const text of [
      'create database d days 1',
      'create table d.t (ts timestamp, v int)',
      'insert into d.t values (now - 50d, 1) (now - 3d, 2)',
      'create tsma century on d.t function(min(v)) interval(100y) keep 40000',
      'alter database d keep 10',
    ])
      await sql(paused, text);
    const words = ['-h', 'localhost', '-P', String(paused.port), '-o', 'open', 'd'];
    const { status, err } = await attemptTool('taosdump', words, folder);
    expect(status).toBe(2);
    expect(err).toContain('rollup d.century has not stored');
  },
);
