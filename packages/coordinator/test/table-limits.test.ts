/** `max_tables`, `show user usage`, and the rows that a writer's rights refuse. */
import { ErrorCode, stateSupertableName, stateTableName } from '@tdnode/common';
import { until } from '@tdnode/testkit';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect } from '../../client/src/api/connect.ts';
import { withBackups } from '../../pipes/test/pair.ts';
import { MemoryGovernor } from '../../server/src/memory/memory-governor.ts';
import { openService, sendMeters } from './customers.ts';
import { Login, NO_RIGHTS, PASSWORD, createUser } from './login.ts';

const TOO_MANY = ErrorCode.MND_TOO_MANY_TIMESERIES;
const tablesOf = async (login: Login) => (await login.run('show user usage'))[0]![1];

test('a limit refuses only the new tables of its user, exactly, through any dnode and token', async () => {
  const { cluster, root, north, south } = await openService({ dnodes: 2 });
  const [[token]] = await root.run(
    'alter user south max_tables 5',
    'create token gate from user south for insert',
  );
  const gateway = new Login(cluster.first, 'south', String(token));
  const sending = [south, gateway, north].map((one, i) => sendMeters(one, 10, { from: 10 * i }));
  const refusals = (await Promise.all(sending)).flat();
  expect(refusals).toEqual(Array(15).fill(expect.stringContaining('user south may have 5')));
  expect(await sendMeters(south, 20)).toHaveLength(15);
  expect(await south.code("insert into s using m tags ('south', 's') values (now, 1, '')")).toBe(
    TOO_MANY,
  );
  await north.run("insert into n using m tags ('north', 'n') values (now, 1, '')");
  expect(await south.run('show user usage')).toEqual([['south', 5, 5, 4, 1, 10, 30]]);
  expect(await root.run('show user usage')).toContainEqual(['north', 11, null, 2, 0, 11, 0]);
  await root.run('alter user south max_tables none');
  expect(await sendMeters(south, 20)).toEqual([]);
});

test('all databases and kinds of table count, except the states of rollups', async () => {
  const { cluster, dnode, root } = await openService();
  const user = await createUser(dnode, 'wide', 'all on *.*');
  await root.run('alter user wide max_tables 2', 'create database e');
  await user.run('create table e.n (ts timestamp, v int)');
  const child = (name: string) => `${name} using m tags ('x', '${name}')`;
  expect(await user.code(`create table ${child('a')} ${child('b')}`)).toBe(TOO_MANY);
  await user.run(
    `insert into ${child('a')} values (now - 1d, 1, '')`,
    `create table if not exists ${child('a')}`,
  );
  expect(await user.code('create table n (ts timestamp, v int)')).toBe(TOO_MANY);
  expect(await user.write('d', ['new v=1'])).toEqual([expect.stringContaining('max_tables')]);
  expect(await root.names('show stables')).toEqual(['m']);
  await user.run('create tsma r on m function (max(kw)) interval(1h)');
  await cluster.advance(120_000);
  const { mnode } = dnode.core.coordinatorOptions;
  const [source, states] = await mnode.tables('d', ['a', stateSupertableName('r')]);
  expect(await mnode.tables('d', [stateTableName(states!.uid, source!.uid)])).toMatchObject([
    { kind: 'child' },
  ]);
  await user.run('drop database e');
  expect(await tablesOf(user)).toBe(1);
});

test('the count follows drops, undrops, splits, restarts and restores', async () => {
  const { root, south, restart } = await openService({ settings: withBackups() });
  await sendMeters(south, 99);
  await south.run("create table s using m tags ('south', 's')");
  await root.run('alter user south max_tables 100', `alter user south pass '${PASSWORD}'`);
  for (const [text, tables] of [
    ["create table byroot using m tags ('south', 'x')", 100],
    ['drop table s', 99],
    ['undrop table s as t', 100],
    ['split vgroup 2', 100],
    ['drop stable m', 0],
    ['undrop stable m', 100],
    ["drop tables from m where meter like 'r1%'", 89],
    ['undo last', 100],
    ['backup cluster', 100],
    ['drop database d', 0],
    ['undrop database d', 100],
    ['restore database d as e', 100],
    ['restore stable d.m as copy', 100],
    ['drop database d', 0],
    ['restore database d', 100],
  ] as const) {
    await root.run(text);
    expect(await tablesOf(south), text).toBe(tables);
  }
  await root.run('drop user south', 'restore users');
  await restart('kill');
  await restart('stop');
  expect(await south.run('show user usage')).toEqual([['south', 100, 100, 0, 0, 0, 0]]);
  expect(await tablesOf(root)).toBe(102);
  expect(await root.run('show create user south')).toContainEqual([
    'south',
    'alter user south max_tables 100',
  ]);
});

