/** Removes the vgroups that have lost their last table, once nothing needs them. */
import { errorMessageOf, type VgId } from '@tdnode/common';
import { holdersOf } from '../cluster/view.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { isHidden, type DbState } from '../sdb/db-state.ts';
import { unneededVgroups } from './vgroup-needs.ts';

/** Removes those hidden vgroups of a database that are not on the list in vgroup-needs.ts. */
export async function removeHiddenVgroups(context: Context, db: DbState): Promise<void> {
  const hidden = db.vgroups.filter(isHidden);
  if (stateOf(context).dbs.get(db.name) !== db || hidden.length === 0) return;
  const unneeded = unneededVgroups(context, db, hidden);
  if (unneeded.length === 0) return;
  await commit(
    context,
    unneeded.map(({ vgId }) => ({ kind: 'dropVgroup', db: db.name, vgId })),
    unneeded.map((vgroup) => ({ kind: 'drop', vgId: vgroup.vgId, dnodeIds: holdersOf(vgroup) })),
  );
  if (context.config.dropGraceMs > 0)
    for (const { vgId } of unneeded) await removeVnodes(context, vgId);
}

/**
 * Deletes a closed vgroup's vnodes from vnode_bak on all online dnodes. A dnode that is offline
 * removes its copy when vnode_bak's own retention ends.
 */
export async function removeVnodes(context: Context, vgId: number): Promise<void> {
  const { cluster, images, logger } = context;
  const online = [...stateOf(context).dnodes.keys()].filter((id) => cluster.liveness.isOnline(id));
  await Promise.all(
    online.map((id) =>
      images(id)
        .purge({ vgId: vgId as VgId })
        .catch((error: unknown) =>
          logger.warn(
            'MND',
            `vgId:${vgId} stays in vnode_bak of dnode ${id}: ${errorMessageOf(error)}`,
          ),
        ),
    ),
  );
}
