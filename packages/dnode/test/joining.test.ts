/**
 * A cluster without a configured secret. A secret is generated at the first
 * start and reaches only dnodes added by `create dnode`. A host that lost its disk and a cluster
 * from an older release get one without manual key handling. Outsiders in these tests know
 * everything but the secret.
 */
import { MnodeClient } from '@tdnode/client';
import { systemRandom } from '@tdnode/common';
import { greet, requestJoin } from '@tdnode/contracts';
import { Authenticator, RpcClient, deriveClusterKeys } from '@tdnode/rpc';
import { startCluster, waitForLog, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { until, endPoint, sql, expectEqualReplicas } from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';

let cluster: LocalCluster;
beforeEach(async () => {
  cluster = await startCluster({ dnodes: 0 });
});

const SECRET_FILE = '/data/dnode/secret.json';

function secretOf(dnode: LocalDnode): { readonly secret: string; readonly stage: string } {
  return JSON.parse(Buffer.from(dnode.fs.readFile(SECRET_FILE)).toString()) as {
    secret: string;
    stage: string;
  };
}

/** Sends an RPC as an outsider that signs with the given secret. */
async function takeOver(dnode: LocalDnode, secret: string): Promise<unknown> {
  const { rpc } = deriveClusterKeys(secret);
  const me = { endPoint: 'evil:6030', clusterId: '' };
  const open = new RpcClient({
    auth: new Authenticator(() => [], { ...me, clusterId: () => '' }, cluster.clock),
    clock: cluster.clock,
  });
  const { clusterId } = await open.call(endPoint(dnode), greet, me);
  await open.close();
  const auth = new Authenticator(() => [rpc], { ...me, clusterId: () => clusterId }, cluster.clock);
  const client = new RpcClient({ auth, clock: cluster.clock });
  const mnode = new MnodeClient({
    client,
    mnodes: () => [endPoint(dnode)],
    clock: cluster.clock,
    random: systemRandom,
  });
  const session = { user: 'root', db: undefined, timezone: 'UTC', dialect: 2 };
  const answer = await mnode.execute("create user evil pass 'evil'", session).catch((e) => e);
  mnode.close();
  await client.close();
  return answer;
}

test('the first start generates a random secret, and the public secret is refused', async () => {
  const first = await cluster.join();
  expect(secretOf(first).secret).toMatch(/^[\w-]{32}$/u);
  expect(await takeOver(first, 'tdnode')).toMatchObject({ code: 3 });
  expect(await sql(first, 'show users')).toHaveLength(3);

  expect(await takeOver(first, secretOf(first).secret)).toMatchObject({ kind: 'affected' }); // the right secret does work
  await first.stop();
  expect(first.log.text).not.toContain(secretOf(first).secret);
});

test('create dnode delivers the secret to that endpoint, and both logs show the same fingerprint', async () => {
  const first = await cluster.join();
  const second = await cluster.add();
  await second.start();
  await waitForLog(second, `unknown dnode '${endPoint(second)}'`);
  expect((await second.sql('show databases')).code).toBe(828);
  await sql(first, `create dnode '${endPoint(second)}'`);
  await cluster.untilReady(second);
  expect(secretOf(second)).toEqual(secretOf(first));
  const given = /received the cluster secret, encrypted for its key (SHA256:\S+)/u;
  const [, fingerprint] = await waitForLog(first, given);
  const taken = `encrypted for this dnode's key ${fingerprint}`;
  await waitForLog(second, taken);
  const again = await first.sql(`create dnode '${endPoint(second)}'`);
  expect(again.status).toBe('error');
});

test('a host that lost its disk waits until it is created again', async () => {
  const first = await cluster.join({ numOfMnodes: 1 });
  const second = await cluster.join({ numOfMnodes: 1 });
  // A dnode is a member once it has reported with its id. After a restart, its first report has that.
  await second.stop();
  await second.start();
  await cluster.untilReady(second);
  await second.kill();
  second.fs.removeFolder('/data');
  await until(async () => (await cluster.stateOf(second))?.status === 'offline');
  await second.start();
  const message = `run create dnode '${endPoint(second)}' again`;
  await waitForLog(second, message);
  await sql(first, `create dnode '${endPoint(second)}'`);
  await cluster.untilReady(second);
  expect((await cluster.stateOf(second))?.id).toBe(2);
});

test('a join request under the name of a member gets nothing', async () => {
  const first = await cluster.join();
  const second = await cluster.join();
  const auth = new Authenticator(() => [], { clusterId: () => '', endPoint: '' }, cluster.clock);
  const client = new RpcClient({ auth, clock: cluster.clock });
  const claimed = { endPoint: endPoint(second), clusterId: '' };
  const answer = await client.call(endPoint(first), requestJoin, claimed);
  expect(answer.detail).toBe('dnode 2 of that name is online');
  expect(JSON.stringify(answer)).not.toContain(secretOf(first).secret);
  await client.close();
});

test('a cluster that used the public secret replaces it and keeps serving', async () => {
  const dnodes = [await cluster.join(), await cluster.join(), await cluster.join()];
  const [first] = dnodes;
  await sql(first!, 'create database d replica 3');
  await sql(first!, 'create table d.t (ts timestamp, v int)');
  for (const dnode of dnodes) await dnode.stop();
  for (const dnode of dnodes) dnode.fs.unlink(SECRET_FILE); // as in the data folder of an older release
  await Promise.all(dnodes.slice(0, 2).map((dnode) => dnode.startServing()));
  await until(async () => (await first!.sql('insert into d.t values (now, 1)')).status === 'succ');
  await waitForLog(dnodes.slice(0, 2), 'it is replaced when dnode 3');
  await dnodes[2]!.startServing();
  const isOver = (dnode: LocalDnode): boolean =>
    dnode.fs.exists(SECRET_FILE) && secretOf(dnode).stage === 'only';
  await until(async () => dnodes.every(isOver));
  expect(new Set(dnodes.map((dnode) => secretOf(dnode).secret)).size).toBe(1);
  for (const dnode of dnodes) {
    await until(async () => (await dnode.sql('insert into d.t values (now, 2)')).status === 'succ');
    expect(await takeOver(dnode, 'tdnode')).toMatchObject({ code: 3 });
  }
  await expectEqualReplicas(first!, 'd');
});
