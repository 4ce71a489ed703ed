/**
 * Decides what a host with an empty dataDir does. If it is its own firstEp, it founds (creates) a
 * cluster, unless there is evidence that it already has one: it would otherwise accept writes, with
 * the default password, at the address that clients use.
 *
 * A lack of evidence proves nothing, since all other hosts may be down. But the first host must be
 * able to start alone.
 */
import { lookup } from 'node:dns/promises';
import { ErrorCode, TaosError } from '@tdnode/common';
import { endPointOf, isOwnEndPoint, printable, seedNodesOf } from '../state/own-end-point.ts';
import type { LastCluster } from './last-cluster.ts';
import type { StartContext, StartPlan } from './start-context.ts';

/** Longer than the 5 s interval at which the mnode leader probes an offline dnode. */
const LISTEN_MS = 6000;

const OVERRIDE = 'to found a new cluster instead, start once with taosd --new-cluster';

/** Throws TaosError if `--new-cluster` contradicts taos.cfg. */
export async function planEmptyStart(context: StartContext): Promise<StartPlan> {
  const { config, lastCluster, logger } = context;
  const isFirst = isOwnEndPoint(config, config.firstEp);
  const configured = seedNodesOf(config);
  if (context.isNewCluster && !isFirst)
    throw new TaosError(ErrorCode.COM_INVALID_CFG_MSG, undefined, {
      detail: `--new-cluster needs firstEp ${endPointOf(config)}, but taos.cfg has ${config.firstEp}`,
    });

  const orphans = isFirst ? orphanedVnodes(context) : undefined;
  if (context.isNewCluster && orphans === undefined)
    return { isFounder: true, seedNodes: configured };

  const last = lastCluster.read();
  const obstacle = await obstacleToJoining(context, last);
  if (obstacle !== undefined) return { isFounder: false, seedNodes: [], waitReason: obstacle };
  if (!isFirst) return { isFounder: false, seedNodes: configured };

  const peers = last?.peers.filter((peer) => !isOwnEndPoint(config, peer)) ?? [];
  const seedNodes = [...new Set([...configured, ...peers])];
  const waitReason = orphans ?? formerCluster(context, last) ?? (await runningCluster(context));
  if (waitReason !== undefined) return { isFounder: false, seedNodes, waitReason };

  if (last !== undefined)
    logger.warn(
      'DND',
      `dataDir ${config.dataDir} is empty, so this server starts afresh with the default password; its former cluster ${last.clusterId} was in ${last.dataDir}`,
    );
  return { isFounder: true, seedNodes };
}

/** Returns why this host may not even ask to join: it would fill the wrong disk, or take a name. */
async function obstacleToJoining(
  { config, lastCluster, neighbours }: StartContext,
  last: LastCluster | undefined,
): Promise<string | undefined> {
  if (last !== undefined && lastCluster.isUnmounted(last))
    return `its data of cluster ${last.clusterId} was on a disk at ${last.mountPoint}, which is not mounted: mount it and restart taosd; to go on without that disk, delete ${lastCluster.path} and restart taosd`;
  if (await neighbours.hasNamesake())
    return `another dnode answers at ${endPointOf(config)}, so this taos.cfg is probably a copy: set fqdn to this host's name and restart taosd; ${OVERRIDE}`;
  return undefined;
}

/** A new cluster would reuse the ids of such vnodes, so not even `--new-cluster` passes them. */
function orphanedVnodes({ config, fs }: StartContext): string | undefined {
  const folder = `${config.dataDir}/vnode`;
  if (!fs.exists(folder) || !fs.list(folder).some((name) => name.startsWith('vnode')))
    return undefined;
  return `${folder} holds vnodes of an earlier cluster: put back the folders dnode and mnode beside it, or move it away, and restart taosd`;
}

function formerCluster(
  { config, lastCluster }: StartContext,
  last: LastCluster | undefined,
): string | undefined {
  if (last === undefined || last.peers.length === 0) return undefined;
  return `dataDir ${config.dataDir} is empty, but this dnode belonged to cluster ${last.clusterId}: mount its disk and restart taosd, or, if the data is lost, run create dnode '${endPointOf(config)}' in that cluster; ${OVERRIDE}, or delete ${lastCluster.path} and restart`;
}

/** Asks secondEp, and then listens for members that are looking for this dnode. */
async function runningCluster(context: StartContext): Promise<string | undefined> {
  const { config, neighbours } = context;
  const ofSecondEp = await clusterOfSecondEp(context);
  if (ofSecondEp !== undefined) return ofSecondEp;
  if (await isLoopback(config.fqdn)) return undefined; // no other host can use this name
  const caller = await neighbours.waitForCaller(LISTEN_MS);
  if (caller === undefined) return clusterOfSecondEp(context); // it may have started meanwhile
  const from = printable(caller.endPoint);
  return `${from} of cluster ${printable(caller.clusterId)} expects a dnode at this address: to join, set firstEp to ${from} and restart taosd; ${OVERRIDE}`;
}

async function clusterOfSecondEp({
  config,
  neighbours,
}: StartContext): Promise<string | undefined> {
  const { secondEp } = config;
  if (isOwnEndPoint(config, secondEp)) return undefined;
  const peer = await neighbours.identify(secondEp);
  if (peer === undefined || peer.clusterId === '') return undefined;
  return `secondEp ${secondEp} belongs to cluster ${printable(peer.clusterId)}, which this dnode asks to join; ${OVERRIDE}`;
}

/** Whether the name resolves to a loopback address. */
async function isLoopback(fqdn: string): Promise<boolean> {
  const addresses = await lookup(fqdn, { all: true });
  return addresses.some(({ address }) => address === '::1' || address.startsWith('127.'));
}
