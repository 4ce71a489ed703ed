/** Asks all replicas of a vgroup about their roles, without waiting long for any of them. */
import { waitAtMost } from '@tdnode/common';
import type { VnodeReplicationStats } from '@tdnode/contracts';

/** What the replicas that answered in time have said. */
export interface Survey {
  /** By dnode id. */
  readonly answers: ReadonlyMap<number, VnodeReplicationStats>;
  /** The dnode whose replica leads and holds the lease, if it has answered. */
  readonly leader: number | undefined;
}

/** Resolves when all dnodes have answered, or after `waitMs`. One that fails counts as silent. */
export async function surveyReplicas(
  dnodeIds: readonly number[],
  ask: (dnodeId: number) => Promise<VnodeReplicationStats>,
  waitMs: number,
): Promise<Survey> {
  const answers = new Map<number, VnodeReplicationStats>();
  const asking = dnodeIds.map(async (dnodeId) => answers.set(dnodeId, await ask(dnodeId)));
  await waitAtMost(waitMs, Promise.allSettled(asking));
  const leader = dnodeIds.find((dnodeId) => answers.get(dnodeId)?.master === dnodeId);
  return { answers, leader };
}

/** The replica to read from, and the version that it must have applied. */
export interface CurrentReplica {
  readonly dnodeId: number;
  readonly atLeast: number;
}

/**
 * The replicas that can serve a read that began before the survey. Every write that had been
 * acknowledged by then is in the leader's WAL, so a follower must apply all of that first.
 */
export function currentReplicas({ answers, leader }: Survey): CurrentReplica[] {
  if (leader === undefined) return [];
  const atLeast = answers.get(leader)!.lastVersion;
  return [...answers]
    .filter(([dnodeId, { role }]) => dnodeId === leader || role === 'slave')
    .map(([dnodeId]) => ({ dnodeId, atLeast }));
}
