/** A database's vgroups as the readers of its feed see them. Pure. */
import type { FeedLayout } from '@tdnode/contracts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';
import { closedVgIds } from '../sdb/dropped.ts';

/**
 * The offset of a vgroup's first record. A vgroup made by a split or a restore continues the
 * versions of its source, whose snapshot takes the version `parentVersion` + 1.
 */
export function originOf({ marks }: VgroupState): number {
  return marks.parentVersion === 0 ? 1 : marks.parentVersion + 2;
}

/**
 * Returns the database's vgroups. One that has accepted no change is left out, because its vnodes
 * may not exist yet. `closed` lists the vgroups whose tables are all dropped but not purged; their
 * keys in `dropped` are their negated ids.
 */
export function layoutOf({ created, vgroups, dropped }: DbState): FeedLayout {
  return {
    created,
    vgroups: vgroups
      .filter(({ hasBegun }) => hasBegun)
      .map((vgroup) => ({
        vgId: vgroup.vgId,
        origin: originOf(vgroup),
        parent: vgroup.marks.parent,
        parentOffset: vgroup.marks.parentVersion,
        ...(vgroup.marks.replaces !== undefined && { replaces: vgroup.marks.replaces }),
      })),
    closed: closedVgIds({ dropped }),
  };
}
