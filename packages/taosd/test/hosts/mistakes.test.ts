/**
 * Common mistakes when adding a second host. The affected dnode must log one line that names the
 * problem and the remedy, and so must the cluster if it can detect the problem. Runs real processes
 * on loopback or, for host names, on lab hosts.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { systemClock } from '@tdnode/common';
import { ping } from '@tdnode/contracts';
import { Authenticator, RpcClient, deriveClusterKeys } from '@tdnode/rpc';
import { until, endPoint, sql, skipUnless } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { Lab, hasLab } from './lab.ts';
import { waitForLog } from '../logs.ts';

const REST_OFFSET = 11;
const TRANSPORT_OFFSET = 10;

let cluster = new TestCluster();
let lab: Lab | undefined;
beforeEach(() => {
  cluster = new TestCluster();
});
afterEach(async () => {
  await cluster.dispose();
  await lab?.dispose();
  lab = undefined;
});

/** Occupies a port. */
function occupyPort(port: number): Promise<Server> {
  return new Promise((resolve) => {
    const server = createServer().listen(port, () => resolve(server));
  });
}

test('firstEp where nothing listens', async () => {
  const lost = await cluster.add();
  lost.change({ firstEp: `localhost:${lost.port + 1}` });
  lost.launch();
  const message = `localhost:${lost.port + 1} does not answer (ECONNREFUSED): nothing is listening on that port`;
  await waitForLog(lost, message);
  expect((await lost.sql('show databases')).code).toBe(828);
});

test('firstEp corrected after a start that founded a cluster', async () => {
  const dnode = await cluster.join();
  await dnode.stop();
  dnode.change({ firstEp: 'hadoop1:6030' });
  await dnode.start();
  await waitForLog(dnode, 'firstEp hadoop1:6030 is ignored: it is not a dnode of cluster');
});

test('firstEp with the REST port instead of serverPort', async () => {
  const { port } = await cluster.join();
  const lost = await cluster.add({ firstEp: `localhost:${port + REST_OFFSET}` });
  lost.launch();
  const message = `the response from localhost:${port + REST_OFFSET} is not signed with this cluster's secret: it is another program`;
  await waitForLog(lost, message);
});

test('an fqdn spelled differently from the one in create dnode', async () => {
  await cluster.join();
  const lost = await cluster.add({ fqdn: '127.0.0.1' });
  await sql(cluster.first, `create dnode '${endPoint(lost)}'`);
  lost.launch();
  const message = `unknown dnode '127.0.0.1:${lost.port}' in this cluster`;
  await waitForLog(lost, message);
  await waitForLog(cluster.first, message);
  const known = `${endPoint(lost)} resolves to a dnode that calls itself 127.0.0.1:${lost.port}`;
  await waitForLog(cluster.first, known);
});

test('a dnode that was created and not started', async () => {
  await cluster.join();
  const absent = await cluster.add();
  await sql(cluster.first, `create dnode '${endPoint(absent)}'`);
  const message = `${endPoint(absent)} does not report: ${endPoint(absent)} does not answer (ECONNREFUSED)`;
  await waitForLog(cluster.first, message);
  expect((await cluster.stateOf(absent))?.reason).toBe('status not received');
});

test.each([
  { offset: 0, purpose: 'dnodes and shells' },
  { offset: REST_OFFSET, purpose: 'REST' },
])('serverPort + $offset is taken', async ({ offset, purpose }) => {
  const dnode = await cluster.add();
  const squatter = await occupyPort(dnode.port + offset);
  dnode.launch();
  expect(await dnode.ended()).toBe(1);
  const message = `port ${dnode.port + offset} (${purpose}) is in use by another program`;
  expect(dnode.output).toContain(message);
  squatter.close();
  await dnode.start();
});

test('a replication port that is in use is reported, and opened once it is free', async () => {
  const first = await cluster.join();
  const squatter = await occupyPort(first.port + TRANSPORT_OFFSET);
  await cluster.join();
  const port = first.port + TRANSPORT_OFFSET;
  await waitForLog(first, `port ${port} (replication) is in use by another program`);
  squatter.close();
  await waitForLog(first, `replication server listening on port ${port}`);
});

test('a dnode with a skewed clock is refused, and both sides log the skew', async () => {
  const first = await cluster.join({ clusterSecret: 'of-this-test' });
  const late = 10 * 60_000;
  const clock = {
    now: () => systemClock.now() + late,
    monotonic: () => systemClock.monotonic(),
  };
  const identity = { clusterId: () => '', endPoint: 'ahead:6030' };
  const { rpc } = deriveClusterKeys('of-this-test');
  const auth = new Authenticator(() => [rpc], identity, clock);
  const client = new RpcClient({ auth, clock });
  const message = `the clock of ahead:6030 is 600 s ahead of the clock of ${endPoint(first)}: synchronize both with NTP`;
  await expect(client.call(endPoint(first), ping, undefined)).rejects.toMatchObject({
    detail: message,
  });
  await waitForLog(first, message);
  await client.close();
});

test('a hosts file without the other host', async (context) => {
  skipUnless(context, hasLab, 'network namespaces need root and iproute2');
  lab = new Lab('names', 2);
  const [first, second] = lab.hosts;
  const hosts = `/etc/netns/${lab.name}-hadoop1/hosts`;
  const all = readFileSync(hosts, 'utf8');
  writeFileSync(hosts, all.replaceAll(/^.*hadoop2\n/gm, ''));
  first!.launch();
  await until(async () => (await first!.sql('select server_status()')).status === 'succ');
  await first!.sql("create dnode 'hadoop2:6030'");
  const message = 'hadoop2:6030 does not report: the name in hadoop2:6030 cannot be resolved';
  await waitForLog(first!, message);
  second!.launch();
  await waitForLog(first!, 'dnode 2: the name in hadoop2:6040 cannot be resolved');
  writeFileSync(hosts, all);
  await until(async () => (await second!.sql('select server_status()')).status === 'succ');
  await waitForLog(first!, 'connection to dnode 2 is up');
});
