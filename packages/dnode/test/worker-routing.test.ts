/** An HTTP worker finds leaders and retries by itself, with the view that its dnode gives it. */
import { startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { startWorker, type LocalWorker } from './local-worker.ts';

const START_MS = 1_600_000_000_000;

async function clusterWith(options: string): Promise<LocalCluster> {
  const cluster = await startCluster({ dnodes: 3, settings: { numOfMnodes: 3 } });
  await sql(cluster.first, `create database d keep 36500 ${options}`);
  await sql(cluster.first, 'create table d.t (ts timestamp, v int)');
  return cluster;
}

/** The dnode that leads the only vgroup, and then the others. */
async function byRole({ dnodes }: LocalCluster): Promise<[LocalDnode, LocalDnode, LocalDnode]> {
  let leader: LocalDnode | undefined;
  await until(async () => {
    for (const dnode of dnodes)
      if ((await dnode.core.dnode.vnodeStats()).some(({ role }) => role === 'master'))
        leader = dnode;
    return leader !== undefined;
  });
  const [second, third] = dnodes.filter((dnode) => dnode !== leader);
  return [leader!, second!, third!];
}

test('it remembers the leader, and finds the next one after a failover', async () => {
  const [leader, follower] = await byRole(await clusterWith('replica 3 quorum 2'));
  const worker = startWorker(follower);
  await worker.run(`insert into d.t values (${START_MS}, 0)`);
  worker.calls.length = 0;
  await worker.run(`insert into d.t values (${START_MS + 1}, 1)`);
  expect(worker.calls.filter((name) => name.includes('vnode'))).toEqual(['relay.vnode.write']);
  await leader.kill();
  await worker.run(`insert into d.t values (${START_MS + 2}, 2)`);
  expect(await worker.run('select * from d.t')).toBe(3);
});

test('its deletes are ordered by the main thread', async () => {
  const cluster = await clusterWith('replica 3 quorum 2');
  const worker = startWorker(cluster.first);
  await worker.run(`insert into d.t values (${START_MS}, 0) (${START_MS + 1}, 1)`);
  await worker.run(`delete from d.t where ts = ${START_MS}`);
  expect(worker.calls).toContain('vnode.write');
  expect(await worker.run('select * from d.t')).toBe(1);
});

test('it names the remedy for a sole copy that is down, and finds it again', async () => {
  const [holder, other] = await byRole(await clusterWith('replica 1'));
  const worker = startWorker(other);
  await worker.run(`insert into d.t values (${START_MS}, 0)`);
  await holder.kill();
  const failure = { detail: expect.stringMatching(/cannot be reached.*drop vgroup/u) };
  await expect(worker.run('select * from d.t')).rejects.toMatchObject(failure);
  await holder.start();
  await until(async () => expect(await worker.run('select * from d.t')).toBe(1));
});

/** Writes a new row and reads it. Returns whether either has passed through the main thread. */
async function isRelayed(worker: LocalWorker, row: number): Promise<boolean> {
  worker.calls.length = 0;
  await worker.run(`insert into d.t values (${START_MS + row}, 0)`);
  expect(await worker.run('select * from d.t')).toBe(row + 1);
  return worker.calls.some((name) => name.startsWith('relay.'));
}

/** A worker that is connected to that of the vgroup's only dnode. */
async function linkedWorkers() {
  const cluster = await clusterWith('replica 1 update 1');
  const [holder, other] = await byRole(cluster);
  const [far, near] = [startWorker(holder), startWorker(other)];
  let rows = 0;
  const isNextRelayed = (): Promise<boolean> => isRelayed(near, rows++);
  await until(async () => !(await isNextRelayed()));
  return { cluster, holder, other, far, isNextRelayed };
}

test("it uses the main thread again when the other dnode's worker stops, and no write fails", async () => {
  const { far, isNextRelayed } = await linkedWorkers();
  const stopping = far.stop();
  await until(isNextRelayed);
  await stopping;
  expect(await isNextRelayed()).toBe(true);
});

test('it connects again after a cut', async () => {
  const { cluster, holder, other, isNextRelayed } = await linkedWorkers();
  const isReachable = (): boolean =>
    other.core.dnode.health().peers.every((one) => one.isReachable);
  cluster.cut(holder, other);
  await until(() => !isReachable());
  cluster.heal(holder, other);
  await until(isReachable);
  await until(async () => !(await isNextRelayed()));
});
