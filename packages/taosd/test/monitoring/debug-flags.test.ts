/** The debug bit reaches the engine threads of a real process, from taos.cfg and while it runs. */
import { sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { startTaosd } from '../harness.ts';

test.each<[Record<string, number>, string, boolean]>([
  [{ tsdbDebugFlag: 135 }, 'show databases', true],
  [{ debugFlag: 131 }, 'show databases', false],
])('with %j and "%s" a flush is logged: %s', async (settings, statement, isLogged) => {
  const taosd = await startTaosd(settings);
  onTestFinished(() => taosd.dispose());
  await sql(taosd, statement);
  await sql(taosd, 'create database d');
  await sql(taosd, 'create table d.t (ts timestamp, v int)');
  await sql(taosd, 'insert into d.t values (now, 1)');
  expect(await taosd.stop()).toBe(0);
  expect(/ TDB .*: commit, 1 files/.test(await taosd.finalLog())).toBe(isLogged);
});

test('with logFormat json, a flag changed at run time reaches an engine thread', async () => {
  const taosd = await startTaosd({ logFormat: 'JSON' });
  onTestFinished(() => taosd.dispose());
  await sql(taosd, 'create database d');
  await sql(taosd, 'create table d.t (ts timestamp, v int)');
  await sql(taosd, 'alter dnode 1 debugFlag 135');
  await sql(taosd, 'insert into d.t values (now, 1)');
  expect(await taosd.stop()).toBe(0);
  const lines = (await taosd.finalLog()).trimEnd().split('\n');
  const records = lines.map((line) => JSON.parse(line) as Record<string, string>);
  expect(records[0]).toMatchObject({ level: 'info', module: 'DND', thread: 'main' });
  const flush = records.find(({ message }) => message!.includes('commit, 1 files'));
  expect(flush).toMatchObject({ level: 'debug', module: 'TDB' });
  expect(flush?.['thread']).toMatch(/^engine-\d+$/);
});
