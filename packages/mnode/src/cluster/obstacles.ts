/**
 * Pure checks of what prevents a dnode from being emptied and of what is left on it, for
 * `drop dnode`, `show dnodes` and the log.
 *
 * A vnode leaves by being copied elsewhere or, if its host is offline, by being removed from a
 * vgroup that can continue without it.
 */
import { REPAIR_ADVICE, errorMessageOf } from '@tdnode/common';
import type { Layout } from '../balance/layout.ts';
import { targetsOfCopy } from '../balance/required-moves.ts';
import { sumOf } from '../balance/shares.ts';
import { roomText } from '../balance/space.ts';
import { shownNameOf, strandedOn } from '../sdb/stranded.ts';
import { followsMnodes } from './monitor-replicas.ts';
import {
  unavailabilityOf,
  balanceDnodes,
  dataOn,
  leaderOf,
  dnodesWithDiskSpace,
  type ClusterView,
  type VgroupPlace,
} from './view.ts';

/** Why a dnode cannot be emptied automatically. */
export interface Obstacle {
  readonly kind: 'onlyCopy' | 'noMaster' | 'noDnode' | 'noRoom';
  /** The first affected vgroup. */
  readonly vgId: number;
  /** Names the vgroups and the remedy. */
  readonly message: string;
}

/** A view that can also project the space of copies. */
export type PlannedView = ClusterView & { readonly planner: { layout(): Layout } };

/** Returns the first problem that an operator must fix before the dnode can be emptied, if any. */
export function obstacleTo(view: PlannedView, dnodeId: number): Obstacle | undefined {
  const places = dataOn(view.state, dnodeId);
  const lost = places.filter((place) => isOnlyCopy(view, place, dnodeId));
  if (lost.length > 0) {
    const vgIds = idsOf(lost);
    const message = `the only copy of ${vgroupsOf(view, lost)} is there, and it is offline: start it, or discard its data (drop vgroup ${vgIds[0]}${vgIds.length > 1 ? ', …' : ''})`;
    return { kind: 'onlyCopy', vgId: vgIds[0]!, message };
  }
  for (const place of places) {
    const message = noLeader(view, place, dnodeId);
    if (message !== undefined) return { kind: 'noMaster', vgId: place.vgroup.vgId, message };
  }
  const copied = places.filter((place) => needsCopy(view, place, dnodeId));
  const stuck = copied.filter((place) => !hasOtherDnode(view, place, dnodeId));
  if (stuck.length === 0) return lackOfRoom(view, copied, dnodeId);
  const needed = Math.max(...stuck.map(({ db }) => db.options.replica));
  const left = dnodesWithDiskSpace(view).filter(({ id }) => id !== dnodeId).length;
  const drained = balanceDnodes(view).find(({ id, isDrained }) => isDrained && id !== dnodeId);
  const remedy = drained === undefined ? 'add one' : `undrain dnode ${drained.id}, add one`;
  const verb = stuck.length === 1 ? 'needs' : 'need';
  const message = `${vgroupsOf(view, stuck)} ${verb} ${needed} dnodes, but only ${left} others are online with free disk space: ${remedy}, or lower replica`;
  return { kind: 'noDnode', vgId: stuck[0]!.vgroup.vgId, message };
}

/**
 * Like `obstacleTo`, for the automatic drop after `offlineThreshold`. Such a drop also waits for a
 * replacement dnode if it would leave a vgroup with one copy, because a dropped dnode cannot rejoin
 * with the other copy.
 */
export function obstacleToExpiry(view: PlannedView, dnodeId: number): Obstacle | undefined {
  const obstacle = obstacleTo(view, dnodeId);
  if (obstacle !== undefined) return obstacle;
  const pairs = dataOn(view.state, dnodeId).filter(
    ({ db, vgroup: { replicas } }) =>
      db.options.replica > 1 && !followsMnodes(db) && replicas.length === 2,
  );
  const stuck = withoutTarget(view, pairs, dnodeId);
  if (stuck.length === 0) return undefined;
  const message = `${vgroupsOf(view, stuck)} would be left with one copy: add a dnode, or run drop dnode ${dnodeId}`;
  return { kind: 'noDnode', vgId: stuck[0]!.vgroup.vgId, message };
}

/** Summarizes an obstacle in at most 24 characters, the column width in `show dnodes`. */
export function shortReason({ kind, vgId }: Obstacle): string {
  switch (kind) {
    case 'onlyCopy':
      return `only copy of vgroup ${vgId}`;
    case 'noMaster':
      return `no master of vgroup ${vgId}`;
    case 'noDnode':
      return `no dnode for vgroup ${vgId}`;
    case 'noRoom':
      return `no room for vgroup ${vgId}`;
  }
}

