import { ErrorCode, TaosError } from '@tdnode/common';
import type { DnodeAddress } from '@tdnode/contracts';
import type { IdentityFiles } from '../state/identity.ts';
import { endPointOf, seedNodesOf } from '../state/own-end-point.ts';
import type { StartContext } from './start-context.ts';

/**
 * Throws if the dnode whose identity is in dataDir already runs elsewhere. Must be called before
 * this process listens, so that any answer comes from another one. A copy whose original does not
 * answer cannot be told from a dnode that has moved, and may start.
 */
export async function refuseCopiedFolder(
  context: StartContext,
  files: IdentityFiles,
): Promise<void> {
  const { config, neighbours } = context;
  const identity = files.readIdentity();
  if (identity === undefined) return;
  const { dnodeId, clusterId } = identity;
  const peers = placesOfOriginal(context, dnodeId, files.readDnodes());
  const found = await Promise.all(peers.map((peer) => neighbours.identify(peer)));
  const original = peers.find(
    (_, i) => found[i]?.clusterId === clusterId && found[i].dnodeId === dnodeId,
  );
  if (original === undefined) return;
  throw new TaosError(ErrorCode.MND_DNODE_ALREADY_EXIST, undefined, {
    detail: `dataDir ${config.dataDir} is a copy of dnode ${dnodeId} of cluster ${clusterId}, which is running at ${original}: to add this host as a new dnode, move the content of dataDir away and run create dnode; to move the dnode here, stop it and copy its folder again`,
  });
}

/**
 * Returns the endpoints at which another process may run as this dnode: its stored endpoint, the
 * seed nodes that are not known as other dnodes, and its own endpoint if that may lead to another
 * host. An ordinary restart has none, so it waits for no other host.
 */
export function placesOfOriginal(
  { config, isFqdnLocal }: Pick<StartContext, 'config' | 'isFqdnLocal'>,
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
