/**
 * Pure planning of which dnodes host an mnode: up to `numOfMnodes` of them, spread over zones, and
 * otherwise in the order in which they joined. It makes one change at a time. An mnode moves in two:
 * one too many is added, and then the worst is removed.
 */
import { isEligible, mayTakeMnode, type BalanceDnode } from '../balance/eligibility.ts';
import { highestBy } from '../balance/rank.ts';
import { hasDiskSpace, hasWritableDisk } from '../balance/score.ts';
import {
  inEmptiestZones,
  spreadGain,
  zonePeers,
  zonesAmong,
  type ZoneOf,
} from '../balance/zones.ts';

export interface MnodeCandidate extends BalanceDnode {
  /** Whether it has an mnode that has caught up and joined vgroup 1. */
  readonly isVoter: boolean;
}

export type MnodeChange =
  | { readonly kind: 'add'; readonly dnodeId: number }
  | { readonly kind: 'remove'; readonly dnodeId: number };

/** Returns the next change, if any. `leader`, the calling dnode, is never removed. */
export function planMnodes(
  dnodes: readonly MnodeCandidate[],
  numOfMnodes: number,
  leader: number,
): MnodeChange | undefined {
  const zoneOf = zonesAmong(dnodes);
  const mnodes = dnodes.filter(({ hasMnode }) => hasMnode);
  const staying = mnodes.filter((one) => (one.takesMnode && !one.isDropping) || one.id === leader);
  const free = dnodes.filter((one) => mayTakeMnode(one) && !one.hasMnode);
  if (staying.length < numOfMnodes) {
    const [next] = inEmptiestZones(zoneOf, idsOf(staying), idsOf(free));
    if (next !== undefined) return { kind: 'add', dnodeId: next };
  }
  const leaving = mnodes.find((one) => !staying.includes(one));
  if (leaving !== undefined) return { kind: 'remove', dnodeId: leaving.id };

  const worst = worstMnode(zoneOf, mnodes, leader);
  if (worst === undefined) return undefined;
  const others = mnodes.filter((one) => one !== worst);
  // A removal before the replacement votes would leave fewer copies than there were.
  if (others.some((one) => isWorking(one) && !one.isVoter)) return undefined;
  if (mnodes.length > numOfMnodes) return { kind: 'remove', dnodeId: worst.id };

  const [target] = inEmptiestZones(zoneOf, idsOf(others), idsOf(free.filter(hasDiskSpace)));
  if (target === undefined) return undefined;
  const gain = spreadGain(zoneOf, idsOf(mnodes), { source: worst.id, target });
  const shouldSpread = gain > 0 && mnodes.every(isEligible);
  return worst.isRepairDue || shouldSpread ? { kind: 'add', dnodeId: target } : undefined;
}

/** Picks the follower that the mnodes can best do without. Ties go to the newest dnode. */
function worstMnode(
  zoneOf: ZoneOf,
  mnodes: readonly MnodeCandidate[],
  leader: number,
): MnodeCandidate | undefined {
  const followers = mnodes.filter(({ id }) => id !== leader);
  return highestBy(followers, [
    (one) => !isWorking(one),
    (one) => !isWorking(one) && !one.isVoter,
    (one) => one.isRepairDue,
    (one) => zonePeers(zoneOf, idsOf(mnodes), one.id),
    (one) => !one.isVoter,
    (one) => one.id,
  ]);
}

function isWorking(dnode: BalanceDnode): boolean {
  return dnode.isOnline && hasWritableDisk(dnode);
}

function idsOf(dnodes: readonly BalanceDnode[]): number[] {
  return dnodes.map(({ id }) => id);
}
