/** Which tables and views some grants open. */
import type { NeededRight } from '@tdnode/common';
import { expect, test } from 'vitest';
import { SampleCatalog, TABLES, TOKEN } from '../testing/sample-catalog.ts';

const ALL = TABLES.join(' ');

test.each([
  ['', ''],
  ['read on *.*', ALL],
  ['read on d.*', ALL],
  ['read on d.*; read on d.s with site = 1', ALL],
  ['read on d.s', 's a1 b1 c2'],
  ['read on d.plain', 'plain'],
  ['read on d.vw', ''],
  ['read on d.a1', 's? a1'],
  ['read on d.a1; read on d.c2', 's? a1 c2'],
  ['read on d.a1; read on d.s', 's a1 b1 c2'],
  ['read on d.s with site = 1', 's? a1 b1'],
  ['read on d.s with site = 9', 's?'],
  ['read on d.s with site = 1 and floor = 10', 's? a1'],
  ['read on d.s with site = 2; read on d.s with floor = 20', 's? b1 c2'],
  ['read on d.s with site = 2; read on d.a1', 's? a1 c2'],
  ['read on d.a1 with site = 1', 's? a1'],
  ['read on d.a1 with site = 2', 's?'],
  ['read on d.a1; write on d.s; insert on d.*', 's? a1'],
  ['read on d.a1; read on e.plain; read on e.*', 's? a1'],
])('the grants "%s" let the user read "%s"', async (grants, tables) => {
  const catalog = await SampleCatalog.open(grants);
  expect(await catalog.usable(['read'])).toBe(tables);
});

test.each<[NeededRight[], string]>([
  [['read'], 's? a1'],
  [['write'], 's? b1'],
  [['insert'], 's? b1 c2'],
  [['tags'], 's? a1 b1'],
  [['any'], 's? a1 b1 c2'],
  [['insert', 'tags'], 's? b1'],
  [['read', 'write'], 's?'],
])('the rights %j hold on "%s"', async (rights, tables) => {
  const catalog = await SampleCatalog.open('read on d.a1; write on d.b1; insert on d.c2');
  expect(await catalog.usable(rights)).toBe(tables);
});

test.each([
  ['read on d.*', 's? a1 b1'],
  ['read on d.s with floor = 10', 's? a1'],
  ['read on d.other', ''],
])('with a second login that has "%s", both may read "%s"', async (grant, tables) => {
  const catalog = await SampleCatalog.open('read on d.s with site = 1');
  await catalog.run("create user second pass 'x'", `grant ${grant} to second`);
  expect(await catalog.usable(['read'], ['u', 'second'])).toBe(tables);
});

test.each([
  ['undrop table a1', 's? a1 plain'],
  ['create table a1 using s tags (1, 10)', 'plain'],
])('the grant on a dropped table, after "%s", opens "%s"', async (sql, tables) => {
  const catalog = await SampleCatalog.open('read on d.a1; read on d.plain');
  await catalog.run('drop table a1', sql);
  expect(await catalog.usable(['read'])).toBe(tables);
});

test.each([
  { grants: 'read on d.vw', readers: ['root'] },
  { grants: 'read on d.*', readers: ['u'] },
  { grants: 'read on d.*; read on d.vw', readers: ['root'] },
  { grants: 'read on d.s', readers: undefined },
  { grants: 'read on d.s; write on d.*', readers: undefined },
  { grants: 'read on d.vw', limit: 'read on d.*', readers: ['root'] },
  { grants: 'read on d.*', limit: 'read on d.vw', readers: ['u'] },
  { grants: 'read on d.*', limit: 'read on d.*', readers: [TOKEN] },
  { grants: 'read on d.*', limit: 'read on d.s', readers: undefined },
])('whose rights a view is read with: %j', async ({ grants, limit, readers }) => {
  const catalog = await SampleCatalog.open(grants);
  if (limit !== undefined) await catalog.run(`create token k from user u for ${limit}`);
  const logins = [limit === undefined ? 'u' : TOKEN];
  const found = await catalog.mnode.lookUp('d', ['vw'], { logins, rights: ['read'] });
  expect(found?.viewReaders?.[0]).toEqual(readers);
  expect(found?.views !== undefined).toBe(readers !== undefined);
});

test('a grant on a view does not open one of the same name in another database', async () => {
  const catalog = await SampleCatalog.open('read on d.a1');
  await catalog.run('create view e.vw as select v from e.plain', 'grant read on e.vw to u');
  expect(await catalog.attempt('show create view vw')).toBe('missing');
});
