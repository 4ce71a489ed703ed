/** What an operator sees of a cluster while a disk hangs, and while it has no mnode leader. */
import { until, endPoint, refusal, sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster, clusterOf } from '../cluster-harness.ts';
import { logIn, useBrowser } from '../console/console-harness.ts';
import { faultyTaosd, setDisk } from '../faulty-disk/faulty-disk.ts';
import type { Taosd } from '../harness.ts';

let cluster: TestCluster;
const open = useBrowser(() => cluster.first);

/** Admits the default password in `scrape`. */
const SCRAPER = { defaultPasswordFrom: '127.0.0.1,::1' };

/** A scrape that needs a password, like one from another host. */
async function scrape({ rest }: Taosd): Promise<string> {
  const headers = { via: 'proxy', authorization: `Basic ${btoa('root:taosdata')}` };
  return (await fetch(`${rest}/metrics`, { headers })).text();
}

async function createTable(): Promise<void> {
  await sql(cluster.first, 'create database d replica 3 quorum 2');
  await sql(cluster.first, 'create table d.t (ts timestamp, v int)');
  await untilAlive();
}

function untilAlive(): Promise<void> {
  return until(async () => expect(await sql(cluster.first, 'show cluster alive')).toEqual([[1]]));
}

test('a hung disk shows in SQL, the metrics and the console', async (context) => {
  cluster = new TestCluster(
    { ...SCRAPER, numOfMnodes: 1, electionTimeout: 3000 },
    faultyTaosd(context),
  );
  onTestFinished(() => cluster.dispose());
  const first = await cluster.join();
  await cluster.join();
  await cluster.join();
  await createTable();
  const page = await open();
  await logIn(page);
  const replicas = await sql(first, 'show cluster vnodes');
  const [vgId, id] = replicas.find(([, dnode, , role]) => dnode !== 1 && role === 'slave')!;
  const sick = cluster.dnodes[Number(id) - 1]!;
  const vgroup = `{vgroup="${Number(vgId)}",db="d"}`;

  setDisk(sick.dataDir, 'all hangs');
  onTestFinished(() => setDisk(sick.dataDir, 'sound'));
  for (let i = 0; i < 5; i++) await sql(first, `insert into d.t values (now + ${i}s, 1)`);
  await until(async () => {
    const metrics = await sick.metrics();
    expect(metrics[`tdnode_disk_state{folder="${sick.dataDir}",state="stalled"}`]).toBe(1);
    expect(metrics[`tdnode_vnode_lag_versions${vgroup}`]).toBeGreaterThanOrEqual(5);
    expect(await cluster.stateOf(sick)).toMatchObject({
      status: 'degraded',
      reason: 'disk stalled',
    });
    expect(await scrape(first)).toContain(`tdnode_vgroup_missing_replicas${vgroup} 1`);
  });
  await page.getByRole('heading', { name: '1 dnode is degraded' }).waitFor();
  await page
    .getByRole('region', { name: endPoint(sick) })
    .getByText('has stalled')
    .waitFor();

  setDisk(sick.dataDir, 'sound');
  await untilAlive();
});

test('without an mnode leader, a dnode names its lost peers and marks the old state', async () => {
  cluster = await clusterOf(3, { ...SCRAPER, numOfMnodes: 3, httpWorkers: 2 });
  const [first, ...lost] = cluster.dnodes as [Taosd, ...Taosd[]];
  await until(async () => expect(await sql(first, 'show mnodes')).toHaveLength(3));
  await createTable();
  const page = await open();
  await logIn(page);
  await page.getByRole('heading', { name: '3 vnodes on 3 dnodes' }).waitFor();

  await Promise.all(lost.map((dnode) => dnode.stop('SIGKILL')));
  await page.getByRole('heading', { name: 'Out of date: the state at' }).waitFor();
  expect(await page.getByText('mnode, master').count()).toBe(0);
  const error = await refusal(first, 'show dnodes');
  const metrics = await scrape(first);
  expect(metrics).toContain('tdnode_dnode_online 0');
  await page.reload();
  for (const name of lost.map(endPoint)) {
    expect(error).toContain(name);
    expect(metrics).toContain(`end_point="${name}"} 0`);
    await page.getByText(`${name} cannot be reached.`).waitFor();
  }

  await lost[0]!.start();
  await page.getByRole('heading', { name: '1 dnode is offline' }).waitFor();
});
