/** Work on each replica of a vgroup, whose vnodes the balancer may move meanwhile. */
import { TaosError } from '@tdnode/common';
import type { MnodeService, VgroupMeta } from '@tdnode/contracts';

/** Enough for a move of each of three replicas. */
const MAX_ATTEMPTS = 4;

/** A vgroup, and the database in which it can be looked up again. */
export interface LocatedVgroup extends VgroupMeta {
  readonly db: string;
}

/** What is done on the replicas. */
export interface ReplicaWork<Outcome> {
  readonly run: (vgroup: VgroupMeta) => Promise<Outcome>;
  readonly hasFailure: (outcome: Outcome) => boolean;
}

/** Runs the work, and runs it again if it has failed on replicas that are no longer the vgroup's. */
export async function followingMoves<Outcome>(
  first: LocatedVgroup,
  mnode: Pick<MnodeService, 'database'>,
  { run, hasFailure }: ReplicaWork<Outcome>,
): Promise<Outcome> {
  let vgroup: VgroupMeta = first;
  for (let attempt = 1; ; attempt++) {
    const outcome = await run(vgroup);
    if (!hasFailure(outcome) || attempt === MAX_ATTEMPTS) return outcome;
    const current = await lookUp(first, mnode);
    // A dropped vgroup, or one that cannot be looked up, has no other replicas to try.
    if (current === undefined) return outcome;
    // If no replica has left, the failure is not that of a move.
    if (vgroup.replicas.every((id) => current.replicas.includes(id))) return outcome;
    vgroup = current;
  }
}

async function lookUp(
  { db, vgId }: LocatedVgroup,
  mnode: Pick<MnodeService, 'database'>,
): Promise<VgroupMeta | undefined> {
  try {
    return (await mnode.database(db))?.vgroups.find((vgroup) => vgroup.vgId === vgId);
  } catch (error) {
    // The mnode may have failed together with the replica. The replica's failure is then reported.
    if (error instanceof TaosError) return undefined;
    throw error;
  }
}
