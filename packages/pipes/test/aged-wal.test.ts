/**
 * All readers of retained WAL continue after a restart, on a vnode whose WAL was trimmed before they
 * came. Pipes and continuous queries would hide a loss by starting over, so their logs are checked.
 */
import { startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { HttpStream } from '../../http/test/http-stream.ts';
import { TmqClient } from '../../websocket/test/tmq-client.ts';
import { withBackups } from './pair.ts';
import { has, pipeToken, run, targets, untilPipe } from './pipe-harness.ts';

const WAL = '/data/vnode/vnode2/wal';
const GROUP = { group: 'readers', topics: ['every'] };
const T = Date.now() - 2 * 86_400_000;

const insertOf = (v: number): string => `insert into t${v % 2} values (${T + v}, ${v})`;

/** Leaves the rows 1 and 2 in files only. */
async function createAged({ first, dnodes }: LocalCluster): Promise<void> {
  await sql(first, 'create database d replica 1 vgroups 1');
  await run(first, 'd', 'create table m (ts timestamp, v int) tags (g int)');
  await run(first, 'd', 'create table t0 using m tags (0) t1 using m tags (1)');
  const { fs } = dnodes.find((dnode) => dnode.fs.exists(WAL))!;
  for (const v of [1, 2]) {
    const [oldest] = fs.list(WAL);
    await run(first, 'd', insertOf(v), 'flush database d');
    await until(() => fs.list(WAL)[0] !== oldest);
  }
}

/** Returns a resume token. All readers stand after row 2. */
async function addReaders({ first: dnode, dnodes }: LocalCluster): Promise<string> {
  const target = targets(`self ${dnode.rest} token=${await pipeToken(dnode)}`);
  for (const one of dnodes) {
    one.change(target);
    one.reload();
  }
  await run(
    dnode,
    'd',
    'create database centre',
    'create topic every as select v from m',
    'create table centre.sums as select sum(v) as total from d.m interval(1h)',
    'create tsma hourly on m function(sum(v)) interval(1h)',
    'alter cluster backupWal 1',
    'backup database d',
    'create pipe up from stable d.m to self.centre',
  );
  await has(dnode, 'select count(*) from centre.m', [[2]]);
  await has(dnode, 'select sum(total) from centre.sums', [[3]]);
  await untilPipe(dnode, 'up', { status: 'running' });
  await sql(dnode, 'pause pipe up');
  const consumer = await TmqClient.subscribe(dnode, GROUP);
  await consumer.unsubscribe();
  consumer.close();
  const stream = await HttpStream.open(dnode.rest, { topic: 'every' });
  stream.close();
  return stream.token;
}

async function expectUnread(dnode: LocalDnode, token: string, values: number[]): Promise<void> {
  for (const start of [{ resume: token }, { from: 'earliest' }]) {
    const stream = await HttpStream.open(dnode.rest, { topic: 'every', ...start });
    expect((await stream.rows(values.length)).flat().toSorted((a, b) => a - b)).toEqual(values);
    stream.close();
  }
}

async function restart({ dnodes, first }: LocalCluster, end: 'stop' | 'kill'): Promise<void> {
  await Promise.all(dnodes.map((dnode) => dnode[end]()));
  await Promise.all(dnodes.map((dnode) => dnode.startServing()));
  await has(first, 'select min(v) from d.m', [[1]]);
}

async function setReplicas(dnode: LocalDnode, replica: number): Promise<void> {
  await sql(dnode, `alter database d replica ${replica}`);
  await until(async () => {
    const vgroups = String(await sql(dnode, 'show d.vgroups'));
    expect(vgroups).not.toMatch(/syncing|unsynced|updating/u);
    expect(vgroups.match(/master|slave/gu) ?? []).toHaveLength(replica);
  });
}

test.each([
  { end: 'stop', change: 'nothing' },
  { end: 'kill', change: 'a split' },
  { end: 'stop', change: 'three replicas' },
] as const)('a $end, $change, and another $end', async ({ end, change }) => {
  const settings = { ...withBackups(), numOfMnodes: 1, backupWalInterval: 1 };
  const cluster = await startCluster({
    dnodes: change === 'three replicas' ? 3 : 1,
    settings: { ...settings, maxFirstStreamCompDelay: 1000, maxStreamCompDelay: 100 },
  });
  const { first } = cluster;
  await createAged(cluster);
  const token = await addReaders(cluster);
  await run(first, 'd', insertOf(3), insertOf(4), 'flush database d');
  await restart(cluster, end);
  await expectUnread(first, token, [3, 4]);

  if (change === 'a split') await sql(first, 'alter database d vgroups 2');
  if (change === 'three replicas') {
    await setReplicas(first, 3);
    // Each replica serves the rows, also those that began with a snapshot.
    for (const id of [1, 2, 3]) {
      await sql(first, `alter dnode ${id} lead 2`);
      await until(async () => String(await sql(first, 'show d.vgroups')).includes(`${id},master`));
      await expectUnread(first, token, [3, 4]);
    }
    await setReplicas(first, 1);
  }
  await run(first, 'd', insertOf(5), insertOf(6), 'flush database d');
  await restart(cluster, end);
  await expectUnread(first, token, [3, 4, 5, 6]);

  const consumer = await TmqClient.subscribe(first, GROUP);
  const polled: number[] = [];
  await until(
    async () => polled.push(...(await consumer.poll()).flatMap((row) => row.values)) >= 4,
  );
  consumer.close();
  expect(polled.toSorted((a, b) => a - b)).toEqual([3, 4, 5, 6]);
  await sql(first, 'resume pipe up');
  await has(first, 'select sum(v) from centre.m', [[21]]);
  await has(first, 'select sum(total) from centre.sums', [[21]]);
  await has(first, 'select sum(s) from (select sum(v) as s from d.m interval(1h))', [[21]]);
  for (const { log } of cluster.dnodes) expect(log.text).not.toMatch(/feed lacks|fell behind/u);
  await sql(first, "restore database d as restored until 'latest'");
  expect(await sql(first, 'select sum(v) from restored.m')).toEqual([[21]]);
});
