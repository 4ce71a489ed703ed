/** An undo knows what it has done, and what was done after its change. */
import { expect, test } from 'vitest';
import { T0, openSite } from './undo-site.ts';

test('a repeated undo brings back only the rows that have not returned, also for a mere writer', async () => {
  const site = await openSite();
  await site.change("create user w pass 'Secret-12345'");
  await site.change('grant write on d.* to w');
  await site.change('delete from a');
  const undo = `undo ${await site.lastId()}`;
  await site.change(`insert into a (ts, v) values (${T0}, 99)`);
  expect((await site.change(undo, 'w')).rows).toBe(4);
  await site.change('delete from a where v = 3');
  await site.timed(`purge change ${await site.lastId()}`);
  await site.crash();
  expect(await site.timed(undo)).toEqual({ rows: 0, warning: expect.stringMatching(/^1 rows/u) });
  await site.change('delete from a where v = 99');
  expect(await site.timed(undo)).toEqual({ rows: 1, warning: undefined });
  expect((await site.rows('select v from a')).flat()).toEqual([0, 1, 2, 4]);
});

test.each([
  ['v', 'ms'],
  ['v', 'ns'],
  ['g', 'ms'],
])(
  'an update of %s in %s that returns in two attempts ends without a warning',
  async (field, precision) => {
    const site = await openSite(`precision '${precision}'`);
    const before = await site.all();
    await site.change(`update m set ${field} = ${field} + 100 where true`);
    const undo = `undo ${await site.lastId()}`;
    await site.change(`update m set ${field} = 7 where tbname = 'b'`);
    expect((await site.timed(undo)).warning).toContain('changed since');
    await site.timed('undo last');
    expect((await site.timed(undo)).warning).toBeUndefined();
    expect(await site.all()).toEqual(before);
    expect(await site.rows('show dropped')).toEqual([]);
  },
);

test('an undo names the later changes of its table', async () => {
  const site = await openSite();
  await site.change('update a set v = 0 where true');
  const undo = `undo ${await site.lastId()}`;
  await site.change('update b set v = 0 where true');
  await site.change('update m set v = 0 where g = 1');
  const later = await site.lastId();
  expect((await site.timed(undo)).warning).toContain(`later changes of the table (${later})`);
});

test.each(['a', 'm'])(
  'an undo of the tags of %s names a series that it leaves divided',
  async (table) => {
    const site = await openSite();
    await site.change('create table older using m tags (1)');
    await site.change(`update ${table} set g = 5 where tbname = 'a'`);
    await site.change('create table newer using m tags (1) other using m tags (2)');
    expect((await site.undoLast()).warning).toMatch(/^1 series are divided.* a and newer;/u);
  },
);

test("undo last takes the user's own newest change", async () => {
  const site = await openSite();
  const before = await site.all();
  await site.change("create user u pass 'Secret-12345'");
  await site.change('delete from a', 'u');
  await site.change('alter table m drop column f', 'u');
  await site.change('delete from b');
  await site.change('undo last', 'u');
  await site.change('undo last', 'u');
  expect(await site.all()).toEqual(before.slice(0, 5));
  expect(await site.refusal('undo last', 'u')).toContain('no change of user u');
});

test('REST has the id of a change in a header', async () => {
  const site = await openSite();
  const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
  const request = { method: 'POST', headers, body: 'delete from d.a where ts > 0' };
  const idOf = async () =>
    (await fetch(`${site.server.dnode.rest}/rest/sql`, request)).headers.get('x-taos-change');
  expect(await idOf()).toBe(String(await site.lastId()));
  expect(await idOf()).toBeNull();
});
