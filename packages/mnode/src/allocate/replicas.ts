/** Pure choice of the dnodes of a new vgroup. */
import type { DbOptions } from '@tdnode/common';
import type { Layout, Piece } from '../balance/layout.ts';
import { pickSpread } from '../balance/zones.ts';

export interface ReplicaRequest {
  /** At least `count` dnodes. */
  readonly candidates: readonly number[];
  readonly count: number;
  /** How many vgroups have their first replica, normally the leader, on each dnode. It is updated. */
  readonly firsts?: Map<number, number>;
}

/**
 * Gives a new vgroup the least loaded dnodes that the zone rule allows, and projects that in the
 * layout. Crowded disks come last. The dnode with the fewest leaders is listed first. Ties go to the
 * newest dnode, as in TDengine 2.1.2.
 */
export function chooseReplicas(
  layout: Layout,
  piece: Piece,
  { candidates, count, firsts = new Map() }: ReplicaRequest,
): number[] {
  const roomy = new Set(
    candidates.filter((id) => layout.space.fits(id, piece.copyBytes, 'balance')),
  );
  const byRoom = (a: number, b: number): number => Number(roomy.has(b)) - Number(roomy.has(a));
  const byLoad = (a: number, b: number): number => layout.compareFor(piece, a, b);
  const byFirsts = (a: number, b: number): number => (firsts.get(a) ?? 0) - (firsts.get(b) ?? 0);
  const ranked = candidates.toSorted(
    (a, b) => byRoom(a, b) || byLoad(a, b) || byFirsts(a, b) || b - a,
  );
  const chosen = pickSpread(layout.zoneOf, ranked, count);
  chosen.sort((a, b) => byFirsts(a, b) || byLoad(a, b) || b - a);
  for (const target of chosen) layout.apply(piece, { source: 0, target });
  firsts.set(chosen[0]!, (firsts.get(chosen[0]!) ?? 0) + 1);
  return chosen;
}

/**
 * Returns the fewest replicas with which a vgroup may begin while dnodes are down: as many as a
 * whole vgroup needs to take writes. The balancer adds the others.
 */
export function leastReplicas({ replica, quorum }: Pick<DbOptions, 'replica' | 'quorum'>): number {
  return Math.min(replica, Math.max(quorum, Math.floor(replica / 2) + 1));
}