test.each([1, 2])('onRefused gets the rows that have no table, with %i dnodes', async (dnodes) => {
  const { dnode, root, north } = await openService({ dnodes });
  await north.run("create table theirs using m tags ('north', 'x')");
  await root.run('alter user south max_tables 2', 'create table plain (ts timestamp, v int)');
  const db = await connect(dnode.rest, { user: 'south', password: PASSWORD, database: 'd' });
  onTestFinished(() => db.close());
  const refused: unknown[] = [];
  const writer = await db.writer('m', {
    onRefused: (_error, rows) => refused.push(...rows.map(({ kw }) => kw)),
  });
  const row = (kw: number, tbname: string, customer = 'south') => ({
    tbname,
    customer,
    meter: 'x',
    ts: new Date(kw),
    kw,
  });
  await writer.write([row(1, 'fake', 'north'), row(2, 'a'), row(3, 'theirs'), row(4, 'plain')]);
  await writer.write([row(5, 'b'), row(6, 'surplus')]);
  await writer.flush();
  await root.run("alter table a set tag customer = 'north'");
  await writer.write([row(7, 'a'), row(8, 'b')]);
  await writer.flush();
  await writer.write(row(9, 'fake', 'north'));
  await writer.close();
  expect(refused).toEqual([1, 3, 4, 6, 7, 9]);
  expect(await root.column('select kw from m')).toEqual([2, 5, 8]);
  const strict = await db.writer('m');
  await strict.write(row(1, 'fake', 'north'));
  await expect(strict.close()).rejects.toMatchObject({ code: NO_RIGHTS });
});

test("a continuous query's child tables do not count for its owner", async () => {
  const { dnode, root, north } = await openService();
  const user = await createUser(dnode, 'wide', 'all on d.*');
  await sendMeters(north, 3);
  await root.run('alter user wide max_tables 1');
  await user.run(
    'create stream s trigger at_once fill_history 1 into r as select sum(kw) as kw from m partition by tbname interval(1d)',
  );
  await until(async () => expect(await root.column('select kw from r')).toEqual([1, 1, 1]));
  expect(await tablesOf(user)).toBe(0);
});

test('slips', async () => {
  const { root } = await openService();
  for (const value of ['-1', '1.5', '10m', "'5'", '99999999999999999999', ''])
    expect((await root.ask(`alter user south max_tables ${value}`)).error).toContain('or none');
  expect((await root.ask('alter user root max_tables 1')).error).toContain('root cannot have');
  const { warning } = await root.ask("create user u pass 'p' max_tables 0 privilege none");
  expect(warning).toContain('for no limit, write: max_tables none');
});

test('a dnode without memory refuses new series and tables, and stores the rows of the others', async () => {
  // Only the limit that dnodes report is that small.
  const limit = vi.spyOn(MemoryGovernor.prototype, 'limitBytes', 'get').mockReturnValue(2 ** 24);
  onTestFinished(() => limit.mockRestore());
  const { cluster, root, north } = await openService({ dnodes: 2 });
  expect(await sendMeters(north, 2)).toEqual([]);
  await root.run(
    'create database wide vgroups 1 replica 2',
    'create table wide.s (ts timestamp, v int) tags (t binary(16000))',
    "create table spare using m tags ('x', 'y')",
    'drop table spare',
  );
  // Ever smaller tables fill what the larger ones leave.
  let made = 0;
  for (const [count, bytes] of [
    [20, 16_000],
    [1, 16_000],
    [1, 1000],
    [1, 0],
  ] as const) {
    const entry = () => `wide.t${made++} using wide.s tags ('${'x'.repeat(bytes)}')`;
    const create = () =>
      root.code(`create table ${Array.from({ length: count }, entry).join(' ')}`);
    while ((await create()) === 0) await cluster.advance(100);
  }
  await root.run('undrop table spare');
  const refusals = await sendMeters(north, 12, { second: 1_700_000_001 });
  const reason = /memoryLimit of 16 MiB allows them 4; raise memoryLimit, or drop and purge/u;
  expect(refusals).toEqual(Array(10).fill(expect.stringMatching(reason)));
  expect(await root.run('select count(*) from m')).toEqual([[4]]);
  const inserts = Array.from(
    { length: 10 },
    (_, i) => `n${i} using m tags ('x', 'y') values (now, 1, '')`,
  );
  expect(await root.code(`insert into ${inserts.join(' ')}`)).toBe(TOO_MANY);
  await root.run('drop database wide', 'purge database wide');
  await cluster.advance(2000);
  expect(await sendMeters(north, 12)).toEqual([]);
});
