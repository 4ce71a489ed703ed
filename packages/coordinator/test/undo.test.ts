/** `undo`, `purge change`, and the changes in `show dropped`. */
import { MS_PER_DAY, type VgId } from '@tdnode/common';
import { describe, expect, test } from 'vitest';
import { NOW, T0, openSite } from './undo-site.ts';

const CHANGES = [
  ['delete from m', 10],
  [`delete from a where ts < '2023-12-31 23:00:02'`, 2],
  ['delete from m where g = 2', 5],
  ['delete from m where v % 2 = 0', 6],
  ["update m set v = v * 2 + 1, s = 'x' where v > 1", 8],
  ['update b set f = null where true', 5],
  ['update m set g = g + 10 where true', 2],
  ['alter table m drop column f', 0],
] as const;

describe.each(['', "precision 'ns' update 2"])('in a database with "%s"', (options) => {
  test.each(CHANGES)('%s is undone, whether or not it was flushed', async (text, count) => {
    const site = await openSite(options);
    const before = await site.all();
    for (const between of ['', 'crash', 'flush database d', 'compact database d']) {
      expect(await site.change(text)).toEqual({ rows: count, warning: undefined });
      expect(await site.all()).not.toEqual(before);
      if (between.endsWith(' d')) await site.timed(between);
      if (between !== '') await site.crash();
      expect(await site.undoLast()).toEqual({ rows: count, warning: undefined });
      expect(await site.all()).toEqual(before);
      expect(await site.server.sql('show dropped')).toEqual([]);
      expect(site.undoFiles()).toEqual([]);
    }
  });
});

test('each type comes back exactly, also its extremes', async () => {
  const site = await openSite();
  const types =
    'b bool, i bigint, u bigint unsigned, f float, d double, t timestamp, x varbinary(4)';
  await site.change(`create table n (ts timestamp, ${types})`);
  await site.change(
    `insert into n values (${T0}, true, -9223372036854775807, 18446744073709551614, 0.1, 'Infinity', 1, '\\x00ff')
      (${T0 + 1}, null, null, null, null, null, null, null) (${T0 + 2}, false, 5, 6, -3.4e38, -1e-300, ${T0}, '')`,
  );
  const before = await site.all('n');
  for (const text of ['delete from n', 'update n set i = 1, u = 2, d = 3, x = null where true']) {
    await site.change(text);
    expect(await site.undoLast()).toEqual({ rows: 3, warning: undefined });
    expect(await site.all('n')).toEqual(before);
  }
});

test('show dropped lists a change with its user, count and text, under its current name', async () => {
  const site = await openSite();
  await site.change('delete from a where v < 2');
  await site.change('delete from a where v > 100');
  await site.change('alter table a rename to c');
  await site.change('alter table m drop column s');
  const [column, deletion, ...others] = await site.server.sql('show dropped');
  const times = [NOW, NOW + MS_PER_DAY].map((time) => expect.closeTo(time, -5));
  const id = expect.any(Number);
  expect(deletion).toEqual([
    'delete',
    'd',
    'c',
    null,
    ...times,
    id,
    'root',
    2,
    'delete from a where v < 2',
  ]);
  expect(column).toEqual([
    'column',
    'd',
    'm',
    2,
    ...times,
    id,
    'root',
    null,
    'alter table m drop column s',
  ]);
  expect(others).toEqual([]);
});

test('what was written since stays, and its earlier values go into another table', async () => {
  const site = await openSite();
  await site.change('update m set v = -1 where v in (0, 1, 10)');
  const id = await site.lastId();
  await site.change(`insert or replace into a values (${T0}, 7, 0, 'new')`);
  await site.change(`insert or replace into b values (${T0}, -1, 9, 'kept')`);
  expect(await site.timed(`undo ${id}`)).toEqual({
    rows: 2,
    warning: `1 rows have been changed since, and stay as they are; for their earlier values, run: undo ${id} into <table>`,
  });
  expect(await site.rows(`select v, s from m where ts <= ${T0 + 1000} order by g, ts`)).toEqual([
    [7, 'new'],
    [1, 'é1'],
    [10, 'kept'],
    [11, 'é1'],
  ]);
  expect(await site.refusal(`undo ${id} into b`)).toContain('d.b exists');
  expect((await site.timed(`undo ${id} into old`)).rows).toBe(3);
  expect(await site.all('old')).toEqual([
    ['old_a', T0, 0, 0, 'é0', 1],
    ['old_a', T0 + 1000, 1, 0.25, 'é1', 1],
    ['old_b', T0, 10, 0, 'é0', 2],
  ]);
});

