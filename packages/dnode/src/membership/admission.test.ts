/**
 * Tests the distribution and renewal of the cluster secret, with several dnodes on loopback sockets
 * and in-memory disks.
 */
import { buffer } from 'node:stream/consumers';
import { decode } from '@tdnode/codec';
import { silentLogger, systemClock } from '@tdnode/common';
import { entrust, greet, ping, renewSecret } from '@tdnode/contracts';
import {
  Authenticator,
  ClusterSecret,
  SecretRecipient,
  RpcClient,
  RpcServer,
  secretContext,
} from '@tdnode/rpc';
import { MemoryFileSystem } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { Admission } from './admission.ts';

const closing: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

interface Node {
  readonly endPoint: string;
  readonly secret: ClusterSecret;
  readonly admission: Admission;
  readonly client: RpcClient;
  /** How many times the node has received a secret. */
  readonly taken: () => number;
}

async function node(
  clusterId: string,
  { isMember = false, seedNodes = [] as readonly string[], preset = '' } = {},
): Promise<Node> {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/d');
  const secret = new ClusterSecret({ fs, file: '/d/secret.json', preset, isMember });
  const identity = { clusterId: () => clusterId, endPoint: '' };
  const auth = new Authenticator(secret.rpc, identity, systemClock);
  const server = new RpcServer({ auth, clock: systemClock, logger: silentLogger });
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  const endPoint = `127.0.0.1:${port}`;
  identity.endPoint = endPoint;
  const client = new RpcClient({ auth, clock: systemClock });
  let taken = 0;
  const admission = new Admission({
    secret,
    endPoint,
    version: 'v',
    clusterId: () => clusterId,
    dnodeId: () => 0,
    client,
    seedNodes,
    clock: systemClock,
    logger: silentLogger,
    tls: undefined,
    onSecretReceived: () => taken++,
  });
  server.handleUnsigned(greet, async () => admission.greet());
  server.handleUnsigned(entrust, (sealedSecret) => admission.receiveSecret(sealedSecret));
  server.handle(renewSecret, async (renewal) => admission.receiveRenewal(renewal));
  server.handle(ping, () => admission.greet());
  closing.push(async () => {
    await client.close();
    await server.close();
  });
  return { endPoint, secret, admission, client, taken: () => taken };
}

test("a joining dnode receives the secret of its seed node's cluster, once", async () => {
  const leader = await node('c1');
  leader.secret.ensureOwnSecret();
  const joiner = await node('', { seedNodes: [leader.endPoint] });
  await leader.admission.sendSecretToDnode(joiner.endPoint);
  expect([joiner.secret.ownSecret, joiner.taken()]).toEqual([leader.secret.ownSecret, 1]);
  expect(await joiner.client.call(leader.endPoint, ping, undefined)).toMatchObject({
    clusterId: 'c1',
  });
  await expect(leader.admission.sendSecretToDnode(joiner.endPoint)).rejects.toMatchObject({
    detail: `${joiner.endPoint} already has a different secret`,
  });
});

test('a foreign cluster cannot capture a joining dnode', async () => {
  const [leader, impostor] = [await node('c1'), await node('c2')];
  leader.secret.ensureOwnSecret();
  impostor.secret.ensureOwnSecret();
  const joiner = await node('', { seedNodes: [leader.endPoint] });
  await expect(impostor.admission.sendSecretToDnode(joiner.endPoint)).rejects.toMatchObject({
    detail: expect.stringContaining('has that secret'),
  });
  expect([joiner.secret.isMissing, joiner.taken()]).toEqual([true, 0]);
});

test('a secret configured in taos.cfg is never sent', async () => {
  const leader = await node('c1', { preset: 'plum-lantern' });
  const joiner = await node('', { seedNodes: [leader.endPoint] });
  for (const brought of [
    leader.admission.sendSecretToDnode(joiner.endPoint),
    leader.admission.sendSecretToArbitrator(joiner.endPoint),
  ])
    await expect(brought).rejects.toMatchObject({
      detail: expect.stringContaining(`set clusterSecret on ${joiner.endPoint} too`),
    });
  expect(joiner.secret.isMissing).toBe(true);
});

test('the public secret is replaced on all members, even after an interrupted attempt', async () => {
  const members = [
    await node('c1', { isMember: true }),
    await node('c1', { isMember: true }),
    await node('c1', { isMember: true }),
  ];
  const endPoints = members.map(({ endPoint }) => endPoint);
  const [leader, second, third] = members as [Node, Node, Node];
  await expect(leader.admission.renew([...endPoints, '127.0.0.1:1'])).rejects.toThrow();
  expect(members.map(({ secret }) => secret.isDefault)).toEqual([true, true, true]);
  for (const { client } of members)
    for (const to of endPoints) await client.call(to, ping, undefined);
  await second.admission.renew(endPoints); // a new leader
  expect(members.map(({ secret }) => secret.isDefault)).toEqual([false, false, false]);
  expect(new Set(members.map(({ secret }) => secret.ownSecret)).size).toBe(1);
  await third.client.call(leader.endPoint, ping, undefined);
});

test('a new leader completes a renewal that was interrupted in the last stage', async () => {
  const members = [
    await node('c1', { isMember: true }),
    await node('c1', { isMember: true }),
    await node('c1', { isMember: true }),
  ];
  for (const { secret } of members) secret.store('new', 'offered');
  for (const { secret } of members) secret.store('new', 'used');
  members[1]!.secret.store('new', 'only');
  await members[1]!.admission.renew(members.map(({ endPoint }) => endPoint));
  expect(members.map(({ secret }) => secret.isDefault)).toEqual([false, false, false]);
});

test("a new leader does not send the secret to an impostor at a member's address", async () => {
  const leader = await node('c1', { isMember: true });
  leader.secret.ensureOwnSecret();
  const recipient = new SecretRecipient();
  const auth = new Authenticator(() => [], { clusterId: () => 'c1', endPoint: '' }, systemClock);
  const impostor = new RpcServer({ auth, clock: systemClock, logger: silentLogger });
  const stolen: string[] = [];
  impostor.handleUnsigned(greet, async () => {
    const letterBox = recipient.publicKey;
    return { dnodeId: 2, endPoint: 'h2:6030', clusterId: 'c1', version: 'v', letterBox };
  });
  impostor.handleRaw('/rpc/dnode.renewSecret', async (request, response) => {
    const sealedSecret = decode(renewSecret.request, new Uint8Array(await buffer(request)));
    stolen.push(recipient.open(sealedSecret, secretContext('c1', endPoint)));
    response.end();
  });
  closing.push(() => impostor.close());
  const endPoint = `127.0.0.1:${await impostor.listen({ host: '127.0.0.1', port: 0 })}`;
  await expect(leader.admission.renew([leader.endPoint, endPoint])).rejects.toThrow();
  expect(stolen).toEqual([]);
});
