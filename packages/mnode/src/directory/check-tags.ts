/** Discards a vgroup's tag set when its vnode shows that the set cannot be trusted. */
import type { VgId } from '@tdnode/common';
import { MAX_UNLISTED_TAGS, type UnlistedTag, type VnodeReport } from '@tdnode/contracts';
import type { Context } from '../context.ts';
import { notReady } from '../sdb/refusals.ts';

/**
 * A comparison is repeated if the set was replaced meanwhile, or if new tables filled the whole
 * response and so may have hidden a missing value.
 */
const ATTEMPTS = 3;

/** Serves `directory.checkTags`. */
export async function checkTags(context: Context, vgId: VgId): Promise<UnlistedTag | undefined> {
  const { sdb, vnodes, logger } = context;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const vgroup = sdb.state.vgroups.find(vgId)?.vgroup;
    const stored = vgroup?.tagValues.stored;
    // Without a set there is nothing to check, since selects always ask such a vgroup.
    if (vgroup === undefined || stored === undefined) return undefined;
    const hashes = Uint32Array.from([...stored.between(), ...vgroup.tagValues.assigned.between()]);
    const unlisted = await vnodes.unlistedTags({ vgId, lastSplit: vgroup.marks.lastSplit, hashes });
    if (sdb.state.vgroups.find(vgId)?.vgroup.tagValues.stored !== stored) continue;
    // Check against the current set, which has gained the values of the tables that were created or
    // changed during the comparison.
    const { assigned } = vgroup.tagValues;
    const missed = unlisted.find(
      ({ hash, anyHash }) => !stored.has(hash) && !assigned.has(hash) && !assigned.has(anyHash),
    );
    if (missed !== undefined) {
      logger.error('MND', `vgId:${vgId}, its tag set lacked the ${missed.tag} of ${missed.table}`);
      await sdb.propose([{ kind: 'forgetTagValues', vgId }]);
      return missed;
    }
    if (unlisted.length < MAX_UNLISTED_TAGS) return undefined;
  }
  throw notReady(`the tags of vgroup ${vgId} changed during each comparison; try again`);
}

/**
 * Discards the sets of the vnodes that report no tag guard, as after a repair of their files. Such
 * a vnode accepts tag values that the mnode does not know.
 */
export async function forgetUnguarded(
  { sdb }: Context,
  reports: readonly VnodeReport[],
): Promise<void> {
  const unguarded = reports.filter(({ vgId, lastChange = 0, guardsTags }) => {
    if (guardsTags !== false) return false;
    const values = sdb.state.vgroups.find(vgId)?.vgroup.tagValues;
    // A report from before the vnode has applied the guard proves nothing. The guard is change
    // `coversFrom`, or change 1 in a new vgroup.
    return values?.stored !== undefined && lastChange >= Math.max(1, values.coversFrom);
  });
  await sdb.propose(unguarded.map(({ vgId }) => ({ kind: 'forgetTagValues', vgId })));
}
