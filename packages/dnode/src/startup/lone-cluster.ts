/**
 * A host that was started before its firstEp was set has founded a cluster of its own. If nobody has
 * used that cluster, the host leaves it and starts as if its dataDir were empty.
 */
import { lookup } from 'node:dns/promises';
import type { FileSystem } from '@tdnode/common';
import { readLoneCluster } from '@tdnode/mnode';
import type { IdentityFiles } from '../state/identity.ts';
import { mnodeFolder } from '../state/mnode-config.ts';
import { isOwnEndPoint, printable, seedNodesOf } from '../state/own-end-point.ts';
import type { StartContext } from './start-context.ts';

/** The files of `dnode/` that belong to a cluster. The others belong to the folder and its disks. */
const CLUSTER_FILE = /^(?!disks\.).*\.json$/;

/**
 * Leaves an unused cluster if taos.cfg points to another. Returns the reason for which a cluster
 * with data is not ready, if its firstEp belongs to another.
 */
export async function reviewLoneCluster(
  context: StartContext,
  files: IdentityFiles,
): Promise<string | undefined> {
  const { config, fs, logger, lastCluster } = context;
  const { firstEp } = config;
  const identity = files.readIdentity();
  const isSoleMnode = fs.exists(mnodeFolder(config)) && files.readMnodes().length < 2;
  if (!isSoleMnode) return undefined;

  const foreign = await findForeignSeed(context, files, identity?.clusterId);
  // A firstEp that was edited shows the intent even while that host is down, unless it names none.
  const formerFirstEp = lastCluster.read()?.firstEp ?? firstEp;
  const isRedirected =
    formerFirstEp !== firstEp && !isOwnEndPoint(config, firstEp) && (await resolves(firstEp));
  if (foreign === undefined && !isRedirected) return undefined;

  const lone = readLoneCluster(fs, mnodeFolder(config));
  if (lone === undefined) return undefined;
  if (lone.userData === undefined) {
    for (const folder of [...context.secondaryDirs, config.dataDir])
      moveAside(fs, folder, `${folder}/cluster_bak/${lone.clusterId}`);
    lastCluster.remove();
    logger.warn(
      'DND',
      `this dnode leaves cluster ${lone.clusterId}, which has no user data, to join that of ${foreign?.seed ?? firstEp}; the files are kept in ${config.dataDir}/cluster_bak`,
    );
    return undefined;
  }
  if (foreign?.seed !== firstEp) return undefined;
  logger.warn(
    'DND',
    `this dnode is not ready: firstEp ${firstEp} belongs to cluster ${foreign.clusterId}, but this dnode has its own cluster with ${lone.userData}. To keep that, set firstEp to this dnode and restart taosd. To join the other, save the data with taosdump, stop taosd, and move the content of dataDir away`,
  );
  return 'firstEp belongs to another cluster, see the log';
}

function resolves(endPoint: string): Promise<boolean> {
  const host = endPoint.slice(0, endPoint.lastIndexOf(':'));
  return lookup(host).then(
    () => true,
    () => false,
  );
}

/** Skips a secondEp that is a member, so that an ordinary restart waits for no other host. */
async function findForeignSeed(
  { config, neighbours }: StartContext,
  files: IdentityFiles,
  ownClusterId: string | undefined,
): Promise<{ readonly seed: string; readonly clusterId: string } | undefined> {
  const members = files.readDnodes().map(({ endPoint }) => endPoint.toLowerCase());
  for (const seed of seedNodesOf(config)) {
    if (seed !== config.firstEp && members.includes(seed.toLowerCase())) continue;
    const clusterId = (await neighbours.identify(seed, 1))?.clusterId ?? '';
    if (clusterId !== '' && clusterId !== ownClusterId)
      return { seed, clusterId: printable(clusterId) };
  }
  return undefined;
}

/** The mnode goes last, so that the start after a crash comes to the same decision. */
function moveAside(fs: FileSystem, folder: string, target: string): void {
  for (const part of ['vnode', 'vnode_bak', 'dnode']) {
    const from = `${folder}/${part}`;
    if (!fs.exists(from)) continue;
    fs.makeFolder(`${target}/${part}`);
    for (const name of fs.list(from))
      if (part !== 'dnode' || CLUSTER_FILE.test(name))
        fs.rename(`${from}/${name}`, `${target}/${part}/${name}`);
    fs.syncFolder(from);
  }
  if (fs.exists(`${folder}/mnode`)) fs.rename(`${folder}/mnode`, `${target}/mnode`);
  fs.syncFolder(folder);
}
