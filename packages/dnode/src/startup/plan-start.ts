import { ErrorCode, TaosError } from '@tdnode/common';
import { hasMnodeFiles } from '@tdnode/mnode';
import { IdentityFiles } from '../state/identity.ts';
import { mnodeFolder } from '../state/mnode-config.ts';
import { seedNodesOf } from '../state/own-end-point.ts';
import { refuseCopiedFolder } from './copied-folder.ts';
import { planEmptyStart } from './founding.ts';
import { reviewLoneCluster } from './lone-cluster.ts';
import { refuseRollingFromOldLevel } from './older-peers.ts';
import type { StartContext, StartPlan } from './start-context.ts';

/**
 * Decides whether this dnode resumes, joins or founds a cluster, or waits. Only this decision can
 * found one. Must be called before the process listens and opens its data. Throws TaosError if the
 * dnode must not start.
 */
export async function planStart(context: StartContext): Promise<StartPlan> {
  const { config, fs, logger } = context;
  const files = new IdentityFiles(fs, config.dataDir);
  await refuseCopiedFolder(context, files);
  await refuseRollingFromOldLevel(context, files);
  const conflict = await reviewLoneCluster(context, files);

  const identity = files.readIdentity();
  const hasMnode = hasMnodeFiles(fs, mnodeFolder(config));
  const seedNodes = seedNodesOf(config);
  if (identity === undefined && !hasMnode) return planEmptyStart(context);
  if (identity === undefined) return { isFounder: true, seedNodes }; // a crash interrupted the founding

  if (!hasMnode && files.readMnodes().every(({ dnodeId }) => dnodeId === identity.dnodeId))
    throw new TaosError(ErrorCode.COM_FILE_CORRUPTED, undefined, {
      detail: `${mnodeFolder(config)} is missing, and with it all metadata of cluster ${identity.clusterId}: this dnode had the only copy`,
    });
  if (context.isNewCluster)
    logger.warn(
      'DND',
      `--new-cluster is ignored, because dataDir belongs to cluster ${identity.clusterId}; remove it, or a start without the disk will found another cluster`,
    );
  return { isFounder: false, seedNodes, ...(conflict !== undefined && { conflict }) };
}
