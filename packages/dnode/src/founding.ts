/**
 * Decides whether a host with an empty dataDir may found (create) a cluster. The first host of a
 * cluster names itself as firstEp. If its disk is lost, nothing local shows that the cluster
 * exists, and the host would found a second cluster at the address that clients use. So the host
 * first asks secondEp, and then listens for members that are looking for it.
 *
 * Neither check proves that there is no cluster, since all other hosts may be down. But the first
 * host must be able to start alone, so it founds a cluster whenever both checks find none.
 */
import { lookup } from 'node:dns/promises';
import { TaosError, errorMessageOf, type Config, type Logger } from '@tdnode/common';
import type { JoinCaller } from '@tdnode/contracts';
import type { RpcClient } from '@tdnode/rpc';
import { greetPeer } from './greet-peer.ts';

/**
 * How long to listen for members; longer than the 5 s interval at which the mnode leader probes an
 * offline dnode.
 */
const LISTEN_MS = 6000;

/** Dependencies of `clusterExists`. */
export interface FoundingOptions {
  readonly config: Pick<Config, 'secondEp' | 'fqdn'>;
  /** This dnode's `fqdn:port`. */
  readonly endPoint: string;
  readonly client: Pick<RpcClient, 'call'>;
  /** Resolves with a cluster member that contacts this dnode within `waitMs`, or with undefined. */
  readonly waitForCaller: (waitMs: number) => Promise<JoinCaller | undefined>;
  readonly logger: Logger;
}

/**
 * Whether this host must join an existing cluster instead of founding one: secondEp belongs to a
 * cluster, or a member of some cluster contacts this host within `LISTEN_MS`.
 */
export async function clusterExists(founding: FoundingOptions): Promise<boolean> {
  const { config, endPoint, waitForCaller, logger } = founding;
  if (await isSecondEpMember(founding)) return true;
  if (await isLoopback(config.fqdn)) return false; // no other host can use this name
  const caller = await waitForCaller(LISTEN_MS);
  if (caller === undefined) return isSecondEpMember(founding); // secondEp may have started meanwhile
  const [from, clusterId] = [caller.endPoint, caller.clusterId].map((word) =>
    word.replaceAll(/[^\w.:-]/g, '?'),
  );
  logger.warn(
    'DND',
    `${from} of cluster ${clusterId} expects a dnode at ${endPoint}: this dnode will not create a new cluster on that address; to join, set secondEp to ${from} and restart taosd`,
  );
  return true;
}

/** Whether secondEp belongs to a cluster. */
async function isSecondEpMember({
  config,
  endPoint,
  client,
  logger,
}: FoundingOptions): Promise<boolean> {
  const { secondEp } = config;
  if (secondEp.toLowerCase() === endPoint.toLowerCase()) return false;
  try {
    const { clusterId } = await greetPeer(client, secondEp, endPoint);
    if (clusterId === '') return false;
    logger.warn(
      'DND',
      `${secondEp} belongs to cluster ${clusterId}: joining it instead of creating a new cluster`,
    );
    return true;
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    logger.info('DND', `secondEp knows of no cluster: ${errorMessageOf(error)}`);
    return false;
  }
}

/** Whether the name resolves to a loopback address. */
async function isLoopback(fqdn: string): Promise<boolean> {
  const addresses = await lookup(fqdn, { all: true });
  return addresses.some(({ address }) => address === '::1' || address.startsWith('127.'));
}
