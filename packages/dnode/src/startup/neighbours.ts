import { connect } from 'node:net';
import {
  ErrorCode,
  TaosError,
  errorMessageOf,
  listenAddress,
  type Clock,
  type Config,
  type Logger,
} from '@tdnode/common';
import { greet, type GreetResponse, type JoinCaller } from '@tdnode/contracts';
import { Authenticator, RpcClient, RpcServer, type TlsOptions, type Route } from '@tdnode/rpc';
import { endPointOf } from '../state/own-end-point.ts';

/** Attempts to reach a host that accepts the request but responds too slowly. */
const MAX_ATTEMPTS = 10;

/** How long a connection to this dnode's own name may take. Behind NAT it may never complete. */
const CONNECT_MS = 1_000;

/** Dependencies of `Neighbours`. */
export interface NeighbourOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
  readonly route?: Route | undefined;
}

/**
 * What a dnode can learn of others before it listens and has a secret. Nothing here is
 * authenticated. Its own requests name no cluster, so they keep no peer from founding one.
 */
export class Neighbours {
  readonly #options: NeighbourOptions;
  readonly #caller: JoinCaller;
  readonly #auth: Authenticator;

  constructor(options: NeighbourOptions) {
    const endPoint = endPointOf(options.config);
    this.#options = options;
    this.#caller = { endPoint, clusterId: '' };
    this.#auth = new Authenticator(() => [], { clusterId: () => '', endPoint }, options.clock);
  }

  /** Returns the identity of the dnode at an endpoint, or undefined if none answers. */
  async identify(peer: string, attempts = MAX_ATTEMPTS): Promise<GreetResponse | undefined> {
    const { config, clock, tls, route, logger } = this.#options;
    const electionTimeoutMs = config.electionTimeout;
    const client = new RpcClient({ auth: this.#auth, clock, tls, route, electionTimeoutMs });
    try {
      return await withRetries(attempts, () => client.call(peer, greet, this.#caller));
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      logger.info('DND', `no dnode was found at ${peer}: ${errorMessageOf(error)}`);
      return undefined;
    } finally {
      await client.close();
    }
  }

  /** Whether another dnode answers at this one's endpoint. */
  async hasNamesake(): Promise<boolean> {
    const { fqdn, serverPort } = this.#options.config;
    // Usually nothing listens there, and a single server then need not load the HTTP client.
    if (!(await acceptsConnections(fqdn, serverPort))) return false;
    return (await this.identify(this.#caller.endPoint, 1)) !== undefined;
  }

  /** Listens on serverPort until a member of some cluster calls, or for `waitMs`. */
  async waitForCaller(waitMs: number): Promise<JoinCaller | undefined> {
    const { config, clock, logger, tls } = this.#options;
    const server = new RpcServer({ auth: this.#auth, clock, logger, tls });
    const caller = new Promise<JoinCaller>((resolve) => {
      server.handleUnsigned(greet, async (peer) => {
        if (peer.clusterId !== '') resolve(peer);
        return { ...this.#caller, dnodeId: 0, version: config.version, letterBox: '' };
      });
    });
    await server.listen(listenAddress(config.listenHost, config.serverPort));
    const over = new AbortController();
    try {
      const late = clock.sleep(waitMs, over.signal).then(() => undefined);
      return await Promise.race([caller, late]);
    } finally {
      over.abort();
      await server.close();
    }
  }
}

/** Repeats a call that times out, because a slow host may well be a running dnode. */
export async function withRetries<T>(attempts: number, call: () => Promise<T>): Promise<T> {
  for (let left = attempts - 1; ; left--) {
    try {
      return await call();
    } catch (error) {
      const isBusy = error instanceof TaosError && error.code === ErrorCode.RPC_TOO_SLOW;
      if (!isBusy || left === 0) throw error;
    }
  }
}

function acceptsConnections(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port, timeout: CONNECT_MS });
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.once('timeout', () => resolve(false));
    socket.once('error', () => resolve(false));
  }).finally(() => socket.destroy());
}
