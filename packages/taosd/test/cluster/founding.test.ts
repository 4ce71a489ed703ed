/** Ordinary mistakes that must not leave a second cluster behind, or cost data. */
import { readdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { until, endPoint, refusal, sql, isResponding } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import { type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';

const isReady = (dnode: Taosd) => isResponding(`${dnode.rest}/-/ready`);
const clusterIdOf = async (dnode: Taosd) => (await sql(dnode, 'show cluster'))[0]![0];

test('a first dnode without its data waits, until the data is back or it is told to found', async () => {
  const { first, dnodes } = await clusterOf(2, { numOfMnodes: 1 });
  const clusterId = await clusterIdOf(first);
  await Promise.all(dnodes.map((dnode) => dnode.stop('SIGKILL')));
  renameSync(first.dataDir, first.secondDataDir);
  first.launch();
  await until(() => isResponding(`${first.rest}/-/healthy`));
  expect(await isReady(first)).toBe(false);
  expect(await refusal(first, 'create database d')).toContain(
    `belonged to cluster ${String(clusterId)}`,
  );

  await first.stop();
  first.flags = ['--new-cluster'];
  await first.start();
  expect(await clusterIdOf(first)).not.toBe(clusterId);

  await first.stop();
  rmSync(first.dataDir, { recursive: true });
  renameSync(first.secondDataDir, first.dataDir);
  await first.start();
  expect(await clusterIdOf(first)).toBe(clusterId);
  await waitForLog(first, '--new-cluster is ignored');
});

test('a single server starts afresh in an emptied folder, but not with half of it', async () => {
  const { first } = await clusterOf(1);
  await first.stop('SIGKILL');
  const mnode = path.join(first.dataDir, 'mnode');
  rmSync(path.join(mnode, 'wal'), { recursive: true });
  await expect(first.start()).rejects.toThrow(/ended with 1.*mnode/su);
  for (const name of readdirSync(mnode)) rmSync(path.join(mnode, name), { recursive: true });
  await expect(first.start()).rejects.toThrow('is missing, and with it all metadata');
  rmSync(first.dataDir, { recursive: true });
  await first.start();
  await waitForLog(first, 'starts afresh');
});

test('an unused server waits for its new firstEp, even if that is down', async () => {
  const { first } = await clusterOf(1);
  await first.stop();
  first.change({ firstEp: `localhost:${first.port + 1}` });
  first.launch();
  await waitForLog(first, /has no user data.*has not joined a cluster/su);
  expect(await isReady(first)).toBe(false);
});

test('after create dnode on both sides, the host with data serves on and the unused one joins', async () => {
  const cluster = await clusterOf(1);
  const full = cluster.first;
  await sql(full, 'create database ledger');
  const unused = (await clusterOf(1, { monitor: 1 })).first;
  await until(async () => (await unused.sql('describe log.dn_activity1')).status === 'succ');
  await sql(unused, `create dnode '${endPoint(full)}'`);
  await sql(full, `create dnode '${endPoint(unused)}'`);
  await waitForLog(full, 'with database ledger, and stays there');
  expect(await isReady(full)).toBe(true);
  await until(async () => !(await isReady(unused)));
  expect(await refusal(unused, 'create database d')).toContain(`set firstEp to ${endPoint(full)}`);

  await full.stop();
  full.change({ firstEp: endPoint(unused) });
  await full.start();
  await waitForLog(full, 'has its own cluster with database ledger');
  expect(await isReady(full)).toBe(false);
  await sql(full, 'create table ledger.t (ts timestamp, v int)');

  await unused.stop();
  unused.change({ firstEp: endPoint(full) });
  await unused.start();
  await cluster.untilReady(unused);
  await sql(unused, 'insert into ledger.t values (now, 1)');
  expect(await sql(full, 'select v from ledger.t')).toEqual([[1]]);
  await until(() => isReady(full));
});
