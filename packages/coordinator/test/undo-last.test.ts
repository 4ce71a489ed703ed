/** `undo last` says which statement it takes back, and whether the user may have meant another. */
import type { ClusterOptions } from '@tdnode/testcluster';
import { expect, test } from 'vitest';
import { openService } from './customers.ts';
import { NO_RIGHTS, createUser } from './login.ts';

const UPDATE = 'update e.t set v = v / 1000 where v > 5000';
const NAMED =
  /^undo last means change \d+ in database e: update e\.t set v = v \/ 1000 where v > 5000/u;
const NAMED_ONLY = new RegExp(`${NAMED.source}$`, 'u');

/** Root has corrected a value in the database `e`, and `d` has the table `a`. */
async function open(options: ClusterOptions = {}) {
  const service = await openService(options);
  await service.root.run(
    "insert into a using m tags ('south', 'a') values (now, 1, null)",
    'create database e',
    'create table e.t (ts timestamp, v double)',
    'insert into e.t values (now, 11500)',
    UPDATE,
  );
  return service;
}

test.each([
  ['drop table a', '; for that, use undrop'],
  ['drop stable m', '; for that, use undrop'],
  ['drop database d', '; for that, use undrop'],
  ["alter table a set tag meter = 'b'", ''],
  ['alter table a rename to b', ''],
  ['alter database d keep 3000', ''],
  ['delete from a where kw > 5', ''],
  ['update a set kw = 0 where kw > 5', ''],
  ["drop tables from m where meter = 'z'", ''],
])('it warns of a later %s, also after a restart', async (later, remedy) => {
  const { root, restart } = await open();
  await root.run(later);
  await restart('stop');
  const { rows, warning } = await root.ask('undo last');
  expect([rows, warning]).toEqual([[[1]], expect.stringMatching(NAMED)]);
  expect(warning.split('what you have run since, such as: ')[1]).toBe(later + remedy);
});

test("it warns of InfluxQL's statements, and does not repeat a password", async () => {
  const { root } = await open({ dnodes: 2 });
  const warningOf = async (): Promise<string> => (await root.ask('explain undo last')).warning;
  await root.run("alter user south pass 'secret'");
  expect(await warningOf()).toMatch(/such as: alter user \(\d+ bytes, omitted/u);
  await root.run('update e.t set v = 1 where true');
  await root.influx('d', "drop series where rack = 'z'");
  expect(await warningOf()).toMatch(/such as: drop series where rack = 'z'$/u);
  await root.influx('d', 'drop measurement m');
  expect(await warningOf()).toMatch(/such as: drop table if exists d.m; for that, use undrop$/u);
});

test("new rows, other users' statements, failures and undone changes are no reason to warn", async () => {
  const { root, south } = await open();
  await root.write('d', ['m,customer=north,meter=n kw=1,added=2']);
  await south.run('drop table a');
  expect(await root.code('drop table absent')).not.toBe(0);
  await root.run('create table n (ts timestamp, v int, w int)', 'alter table n drop column w');
  expect((await root.ask('undo last')).warning).toMatch(/: alter table n drop column w$/u);
  expect((await root.ask('undo last')).warning).toMatch(NAMED_ONLY);
});

test('a drop between two changes concerns only the undo of the first', async () => {
  const { root } = await open();
  await root.run('drop table a', 'delete from e.t where v > 0');
  expect((await root.ask('undo last')).warning).toMatch(/: delete from e.t where v > 0$/u);
  expect((await root.ask('undo last')).warning).toContain('such as: drop table a');
});

test('explain changes nothing, and needs the rights of the undo', async () => {
  const { root, south, dnode } = await open();
  const { head, rows, warning } = await root.ask('explain undo last');
  expect([head, rows]).toEqual([
    ['id', 'db_name', 'user', 'sql'],
    [[expect.any(Number), 'e', 'root', UPDATE]],
  ]);
  expect([warning, await root.run('select v from e.t')]).toEqual([
    expect.stringMatching(NAMED_ONLY),
    [[11.5]],
  ]);
  const numbered = `undo ${Number(rows[0]![0])}`;
  const writer = await createUser(dnode, 'writer', 'write on e.*');
  expect(await south.code(`explain ${numbered}`)).toBe(NO_RIGHTS);
  expect((await writer.run(`explain ${numbered}`))[0]![3]).toBe('');
  expect(await root.ask(numbered)).toMatchObject({ rows: [[1]], warning: '' });
});