test('a deleted time that was written again keeps its new row, also with update 1', async () => {
  const site = await openSite('update 1');
  await site.change('delete from a');
  await site.change(`insert into a (ts, v) values (${T0}, 99)`);
  expect((await site.undoLast()).rows).toBe(4);
  expect((await site.rows('select v from a')).flat()).toEqual([99, 1, 2, 3, 4]);
  await site.change('create database e');
  expect((await site.undoLast('into e.old')).rows).toBe(5);
  expect((await site.rows('select v from e.old')).flat()).toEqual([0, 1, 2, 3, 4]);
});

test('a change follows renamed tables, and renamed, widened and added columns', async () => {
  const site = await openSite();
  await site.change('update m set v = 0 where g = 1');
  const updated = await site.lastId();
  await site.change('delete from b');
  const deleted = await site.lastId();
  for (const action of [
    'rename column v w',
    'modify column w bigint',
    'add column x int',
    'rename to k',
  ])
    await site.change(`alter table m ${action}`);
  await site.change('alter table b rename to c');
  await site.change('update a set x = 1 where true');
  for (const id of [deleted, updated]) expect((await site.timed(`undo ${id}`)).rows).toBe(5);
  expect(
    await site.rows('select tbname, sum(w), sum(x) from k group by tbname order by 1'),
  ).toEqual([
    ['a', 10, 5],
    ['c', 60, null],
  ]);
});

test('the rows of a dropped table wait for its undrop', async () => {
  const site = await openSite();
  const before = await site.all();
  await site.change('delete from m');
  const id = await site.lastId();
  await site.change('drop table b');
  expect((await site.timed(`undo ${id}`)).warning).toContain('5 rows belong to dropped tables');
  await site.change('drop stable m');
  expect(await site.refusal(`undo ${id}`)).toContain('table m is dropped; undrop it first');
  await site.change('undrop stable m');
  await site.change('undrop table b');
  expect((await site.timed(`undo ${id}`)).rows).toBe(5);
  expect(await site.all()).toEqual(before);
});

test('a delete reaches a dropped table that was the last of its vgroup, and so does its undo', async () => {
  const site = await openSite('vgroups 8');
  const before = await site.all();
  await site.change('drop table b');
  await site.change('delete from m');
  await site.change('undrop table b');
  expect(await site.all()).toEqual([]);
  await site.change('undo last');
  expect(await site.all()).toEqual(before);
});

test('a dropped column is undone before the changes of its rows, so that no value is lost', async () => {
  const site = await openSite();
  const before = await site.all();
  await site.change('alter table m drop column f');
  const dropped = await site.lastId();
  await site.change('update m set v = 0 where g = 1');
  const updated = await site.lastId();
  await site.change('delete from b');
  const deleted = await site.lastId();
  await site.timed('compact database d');
  expect(await site.refusal(`undo ${deleted}`)).toContain(`first run undo ${dropped}`);
  await site.timed(`undo ${dropped}`);
  for (const id of [updated, deleted]) await site.timed(`undo ${id}`);
  expect(await site.all()).toEqual(before);
});

test.each([0, 1, 2])(
  'a dropped column survives the rewrites of its rows, with update %i',
  async (update) => {
    const site = await openSite(`update ${update}`);
    const select = 'select s from m order by g, ts';
    const before = await site.rows(select);
    await site.change('alter table m drop column s');
    const id = await site.lastId();
    await site.change('update m set v = 0 where g = 1');
    await site.change(`insert or replace into b (ts, v) values (${T0}, null)`);
    await site.change(`insert or replace into b values (${T0 + 1000}, 7, 7)`);
    await site.crash();
    await site.timed('compact database d');
    expect((await site.timed(`undo ${id}`)).warning).toBeUndefined();
    expect(await site.rows(select)).toEqual(before);
  },
);

