import { leaderOf } from '../cluster/view.ts';
import type { Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';

/** The bytes of one replica of each vgroup, as its leader has last reported them. */
export interface DatabaseSize {
  readonly bytes: number;
  /** The vgroups that are left out, because they have no leader that reports a size. */
  readonly unknownVgIds: readonly number[];
}

/** The size that a database's `max_size` is compared with. */
export function sizeOf({ cluster }: Context, db: DbState): DatabaseSize {
  let bytes = 0;
  const unknownVgIds: number[] = [];
  for (const vgroup of db.vgroups) {
    const sizeBytes = leaderOf(cluster, vgroup)?.report.space?.sizeBytes;
    if (sizeBytes === undefined) unknownVgIds.push(vgroup.vgId);
    else bytes += sizeBytes;
  }
  return { bytes, unknownVgIds };
}