/** Describes what is still on a dropping dnode that has no obstacle. */
export function leftOn(view: ClusterView, dnodeId: number): string {
  const vnodes = dataOn(view.state, dnodeId).length;
  if (vnodes > 0) return `${vnodes} ${vnodes === 1 ? 'vnode' : 'vnodes'} to move`;
  if (strandedOn(view.state, dnodeId).length > 0) return 'dropped database to move';
  return view.state.mnodes.has(dnodeId) ? 'its mnode moves' : '';
}

function isOnlyCopy(view: ClusterView, { vgroup }: VgroupPlace, dnodeId: number): boolean {
  return vgroup.replicas.length === 1 && !view.liveness.isOnline(dnodeId);
}

/**
 * Returns a message if the vgroup is unavailable or cannot elect a leader, which is needed to
 * remove a replica. A dnode counts as offline only after longer than an election takes, so a vgroup
 * that still has no leader by then is not merely between leaders.
 */
function noLeader(view: ClusterView, place: VgroupPlace, dnodeId: number): string | undefined {
  const absence = unavailabilityOf(view, place);
  if (absence !== undefined) return errorMessageOf(absence);
  if (leaderOf(view, place.vgroup) !== undefined) return undefined;
  const subject = `${vgroupsOf(view, [place])} has no master`;
  if (!view.liveness.isOnline(dnodeId))
    return `${subject}: too few of its replicas are online to elect one; start the others, or use taosd --take-over`;
  const { vgId, replicas } = place.vgroup;
  const isQuarantined = (id: number): boolean =>
    view.liveness.of(id).vnodes.get(vgId)?.damage !== undefined;
  if (!replicas.every(isQuarantined)) return undefined;
  return `${subject}, since damage has put every replica out of service: ${REPAIR_ADVICE}; or drop and purge the database`;
}

function needsCopy(view: ClusterView, { db, vgroup }: VgroupPlace, dnodeId: number): boolean {
  const { replicas } = vgroup;
  if (replicas.length > db.options.replica) return false;
  if (replicas.length > 1 && followsMnodes(db)) return false; // its count will be lowered
  return replicas.length === 1 || view.liveness.isOnline(dnodeId);
}

function hasOtherDnode(view: ClusterView, { vgroup }: VgroupPlace, dnodeId: number): boolean {
  return dnodesWithDiskSpace(view).some(
    ({ id }) => id !== dnodeId && !vgroup.replicas.includes(id),
  );
}

function lackOfRoom(
  view: PlannedView,
  places: readonly VgroupPlace[],
  dnodeId: number,
): Obstacle | undefined {
  const stuck = withoutTarget(view, places, dnodeId);
  if (stuck.length === 0) return undefined;
  const room = roomText(sumOf(stuck.map(({ bytes }) => bytes)), 'required');
  const message = `${vgroupsOf(view, stuck)} would fit nowhere, since no other dnode has ${room}: free some space, or add a dnode`;
  return { kind: 'noRoom', vgId: stuck[0]!.vgroup.vgId, message };
}

/** Projects the copies of vgroups off a dnode, and returns those for which no target is left. */
function withoutTarget(
  view: PlannedView,
  places: readonly VgroupPlace[],
  source: number,
): (VgroupPlace & { readonly bytes: number })[] {
  if (places.length === 0) return [];
  const layout = view.planner.layout();
  return places.flatMap((place) => {
    const piece = layout.pieceOf(place);
    const isLeaving = !piece.replicas.includes(source);
    if (isLeaving || !place.vgroup.replicas.includes(source)) return [];
    const [target] = targetsOfCopy(layout, piece, source);
    if (target === undefined) return [{ ...place, bytes: piece.copyBytes }];
    layout.apply(piece, { source, target });
    return [];
  });
}

function idsOf(places: readonly VgroupPlace[]): number[] {
  return places.map(({ vgroup }) => vgroup.vgId);
}

/** Formats a list like `vgroups 2, 3 of power`. Beyond five, only the count is given. */
function vgroupsOf({ state }: ClusterView, places: readonly VgroupPlace[]): string {
  const byDb = new Map<string, number[]>();
  for (const { db, vgroup } of places) {
    const name = shownNameOf(state, db);
    byDb.set(name, [...(byDb.get(name) ?? []), vgroup.vgId]);
  }
  return Array.from(byDb, ([name, ids]) => {
    const more = ids.length > NAMED_MAX ? ` and ${ids.length - NAMED_MAX} more` : '';
    const named = ids.slice(0, NAMED_MAX).join(', ');
    return `${ids.length === 1 ? 'vgroup' : 'vgroups'} ${named}${more} of ${name}`;
  }).join(' and ');
}

const NAMED_MAX = 5;
