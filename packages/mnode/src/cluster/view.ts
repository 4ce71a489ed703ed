/** Pure queries over the sdb combined with the status reports. */
import { ErrorCode, TaosError, dnodeOf } from '@tdnode/common';
import type { ReplicaRole, VgroupMembers, VnodeReport } from '@tdnode/contracts';
import { mayTakeVnode, type BalanceDnode, type Handicap } from '../balance/eligibility.ts';
import { hasDiskSpace, hasWritableDisk } from '../balance/score.ts';
import { isHidden, type VgroupState } from '../sdb/db-state.ts';
import { hasZones, marksOf } from '../sdb/dnode-marks.ts';
import { lostVgroup, outageRemedy } from '../sdb/refusals.ts';
import { MNODE_VGID } from '../sdb/replication.ts';
import type { SdbState } from '../sdb/state.ts';
import { holdersOf, type VgroupPlace } from '../sdb/vgroup-index.ts';
import type { Liveness } from './liveness.ts';
import type { RepairTimer } from './repair-timer.ts';

/** The taos.cfg `role` of a dnode that hosts no vnodes. */
const MNODE_ONLY = 1;
/** The taos.cfg `role` of a dnode that hosts no mnode. */
const VNODES_ONLY = 2;

export { MNODE_VGID, holdersOf, type VgroupPlace };

/** The sdb state and the status reports at one moment. */
export interface ClusterView {
  readonly state: SdbState;
  readonly liveness: Liveness;
  /** Id of the local dnode, which is online without reporting. */
  readonly self: number;
  /**
   * Ids of the vgroups that this leader is about to add. Their vnodes are opened before the sdb
   * lists them, and must not be dropped as unknown meanwhile.
   */
  readonly building?: ReadonlySet<number>;
  readonly repairTimer?: Pick<RepairTimer, 'remainingMs'>;
  readonly handicaps?: { of(dnodeId: number): Handicap | undefined };
}

/** All vgroups, by database in order of creation. */
export function* allVgroups(state: SdbState): Generator<VgroupPlace> {
  for (const db of state.dbs.values()) for (const vgroup of db.vgroups) yield { db, vgroup };
}

/** Looks up a vgroup, with its database, by id. */
export function findVgroup(state: SdbState, vgId: number): VgroupPlace | undefined {
  return state.vgroups.find(vgId);
}

/** Returns the vgroups that have a vnode on a dnode or are moving there, ordered by id. */
export function dataOn(state: SdbState, dnodeId: number): VgroupPlace[] {
  return [...state.vgroups.on(dnodeId)].sort((a, b) => a.vgroup.vgId - b.vgroup.vgId);
}

/** Counts a dnode's vnodes, including those that are moving there. */
export function vnodeCount(state: SdbState, dnodeId: number): number {
  return state.vgroups.on(dnodeId).size;
}

/** A vgroup's leader, the membership in its log, and its last report. */
export interface Leader {
  readonly dnodeId: number;
  readonly members: VgroupMembers;
  readonly report: VnodeReport;
}

/**
 * Returns the online replica that reports itself as leader with the highest term, if any. Replicas
 * that the sdb lists take precedence over other dnodes that report a leader of this vgroup.
 */
export function leaderOf(view: ClusterView, vgroup: VgroupState): Leader | undefined {
  const claimants = view.liveness.claimantsOf(vgroup.vgId);
  if (claimants.length < 2) return leaderAmong(view, vgroup.vgId, claimants);
  const holders = holdersOf(vgroup).filter((id) => claimants.includes(id));
  return leaderAmong(view, vgroup.vgId, holders) ?? leaderAmong(view, vgroup.vgId, claimants);
}

function leaderAmong(
  view: ClusterView,
  vgId: number,
  dnodeIds: readonly number[],
): Leader | undefined {
  let term = -1;
  let leader: Leader | undefined;
  for (const dnodeId of dnodeIds) {
    const { isOnline, vnodes } = view.liveness.of(dnodeId);
    const report = isOnline ? vnodes.get(vgId) : undefined;
    if (report?.role !== 'master' || report.members === undefined || report.term <= term) continue;
    term = report.term;
    leader = { dnodeId, members: report.members, report };
  }
  return leader;
}

/**
 * Returns a replica's role in replication. Reports are up to a `statusInterval` old,
 * so if two replicas claim leadership, only the one with the higher term is shown as `master`.
 */
