/** Divides the vgroups of a topic among the consumers of a group. Pure. */
import type { FeedVgroup } from '@tdnode/contracts';

/** A consumer, and the vgroups that it reads now. */
export interface Member {
  readonly id: string;
  readonly vgIds: readonly number[];
}

/**
 * Groups the vgroups into families, each of which one consumer must read as a whole. A vgroup made
 * by a split stays with its parent until the consumer group has committed the parent's rows from
 * before the split. That keeps the rows of each moved table in order.
 */
export function familiesOf(
  vgroups: readonly FeedVgroup[],
  committed: ReadonlyMap<number, number>,
): number[][] {
  const families = new Map<number, number[]>();
  const waiting = new Set<number>();
  for (const { vgId, parent, parentOffset } of vgroups.toSorted((a, b) => a.vgId - b.vgId)) {
    const waits = waiting.has(parent) || (committed.get(parent) ?? 0) <= parentOffset;
    const family = waits ? families.get(parent) : undefined;
    if (family !== undefined) waiting.add(vgId);
    family?.push(vgId);
    families.set(vgId, family ?? [vgId]);
  }
  return [...new Set(families.values())];
}

/**
 * Returns the vgroups that a member may read. Families are spread evenly and move as little as
 * possible. A family that moves is given to its new reader only after the old one has reported that
 * it stopped.
 */
export function assignmentOf(
  memberId: string,
  members: readonly Member[],
  families: readonly (readonly number[])[],
): number[] {
  const readers = new Map(
    members.flatMap(({ id, vgIds }) => vgIds.map((vgId) => [vgId, id] as const)),
  );
  const shares = new Map(members.map(({ id }) => [id, [] as (readonly number[])[]]));
  const least = Math.floor(families.length / members.length);
  let extras = families.length % members.length;
  const free: (readonly number[])[] = [];
  for (const family of families) {
    const share = shares.get(readers.get(family[0]!) ?? '');
    const isExtra = share?.length === least && extras > 0;
    if (isExtra) extras--;
    (share !== undefined && (share.length < least || isExtra) ? share : free).push(family);
  }
  for (const family of free)
    [...shares.values()].reduce((a, b) => (b.length < a.length ? b : a)).push(family);
  const others = new Set(members.flatMap(({ id, vgIds }) => (id === memberId ? [] : vgIds)));
  const own = new Set(members.find(({ id }) => id === memberId)?.vgIds);
  // If two members claim one family, as after an expired session, the member to which the family is
  // assigned keeps it.
  const isFree = (vgId: number): boolean => !others.has(vgId) || own.has(vgId);
  return (shares.get(memberId) ?? []).filter((family) => family.every(isFree)).flat();
}
