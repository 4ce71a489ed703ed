/**
 * Whether a host with an empty dataDir may found a cluster. The first host of a cluster names itself as firstEp: if its
 * disk is lost, nothing on it says that the cluster is there, and it would found a second one on the address that clients
 * use. So it asks secondEp first, and listens for members that ask where it is.
 *
 * Neither proves that there is no cluster: all others may be off. A first host must start without a second one, or nobody
 * could begin; so then it founds, and says so.
 */
import { lookup } from 'node:dns/promises';
import { ErrorCode, TaosError, sentenceOf, type Config, type Logger } from '@tdnode/common';
import { greet, type GreetAnswer, type Stranger } from '@tdnode/contracts';
import type { RpcClient } from '@tdnode/rpc';

/** So often secondEp is asked while it is there and too busy to answer, 3 s each time. */
const TRIES = 10;
/** The master of the mnodes asks for a silent dnode every 5 s. */
const LISTEN_MS = 6000;

/** What is needed to ask. */
export interface Founding {
  readonly config: Pick<Config, 'secondEp' | 'fqdn'>;
  /** This dnode. */
  readonly endPoint: string;
  readonly client: Pick<RpcClient, 'call'>;
  /** Resolves with a member of a cluster that asks for this dnode within so many ms. */
  readonly firstCaller: (waitMs: number) => Promise<Stranger | undefined>;
  readonly logger: Logger;
}

/** Whether there is a cluster that this host is to join instead: secondEp is of it, or it calls. */
export async function isFounded(founding: Founding): Promise<boolean> {
  const { config, endPoint, firstCaller, logger } = founding;
  if (await isSecondMember(founding)) return true;
  if (await isLoopback(config.fqdn)) return false; // no other host has this name for it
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

/** Whether secondEp belongs to a cluster, which is to be joined then. */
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

/** A host that takes the question and is late with the answer may well have a cluster. */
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

/** Whether a name leads to this host alone, wherever it is asked. */
async function isLoopback(fqdn: string): Promise<boolean> {
  const addresses = await lookup(fqdn, { all: true });
  return addresses.some(({ address }) => address === '::1' || address.startsWith('127.'));
}
