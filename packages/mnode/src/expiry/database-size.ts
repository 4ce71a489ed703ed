import { TaosError, type VgId } from '@tdnode/common';
import { Level, type VnodeSpace } from '@tdnode/contracts';
import { leaderOf } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';
import { levelInForce } from '../sdb/state.ts';

/** The bytes of one replica of each vgroup. */
export interface DatabaseSize {
  readonly bytes: number;
  /** The vgroups that are left out, because they have no leader that tells a size. */
  readonly unknownVgIds: readonly number[];
}

/** The bytes of a vgroup's leader, if they are known. */
export type SpaceOf = (vgroup: VgroupState) => VnodeSpace | undefined;

function reportedSpaces({ cluster }: Context): SpaceOf {
  return (vgroup) => leaderOf(cluster, vgroup)?.report.space;
}

/** Asks the leaders, since their reports lack the writes of the last moments. */
export async function currentSpaces(context: Context, db: DbState): Promise<SpaceOf> {
  if (levelInForce(stateOf(context)) < Level.measuredCuts) return reportedSpaces(context);
  const spaces = new Map<number, VnodeSpace>();
  const ask = async ({ vgId }: VgroupState): Promise<void> => {
    try {
      spaces.set(vgId, await context.vnodes.space({ vgId: vgId as VgId }));
    } catch (error) {
      // Its size stays unknown, for which the caller must assume the worst.
      if (!(error instanceof TaosError)) throw error;
    }
  };
  await Promise.all(db.vgroups.map(ask));
  return ({ vgId }) => spaces.get(vgId);
}

/** The size that a database's `max_size` is compared with. By default, as it was last reported. */
export function sizeOf(
  context: Context,
  db: DbState,
  spaceOf = reportedSpaces(context),
): DatabaseSize {
  let bytes = 0;
  const unknownVgIds: number[] = [];
  for (const vgroup of db.vgroups) {
    const sizeBytes = spaceOf(vgroup)?.sizeBytes;
    if (sizeBytes === undefined) unknownVgIds.push(vgroup.vgId);
    else bytes += sizeBytes;
  }
  return { bytes, unknownVgIds };
}
