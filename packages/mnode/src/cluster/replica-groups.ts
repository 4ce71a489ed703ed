/** The vgroups and the mnodes in one form, for the rules that apply to both. */
import { dnodeOf } from '@tdnode/common';
import type { ReplicaRole } from '@tdnode/contracts';
import { marksOf } from '../sdb/dnode-marks.ts';
import {
  MNODE_VGID,
  allVgroups,
  isInSync,
  leaderOf,
  mnodeRoleOf,
  roleOf,
  type ClusterView,
  type VgroupPlace,
} from './view.ts';

/** A vgroup, or the mnodes as vgroup 1. Replicas are named by their dnodes. */
export interface ReplicaGroup {
  readonly vgId: number;
  /** In the order of their placement. */
  readonly replicas: readonly number[];
  /** As the leader has them, if there is one. A standby is included. */
  readonly voters: readonly number[];
  /** The voters that have caught up, are undamaged and can store more. */
  readonly inSync: readonly number[];
  readonly leader: number | undefined;
  /** The replica that `alter dnode … lead` has named. */
  readonly chosenLeader: number | undefined;
  /** The replicas that are being added or removed. */
  readonly moving: readonly number[];
  /** How many replicas a write needs, apart from Raft's majority. */
  readonly quorum: number;
}

/** Returns all vgroups, and the mnodes last. */
export function replicaGroups(view: ClusterView): ReplicaGroup[] {
  const vgroups = Array.from(allVgroups(view.state), (place) => vnodeGroup(view, place));
  return [...vgroups, mnodeGroup(view)];
}

function vnodeGroup(view: ClusterView, { db, vgroup }: VgroupPlace): ReplicaGroup {
  const { vgId, replicas, move } = vgroup;
  const leader = leaderOf(view, vgroup);
  const voters = leader?.members.voters.map(dnodeOf) ?? replicas;
  return {
    vgId,
    replicas,
    voters,
    inSync: voters.filter((id) => isSound(view, vgId, id, roleOf(view, vgroup, id))),
    leader: leader?.dnodeId,
    chosenLeader: chosenAmong(view, vgId, replicas),
    moving: move === undefined ? [] : [move.source, move.target].filter((id) => id !== 0),
    quorum: db.options.quorum,
  };
}

function mnodeGroup(view: ClusterView): ReplicaGroup {
  const { state, liveness, self } = view;
  const replicas = [...state.mnodes.keys()];
  const members = liveness.of(self).vnodes.get(MNODE_VGID)?.members;
  const voters = members?.voters.map(dnodeOf) ?? replicas;
  return {
    vgId: MNODE_VGID,
    replicas,
    voters,
    inSync: voters.filter((id) => isSound(view, MNODE_VGID, id, mnodeRoleOf(view, id))),
    leader: self,
    chosenLeader: chosenAmong(view, MNODE_VGID, replicas),
    moving: replicas.filter((id) => !voters.includes(id) && liveness.isOnline(id)),
    quorum: 1,
  };
}

function isSound(view: ClusterView, vgId: number, dnodeId: number, role: ReplicaRole): boolean {
  const report = view.liveness.of(dnodeId).vnodes.get(vgId);
  return (
    isInSync(view, dnodeId, role) && report?.damaged === undefined && report?.isSilent !== true
  );
}

function chosenAmong(
  { state }: ClusterView,
  vgId: number,
  replicas: readonly number[],
): number | undefined {
  return replicas.find((id) => marksOf(state, id).leads.includes(vgId));
}
