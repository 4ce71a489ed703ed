/** Elections after the WALs of a dnode have lost their ends. */
import { startCluster, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import { endPoint, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { prepareTakeOver, scheduleTakeOver } from '../src/take-over/take-over.ts';

const BLOCK_BYTES = 4096;
const WALS = ['/data/mnode/wal', '/data/vnode/vnode2/wal'];

function newestSegment({ fs }: LocalDnode, folder: string): string {
  return `${folder}/${fs.list(folder).findLast((name) => name.endsWith('.log'))!}`;
}

test('the mnode and the vnode wait for the intact copy, also after a second restart', async () => {
  const cluster = await startCluster({ dnodes: 3, settings: { numOfMnodes: 3 } });
  const [intact, damaged, behind] = cluster.dnodes as [LocalDnode, LocalDnode, LocalDnode];
  await sql(intact, 'create database d replica 3 quorum 2 vgroups 1 wal 2 fsync 0');
  await sql(intact, 'create table d.t (ts timestamp, v int)');
  const older = Array.from({ length: 1000 }, (_, i) => `(now - ${i + 1}m, 0)`);
  await sql(intact, `insert into d.t values ${older.join('')}`);
  const columns = Array.from({ length: 300 }, (_, i) => `a_long_column_name_${i} int`);
  await sql(intact, `create stable d.wide (ts timestamp, ${columns.join()}) tags (g int)`);
  await until(async () => (await sql(intact, 'show cluster alive'))[0]![0] === 1);
  await behind.kill();
  for (const statement of ['insert into d.t values (now, 7)', "create user later pass 'secret'"])
    await until(async () => (await intact.sql(statement)).status === 'succ');
  await Promise.all([intact.kill(), damaged.kill()]);
  for (const folder of WALS)
    damaged.fs.damage(newestSegment(damaged, folder), (bytes) => bytes.fill(0, -BLOCK_BYTES));

  await damaged.start();
  for (const vgId of [1, 2]) await waitForLog(damaged, `vgId:${vgId}, the WAL has lost its end`);
  await damaged.kill();
  await Promise.all([damaged.start(), behind.start()]);
  await cluster.advance(20_000);
  await intact.startServing();
  await until(async () => (await intact.sql('show cluster alive')).data?.[0]?.[0] === 1);
  expect(await sql(intact, 'select count(*) from d.t where v = 7')).toEqual([[1]]);
  expect((await sql(intact, 'show users')).map(([name]) => name)).toContain('later');
});

test('a takeover ends the wait for a host that is gone, although a majority is left', async () => {
  const cluster = await startCluster({ dnodes: 3, settings: { numOfMnodes: 3 } });
  const [gone, torn, other] = cluster.dnodes as [LocalDnode, LocalDnode, LocalDnode];
  await sql(gone, 'create database d replica 3 quorum 2 vgroups 1 wal 2 fsync 0');
  await sql(gone, 'create table d.t (ts timestamp, v int)');
  await until(async () => (await sql(gone, 'show cluster alive'))[0]![0] === 1);
  await sql(gone, 'insert into d.t values (now, 7)');
  await Promise.all(cluster.dnodes.map((dnode) => dnode.kill()));
  for (const folder of WALS)
    torn.fs.damage(newestSegment(torn, folder), (bytes) => Buffer.concat([bytes, Buffer.alloc(9)]));
  await Promise.all([torn.start(), other.start()]);
  await cluster.advance(10_000);
  expect((await other.sql('show dnodes')).status).toBe('error');

  await torn.stop();
  scheduleTakeOver(torn.fs, prepareTakeOver(torn.fs, '/data', [], endPoint(gone)));
  await torn.startServing();
  await until(async () => (await torn.sql('select v from d.t')).data?.[0]?.[0] === 7);
});
