/** What may happen while an undrop waits for its vnodes to reopen. */
import { ErrorCode } from '@tdnode/common';
import { expect, test, vi } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';

const GRACE_SECONDS = 5;

/** Drops `d` and begins its undrop. `finish` answers whether the dnode has a copy. */
async function beginUndrop(dropGraceMs = 3_600_000) {
  const harness = await ClusterHarness.open(1, { dropGraceMs });
  await harness.fill('d', 1);
  await harness.run(2);
  const { cluster } = harness;
  cluster.dropping.add(2);
  await harness.sql('drop database d');
  const imagesOf = cluster.imagesOf.bind(cluster);
  const attaching = new Promise<(hasCopy: boolean) => void>((onAttach) => {
    cluster.imagesOf = (id) => ({ ...imagesOf(id), attach: () => new Promise(onAttach) });
  });
  const response = harness.responseTo('undrop database d');
  const answer = await attaching;
  const finish = (hasCopy: boolean) => (answer(hasCopy), response);
  const dropped = async () => (await harness.sql('show dropped')).map((row) => row[2]);
  return { harness, finish, dropped };
}

test('a database that takes the name meanwhile is not overwritten', async () => {
  const { harness, finish, dropped } = await beginUndrop();
  await harness.sql('create database d');
  expect(await finish(true)).toMatchObject({ code: ErrorCode.MND_DB_ALREADY_EXIST });
  expect(await harness.sql('show tables', 'd')).toEqual([]);
  expect(await dropped()).toEqual(['d']);
});

test('without a copy of a vgroup, the database stays dropped', async () => {
  const { harness, finish, dropped } = await beginUndrop();
  expect(await finish(false)).toMatchObject({ code: ErrorCode.MND_VGROUP_NOT_READY });
  expect([await harness.sql('show databases'), await dropped()]).toEqual([[], ['d']]);
});

test('a purge waits for the undrop', async () => {
  const { harness, finish, dropped } = await beginUndrop();
  const purge = harness.sql('purge database d');
  await harness.run(1);
  expect(await dropped()).toEqual(['d']);
  await finish(false);
  await purge;
  expect(await dropped()).toEqual([]);
});

test('the end of dropGrace waits for the undrop', async () => {
  const { harness, finish, dropped } = await beginUndrop(GRACE_SECONDS * 1000);
  await harness.run(GRACE_SECONDS + 3);
  expect(await dropped()).toEqual(['d']);
  await finish(false);
  await harness.run(3);
  expect(await dropped()).toEqual([]);
});

test('the vnodes of an undropped database reopen with the keep of its dropped rollup', async () => {
  const harness = await ClusterHarness.open(1, { dropGraceMs: 3_600_000 });
  await harness.run(2);
  await harness.sql('create database d keep 30');
  await harness.sql('create stable s (ts timestamp, v int) tags (g int)', 'd');
  await harness.sql('create table t using s tags (1)', 'd');
  await harness.sql('create tsma hourly on s function(max(v)) interval(1h) keep 900', 'd');
  await harness.run(2);
  await harness.sql('drop tsma hourly', 'd');
  await harness.sql('drop database d');
  const { cluster } = harness;
  const imagesOf = cluster.imagesOf.bind(cluster);
  const attach = vi.fn(async () => false);
  cluster.imagesOf = (id) => ({ ...imagesOf(id), attach });
  await harness.responseTo('undrop database d');
  expect(JSON.stringify(attach.mock.calls)).toContain('"days":900,"outlivesDb":true');
});
