/** What sdb and reports together say of the cluster. Pure. */
import { ErrorCode, TaosError, dnodeOf } from '@tdnode/common';
import type { ReplicaRole, VgroupMembers } from '@tdnode/contracts';
import type { BalanceDnode, BalanceVgroup } from '../balance/plan.ts';
import { hasRoom } from '../balance/score.ts';
import type { VgroupState } from '../sdb/db-state.ts';
import { lostVgroup } from '../sdb/refusals.ts';
import { MNODE_VGID } from '../sdb/replication.ts';
import type { SdbState } from '../sdb/state.ts';
import { holdersOf, type VgroupPlace } from '../sdb/vgroup-index.ts';
import type { Liveness } from './liveness.ts';

/** taos.cfg `role`: such a dnode takes no vnodes. */
const MNODE_ONLY = 1;

export { MNODE_VGID, holdersOf, type VgroupPlace };

/** State and reports of one moment. */
export interface ClusterView {
  readonly state: SdbState;
  readonly liveness: Liveness;
  /** This dnode, which is there without reports. */
  readonly self: number;
  /** Vgroups that this leader is about to add. Their vnodes are opened first, and must not be dropped as unknown meanwhile. */
  readonly building?: ReadonlySet<number>;
}

/** All vgroups, by database in order of creation. */
export function* allVgroups(state: SdbState): Generator<VgroupPlace> {
  for (const db of state.dbs.values()) for (const vgroup of db.vgroups) yield { db, vgroup };
}

/** The vgroup of that id, if there is one. */
export function findVgroup(state: SdbState, vgId: number): VgroupPlace | undefined {
  return state.vgroups.find(vgId);
}

/** Vgroups with a vnode on a dnode, or a move that leads there, in order of their ids. */
export function dataOn(state: SdbState, dnodeId: number): VgroupPlace[] {
  return [...state.vgroups.on(dnodeId)].sort((a, b) => a.vgroup.vgId - b.vgroup.vgId);
}

/** Vnodes of a dnode, those that it is getting among them. */
export function vnodeCount(state: SdbState, dnodeId: number): number {
  return state.vgroups.on(dnodeId).size;
}

/** The master of a vgroup, and the members that its log has. */
export interface Master {
  readonly dnodeId: number;
  readonly members: VgroupMembers;
}

/**
 * Who says it is master, under the highest term, on a dnode that is there; undefined: nobody. Those who should have a
 * replica are asked first, then all.
 */
export function masterOf(view: ClusterView, vgroup: VgroupState): Master | undefined {
  const claimants = view.liveness.claimantsOf(vgroup.vgId);
  if (claimants.length === 0) return undefined;
  const holders = holdersOf(vgroup).filter((id) => claimants.includes(id));
  return masterAmong(view, vgroup.vgId, holders) ?? masterAmong(view, vgroup.vgId, claimants);
}

function masterAmong(
  view: ClusterView,
  vgId: number,
  dnodeIds: readonly number[],
): Master | undefined {
  let term = -1;
  let master: Master | undefined;
  for (const dnodeId of dnodeIds) {
    const report = view.liveness.isOnline(dnodeId)
      ? view.liveness.of(dnodeId).vnodes.get(vgId)
      : undefined;
    if (report?.role !== 'master' || report.members === undefined || report.term <= term) continue;
    term = report.term;
    master = { dnodeId, members: report.members };
  }
  return master;
}

/**
 * The role of one replica as `show vgroups` prints it. Reports are up to a `statusInterval` old: of two that call
 * themselves master only the newer one is shown so.
 */
export function roleOf(view: ClusterView, vgroup: VgroupState, dnodeId: number): ReplicaRole {
  const { isOnline, hasReported, vnodes } = view.liveness.of(dnodeId);
  if (!isOnline) return 'offline';
  const isAlone = vgroup.replicas.length === 1 && vgroup.replicas[0] === dnodeId;
  if (!hasReported && isAlone && dnodeId === view.self) return 'master';
  const role = vnodes.get(vgroup.vgId)?.role ?? 'unsynced';
  const isDeposed = role === 'master' && masterOf(view, vgroup)?.dnodeId !== dnodeId;
  return isDeposed ? 'unsynced' : role;
}

/** The role of the mnode of another dnode, asked by the master. */
export function mnodeRoleOf({ liveness }: ClusterView, dnodeId: number): ReplicaRole {
  const { isOnline, vnodes } = liveness.of(dnodeId);
  if (!isOnline) return 'offline';
  const role = vnodes.get(MNODE_VGID)?.role ?? 'unsynced';
  return role === 'master' ? 'unsynced' : role;
}

/** Whether another mnode that is online reports a corrupt checkpoint. */
export function hasCorruptCheckpoint({ state, liveness, self }: ClusterView): boolean {
  for (const id of state.mnodes.keys()) {
    if (id === self || !liveness.isOnline(id)) continue;
    if (liveness.of(id).vnodes.get(MNODE_VGID)?.damaged !== undefined) return true;
  }
  return false;
}

/** Reasons of a dnode that a new master still waits for: nobody knows yet whether it is there. */
const UNHEARD: ReadonlySet<string> = new Set(['status not received', 'status reset by mnode']);

/** Whether a dnode is there, its replica of this vgroup too, as far as is known. */
function isReached({ liveness }: ClusterView, vgId: number, dnodeId: number): boolean {
  const { isOnline, reason, vnodes } = liveness.of(dnodeId);
  return (isOnline || UNHEARD.has(reason)) && vnodes.get(vgId)?.role !== 'offline';
}

