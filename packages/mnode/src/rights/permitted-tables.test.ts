/** What a lookup tells a user of the tables that it names. */
import { ErrorCode, TaosError, type NeededRight } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ensureChildren } from '../testing/harness.ts';
import { SampleCatalog, outcomeOf } from '../testing/sample-catalog.ts';

async function namesFound({ mnode }: SampleCatalog, names: string[], rights: NeededRight[]) {
  const found = await mnode.lookUp('d', names, { logins: ['u'], rights });
  return found!.tables.map((table) => table?.name);
}

test.each<[string[], NeededRight[], unknown]>([
  [['a1', 'plain', 'b1', 'a1'], ['read'], ['a1', 'plain', 'b1', 'a1']],
  [['o1', 'none', 'a1'], ['read'], [undefined, undefined, 'a1']],
  [['a1', 'o1', 'c2'], ['read'], 'refused'],
  [['b1'], ['read', 'write'], ['b1']],
  [['a1'], ['read', 'write'], 'refused'],
  [['c2'], ['any', 'read'], 'refused'],
  [['a1', 'c2'], ['tags'], ['a1', undefined]],
  [['c2', 'o1'], ['any'], ['c2', undefined]],
])('a lookup of %j for %j gives %j', async (names, rights, expected) => {
  const grants = 'read on d.s with site = 1; write on d.b1; insert on d.c2; read on d.plain';
  const catalog = await SampleCatalog.open(grants);
  expect(await outcomeOf(namesFound(catalog, names, rights))).toEqual(expected);
});

test('a refusal names the table and the right that is lacking', async () => {
  const catalog = await SampleCatalog.open('read on d.s; write on d.b1');
  await expect(namesFound(catalog, ['a1'], ['read', 'write'])).rejects.toMatchObject({
    detail: 'user u may not write to d.a1: see show privileges',
  });
});

test.each([
  ['read on e.*', 'd', 'refused'],
  ['write on d.s', 'd', 'refused'],
  ['read on d.s', 'none', 'refused'],
  ['read on *.*', 'none', undefined],
])('with "%s", a lookup in database %s gives %s', async (grants, db, expected) => {
  const { mnode } = await SampleCatalog.open(grants);
  const user = { logins: ['root', 'u'], rights: ['read'] } as const;
  expect(await outcomeOf(mnode.lookUp(db, [], user))).toBe(expected);
});

test('a view needs each of the rights', async () => {
  const { mnode } = await SampleCatalog.open('read on d.vw; write on d.a1');
  const found = await mnode.lookUp('d', ['vw'], { logins: ['u'], rights: ['read', 'write'] });
  expect(found).not.toHaveProperty('views');
});

test('a child table comes with its condition, and is tested with its current tags', async () => {
  const catalog = await SampleCatalog.open('read on d.s with site = 1');
  await catalog.run('alter table a1 set tag site = null', 'alter table c2 set tag site = 1');
  const found = await catalog.mnode.lookUp('d', ['a1', 'c2'], { logins: ['u'], rights: ['read'] });
  expect(found?.tables).toMatchObject([undefined, { permitted: { kind: 'test' } }]);
});

test('more tables than one call takes are all tested', async () => {
  const catalog = await SampleCatalog.open('read on d.s with site = 1');
  const tables = Array.from({ length: 8400 }, (_, i) => ({ name: `t${i}`, tags: [i % 3, 0] }));
  await ensureChildren(catalog.mnode, ['d', 's'], tables);
  const names = tables.map(({ name }) => name);
  const expected = tables.map(({ name, tags }) => (tags[0] === 1 ? name : undefined));
  expect(await namesFound(catalog, names, ['any'])).toEqual(expected);
});

test('a damaged vgroup fails only the lookups that need its tags', async () => {
  const catalog = await SampleCatalog.open('read on d.s with site = 1; read on d.other');
  catalog.harness.cluster.vnodes.damaged = true;
  await expect(namesFound(catalog, ['a1'], ['read'])).rejects.toThrow(TaosError);
  expect(await namesFound(catalog, ['s', 'o1'], ['read'])).toEqual(['s', 'o1']);
});

test('an offline vgroup fails the lookups of its own tables, and the lists', async () => {
  const catalog = await SampleCatalog.open('read on d.s with site = 1');
  const { harness } = catalog;
  const second = await catalog.addDnode();
  second.isUp = false;
  await harness.run(15);
  const outage = { code: ErrorCode.RPC_NETWORK_UNAVAIL };
  await expect(namesFound(catalog, ['b1'], ['read'])).rejects.toMatchObject(outage);
  expect(await namesFound(catalog, ['a1'], ['read'])).toEqual(['a1']);
  expect(await catalog.column('show stables', 'tables', 'u')).toEqual([null]);
});

test('a vgroup that lacks earlier changes is not asked', async () => {
  const catalog = await SampleCatalog.open('read on d.s with site = 1');
  const failure = new TaosError(ErrorCode.VND_NO_DISKSPACE);
  catalog.harness.cluster.vnodes.write = () => Promise.reject(failure);
  await catalog.run('alter table s add tag room int');
  await expect(namesFound(catalog, ['a1'], ['read'])).rejects.toMatchObject({ code: failure.code });
});

test('a new leader asks a vgroup before its dnode has reported', async () => {
  const catalog = await SampleCatalog.open('read on d.s with site = 1');
  await catalog.addDnode();
  await catalog.harness.restartMnode();
  expect(await namesFound(catalog, ['b1'], ['read'])).toEqual(['b1']);
});
