/** The search for the mnode leader, over real RPC on loopback. */
import { ErrorCode, silentLogger, systemClock, systemRandom } from '@tdnode/common';
import { ping } from '@tdnode/contracts';
import { Authenticator, RpcClient, RpcServer, deriveClusterKeys } from '@tdnode/rpc';
import { expect, onTestFinished, test } from 'vitest';
import { LeaderFinder } from './leader-finder.ts';

const clock = systemClock;
const greeting = { endPoint: 'h:1', clusterId: '', dnodeId: 1, version: '', letterBox: '' };

function authWith(secrets: readonly string[]): Authenticator {
  const keys = secrets.map((secret) => deriveClusterKeys(secret).rpc);
  return new Authenticator(() => keys, { clusterId: () => '', endPoint: 'h:1' }, clock);
}

async function serveWith(secrets: readonly string[]): Promise<string> {
  const server = new RpcServer({ auth: authWith(secrets), clock, logger: silentLogger });
  server.handle(ping, () => greeting);
  onTestFinished(() => server.close());
  return `127.0.0.1:${await server.listen({ port: 0, host: '127.0.0.1' })}`;
}

test('a dnode that has lost the secret is skipped, and causes no authentication failure', async () => {
  const client = new RpcClient({ auth: authWith(['secret']), clock });
  onTestFinished(() => client.close());
  const options = { client, clock, random: systemRandom, searchMs: 0 };
  const search = (...mnodes: string[]) =>
    new LeaderFinder({ ...options, mnodes: () => mnodes }).call(ping, undefined);
  const empty = await serveWith([]);
  expect(await search(empty, await serveWith(['secret']))).toMatchObject(greeting);
  await expect(search(empty)).rejects.toMatchObject({ code: ErrorCode.RPC_NOT_READY });
});
