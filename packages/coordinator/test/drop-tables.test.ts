/** `drop tables from … where …`, and its undo. */
import { Level } from '@tdnode/contracts';
import { WITH_POSTGRES } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { withBackups } from '../../pipes/test/pair.ts';
import { WireClient } from '../../postgres/test/wire-client.ts';
import { Coordinator } from '../src/index.ts';
import { openService, sendMeters } from './customers.ts';
import { NO_RIGHTS, createUser } from './login.ts';

const DROP = "drop tables from m where customer = 'south'";

/** North has three tables, each with one row. */
async function open(ofSouth: number, options = {}) {
  const service = await openService(options);
  const { root, north, south, dnode } = service;
  await sendMeters(north, 3);
  await sendMeters(south, ofSouth);
  return {
    ...service,
    count: async (table = 'm') => (await root.run(`select count(*) from ${table}`))[0]![0],
    all: () => root.run('select tbname, * from m order by tbname'),
    listed: async () =>
      (await root.run('show dropped')).map(([kind, , name, tables, , , id]) => ({
        kind,
        name,
        tables,
        id,
      })),
    /** Runs `DROP`, and `interfere` just before its first step. */
    dropWith(interfere: () => Promise<unknown>, user = 'root') {
      const { coordinatorOptions } = dnode.core;
      const { mnode: real } = coordinatorOptions;
      let interference: Promise<unknown> | undefined;
      const dropChildTables = async (request) => {
        await (interference ??= interfere());
        // As after a lost response.
        await real.feed.dropChildTables(request);
        return real.feed.dropChildTables(request);
      };
      const mnode = new Proxy(real, {
        get(target, key) {
          if (key === 'feed') return { ...real.feed, dropChildTables };
          const value = Reflect.get(target, key);
          return typeof value === 'function' ? value.bind(target) : value;
        },
      });
      const context = { user, password: '', pathDb: 'd', clientAddress: '127.0.0.1' };
      return new Coordinator({ ...coordinatorOptions, mnode }).execute(Buffer.from(DROP), context);
    },
  };
}

test('it is explained, listed as one change, and undone after a split and restarts', async () => {
  const { root, count, all, listed, restart } = await open(600, { settings: withBackups() });
  await root.run(
    "create table s using m tags ('south', 's') comment 'kept'",
    'create view v as select * from s',
  );
  const before = await all();
  expect(await root.run(`explain ${DROP}`)).toEqual([
    ['dropped', 'tables', expect.stringMatching(/^(?:\w+, ){5}\.{3}$/u), null, 601],
    ['broken', 'view', 'd.v', 'root', null],
  ]);
  expect([await root.run(DROP), await root.run(DROP)]).toEqual([[[601]], [[0]]]);
  await root.run('alter database d vgroups 3', 'backup database d', 'restore database d as e');
  await restart('kill');
  await restart('stop');
  expect([await count(), await count('e.m')]).toEqual([3, 3]);
  expect(await listed()).toMatchObject([{ kind: 'tables', name: 'm', tables: 601 }]);
  expect(await root.ask('undo last')).toMatchObject({
    rows: [[601]],
    warning: expect.stringContaining(DROP),
  });
  expect(await all()).toEqual(before);
  expect(await root.run('show comments')).toEqual([['s', 'kept']]);
  expect(await listed()).toEqual([]);
});

test('the undo brings all rows back although the sender went on, through another dnode', async () => {
  const { root, south, count } = await open(600, { dnodes: 2 });
  await root.run('drop tables from m where true');
  expect(await sendMeters(south, 2, { second: 1 })).toEqual([]);
  const { rows, warning } = await root.ask('undo last');
  expect([rows, warning]).toEqual([[[603]], expect.not.stringContaining('new names')]);
  expect(await sendMeters(south, 600, { second: 2 })).toEqual([]);
  expect([await count(), (await root.run('show tables')).length]).toEqual([1205, 603]);
});

test('at level 40, the undo warns of a series that has got a second table', async () => {
  const { root, south } = await open(1, { level: Level.exactMerges - 1, dnodes: 2 });
  const longest = 'x'.repeat(192);
  const create = `create table ${longest} using m tags ('south', 'x')`;
  await root.run("create table mill using m tags ('south', 'mill')", create, DROP, create);
  await south.write('d', ['m,customer=south,meter=mill kw=1']);
  const { warning } = await root.ask('undo last');
  expect(warning).toMatch(/such as t\d+_\d+ for x.*1 series are divided.*mill and t_/u);
});

test('neither it nor its undo evicts the other tables from the caches', async () => {
  const { root, north, dnode } = await open(1200);
  // So that no vgroup becomes empty.
  await sendMeters(north, 50);
  const changes: unknown[] = [];
  onTestFinished(dnode.core.coordinatorOptions.mnode.onChange(({ table }) => changes.push(table)));
  await root.run(DROP, 'undo last');
  expect(changes).toEqual(Array(1200).fill(expect.stringMatching(/^t_/u)));
});

test('a grant on one table returns with it', async () => {
  const { root, dnode } = await open(3, { dnodes: 2 });
  await root.run("create table s using m tags ('south', 's') n using m tags ('north', 'n')");
  const user = await createUser(dnode, 'single', 'all on d.s', 'all on d.n');
  await root.run(DROP);
  await user.write('d', ['m,customer=north,meter=n kw=1 1']);
  await user.run('insert into n (ts, kw) values (2, 2)', 'select kw from m');
  await root.run('undo last');
  expect(await user.write('d', ['m,customer=south,meter=s kw=3 3'])).toEqual([]);
  await user.run('insert into s (ts, kw) values (4, 4)');
  expect(await user.column('select kw from m')).toEqual([1, 2, 3, 4]);
});