/** Whether a vgroup that has begun has no copy left on dnodes that are there: only people can bring one back. */
export function isLost(
  { liveness }: ClusterView,
  { vgId, replicas, hasBegun }: VgroupState,
): boolean {
  return hasBegun && replicas.every((id) => liveness.lacks(id, vgId));
}

/**
 * Why nobody can answer for a vgroup: it is lost, or fewer than half of its replicas are reached. Undefined: somebody may,
 * now or after an election.
 */
export function absenceOf(view: ClusterView, { db, vgroup }: VgroupPlace): TaosError | undefined {
  const { vgId, replicas } = vgroup;
  if (isLost(view, vgroup)) return lostVgroup(vgId, endPointsOf(view.state, replicas));
  const away = replicas.filter((id) => !isReached(view, vgId, id));
  if (away.length * 2 <= replicas.length && away.length < replicas.length) return undefined;
  const names = endPointsOf(view.state, away).join(', ');
  const verb = away.length === 1 ? 'is' : 'are';
  const detail = `vgroup ${vgId} of ${db.name} cannot be reached: ${names} ${verb} offline`;
  return new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, { detail });
}

/** Where dnodes listen, for sentences. */
export function endPointsOf({ dnodes }: SdbState, dnodeIds: readonly number[]): string[] {
  return dnodeIds.map((id) => dnodes.get(id)?.endPoint ?? `dnode ${id}`);
}

/** Replicas in the order in which to ask them: the master first. */
export function askOrder(view: ClusterView, vgroup: VgroupState): readonly number[] {
  const { replicas } = vgroup;
  if (replicas.length < 2) return replicas;
  const master = masterOf(view, vgroup)?.dnodeId;
  if (master === undefined || !replicas.includes(master) || replicas[0] === master) return replicas;
  return [master, ...replicas.filter((id) => id !== master)];
}

/** Dnodes for planning. */
export function balanceDnodes({ state, liveness }: ClusterView): BalanceDnode[] {
  return [...state.dnodes.values()].map(({ id, role, isDropping }) => {
    const { cores, load, isOnline } = liveness.of(id);
    return {
      id,
      cores,
      load,
      isOnline,
      isDropping,
      takesVnodes: role !== MNODE_ONLY,
      hasMnode: state.mnodes.has(id),
    };
  });
}

/** Dnodes that take new vnodes now; one without room only where there is no other. */
export function usableDnodes(view: ClusterView): BalanceDnode[] {
  return balanceDnodes(view).filter(
    ({ isOnline, isDropping, takesVnodes }) => isOnline && !isDropping && takesVnodes,
  );
}

/** Those of them that take data, too: their disk has room. */
export function roomyDnodes(view: ClusterView): BalanceDnode[] {
  return usableDnodes(view).filter(hasRoom);
}

/**
 * How many replicas a database may ask for: as many as there are dnodes for vnodes, whether they are there now or not. A
 * host that is about to start, or to come back, gets its replica then.
 */
export function replicasPossible(view: ClusterView): number {
  return balanceDnodes(view).filter(({ isDropping, takesVnodes }) => !isDropping && takesVnodes)
    .length;
}

/** Cores of all dnodes that are there. */
export function coresOnline({ state, liveness }: ClusterView): number {
  let cores = 0;
  for (const id of state.dnodes.keys()) {
    const status = liveness.of(id);
    if (status.isOnline) cores += status.cores;
  }
  return cores;
}

/** Vgroups for planning; `isLost(vgId, dnodeId)` knows copies that are missing for long. */
export function balanceVgroups(
  view: ClusterView,
  isLost: (vgId: number, dnodeId: number) => boolean,
): BalanceVgroup[] {
  return Array.from(allVgroups(view.state), ({ db, vgroup }) => {
    const { vgId, replicas, move } = vgroup;
    const master = masterOf(view, vgroup);
    return {
      vgId,
      replicas,
      wanted: db.options.replica,
      move,
      isPinned: vgroup.marks.pinnedAt === view.state.nextDnodeId,
      master: master?.dnodeId,
      lost: replicas.filter((id) => isLost(vgId, id)),
      damaged: replicas.filter((id) => view.liveness.of(id).vnodes.get(vgId)?.damaged),
      strays: move === undefined ? (master?.members.learners ?? []).map(dnodeOf) : [],
    };
  });
}

/**
 * Whether a member's copy is lost though its dnode is there: it has no such vnode, a damaged one, or one of another life
 * than the vgroup's master counts on.
 */
export function isMissing(view: ClusterView, vgroup: VgroupState, dnodeId: number): boolean {
  const { isOnline, hasReported, vnodes } = view.liveness.of(dnodeId);
  if (!isOnline || !hasReported) return false;
  const copy = vnodes.get(vgroup.vgId);
  if (copy === undefined || copy.damage !== undefined) return true;
  const members = masterOf(view, vgroup)?.members;
  const member = members === undefined ? undefined : memberOn(members, dnodeId);
  return member !== undefined && copy.replicaId !== 0 && copy.replicaId !== member;
}

/** The member of a vgroup that is on a dnode; there is at most one. */
export function memberOn(
  { voters, learners }: Pick<VgroupMembers, 'voters' | 'learners'>,
  dnodeId: number,
): number | undefined {
  return [...voters, ...learners].find((id) => dnodeOf(id) === dnodeId);
}

/** The voters of a log as replicas: those that stay keep their places, new ones follow. */
export function replicasAfter(before: readonly number[], voters: readonly number[]): number[] {
  const dnodeIds = voters.map(dnodeOf);
  return [
    ...before.filter((id) => dnodeIds.includes(id)),
    ...dnodeIds.filter((id) => !before.includes(id)),
  ];
}