test('a column or tag whose name is taken comes back under another', async () => {
  const site = await openSite();
  await site.change('alter table m add tag h int');
  await site.change('alter table m drop tag g');
  const tag = await site.lastId();
  await site.change('alter table m drop column v');
  const column = await site.lastId();
  await site.change('alter table m add column v bool');
  expect(await site.refusal(`undo ${column}`)).toContain('the name v is in use');
  expect(await site.refusal(`undo ${column} into t`)).toContain('returns to its own table');
  await site.change(`undo ${column} as old`);
  await site.change(`undo ${tag}`);
  expect(await site.rows(`select * from m where g = 2 limit 1`)).toEqual([
    [T0, 10, 0, 'é0', null, 2, null],
  ]);
  expect(await site.refusal(`undo ${tag}`)).toContain(`change ${tag} is not in show dropped`);
});

test('a large delete keeps its rows, without those that were deleted or written later', async () => {
  const site = await openSite('update 2');
  const names = Array.from({ length: 200 }, (_, i) => `c${i}`);
  await site.change(
    `create table w (ts timestamp, ${names.map((name) => `${name} int`).join()}) tags (g int)`,
  );
  const write = (table: string, column: string, from: number, count: number) => {
    const values = Array.from({ length: count }, (_, i) => `(${T0 + from + 2 * i}, ${from + i})`);
    return site.change(
      `insert into ${table} using w tags (1) (ts, ${column}) values ${values.join('')}`,
    );
  };
  for (const table of ['w1', 'w2', 'w3']) await write(table, 'c0', 0, 4500);
  await site.timed('flush database d');
  await site.change(`delete from w3 where ts < ${T0 + 100}`);
  await site.timed('flush database d');
  await site.change(`delete from w3 where ts between ${T0 + 200} and ${T0 + 300}`);
  await write('w3', 'c1', 250, 100);
  await write('w3', 'c2', 1001, 10);
  const contents = () => site.rows('select tbname, ts, c0, c1, c2 from w order by 1, 2');
  const before = await contents();
  const { rows } = await site.change('delete from w');
  await site.timed('compact database d');
  await site.crash();
  expect(site.undoFiles().filter((name) => name.endsWith('.rows'))).not.toEqual([]);
  expect(await site.undoLast()).toEqual({ rows, warning: undefined });
  expect(await contents()).toEqual(before);
  expect(site.undoFiles().filter((name) => name.endsWith('.seg'))).toEqual([]);
});

test('an undone delete brings back the windows that only a rollup had', async () => {
  const site = await openSite('days 1');
  const { server } = site;
  await site.change(`insert into a (ts, v) values (${NOW - 100 * MS_PER_DAY}, 1000)`);
  await site.change('create tsma daily on m function(sum(v)) interval(1d) keep 3650');
  await site.change('alter database d keep 30');
  await server.advanceUntil(MS_PER_DAY / 2, async () => {
    await server.advance(60_000);
    await server.sql('flush database d');
    // Ten rows and three states are left.
    return (await server.vnodes.stats({ vgId: 2 as VgId })).rows === 13;
  });
  const total = () => site.rows('select count(*), sum(v) from m');
  for (const waitMs of [0, 60_000]) {
    expect(await total()).toEqual([[11, 1070]]);
    await site.change('delete from m');
    await server.advance(waitMs);
    expect(await site.undoLast()).toEqual({ rows: 10, warning: undefined });
    await server.advance(60_000);
  }
  expect(await total()).toEqual([[11, 1070]]);
});

test('a purge, of the change or of its table, and the end of dropGrace remove the rows', async () => {
  const site = await openSite();
  const ends = [
    async () => site.change(`purge change ${await site.lastId()}`),
    () => site.change('purge dropped'),
    () => site.server.advance(MS_PER_DAY + 5000),
    () => site.change('drop stable m').then(() => site.change('purge stable m')),
  ];
  for (const [v, end] of ends.entries()) {
    await site.change(`delete from m where v = ${v}`);
    const id = await site.lastId();
    await site.timed('flush database d');
    expect(site.undoFiles().filter((name) => name.endsWith('.undo'))).toHaveLength(1);
    await end();
    await site.server.advanceUntil(1000, () => site.undoFiles().length === 0);
    expect(await site.refusal(`undo ${id}`)).toContain('is not in show dropped');
  }
});

