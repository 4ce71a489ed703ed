/**
 * What a dnode's report is answered: who everybody is, and the commands that repair what pushed ones did not reach.
 * Pure.
 *
 * A vnode is only dropped here when it is certain that nobody needs it: its vgroup is gone for good, or the vgroup
 * has a master elsewhere whose log says that this dnode is no member.
 */
import {
  optionsHash,
  type DnodeAddress,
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
  masterOf,
  memberOn,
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

/** Dnodes with an mnode, the master (this one) first. */
export function mnodeList({ state, self }: ClusterView): DnodeAddress[] {
  const ids = [...state.mnodes.keys()].sort((a, b) => Number(b === self) - Number(a === self));
  return ids.map((dnodeId) => ({ dnodeId, endPoint: state.dnodes.get(dnodeId)?.endPoint ?? '' }));
}

/** What a dnode is to do about its vnodes. `configOf` makes a vgroup's configuration. */
export function repairCommands(
  view: ClusterView,
  dnodeId: number,
  report: Pick<StatusReport, 'vnodes'>,
  configOf: (place: VgroupPlace) => VnodeConfig,
): VnodeCommand[] {
  const commands: VnodeCommand[] = [];
  const there = new Set<number>();
  const hashes = new Map<DbState, number>();
  const hashOf = (place: VgroupPlace): number => {
    if (!hashes.has(place.db)) {
      const { options, stableKeeps, feedKeep } = configOf(place);
      hashes.set(place.db, optionsHash(options, stableKeeps, feedKeep));
    }
    return hashes.get(place.db)!;
  };
  for (const { vgId, ...vnode } of report.vnodes) {
    there.add(vgId);
    const place = findVgroup(view.state, vgId);
    if (place === undefined) {
      const wasHere = vgId > 1 && vgId < view.state.nextVgId && view.building?.has(vgId) !== true;
      if (wasHere && !mayBeLostVgroup(view.state, vgId)) commands.push({ kind: 'drop', vgId });
    } else if (!holdersOf(place.vgroup).includes(dnodeId)) {
      if (isOutside(view, place.vgroup, dnodeId)) commands.push({ kind: 'drop', vgId });
    } else if (needsConfig(vnode, hashOf(place))) {
      commands.push({ kind: 'alter', config: configOf(place) });
    }
  }
  for (const place of view.state.vgroups.on(dnodeId)) {
    const { vgId, replicas } = place.vgroup;
    if (there.has(vgId) || !replicas.includes(dnodeId)) continue;
    if (isNew(view, place, dnodeId))
      commands.push({ kind: 'create', config: configOf(place), life: 0 });
  }
  return commands;
}

/** Whether a vnode has outdated options, or is quarantined and cannot read its own. */
function needsConfig(vnode: Pick<VnodeReport, 'optionsHash' | 'damage'>, hash: number): boolean {
  return vnode.optionsHash === undefined ? vnode.damage !== undefined : vnode.optionsHash !== hash;
}

/** Whether the vgroup's master, elsewhere, knows this dnode as no member. */
function isOutside(view: ClusterView, vgroup: VgroupState, dnodeId: number): boolean {
  const master = masterOf(view, vgroup);
  if (master === undefined || master.dnodeId === dnodeId) return false;
  return memberOn(master.members, dnodeId) === undefined;
}

/**
 * Whether the vgroup still has to begin: nobody has told it anything, and no other replica that is there has anything.
 * Otherwise an empty copy must neither answer nor vote; the balance replaces it by one that learns, where there are others.
 */
function isNew(view: ClusterView, { vgroup }: VgroupPlace, dnodeId: number): boolean {
  if (vgroup.hasBegun) return false;
  return vgroup.replicas.every((id) => {
    if (id === dnodeId) return true;
    const { isOnline, vnodes } = view.liveness.of(id);
    const copy = vnodes.get(vgroup.vgId);
    return isOnline && (copy === undefined || (copy.version === 0 && copy.damage === undefined));
  });
}
