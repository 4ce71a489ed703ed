/** Removes the vgroups that have lost their last table, once nothing needs them. */
import { errorMessageOf, type VgId } from '@tdnode/common';
import { holdersOf } from '../cluster/view.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { isHidden, type DbState } from '../sdb/db-state.ts';

/**
 * A hidden vgroup stays while a table in it can be undropped, while the change feed serves the rows
 * of tables that a split has moved out of it, and until the WAL archive has reached its end.
 */
export async function removeHiddenVgroups(context: Context, db: DbState): Promise<void> {
  if (stateOf(context).dbs.get(db.name) !== db || !db.vgroups.some(isHidden)) return;
  const undroppable = new Set<number>();
  for (const { vgIds } of db.dropped.values()) for (const vgId of vgIds) undroppable.add(vgId);
  const unneeded = db.vgroups.filter(
    (vgroup) =>
      isHidden(vgroup) &&
      !undroppable.has(vgroup.vgId) &&
      !vgroup.marks.hasMovedTables &&
      !context.jobsNeed({ db, vgroup }),
  );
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
