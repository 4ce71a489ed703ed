import {
  ErrorCode,
  TaosError,
  errorMessageOf,
  type Clock,
  type Config,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import type { DnodeAddress } from '@tdnode/contracts';
import { Authenticator, RpcClient, type TlsOptions } from '@tdnode/rpc';
import { greetPeer } from './greet-peer.ts';
import { IdentityFiles } from './identity.ts';
import { endPointOf, seedNodesOf } from './own-end-point.ts';

/** Dependencies of `refuseCopiedFolder`. */
export interface CopyCheckOptions {
  readonly config: Config;
  /** Whether `fqdn` is known to resolve to this host. */
  readonly isFqdnLocal: boolean;
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
}

/**
 * Throws if the dnode whose identity is in dataDir already runs elsewhere. Must be called before
 * this process listens, so that any answer comes from another one. A copy whose original does not
 * answer cannot be told from a dnode that has moved, and may start.
 */
export async function refuseCopiedFolder(options: CopyCheckOptions): Promise<void> {
  const { config, fs, clock, logger, tls } = options;
  const files = new IdentityFiles(fs, config.dataDir);
  const identity = files.readIdentity();
  if (identity === undefined) return;
  const { dnodeId, clusterId } = identity;
  const endPoint = endPointOf(config);
  const peers = placesOfOriginal(options, dnodeId, files.readDnodes());
  if (peers.length === 0) return;
  const auth = new Authenticator(() => [], { clusterId: () => '', endPoint }, clock);
  const client = new RpcClient({ auth, clock, tls });
  const isOriginal = async (peer: string): Promise<boolean> => {
    try {
      const answer = await greetPeer(client, peer, endPoint);
      return answer.clusterId === clusterId && answer.dnodeId === dnodeId;
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      logger.info('DND', `dnode ${dnodeId} was not found at ${peer}: ${errorMessageOf(error)}`);
      return false;
    }
  };
  const found = await Promise.all(peers.map(isOriginal)).finally(() => client.close());
  const original = peers.find((_, i) => found[i]);
  if (original === undefined) return;
  throw new TaosError(ErrorCode.MND_DNODE_ALREADY_EXIST, undefined, {
    detail: `dataDir ${config.dataDir} is a copy of dnode ${dnodeId} of cluster ${clusterId}, which is running at ${original}: to add this host as a new dnode, empty dataDir and run create dnode; to move the dnode here, stop it and copy its folder again`,
  });
}

/**
 * Returns the endpoints at which another process may run as this dnode: its stored endpoint, the
 * seed nodes that are not known as other dnodes, and its own endpoint if that may lead to another
 * host. An ordinary restart has none, so it waits for no other host.
 */
export function placesOfOriginal(
  { config, isFqdnLocal }: Pick<CopyCheckOptions, 'config' | 'isFqdnLocal'>,
  self: number,
  stored: readonly DnodeAddress[],
): readonly string[] {
  const own = endPointOf(config).toLowerCase();
  const places = new Set([own, ...seedNodesOf(config).map((seed) => seed.toLowerCase())]);
  for (const { dnodeId, endPoint } of stored) {
    if (dnodeId === self) places.add(endPoint.toLowerCase());
    else places.delete(endPoint.toLowerCase());
  }
  if (isFqdnLocal) places.delete(own);
  return [...places];
}