export function roleOf(view: ClusterView, vgroup: VgroupState, dnodeId: number): ReplicaRole {
  const { isOnline, hasReported, vnodes } = view.liveness.of(dnodeId);
  if (!isOnline) return 'offline';
  const isAlone = vgroup.replicas.length === 1 && vgroup.replicas[0] === dnodeId;
  if (!hasReported && isAlone && dnodeId === view.self) return 'master';
  const role = vnodes.get(vgroup.vgId)?.role ?? 'unsynced';
  const isDeposed = role === 'master' && leaderOf(view, vgroup)?.dnodeId !== dnodeId;
  return isDeposed ? 'unsynced' : role;
}

/** Returns the last version that the leader has reported or, without a leader, that any replica has. */
export function newestVersionOf(view: ClusterView, vgroup: VgroupState): number {
  const leader = leaderOf(view, vgroup);
  if (leader !== undefined) return leader.report.version;
  const { vgId, replicas } = vgroup;
  const versions = replicas.map((id) => view.liveness.of(id).vnodes.get(vgId)?.version ?? 0);
  return Math.max(0, ...versions);
}

/** Returns whether a dnode is online and has a disk that takes writes. */
export function canStore({ liveness }: ClusterView, dnodeId: number): boolean {
  return liveness.isOnline(dnodeId) && hasWritableDisk(liveness.of(dnodeId));
}

/** The role alone does not tell: a sole replica stays the leader on a disk that takes no writes. */
export function isInSync(view: ClusterView, dnodeId: number, role: ReplicaRole): boolean {
  return (role === 'master' || role === 'slave') && canStore(view, dnodeId);
}

/** Returns the role of a dnode's mnode, as seen from the leader. */
export function mnodeRoleOf({ liveness, self }: ClusterView, dnodeId: number): ReplicaRole {
  if (dnodeId === self) return 'master';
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

/** Offline reasons of a dnode that a new leader is still waiting for, so it may be online. */
const AWAITED_REASONS: ReadonlySet<string> = new Set([
  'status not received',
  'status reset by mnode',
]);

/** Returns whether a dnode and its replica of this vgroup are online, as far as is known. */
function isReachable({ liveness }: ClusterView, vgId: number, dnodeId: number): boolean {
  const { isOnline, reason, vnodes } = liveness.of(dnodeId);
  return (isOnline || AWAITED_REASONS.has(reason)) && vnodes.get(vgId)?.role !== 'offline';
}

/**
 * Returns whether a vgroup that has accepted a change (`hasBegun`) is missing from all its dnodes
 * although they are online. Only an operator can recover it.
 */
export function isLost(
  { liveness }: ClusterView,
  { vgId, replicas, hasBegun }: VgroupState,
): boolean {
  return hasBegun && replicas.every((id) => liveness.lacks(id, vgId));
}

/** Returns the vgroups with tables that are lost because a dnode has returned without them. */
export function lostOn(view: ClusterView, dnodeId: number): VgroupPlace[] {
  const places = [...view.state.vgroups.on(dnodeId)];
  return places.filter(({ vgroup }) => !isHidden(vgroup) && isLost(view, vgroup));
}

/**
 * Returns the dnodes that have a lost vgroup. If their old disk is mounted again, it hides all that
 * they have stored since, so they should get no replica that its vgroup cannot do without.
 */
export function dnodesAwaitingDisk(view: ClusterView): number[] {
  return [...view.state.dnodes.keys()].filter((id) => lostOn(view, id).length > 0);
}

/**
 * Returns the error for a vgroup that is lost or has fewer than half of its replicas reachable.
 * Returns undefined if it can serve, possibly after an election.
 */
export function unavailabilityOf(
  view: ClusterView,
  { db, vgroup }: VgroupPlace,
): TaosError | undefined {
  const { vgId, replicas } = vgroup;
  if (isLost(view, vgroup)) return lostVgroup(vgId, endPointsOf(view.state, replicas));
  const offline = replicas.filter((id) => !isReachable(view, vgId, id));
  if (offline.length * 2 <= replicas.length && offline.length < replicas.length) return undefined;
  const names = endPointsOf(view.state, offline).join(', ');
  const verb = offline.length === 1 ? 'is' : 'are';
  const detail = `vgroup ${vgId} of ${db.name} cannot be reached: ${names} ${verb} offline; ${outageRemedy(vgId, replicas.length)}`;
  return new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, { detail });
}

