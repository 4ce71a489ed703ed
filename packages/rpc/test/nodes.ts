/** Test helpers that create RPC servers on loopback ports, and clients for them. */
import { silentLogger, systemClock, type Clock, type Logger } from '@tdnode/common';
import { BUILD_LEVEL } from '@tdnode/contracts';
import { Authenticator, type NodeIdentity } from '../src/auth/authenticator.ts';
import type { TlsOptions } from '../src/auth/tls.ts';
import { RpcClient } from '../src/client/rpc-client.ts';
import { RpcServer } from '../src/server/rpc-server.ts';

/** Overrides for a test server or client. */
export interface NodeSettings {
  /** An explicit undefined gives a client no key. */
  readonly key?: Uint8Array | undefined;
  readonly clusterId?: string;
  readonly clock?: Clock;
  readonly logger?: Logger;
  readonly tls?: TlsOptions;
  readonly maxSockets?: number;
  readonly electionTimeoutMs?: number;
  /** The cluster's feature level, as a client knows it. */
  readonly level?: number;
  /** Overrides the node's own endpoint, which for a server is `127.0.0.1:port`. */
  readonly endPoint?: string;
}

/** A fixed key, which spares tests the deliberately slow scrypt. */
export const TEST_KEY = new Uint8Array(32).fill(7);

/** Starts a server whose endpoint is the address that it listens on. */
export async function listeningServer(
  register: (server: RpcServer) => void,
  settings: NodeSettings = {},
  at = 0,
): Promise<{
  readonly server: RpcServer;
  readonly endPoint: string;
  /** The server's incarnation (`Authenticator.start`). */
  readonly start: string;
}> {
  const { clock = systemClock, logger = silentLogger, key = TEST_KEY, clusterId = 'c1' } = settings;
  const identity = { clusterId: () => clusterId, endPoint: settings.endPoint ?? '' };
  const auth = new Authenticator(() => [key], identity, clock);
  const server = new RpcServer({
    auth,
    clock,
    logger,
    tls: settings.tls,
    ...(settings.maxSockets === undefined ? {} : { maxSockets: settings.maxSockets }),
  });
  register(server);
  const port = await server.listen({ host: '127.0.0.1', port: at });
  const host = settings.tls === undefined ? '127.0.0.1' : 'localhost';
  const endPoint = `${host}:${port}`;
  if (settings.endPoint === undefined) (identity as { endPoint: string }).endPoint = endPoint;
  return { server, endPoint, start: auth.bootId };
}

/** Creates a client of the same cluster, unless the settings say otherwise. */
export function newClient(settings: NodeSettings = {}): { client: RpcClient; auth: Authenticator } {
  const { clock = systemClock, clusterId = 'c1', level = BUILD_LEVEL } = settings;
  const key = 'key' in settings ? settings.key : TEST_KEY;
  const identity: NodeIdentity = {
    clusterId: () => clusterId,
    endPoint: settings.endPoint ?? 'asker:6030',
  };
  const auth = new Authenticator(() => (key === undefined ? [] : [key]), identity, clock);
  const { tls, electionTimeoutMs } = settings;
  return {
    client: new RpcClient({ auth, clock, tls, level: () => level, electionTimeoutMs }),
    auth,
  };
}
