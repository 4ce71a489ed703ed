/** A small disk works without settings, and a shortage names its limit. */
import { startCluster, type LocalCluster } from '@tdnode/testcluster';
import { objectsOf, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { joinOnDisk, leaveFree } from './small-disks.ts';

/** Long enough for two reports of a shortage, and the mnode's answer. */
const NOTICE_MS = 10_000;

async function startOn(mebibytes: number, settings: Record<string, number>): Promise<LocalCluster> {
  const cluster = await startCluster({ dnodes: 0, settings });
  const dnode = await joinOnDisk(cluster, mebibytes);
  await sql(dnode, 'create database d');
  await sql(dnode, 'create table d.t (ts timestamp, v int)');
  await sql(dnode, 'insert into d.t values (now, 1)');
  return cluster;
}

test.each([200, 1024])('undo and undrop work on a nearly empty disk of %i MiB', async (size) => {
  const cluster = await startOn(size, {});
  const { first } = cluster;
  await cluster.advance(NOTICE_MS);
  expect(await first.sql('delete from d.t where v = 1')).not.toHaveProperty('warning');
  await cluster.advance(NOTICE_MS);
  await sql(first, 'undo last');
  await sql(first, 'drop database d');
  await cluster.advance(NOTICE_MS);
  await sql(first, 'undrop database d');
  expect(await sql(first, 'select v from d.t')).toEqual([[1]]);
});

test.each([
  [{}, 2.5, 'has 2 MiB free, less than minimalDataDirGB (4 MiB)'],
  [{ minimalDataDirGB: 2 }, 30.5, 'has 30 MiB free, less than minimalDataDirGB (2048 MiB)'],
  [{ minimalDataDirGB: 0.001 }, 2.5, 'has 2 MiB free, too little to flush and compact'],
])('with %j and %d MiB free, a warning says that the disk %s', async (settings, free, limit) => {
  const cluster = await startOn(40, settings);
  const { first } = cluster;
  leaveFree(first, free);
  await cluster.advance(NOTICE_MS);
  expect(await first.sql('delete from d.t where v = 1')).toMatchObject({
    warning: `this cannot be undone, because the disk of dnode 1 ${limit}`,
  });
  expect((await objectsOf(first, 'show cluster space')).at(-1)).toMatchObject({
    note: expect.stringContaining(`too little: the disk ${limit}`),
  });
});
