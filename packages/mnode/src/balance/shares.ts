/** Pure computation of how much of a database each dnode should hold. */
import type { BalanceDnode } from './eligibility.ts';
import { capacityOf } from './space.ts';

/**
 * A dnode's share is proportional to its cores, but is capped where it would fill this much of its
 * disks.
 */
const DISK_BOUND_SHARE = 0.5;

/** A dnode that has a share. */
export interface Member {
  readonly id: number;
  readonly zone: string;
  /** Only its ratio to the other members' sizes matters. */
  readonly size: number;
}

/** Sizes the dnodes of a cluster that stores `totalBytes` in all its replicas. */
export function membersOf(dnodes: readonly BalanceDnode[], totalBytes: number): Member[] {
  // A dnode that has been offline since this leader began is assumed to be like the others.
  const known = dnodes.filter(({ cores }) => cores > 0);
  const usualCores = Math.max(1, meanOf(known.map(({ cores }) => cores)));
  const usualCapacity = Math.max(1, meanOf(known.map(capacityOf)));
  const capacities = dnodes.map((dnode) => (dnode.cores > 0 ? capacityOf(dnode) : usualCapacity));
  const bytes = Math.max(1, totalBytes);
  const fill = Math.max(DISK_BOUND_SHARE, bytes / sumOf(capacities));
  const claims = dnodes.map(({ cores }, i) => ({
    weight: cores > 0 ? cores : usualCores,
    most: capacities[i]! * fill,
  }));
  const sizes = divide(bytes, claims);
  return dnodes.map(({ id, zone }, i) => ({ id, zone, size: sizes[i]! }));
}

/**
 * Returns, for each member, the part of a database of which it should have a replica. The parts add
 * up to `replica`. They follow the members' sizes as far as the zone rule allows, and none exceeds 1.
 */
export function fairShares(members: readonly Member[], replica: number): number[] {
  const byZone = new Map<string | number, Member[]>();
  for (const member of members) {
    const key = member.zone === '' ? member.id : member.zone;
    byZone.set(key, [...(byZone.get(key) ?? []), member]);
  }
  const zones = [...byZone.values()];
  // A zone has a second replica of a vgroup only if every zone has one.
  const mostPerZone = Math.max(1, replica - zones.length + 1);
  const zoneClaims = zones.map((zone) => ({
    weight: sumOf(zone.map(({ size }) => size)),
    most: Math.min(zone.length, mostPerZone),
  }));
  const zoneShares = divide(replica, zoneClaims);
  const shares = new Map<Member, number>();
  for (const [i, zone] of zones.entries()) {
    const claims = zone.map(({ size }) => ({ weight: size, most: 1 }));
    divide(zoneShares[i]!, claims).forEach((share, at) => shares.set(zone[at]!, share));
  }
  return members.map((member) => shares.get(member)!);
}

interface Claim {
  readonly weight: number;
  readonly most: number;
}

/** Divides `total` by weight. What a claim cannot take goes to the others. */
function divide(total: number, claims: readonly Claim[]): number[] {
  const parts = new Map<Claim, number>();
  let left = total;
  let weightLeft = sumOf(claims.map(({ weight }) => weight));
  const tightestFirst = claims.toSorted((a, b) => a.most / a.weight - b.most / b.weight);
  for (const claim of tightestFirst) {
    const part = Math.min(claim.most, (left * claim.weight) / weightLeft);
    parts.set(claim, part);
    left -= part;
    weightLeft -= claim.weight;
  }
  return claims.map((claim) => parts.get(claim)!);
}

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}

function meanOf(values: readonly number[]): number {
  return sumOf(values) / Math.max(1, values.length);
}
