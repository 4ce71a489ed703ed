/** The names and counts that lists show to a user. */
import { ErrorCode } from '@tdnode/common';
import { expect, test } from 'vitest';
import { SampleCatalog, TOKEN } from '../testing/sample-catalog.ts';

test.each([
  ['insert on d.*', ['a1', 'b1', 'c2', 'o1', 'plain'], { s: 3, other: 1 }],
  ['insert on d.s', ['a1', 'b1', 'c2'], { s: 3 }],
  ['insert on d.s with site = 1', ['a1', 'b1'], { s: 2 }],
  ['read on d.s with site = 9', [], { s: 0 }],
  ['read on d.c2; write on d.other; read on d.plain', ['c2', 'o1', 'plain'], { s: 1, other: 1 }],
  ['read on d.vw', [], {}],
])('"%s" lists %j and the supertables %j', async (grants, tables, supertables) => {
  const catalog = await SampleCatalog.open(grants);
  const shown = (what: string, column: string) => catalog.column(`show ${what}`, column, 'u');
  expect((await shown('tables', 'table_name')).map(String).sort()).toEqual(tables);
  expect(await shown('stables', 'name')).toEqual(Object.keys(supertables));
  expect(await shown('stables', 'tables')).toEqual(Object.values(supertables));
  expect(await shown('databases', 'ntables')).toEqual([tables.length]);
  const metas = await catalog.mnode.tables('d', tables);
  const counts = [2, 3].map((vgId) => metas.filter((meta) => meta!.vgId === vgId).length);
  expect(await shown('vgroups', 'tables')).toEqual(counts);
});

test('a limited token lists less than its user', async () => {
  const catalog = await SampleCatalog.open('read on d.*');
  await catalog.run('create token k from user u for read on d.a1');
  expect(await catalog.column('show tables', 'table_name', TOKEN)).toEqual(['a1']);
});

test('while vgroups cannot tell their tags, counts are unknown and child tables are not listed', async () => {
  const catalog = await SampleCatalog.open('read on d.a1; read on d.other; read on d.plain');
  catalog.harness.cluster.vnodes.damaged = true;
  expect(await catalog.column('show stables', 'tables', 'u')).toEqual([null, 1]);
  expect(await catalog.column('show databases', 'ntables', 'u')).toEqual([null]);
  expect(await catalog.column('show vgroups', 'tables', 'u')).toEqual([null, null]);
  expect(await catalog.column('show normal tables', 'table_name', 'u')).toEqual(['plain']);
  await expect(catalog.attempt('show tables')).rejects.toMatchObject({
    code: ErrorCode.TDB_FILE_CORRUPTED,
  });
});

test('a bug does not pass for an outage', async () => {
  const catalog = await SampleCatalog.open('read on d.a1');
  catalog.harness.cluster.vnodes.failure = new Error('a bug');
  await expect(catalog.attempt('show stables')).rejects.toThrow('a bug');
});

test.each([
  ['read on d.s', 'done'],
  ['read on d.other', 'missing'],
])('with "%s", showing a rollup of s is %s', async (grants, outcome) => {
  const catalog = await SampleCatalog.open(grants);
  await catalog.run('create tsma hourly on s function(avg(v)) interval(1h)');
  const listed = await catalog.column('show tsmas', 'tsma_name', 'u');
  expect(listed).toEqual(outcome === 'done' ? ['hourly'] : []);
  expect(await catalog.attempt('show create tsma hourly')).toBe(outcome);
});
