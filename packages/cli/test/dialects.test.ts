/** The tools on a server whose default is dialect 3. */
import * as fs from 'node:fs';
import path from 'node:path';
import { startDnode } from '@tdnode/testcluster';
import { temporaryFolder } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { PROBE, SETTINGS, T, openDialectClient } from '../../coordinator/test/dialect-client.ts';
import { attemptTool, runTool, type ToolName } from './local-tools.ts';

const folder = temporaryFolder('dialects');
// With this setting, the dialect decides a new database's `update`.
const dnode = await startDnode({ ...SETTINGS, update: 0 });
const { post, run, runIn, dialectAt, updateOf, createSums, expectSums } =
  await openDialectClient(dnode);

const connection = () => ['-h', 'localhost', '-P', String(dnode.port)];
const tool = (name: ToolName, ...words: string[]) =>
  runTool(name, [...connection(), ...words], folder);

test('the shell has a flag and a command; imported rows and dump files stay in dialect 2', async () => {
  const probe = `select v * 111 from d.t where note = ${PROBE};`;
  fs.writeFileSync(path.join(folder, 'rows.csv'), `ts,note\n${T},c:\\temp\n`);
  fs.writeFileSync(path.join(folder, 'dbs.sql'), 'create database dumped;\n');
  const { out } = await tool(
    'taos',
    '--dialect',
    '2',
    '-s',
    `${probe} set dialect 3; ${probe} source dbs.sql; ${probe} set dialect 2; ${probe} set dialect default; ${probe}` +
      " insert into imported.t file 'rows.csv' with (create='yes');",
  );
  expect(out.match(/^ *(111|222)/gm)!.map(Number)).toEqual([222, 111, 111, 222, 111]);
  expect(await run('select note from imported.t')).toEqual([['c:\\temp']]);
  expect([await updateOf('dumped'), await updateOf('imported')]).toEqual([0, 2]);
  const bad = await attemptTool('taos', [...connection(), '-s', 'set dialect 4'], folder);
  expect(bad.err).toContain("'4' is not an SQL dialect");
});

test('set dialect without a value shows the one in use', async () => {
  const { out } = await tool('taos', '-s', 'set dialect; set dialect 3.3; set dialect');
  expect(out.match(/^SQL dialect.*/gm)).toEqual(['SQL dialect: 3', 'SQL dialect: 3.3']);
});

test('taosdemo is not affected by sqlDialect', async () => {
  for (const via of ['taosc', 'rest']) {
    await tool('taosdemo', '-y', '-d', via, '-I', via, '-t', '2', '-n', '5', '-T', '1');
    expect(await run(`select count(*) from ${via}.meters`)).toEqual([[10]]);
    expect(await updateOf(via)).toBe(0);
  }
});

test('a schemaless table has the time column _ts, and rows of 64 KiB survive a dump', async () => {
  const text = 'x'.repeat(65_000);
  await post('/write?db=wide&precision=ms', `m,k=a s="${text}" ${T}`);
  await tool('taosdump', '-o', 'wide', 'wide');
  await run('drop database wide');
  await tool('taosdump', '-i', 'wide');
  expect((await run('describe wide.m')).map(([name]) => name)).toEqual(['_ts', 's', 'k']);
  expect(await run('select s from wide.m')).toEqual([[text]]);
  await run('drop database wide');
});

test('continuous queries and users keep their dialect over a dump and a restore', async () => {
  await createSums();
  await run("create user kept pass 'p' dialect 2");
  await runIn(2, 'create database unmerged');
  await tool('taosdump', '-A', '-o', 'all');
  await tool('taosdump', '--rest', dnode.rest, '-o', 'rest', 'd');
  for (const sql of [
    'drop database live',
    'drop database d',
    'drop database unmerged',
    'drop user kept',
  ])
    await run(sql);
  await tool('taosdump', '-i', 'all');
  await tool('taosdump', '-i', 'rest', '--verify');
  await expectSums(dnode.clock.now());
  expect(await dialectAt('/rest/sql', 'kept:p')).toBe(2);
  expect([await updateOf('d'), await updateOf('unmerged')]).toEqual([2, 0]);
});
