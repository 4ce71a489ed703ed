/**
 * Tests an arbitrator that starts without a secret, using a dnode's calls and transport over real
 * sockets. It must accept the secret of the first cluster that connects, vote for that cluster, and
 * refuse any other.
 */
import { silentLogger, systemClock, systemRandom, type Logger } from '@tdnode/common';
import { entrust, greet } from '@tdnode/contracts';
import {
  Authenticator,
  ClusterSecret,
  RpcClient,
  deriveClusterKeys,
  secretContext,
  sealSecret,
} from '@tdnode/rpc';
import { Transport } from '@tdnode/sync';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { startArbitrator } from './service.ts';

/**
 * Dials the arbitrator with a dnode's transport. Resolves with `up` or with the first logged
 * warning.
 */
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

/** Sends a new arbitrator the secret of cluster `a1`, as a dnode does. */
async function sendSecret(port: number): Promise<void> {
  const me = { endPoint: 'h1:6030', clusterId: 'a1' };
  const auth = new Authenticator(() => [], { ...me, clusterId: () => '' }, systemClock);
  const client = new RpcClient({ auth, clock: systemClock });
  const { letterBox, endPoint } = await client.call(`127.0.0.1:${port}`, greet, me);
  const letter = sealSecret('plum-lantern', letterBox, secretContext('a1', endPoint));
  await client.call(`127.0.0.1:${port}`, entrust, { ...me, ...letter });
  await client.close();
}

/** Starts an arbitrator on `fs`, with the data folder /votes. */
function startOn(fs: MemoryFileSystem): ReturnType<typeof startArbitrator> {
  return startArbitrator({
    electionTimeoutMs: 1000,
    fs,
    dataDir: '/votes',
    endPoint: 'h3:6042',
    listenHost: '127.0.0.1',
    port: 0,
    version: 'v',
    tls: undefined,
    logger: silentLogger,
    secret: new ClusterSecret({ fs, file: '/votes/secret.json', preset: '', isMember: false }),
  });
}

test('accepts the secret of the first cluster that connects, and refuses another by name', async () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/votes');
  const arbitrator = await startOn(fs);
  const { port } = arbitrator;
  await sendSecret(port);
  let outcome = '';
  while (outcome !== 'up') outcome = await dial(port, 'a1', 'plum-lantern'); // the port is reopened
  expect(await dial(port, 'b2', 'another')).toContain(
    'b2:6030 belongs to cluster b2, and this arbitrator to cluster a1',
  );
  await arbitrator.close();
  const again = await startOn(fs);
  expect(await dial(again.port, 'a1', 'plum-lantern')).toBe('up');
  await again.close();
});

test('rejects `lost` if it cannot start voting after the secret arrives', async () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/votes');
  const arbitrator = await startOn(fs);
  fs.open('/votes/vgroup2', 'create').close(); // a corrupt state file
  await Promise.all([
    sendSecret(arbitrator.port),
    expect(arbitrator.lost).rejects.toThrow('could not reopen the port'),
  ]);
});