/** Returns the endpoints of dnodes, for messages. */
export function endPointsOf({ dnodes }: SdbState, dnodeIds: readonly number[]): string[] {
  return dnodeIds.map((id) => dnodes.get(id)?.endPoint ?? `dnode ${id}`);
}

/** Returns the replicas in the order in which to try them, leader first. */
export function replicasLeaderFirst(view: ClusterView, vgroup: VgroupState): readonly number[] {
  const { replicas } = vgroup;
  if (replicas.length < 2) return replicas;
  const leader = leaderOf(view, vgroup)?.dnodeId;
  if (leader === undefined || !replicas.includes(leader) || replicas[0] === leader) return replicas;
  return [leader, ...replicas.filter((id) => id !== leader)];
}

/** Returns all dnodes as input for the balancing plan. */
export function balanceDnodes({
  state,
  liveness,
  repairTimer,
  handicaps,
}: ClusterView): BalanceDnode[] {
  const isZoned = hasZones(state);
  return [...state.dnodes.values()].map(({ id, role, isDropping, hasJoined }) => {
    const { zone, isDrained } = marksOf(state, id);
    const { cores, load, disks, reserveBytes, isOnline } = liveness.of(id);
    return {
      id,
      cores,
      load,
      disks,
      reserveBytes,
      isOnline,
      isDropping,
      isDrained,
      isRepairDue: repairTimer?.remainingMs(id) === 0,
      zone,
      isZoneAwaited: isZoned && !hasJoined,
      handicap: handicaps?.of(id),
      takesVnodes: role !== MNODE_ONLY,
      takesMnode: role !== VNODES_ONLY,
      hasMnode: state.mnodes.has(id),
    };
  });
}

/**
 * Returns the dnodes that currently accept vnodes. Those with less than `minimalDataDirGB` free are
 * included, as a last resort.
 */
export function usableDnodes(view: ClusterView): BalanceDnode[] {
  return balanceDnodes(view).filter(mayTakeVnode);
}

/** Returns the usable dnodes that have free disk space. */
export function dnodesWithDiskSpace(view: ClusterView): BalanceDnode[] {
  return usableDnodes(view).filter(hasDiskSpace);
}

/**
 * Returns the highest replica count that a database may have: the number of dnodes that take
 * vnodes, online or not. An offline one gets its replica when it starts.
 */
export function maxReplicas(view: ClusterView): number {
  return balanceDnodes(view).filter(({ isDropping, takesVnodes }) => !isDropping && takesVnodes)
    .length;
}

/** Returns the total cores of all online dnodes. */
export function coresOnline({ state, liveness }: ClusterView): number {
  let cores = 0;
  for (const id of state.dnodes.keys()) {
    const status = liveness.of(id);
    if (status.isOnline) cores += status.cores;
  }
  return cores;
}

/**
 * Returns whether a member's replica is missing from its online dnode: the vnode is absent,
 * damaged, or of another incarnation than the leader expects.
 */
export function isMissing(view: ClusterView, vgroup: VgroupState, dnodeId: number): boolean {
  const { isOnline, hasReported, vnodes } = view.liveness.of(dnodeId);
  if (!isOnline || !hasReported) return false;
  const copy = vnodes.get(vgroup.vgId);
  if (copy === undefined || copy.damage !== undefined) return true;
  const members = leaderOf(view, vgroup)?.members;
  const member = members === undefined ? undefined : memberOn(members, dnodeId);
  return member !== undefined && copy.replicaId !== 0 && copy.replicaId !== member;
}

/** Returns the id of the vgroup's member on a dnode. There is at most one. */
export function memberOn(
  { voters, learners }: Pick<VgroupMembers, 'voters' | 'learners'>,
  dnodeId: number,
): number | undefined {
  const isThere = (id: number): boolean => dnodeOf(id) === dnodeId;
  return voters.find(isThere) ?? learners.find(isThere);
}

/**
 * Converts a log's voters to a replica list. Existing replicas keep their order, and new ones are
 * appended.
 */
export function replicasAfter(before: readonly number[], voters: readonly number[]): number[] {
  const dnodeIds = voters.map(dnodeOf);
  return [
    ...before.filter((id) => dnodeIds.includes(id)),
    ...dnodeIds.filter((id) => !before.includes(id)),
  ];
}
