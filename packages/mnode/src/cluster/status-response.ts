/**
 * Pure computation of the response to a status report: the lists of dnodes and mnodes, and the
 * create, alter and drop commands that the dnode has missed.
 *
 * A vnode is dropped only when it is certainly not needed: its vgroup is permanently gone, or has a
 * leader on another dnode whose membership excludes this one.
 */
import {
  optionsHash,
  type DnodeAddress,
  type LeaderVersion,
  type StatusReport,
  type VnodeCommand,
  type VnodeConfig,
  type VnodeReport,
} from '@tdnode/contracts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';
import { mayBeLostVgroup } from '../sdb/skipped-ids.ts';
import {
  findVgroup,
  holdersOf,
  leaderOf,
  memberOn,
  newestVersionOf,
  type ClusterView,
  type VgroupPlace,
} from './view.ts';

/** All dnodes of the cluster. */
export function dnodeList({ state }: ClusterView): readonly DnodeAddress[] {
  state.addresses ??= Array.from(state.dnodes.values(), ({ id, endPoint }) => ({
    dnodeId: id,
    endPoint,
  }));
  return state.addresses;
}

/** Returns the dnodes that have an mnode, with the leader (this dnode) first. */
export function mnodeList({ state, self }: ClusterView): DnodeAddress[] {
  const ids = [...state.mnodes.keys()].sort((a, b) => Number(b === self) - Number(a === self));
  return ids.map((dnodeId) => ({ dnodeId, endPoint: state.dnodes.get(dnodeId)?.endPoint ?? '' }));
}

/** Returns the newest version of each vgroup whose replica in `vnodes` is behind it. */
export function leaderVersions(view: ClusterView, vnodes: readonly VnodeReport[]): LeaderVersion[] {
  const versions: LeaderVersion[] = [];
  for (const { vgId, version } of vnodes) {
    const place = findVgroup(view.state, vgId);
    const newest = place === undefined ? 0 : newestVersionOf(view, place.vgroup);
    if (newest > version) versions.push({ vgId, version: newest });
  }
  return versions;
}

/**
 * Returns the commands that bring a dnode's vnodes in line with the sdb. `configOf` builds a
 * vgroup's configuration.
 */
export function repairCommands(
  view: ClusterView,
  dnodeId: number,
  report: Pick<StatusReport, 'vnodes'>,
  configOf: (place: VgroupPlace) => VnodeConfig,
): VnodeCommand[] {
  const commands: VnodeCommand[] = [];
  const reported = new Set<number>();
  const hashes = new Map<DbState, number>();
  const hashOf = (place: VgroupPlace): number => {
    if (!hashes.has(place.db)) {
      const { options, stableKeeps: supertableKeeps, feedKeep } = configOf(place);
      hashes.set(place.db, optionsHash(options, supertableKeeps, feedKeep));
    }
    return hashes.get(place.db)!;
  };
  for (const vnode of report.vnodes) {
    const { vgId } = vnode;
    reported.add(vgId);
    const place = findVgroup(view.state, vgId);
    if (place === undefined) {
      const wasHere = vgId > 1 && vgId < view.state.nextVgId && view.building?.has(vgId) !== true;
      if (wasHere && !mayBeLostVgroup(view.state, vgId)) commands.push({ kind: 'drop', vgId });
    } else if (!holdersOf(place.vgroup).includes(dnodeId)) {
      // A move drops its source itself, after the queries that still read it.
      const isSource = place.vgroup.move?.source === dnodeId;
      if (!isSource && isOutside(view, place.vgroup, dnodeId))
        commands.push({ kind: 'drop', vgId });
    } else if (needsConfig(vnode, place.db.name, hashOf(place))) {
      commands.push({ kind: 'alter', config: configOf(place) });
    }
  }
  for (const place of view.state.vgroups.on(dnodeId)) {
    const { vgId, replicas } = place.vgroup;
    if (reported.has(vgId) || !replicas.includes(dnodeId)) continue;
    if (isNew(view, place, dnodeId))
      commands.push({ kind: 'create', config: configOf(place), life: 0 });
  }
  return commands;
}

/**
 * Whether a vnode has outdated options or has missed a rename, or is out of service because of
 * damage and cannot read its stored options.
 */
function needsConfig(
  vnode: Pick<VnodeReport, 'optionsHash' | 'damage' | 'db'>,
  db: string,
  hash: number,
): boolean {
  if (vnode.db !== undefined && vnode.db !== db) return true;
  return vnode.optionsHash === undefined ? vnode.damage !== undefined : vnode.optionsHash !== hash;
}

/**
 * Returns whether the vgroup has a leader on another dnode whose membership excludes this dnode.
 */
function isOutside(view: ClusterView, vgroup: VgroupState, dnodeId: number): boolean {
  const leader = leaderOf(view, vgroup);
  if (leader === undefined || leader.dnodeId === dnodeId) return false;
  return memberOn(leader.members, dnodeId) === undefined;
}

/**
 * Returns whether the vgroup is still empty, so that a missing replica may simply be created: it
 * has acknowledged no change, and all other replicas are online and empty. Otherwise an empty
 * replica must neither serve nor vote; if there are other replicas, the balancer replaces the
 * missing one with a learner.
 */
function isNew(view: ClusterView, { vgroup }: VgroupPlace, dnodeId: number): boolean {
  if (vgroup.hasBegun) return false;
  return vgroup.replicas.every((id) => {
    if (id === dnodeId) return true;
    const { isOnline, vnodes } = view.liveness.of(id);
    const copy = vnodes.get(vgroup.vgId);
    if (copy?.isSilent === true) return false;
    return isOnline && (copy === undefined || (copy.version === 0 && copy.damage === undefined));
  });
}
