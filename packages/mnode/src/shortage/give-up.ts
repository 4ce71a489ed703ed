/**
 * Purges the drops and undoable changes that are no newer than the horizon of a disk that stores
 * them. The vnodes remove their retained WAL themselves.
 */
import type { VgId } from '@tdnode/common';
import type { Dropped, Undoable } from '@tdnode/contracts';
import { allVgroups } from '../cluster/view.ts';
import type { DropSummary } from '../pages/dropped-objects.ts';
import { stateOf, type Context } from '../context.ts';
import { purgeWhere } from '../dropped/purge.ts';
import { closedPart } from '../dropped/undrop.ts';
import type { DbState } from '../sdb/db-state.ts';
import { purgeChanges, withDescendants } from '../undo/purge-changes.ts';
import { closedTimes } from './kept-items.ts';
import type { Shortages } from './shortages.ts';

/** Does nothing unless a disk is short. */
export function giveUpSpace(context: Context): Promise<void> {
  return context.cluster.shortages.purging(context.clock, (decided) =>
    purgeOldest(context, decided),
  );
}

async function purgeOldest(context: Context, shortages: Shortages): Promise<void> {
  const { dnodes, vgroups } = stateOf(context);
  const short = [...dnodes.keys()].filter((id) => shortages.has(id));
  if (short.length === 0) return;
  const reason = { shortage: short.map((id) => shortages.causeOn(id)).join('; ') };
  const isBehind = (time: number, vgIds: readonly number[]): boolean =>
    vgIds.some((vgId) => {
      const vgroup = vgroups.find(vgId)?.vgroup;
      return vgroup !== undefined && time <= shortages.ofVgroup(vgroup);
    });
  // A split copies a dropped column's values to the new vgroups, so those store that change too. It
  // does not copy the undo log, so other changes stay in their original vgroups.
  const holdersOf = ({ effect, vgIds }: Undoable, db: DbState): readonly number[] =>
    effect.kind === 'column' ? [...withDescendants(db, vgIds)] : vgIds;
  await purgeChanges(context, reason, (all, db) =>
    all.filter((change) => isBehind(change.madeAt, holdersOf(change, db))),
  );
  const inUse = [...allVgroups(stateOf(context))];
  const horizon = inUse.reduce(
    (most, { vgroup }) => Math.max(most, shortages.ofVgroup(vgroup)),
    -Infinity,
  );
  const accepts = ({ what, droppedAt }: DropSummary): boolean =>
    what === 'database' || droppedAt <= horizon;
  await purgeWhere(context, reason, { accepts }, (entry) =>
    entry.what === 'database' ? isLost(shortages, entry) : isBehind(entry.droppedAt, entry.vgIds),
  );
  for (const id of short) await removeClosedVnodes(context, shortages, id);
}

/**
 * Whether shortages give up at least half of the replicas of any vgroup of a dropped database. It
 * then cannot be undropped, since that needs a majority of each vgroup.
 */
function isLost(shortages: Shortages, entry: Dropped): boolean {
  return closedPart(undefined, entry, entry.name).vgroups.some(({ vgId, replicas }) => {
    const losers = replicas.filter((id) => entry.droppedAt <= shortages.ofClosed(id, vgId));
    return losers.length * 2 >= replicas.length;
  });
}

async function removeClosedVnodes(
  context: Context,
  shortages: Shortages,
  dnodeId: number,
): Promise<void> {
  const { liveness } = context.cluster;
  const timeOf = closedTimes(stateOf(context));
  const closed = liveness.of(dnodeId).disks.flatMap(({ account }) => account?.closed ?? []);
  for (const { vgId } of closed) {
    if (timeOf(vgId) > shortages.ofClosed(dnodeId, vgId)) continue;
    await context.images(dnodeId).purge({ vgId: vgId as VgId });
    context.logger.warn(
      'MND',
      `vgId:${vgId} is removed from vnode_bak of dnode ${dnodeId}: ${shortages.causeOn(dnodeId)}`,
    );
  }
}
