/**
 * An arbitrator that nobody has given a secret. Aim: it takes that of the first cluster that dials it, opens its votes to that one, and names
 * both clusters to another. Method: the calls and the transport of a dnode on real sockets.
 */
import { silentLogger, systemClock, systemRandom, type Logger } from '@tdnode/common';
import { entrust, greet } from '@tdnode/contracts';
import {
  Authenticator,
  ClusterSecret,
  RpcClient,
  deriveClusterKeys,
  letterPurpose,
  sealLetter,
} from '@tdnode/rpc';
import { Transport } from '@tdnode/sync';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { startArbitrator } from './service.ts';

/** A dnode's transport that dials the arbitrator; resolves with `up` or with the first warning of its log. */
async function dial(port: number, clusterId: string, secret: string): Promise<string> {
  const { transport: key } = deriveClusterKeys(secret);
  let transport: Transport | undefined;
  const outcome = await new Promise<string>((resolve) => {
    const logger: Logger = { ...silentLogger, warn: (_module, text) => resolve(text) };
    transport = new Transport({
      self: { dnodeId: 1, endPoint: `${clusterId}:6030` },
      listen: { host: '127.0.0.1', port: 0 },
      keys: () => [key],
      clusterId,
      clock: systemClock,
      random: systemRandom,
      logger,
    });
    transport.onPeer(({ kind }) => resolve(kind));
    void transport
      .start()
      .then(() => transport!.setPeers([{ dnodeId: 0, host: '127.0.0.1', port, neverDials: true }]));
  });
  await transport!.close();
  return outcome;
}

/** Brings a new arbitrator the secret of cluster `a1`, as a dnode does. */
async function bring(port: number): Promise<void> {
  const me = { endPoint: 'h1:6030', clusterId: 'a1' };
  const auth = new Authenticator(() => [], { ...me, clusterId: () => '' }, systemClock);
  const client = new RpcClient({ auth, clock: systemClock });
  const { letterBox, endPoint } = await client.call(`127.0.0.1:${port}`, greet, me);
  const letter = sealLetter('plum-lantern', letterBox, letterPurpose('a1', endPoint));
  await client.call(`127.0.0.1:${port}`, entrust, { ...me, ...letter });
  await client.close();
}

/** An arbitrator on `fs`, whose folder is /votes. */
function startOn(fs: MemoryFileSystem): ReturnType<typeof startArbitrator> {
  return startArbitrator({
    electionTimeoutMs: 1000,
    fs,
    dataDir: '/votes',
    endPoint: 'h3:6042',
    port: 0,
    version: 'v',
    tls: undefined,
    logger: silentLogger,
    secret: new ClusterSecret({ fs, file: '/votes/secret.json', preset: '', isMember: false }),
  });
}

test('the first cluster that dials a new arbitrator brings its secret; another one is refused by name', async () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/votes');
  const arbitrator = await startOn(fs);
  const { port } = arbitrator;
  await bring(port);
  let outcome = '';
  while (outcome !== 'up') outcome = await dial(port, 'a1', 'plum-lantern'); // the port is opened anew
  expect(await dial(port, 'b2', 'another')).toContain(
    'b2:6030 belongs to cluster b2, and this arbitrator to cluster a1',
  );
  await arbitrator.close();
  const again = await startOn(fs);
  expect(await dial(again.port, 'a1', 'plum-lantern')).toBe('up');
  await again.close();
});

test('one that cannot begin to vote says so to its program, which ends', async () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/votes');
  const arbitrator = await startOn(fs);
  fs.open('/votes/vgroup2', 'create').close(); // not what an arbitrator writes
  await Promise.all([
    bring(arbitrator.port),
    expect(arbitrator.lost).rejects.toThrow('could not reopen the port'),
  ]);
});
