/** Opens the vnodes that a drop has moved to the folder vnode_bak. */
import { ErrorCode, TaosError, errorMessageOf, type VgId } from '@tdnode/common';
import { vnodeConfig } from '../cluster/cluster-context.ts';
import { endPointsOf, holdersOf } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';

const NO_COPY =
  'has no copy in vnode_bak (vnodeBak is 0, the disk was full, or a dataDir is missing)';

/** Reopens closed vgroups of `db`, and then runs `adopt`, which must add them to the catalog. */
export async function withReopened(
  context: Context,
  { db, vgroups }: { readonly db: DbState; readonly vgroups: readonly VgroupState[] },
  adopt: () => Promise<unknown>,
): Promise<void> {
  const { building } = context.cluster;
  for (const { vgId } of vgroups) building.add(vgId);
  try {
    const reopened = await Promise.allSettled(vgroups.map((vgroup) => reopen(context, db, vgroup)));
    for (const outcome of reopened) if (outcome.status === 'rejected') throw outcome.reason;
    await adopt();
  } finally {
    for (const { vgId } of vgroups) building.delete(vgId);
  }
}

/**
 * Reopens a closed vgroup's vnodes from vnode_bak. Throws unless that succeeds for a majority of
 * the replicas; the balancer replaces the others.
 */
async function reopen(context: Context, db: DbState, vgroup: VgroupState): Promise<void> {
  const { vgId, replicas, hasBegun } = vgroup;
  if (!hasBegun) return; // The vgroup has no data, and is created like a new one.
  const config = vnodeConfig(context, db, vgId, replicas);
  const problems = new Map<number, string>();
  await Promise.all(
    holdersOf(vgroup).map(async (id) => {
      try {
        if (!context.cluster.liveness.isOnline(id)) problems.set(id, 'is offline');
        else if (!(await context.images(id).attach({ vgId: vgId as VgId, config })))
          problems.set(id, NO_COPY);
      } catch (error) {
        problems.set(id, `failed: ${errorMessageOf(error)}`);
      }
    }),
  );
  const failed = replicas.filter((id) => problems.has(id));
  if (failed.length * 2 < replicas.length) return;
  const hosts = endPointsOf(stateOf(context), failed);
  throw new TaosError(ErrorCode.MND_VGROUP_NOT_READY, undefined, {
    detail: `vgroup ${vgId} cannot be reopened: ${failed.map((id, i) => `${hosts[i]} ${problems.get(id)}`).join('; ')}`,
  });
}