test("a program's many small deletes do not push out a large one", async () => {
  const site = await openSite();
  await site.change('delete from b');
  const slip = await site.lastId();
  for (let i = 0; i < 230; i++) {
    await site.change(`insert into a (ts, v) values (${T0 - 1}, 1)`);
    await site.change(`delete from a where ts < ${T0}`);
  }
  await site.server.advanceUntil(
    1000,
    async () => (await site.server.sql('show dropped')).length === 200,
  );
  await site.timed('flush database d');
  expect(site.undoFiles().filter((name) => name.endsWith('.undo'))).toHaveLength(200);
  expect((await site.timed(`undo ${slip}`)).rows).toBe(5);
});

test('set tag says that it cannot be undone', async () => {
  const site = await openSite();
  const { warning } = await site.change('alter table a set tag g = 5');
  expect(warning).toBe('this cannot be undone, unlike an update of tags');
});

test('a change that cannot be undone says so', async () => {
  const site = await openSite('', { dropGrace: 0 });
  const warning = 'this cannot be undone, because dropGrace is 0';
  for (const text of [
    'delete from a',
    'update b set v = 1 where true',
    'update m set g = 5 where true',
    'alter table m drop column v',
  ])
    expect((await site.change(text)).warning, text).toBe(warning);
  expect((await site.change('delete from a')).warning).toBeUndefined();
  expect(site.undoFiles()).toEqual([]);
});

test('a full disk ends the changes that it holds, and lists no new one', async () => {
  const site = await openSite();
  await site.change('delete from a');
  site.server.dnode.fs.free = 0;
  await site.server.advanceUntil(
    1000,
    async () => (await site.server.sql('show dropped')).length === 0,
  );
  expect(await site.change('delete from b')).toEqual({
    rows: 5,
    warning: 'this cannot be undone, because the disk of dnode 1 is full',
  });
  await site.server.advanceUntil(1000, () => site.undoFiles().length === 0);
});

test('an undo says when a vgroup has lost its rows, and a damaged file fails it', async () => {
  const site = await openSite();
  await site.change('delete from a');
  await site.timed('flush database d');
  const path = `/data/vnode/vnode2/undo/${site.undoFiles()[0]}`;
  const handle = site.fs.open(path, 'write');
  handle.write(Uint8Array.of(0xaa, 0xbb), 40);
  handle.close();
  expect(await site.refusal(`undo ${await site.lastId()}`)).toContain('wrong checksum');
  site.fs.unlink(path);
  await site.crash();
  expect((await site.undoLast()).warning).toContain('only 0 of 5 rows were found: vgroup 2');
});

test('an undo needs the right to write, and a copy the right to read', async () => {
  const site = await openSite();
  await site.change('create database e');
  for (const [user, grant] of Object.entries({
    reader: 'read on d',
    writer: 'write on d',
    other: 'all on e',
  })) {
    await site.change(`create user ${user} pass 'secret12'`);
    await site.change(`grant ${grant}.* to ${user}`);
  }
  await site.change('delete from m where v = 3');
  const id = await site.lastId();
  const textFor = async (user: string) =>
    (await site.server.sql('show dropped', user)).map((row) => row.at(-1));
  expect(await textFor('reader')).toEqual(['delete from m where v = 3']);
  expect(await textFor('writer')).toEqual(['']);
  expect(await textFor('other')).toEqual([]);
  for (const text of [`undo ${id}`, `purge change ${id}`, `undo ${id} into t`])
    expect(await site.refusal(text, 'reader')).toContain('may not write');
  for (const text of [`undo ${id}`, `purge change ${id}`, `undo ${id} into e.t`])
    expect(await site.refusal(text, 'other')).toContain(
      `no privileges on the database of change ${id}`,
    );
  expect(await site.refusal(`undo ${id} into t`, 'writer')).toContain('may not read');
  await site.server.advance(100);
  expect((await site.change(`undo ${id}`, 'writer')).rows).toBe(1);
});

test('a slip is carried out, and says how it was read and how to undo it', async () => {
  const site = await openSite();
  const slip = '6M is read as 6 minutes, and months are 6n';
  const text = 'delete from m where ts < now - 6M';
  expect((await site.change(`explain ${text}`)).warning).toBe(slip);
  const result = await site.change(text);
  const warning = `${slip}; to bring the earlier values back, run: undo ${await site.lastId()}`;
  expect(result).toEqual({ rows: 10, warning });
});
