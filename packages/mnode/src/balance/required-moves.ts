/** The moves that protect data. They go on with `balance 0`. */
import type { Draft } from './draft.ts';
import type { BalanceDnode } from './eligibility.ts';
import type { Layout, VgroupPiece } from './layout.ts';
import { highestBy } from './rank.ts';
import { hasWritableDisk } from './score.ts';
import { roomText } from './space.ts';
import { NO_LEADER_TEXT } from './step.ts';
import { inEmptiestZones, spreadGain, zonePeers } from './zones.ts';

/** Plans the required moves, the most urgent kind first. */
export function planRequired(draft: Draft): void {
  for (const rule of [leaveDropping, fitReplicas, repair, spreadOverZones])
    for (const piece of draft.idle()) rule(draft, piece);
  for (const piece of draft.layout.allPieces()) blockLeaderless(draft, piece);
}

/**
 * Returns the dnodes that may take a required copy, best first. The zone matters most, then a disk
 * that stays uncrowded, and then the load. `source` may be 0.
 */
export function targetsOfCopy(
  layout: Layout,
  piece: VgroupPiece,
  source: number,
  candidates = othersThan(layout, piece),
): number[] {
  const { space, zoneOf } = layout;
  const staying = piece.replicas.filter((id) => id !== source);
  const withRoom = candidates.filter((id) => space.fits(id, piece.copyBytes, 'required'));
  const spread = inEmptiestZones(zoneOf, staying, withRoom);
  const safe = preferring(spread, (id) => staying.length > 0 || !layout.awaitsDisk(id));
  const roomy = preferring(safe, (id) => space.fits(id, piece.copyBytes, 'balance'));
  return layout.ranked(piece, roomy);
}

function leaveDropping(draft: Draft, piece: VgroupPiece): void {
  const { layout } = draft;
  const { replicas, db } = piece;
  const source = replicas.find((id) => layout.dnode(id)?.isDropping !== false);
  if (source === undefined) return;
  const reason = `dnode ${source} is being dropped`;
  // A dead replica is of no use, so it is removed even if no dnode can take its place.
  const isDead = replicas.length > 1 && layout.dnode(source)?.isOnline !== true;
  const isIrreplaceable = isDead && targetsOfCopy(layout, piece, source).length === 0;
  if (replicas.length > db.replica || isIrreplaceable)
    draft.begin(piece, { target: 0, source }, reason);
  else copy(draft, piece, { source, reason });
}

function blockLeaderless(draft: Draft, piece: VgroupPiece): void {
  const { leader, move, replicas } = piece.vgroup;
  if (leader !== undefined || move !== undefined) return;
  const source = replicas.find((id) => draft.layout.dnode(id)?.isDropping === true);
  if (source === undefined) return;
  draft.block(piece, {
    source,
    reason: `dnode ${source} is being dropped`,
    obstacle: NO_LEADER_TEXT,
  });
}

function fitReplicas(draft: Draft, piece: VgroupPiece): void {
  const { replicas, db, vgroup } = piece;
  const [stray] = vgroup.strays;
  const lost = vgroup.lost.find((id) => replicas.length > 1 && replicas.includes(id));
  if (stray !== undefined) {
    draft.begin(piece, { target: 0, source: stray }, 'an abandoned move has left it');
  } else if (lost !== undefined) {
    draft.begin(piece, { target: 0, source: lost }, `dnode ${lost} has lost its replica`);
  } else if (replicas.length !== db.replica) {
    const reason = `${db.name} has replica ${db.replica}`;
    if (replicas.length < db.replica) copy(draft, piece, { source: 0, reason });
    else draft.begin(piece, { target: 0, source: worstReplica(draft.layout, piece) }, reason);
  }
}

/** Without a target the replica stays a member, since its dnode may still return. */
function repair(draft: Draft, piece: VgroupPiece): void {
  const isDue = (id: number): boolean => draft.layout.dnode(id)?.isRepairDue === true;
  const source = piece.replicas.find((id) => id !== piece.vgroup.leader && isDue(id));
  if (source === undefined) return;
  copy(draft, piece, { source, reason: `dnode ${source} has been down for repairDelay` });
}

function spreadOverZones(draft: Draft, piece: VgroupPiece): void {
  const { layout } = draft;
  const { zoneOf } = layout;
  const { replicas } = piece;
  if (replicas.every((id) => zonePeers(zoneOf, replicas, id) === 0)) return;
  if (!layout.isWhole(piece)) return;
  const source = worstReplica(layout, piece);
  const candidates = othersThan(layout, piece).filter(
    (target) => spreadGain(zoneOf, replicas, { source, target }) > 0,
  );
  if (candidates.length === 0) return;
  copy(draft, piece, { source, reason: `replicas share zone ${zoneOf(source)}` }, candidates);
}

function copy(
  draft: Draft,
  piece: VgroupPiece,
  { source, reason }: { readonly source: number; readonly reason: string },
  candidates = othersThan(draft.layout, piece),
): void {
  const targets = targetsOfCopy(draft.layout, piece, source, candidates);
  if (targets.length === 0) {
    const obstacle =
      candidates.length === 0
        ? 'no other dnode is online and takes vnodes'
        : `no dnode has ${roomText(piece.copyBytes, 'required')}`;
    draft.block(piece, { source, reason, obstacle });
    return;
  }
  // If all these targets are busy, the copy waits: a copy to any other dnode would have to move
  // again.
  const target = targets.find((id) => draft.hasTurnFor([id]));
  if (target !== undefined) draft.begin(piece, { source, target }, reason);
}

/** Picks the replica to remove. */
function worstReplica(layout: Layout, { db, vgroup, replicas, weight }: VgroupPiece): number {
  const unusable = replicas.find((id) => !keepsVnodes(layout.dnode(id)));
  if (unusable !== undefined) return unusable;
  return highestBy(replicas, [
    (id) => vgroup.damaged.includes(id),
    (id) => zonePeers(layout.zoneOf, replicas, id),
    (id) => layout.awaitsDisk(id),
    (id) => !layout.isInService(id),
    (id) => layout.space.excessOf(layout.dnode(id)!) > 0,
    // Rounded, so that equal loads tie.
    (id) => Math.fround(layout.evenness.costOfStaying(db.name, weight, id)),
    (id) => id !== vgroup.leader,
    (id) => layout.scoreWith(id, 0),
  ])!;
}

/** Whether a dnode can go on holding the vnodes that it has. */
function keepsVnodes(dnode: BalanceDnode | undefined): boolean {
  if (dnode === undefined) return false;
  return dnode.isOnline && !dnode.isDropping && dnode.takesVnodes && hasWritableDisk(dnode);
}

function othersThan({ targets }: Layout, { replicas }: VgroupPiece): number[] {
  return targets.filter((id) => !replicas.includes(id));
}

/** Returns the preferred dnodes or, if there is none, all. */
function preferring(ids: number[], isPreferred: (id: number) => boolean): number[] {
  const preferred = ids.filter(isPreferred);
  return preferred.length > 0 ? preferred : ids;
}
