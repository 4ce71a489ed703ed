/** A database's vgroups as the readers of its feed see them. Pure. */
import type { FeedLayout } from '@tdnode/contracts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';

/** The offset of a vgroup's first record. */
export function originOf({ marks }: VgroupState): number {
  return marks.parentVersion === 0 ? 1 : marks.parentVersion + 2;
}

/** A vgroup whose vnodes may not exist yet is left out. */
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
      })),
    closed: [...dropped.keys()].filter((id) => id < 0).map((id) => -id),
  };
}