test('single tables can be undropped and purged, and so can the change', async () => {
  const { root, south, count, listed } = await open(5);
  const [first, second] = await south.names('show tables');
  await root.run(DROP, `undrop table ${first}`, `purge table ${second}`, 'drop stable m');
  expect((await root.ask('undo last')).error).toContain('undrop it first');
  await root.run('undrop stable m');
  expect((await root.ask('undo last into x')).error).toContain('only to their supertable');
  expect(await root.ask('undo last')).toMatchObject({
    rows: [[3]],
    warning: expect.stringContaining('1 tables did not return'),
  });
  await root.run(DROP, 'drop tables from m where true');
  await root.run(`purge change ${Number((await listed())[1]!.id)}`, 'undo last');
  expect([await count(), await listed()]).toEqual([3, []]);
});

test('it is listed while it runs, and what it did before a kill can be undone', async () => {
  const { root, count, dropWith } = await open(600);
  const running = dropWith(async () => {
    const [id] = (await root.run('show queries')).find((row) => row.includes(DROP))!;
    await root.run(`kill query ${String(id)}`);
  });
  await expect(running).rejects.toMatchObject({
    detail: expect.stringMatching(/^512 of 600 tables were dropped.*undo \d+$/u),
  });
  expect([await count(), await root.run('undo last'), await count()]).toEqual([91, [[512]], 603]);
});

test('an undo stops the running statement', async () => {
  const { root, count, dropWith } = await open(2);
  await expect(dropWith(() => root.run('undo last'))).rejects.toMatchObject({
    detail: expect.stringMatching(/was undone or purged meanwhile$/u),
  });
  expect(await count()).toBe(5);
});

test('a customer drops only the tables that are its own at that moment, by identity', async () => {
  const { dnode, root, south, dropWith } = await open(3);
  const [sold, renamed] = await south.names('show tables');
  const changes = [
    `alter table ${sold} set tag customer = 'north'`,
    `alter table ${renamed} rename to moved`,
    `create table ${renamed} using m tags ('south', 'new')`,
    'alter database d vgroups 3',
  ];
  expect(await dropWith(() => root.run(...changes), 'south')).toMatchObject({ rows: 2 });
  expect(await south.run('explain drop tables from m where true')).toEqual([
    ['dropped', 'tables', renamed, null, 1],
  ]);
  expect(await south.run('drop tables from m where true')).toEqual([[1]]);
  const gateway = await createUser(dnode, 'gateway', 'read, insert on d.*');
  expect(await gateway.code('drop tables from m where true')).toBe(NO_RIGHTS);
  expect(await root.run('show tables')).toHaveLength(4);
});

test.each([2, 3, 3.3] as const)('conditions and slips in dialect %s', async (dialect) => {
  const { root, count } = await open(3);
  await root.run("create table c using m tags (null, 'c')");
  for (const [text, error] of [
    ['drop tables from m', 'where true'],
    ['drop tables c', '"drop table" with names'],
    ["drop table m where meter = 'c'", 'drop tables from'],
    ['drop tables from c where true', 'use drop table'],
    ['drop tables from m where kw > 0', 'kw is no tag'],
    ["drop tables from m where meter = 'c' or _c0 < now", 'is no tag'],
    ['drop tables from m where customer = south', 'south is no tag'],
  ] as const)
    expect((await root.ask(text, dialect)).error, text).toContain(error);
  for (const [where, tables] of [
    ['customer = 0', 0],
    ['false', 0],
    ['customer is null', 1],
    ["meter in ('r0', 'r9') and customer = 'south'", 1],
    ["tbname in (select tbname from m where meter = 'r1' and kw > 0 group by tbname)", 2],
  ] as const)
    expect(await root.ask(`drop tables from m where ${where}`, dialect), where).toMatchObject({
      error: '',
      rows: [[tables]],
    });
  expect(await count()).toBe(3);
});

test("InfluxQL's drop series and PostgreSQL's clients use it", async () => {
  const { dnode, root, north, listed } = await open(4, { settings: WITH_POSTGRES });
  const [child] = await north.names('show tables');
  await root.influx('d', "drop series from m where customer = 'south'");
  await root.influx('d', `drop series from ${child}`);
  const client = await WireClient.open(dnode.postgresPort, {});
  onTestFinished(() => void client.socket.destroy());
  const text = "drop tables from d.m where customer = any (array['north', 'west'])";
  expect(await client.rows(`explain ${text}`)).toHaveLength(1);
  await client.rows(text);
  expect(await listed()).toMatchObject([{ tables: 2 }, { tables: 1 }, { tables: 4 }]);
});

test('it runs with dropGrace 0, and warns', async () => {
  const { root, count, listed } = await open(2, { settings: { dropGrace: 0 } });
  expect((await root.run(`explain ${DROP}`))[0]!.at(-1)).toBe(2);
  expect(await root.ask(DROP)).toMatchObject({
    rows: [[2]],
    warning: expect.stringContaining('dropGrace is 0'),
  });
  expect([await count(), await listed()]).toEqual([3, []]);
});
