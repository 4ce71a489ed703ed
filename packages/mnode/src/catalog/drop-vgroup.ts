/**
 * `drop vgroup`: abandons a vgroup that has no replica left, so that the rest of its database is
 * usable again.
 */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import type { DropVgroup } from '@tdnode/sql';
import { findVgroup, holdersOf } from '../cluster/view.ts';
import { commit, requireSuperRight, stateOf, type Context } from '../context.ts';
import { lostRollupRecords } from '../rollups/follow-source.ts';
import { notReady } from '../sdb/refusals.ts';
import type { VgroupPlace } from '../sdb/vgroup-index.ts';
import { vgroupLossRecords } from '../streams/loss-records.ts';
import { done } from './databases.ts';

/**
 * Removes the vgroup and its tables. Throws MND_ACTION_IN_PROGRESS while an online dnode may have a
 * replica. A host that returns later is told to drop its replica, like any vnode that was dropped
 * while the host was offline.
 */
export async function dropVgroup(
  context: Context,
  { vgId }: DropVgroup,
  session: Session,
): Promise<AdminResult> {
  requireSuperRight(context, session);
  // The archive ends here. It needs the last catalog with these tables, for `restore vgroup`.
  const owner = findVgroup(stateOf(context), vgId)?.db;
  if (owner !== undefined) await context.archiveNow(owner.name, 'forced');
  const place = findVgroup(stateOf(context), vgId);
  if (place === undefined)
    throw new TaosError(ErrorCode.MND_VGROUP_NOT_EXIST, undefined, { detail: `no vgroup ${vgId}` });
  requireNoCopy(context, place, 'drop');
  const { db, vgroup } = place;
  context.logger.warn('MND', `vgId:${vgId} of ${db.name} is dropped with ${vgroup.tables} tables`);
  await commit(
    context,
    [
      ...vgroupLossRecords(context, db, vgId),
      ...lostRollupRecords(db, vgId),
      { kind: 'dropVgroup', db: db.name, vgId },
    ],
    [{ kind: 'drop', vgId, dnodeIds: holdersOf(vgroup) }],
  );
  context.cluster.wake();
  return done;
}

/** Throws MND_ACTION_IN_PROGRESS while an online dnode may have a replica of the vgroup. */
export function requireNoCopy(
  { cluster }: Context,
  { db, vgroup }: VgroupPlace,
  action: 'drop' | 'restore',
): void {
  if (cluster.isAwaitingReports)
    throw notReady('the new mnode master has not received status from all dnodes yet');
  const { vgId } = vgroup;
  for (const dnodeId of holdersOf(vgroup)) {
    const { isOnline, hasReported, vnodes } = cluster.liveness.of(dnodeId);
    const copy = vnodes.get(vgId);
    if (!isOnline || (hasReported && copy === undefined)) continue;
    const endPoint = cluster.state.dnodes.get(dnodeId)?.endPoint ?? '';
    const what = copy?.damage === undefined ? 'a copy' : 'a damaged copy';
    const way =
      copy?.damage === undefined
        ? `only a vgroup with no remaining copy can be ${action === 'drop' ? 'dropped' : 'restored'}`
        : `taosd --repair may recover it; to ${action} it anyway, stop that taosd first`;
    throw new TaosError(ErrorCode.MND_ACTION_IN_PROGRESS, undefined, {
      detail: `vgroup ${vgId} of ${db.name} has ${what} on dnode ${dnodeId} (${endPoint}), which is online: ${way}`,
    });
  }
}
