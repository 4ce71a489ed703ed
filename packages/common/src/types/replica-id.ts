/**
 * Replica ids. A replica is one incarnation of a vgroup's copy on a dnode. A copy that is recreated
 * on the same dnode gets the next incarnation and so a new id, because Raft requires that a member
 * never forgets a vote or an acknowledged entry. The initial members have incarnation 0, for which
 * the replica id equals the dnode id.
 *
 * The mnode assigns incarnations. A vgroup's WAL, state files and messages refer to replicas;
 * everything else refers to dnodes.
 */

/** Dnode ids are below this. */
const INCARNATION_STEP = 65_536;

/** The highest incarnation, since a replica id is stored as a signed 32-bit integer. */
export const MAX_INCARNATION = 32_767;

/**
 * Returns the next incarnation, wrapping around from `MAX_INCARNATION` to 1. By the time that a
 * number is reused, no vote, entry or configuration refers to its earlier use.
 */
export function nextIncarnation(incarnation: number): number {
  return (incarnation % MAX_INCARNATION) + 1;
}

/**
 * Whether `incarnation` was assigned after `other`, provided that they are less than half the range
 * apart.
 */
export function isLaterIncarnation(incarnation: number, other: number): boolean {
  if (incarnation === 0 || other === 0) return incarnation > other;
  const ahead = (incarnation - other + MAX_INCARNATION) % MAX_INCARNATION;
  return ahead > 0 && ahead < MAX_INCARNATION / 2;
}

/** Returns the id of a dnode's replica in the given incarnation. */
export function replicaIdOf(incarnation: number, dnodeId: number): number {
  return incarnation * INCARNATION_STEP + dnodeId;
}

/**
 * Returns the dnode id of a replica. The special ids 0 (the arbitrator) and `NO_REPLICA` (-1) are
 * returned unchanged.
 */
export function dnodeOf(replicaId: number): number {
  return replicaId % INCARNATION_STEP;
}

/** Returns the incarnation part of a replica id. */
export function incarnationOf(replicaId: number): number {
  return Math.floor(replicaId / INCARNATION_STEP);
}
