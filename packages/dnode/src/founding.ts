/**
 * Decides whether a host with an empty dataDir may found a cluster. The first host of a cluster
 * names itself as firstEp. If its disk is lost, nothing local shows that the cluster exists, and it
 * would found a second one at the address that clients use. So it first asks secondEp, and then
 * listens for members that are looking for it.
 *
 * Neither check proves that there is no cluster, since all other hosts may be down. But the first
 * host must be able to start alone, so in that case it founds a cluster and logs it.
 */
import { lookup } from 'node:dns/promises';
import { ErrorCode, TaosError, sentenceOf, type Config, type Logger } from '@tdnode/common';
import { greet, type GreetAnswer, type Stranger } from '@tdnode/contracts';
import type { RpcClient } from '@tdnode/rpc';

/** Attempts, of 3 s each, to reach a secondEp that accepts the request but responds too slowly. */
const TRIES = 10;
/** Longer than the 5 s interval at which the mnode leader probes an offline dnode. */
const LISTEN_MS = 6000;

/** Dependencies of `clusterExists`. */
export interface Founding {
  readonly config: Pick<Config, 'secondEp' | 'fqdn'>;
  /** This dnode's `fqdn:port`. */
  readonly endPoint: string;
  readonly client: Pick<RpcClient, 'call'>;
  /** Resolves with a cluster member that contacts this dnode within `waitMs`, or with undefined. */
  readonly firstCaller: (waitMs: number) => Promise<Stranger | undefined>;
  readonly logger: Logger;
}

/**
 * Whether this host must join an existing cluster instead of founding one: secondEp belongs to a
 * cluster, or a member of one calls.
 */
export async function isFounded(founding: Founding): Promise<boolean> {
  const { config, endPoint, firstCaller, logger } = founding;
  if (await isSecondMember(founding)) return true;
  if (await isLoopback(config.fqdn)) return false; // no other host can use this name
  const caller = await firstCaller(LISTEN_MS);
  if (caller === undefined) return isSecondMember(founding); // it may have started meanwhile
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
async function isSecondMember({ config, endPoint, client, logger }: Founding): Promise<boolean> {
  const { secondEp } = config;
  if (secondEp.toLowerCase() === endPoint.toLowerCase()) return false;
  try {
    const { clusterId } = await patiently(() =>
      client.call(secondEp, greet, { endPoint, clusterId: '' }),
    );
    if (clusterId === '') return false;
    logger.warn(
      'DND',
      `${secondEp} belongs to cluster ${clusterId}: joining it instead of creating a new cluster`,
    );
    return true;
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    logger.info('DND', `secondEp knows of no cluster: ${sentenceOf(error)}`);
    return false;
  }
}

/**
 * Retries after timeouts: a host that accepts the request but is slow may well belong to a cluster.
 */
async function patiently(ask: () => Promise<GreetAnswer>): Promise<GreetAnswer> {
  for (let left = TRIES - 1; ; left--) {
    try {
      return await ask();
    } catch (error) {
      const isBusy = error instanceof TaosError && error.code === ErrorCode.RPC_TOO_SLOW;
      if (!isBusy || left === 0) throw error;
    }
  }
}

/** Whether the name resolves to a loopback address. */
async function isLoopback(fqdn: string): Promise<boolean> {
  const addresses = await lookup(fqdn, { all: true });
  return addresses.some(({ address }) => address === '::1' || address.startsWith('127.'));
}
