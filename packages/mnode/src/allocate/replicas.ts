import { placementScore, type ScoredDnode } from '../balance/score.ts';
import { pickSpread, zonesAmong } from '../balance/zones.ts';

/** A dnode that currently accepts vnodes. */
export interface PlaceableDnode extends ScoredDnode {
  /** Number of vgroups whose first replica, normally the leader, is on this dnode. */
  readonly leaders: number;
  readonly zone: string;
}

/**
 * Chooses the dnodes for the replicas of `vgroups` new vgroups. Each vgroup in turn gets the least
 * loaded dnodes that the zone rule allows, with the one that has the fewest leaders listed first.
 * Ties go to the newest dnode, as in TDengine 2.1.2. Returns undefined if there are fewer dnodes
 * than replicas.
 */
export function chooseReplicas(
  dnodes: readonly PlaceableDnode[],
  vgroups: number,
  replica: number,
  mnodeEqualVnodeNum: number,
): number[][] | undefined {
  if (dnodes.length < replica) return undefined;
  const counts = dnodes.map((dnode) => ({ ...dnode }));
  const zoneOf = zonesAmong(dnodes);
  return Array.from({ length: vgroups }, () => {
    const byLoad = counts
      .toSorted((a, b) => score(a) - score(b) || a.leaders - b.leaders || b.id - a.id)
      .map(({ id }) => id);
    const picked = pickSpread(zoneOf, byLoad, replica);
    const chosen = counts
      .filter(({ id }) => picked.includes(id))
      .sort((a, b) => a.leaders - b.leaders || score(a) - score(b) || b.id - a.id);
    chosen.forEach((dnode, i) => {
      dnode.vnodes++;
      if (i === 0) dnode.leaders++;
    });
    return chosen.map(({ id }) => id);
  });

  function score(dnode: ScoredDnode): number {
    return placementScore(dnode, mnodeEqualVnodeNum);
  }
}
