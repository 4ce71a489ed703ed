import { strandedOn } from '../sdb/stranded.ts';
import { dnodeOf, nextIncarnation, type VgId } from '@tdnode/common';
import type { MemberChange, SdbRecord, VgroupMembers, VnodeReport } from '@tdnode/contracts';
import type { ClusterContext } from '../cluster/cluster-context.ts';
import { planMnodes, type MnodeCandidate } from '../cluster/mnode-plan.ts';
import { obstacleTo, type PlannedView } from '../cluster/obstacles.ts';
import { replicaGroups } from '../cluster/replica-groups.ts';
import {
  MNODE_VGID,
  balanceDnodes,
  findVgroup,
  leaderOf,
  memberOn,
  replicasAfter,
  vnodeCount,
  type VgroupPlace,
} from '../cluster/view.ts';
import { newMove } from '../sdb/db-state.ts';
import { mnodeReplicaId } from '../sdb/state.ts';
import type { PlannedMove } from './input.ts';
import type { Layout } from './layout.ts';
import { planLeaders } from './leader-plan.ts';
import type { LeaderTransfer } from './leader-transfer.ts';
import { logDeferred } from './log-deferred.ts';
import { MoveDriver } from './move-driver.ts';
import { Planner } from './planner.ts';
import { SteadyFollowers } from './steady-followers.ts';

/** Lengthens the planning interval in large clusters, where each vgroup costs a few µs per plan. */
const PLAN_INTERVAL_PER_VGROUP_MS = 0.1;

/**
 * Executes the balancing plans: starts and advances moves, transfers leadership, adds and removes
 * mnodes, and removes dropped dnodes once they are empty.
 *
 * Every decision is derived from the current sdb and status reports, so a new mnode leader
 * continues where the old one stopped.
 */
export class BalanceRunner {
  readonly #context: ClusterContext;
  readonly #view: PlannedView;
  readonly #moves: MoveDriver;
  #planner: Planner;
  /**
   * By vgId, the replica order before a lost replica was removed, so that the replica regains its
   * position when it is recreated on the same dnode.
   */
  readonly #replicasBefore = new Map<number, readonly number[]>();
  /** For each dnode that is being dropped, the last logged reason why it cannot be emptied. */
  readonly #obstacles = new Map<number, string>();
  /** The followers that have been in sync long enough to be given leadership. */
  readonly #steadyFollowers = new SteadyFollowers();
  #plannedAt = -Infinity;
  /** Vgroups whose reported membership is newer than their sdb record. */
  readonly #changed = new Set<number>();

  constructor(context: ClusterContext, view: PlannedView) {
    this.#context = context;
    this.#view = view;
    this.#planner = new Planner(context, view);
    this.#moves = new MoveDriver(context, view, (place) => this.#mirrorMembersOf(place));
  }

  get planner(): Planner {
    return this.#planner;
  }

  /** Makes the next tick plan without waiting for the interval. */
  wake(): void {
    this.#plannedAt = -Infinity;
  }

  /**
   * Forgets the retry times, measurements and saved replica orders, and makes the next tick plan.
   * Running tasks end on their own.
   */
  reset(): void {
    this.#moves.reset();
    this.#planner = new Planner(this.#context, this.#view);
    this.#steadyFollowers.clear();
    this.#replicasBefore.clear();
    this.wake();
  }

  /**
   * Notes the vgroups whose membership has changed according to a status report, so that the next
   * tick updates their sdb records.
   */
  noteReport(vnodes: readonly VnodeReport[]): void {
    const { state } = this.#view;
    for (const { vgId, members } of vnodes) {
      if (members === undefined) continue;
      const place = findVgroup(state, vgId);
      if (place !== undefined && members.version > place.vgroup.membersVersion)
        this.#changed.add(vgId);
    }
  }

  /** Plans if the interval has passed, and advances the running moves. Failed steps are logged. */
  async tick(): Promise<void> {
    const { clock, config } = this.#context;
    if (this.#changed.size > 0) await this.#mirrorMembers();
    const now = clock.monotonic();
    const planIntervalMs = Math.max(
      config.cluster.statusInterval * 1000,
      this.#view.state.vgroups.size * PLAN_INTERVAL_PER_VGROUP_MS,
    );
    if (now - this.#plannedAt >= planIntervalMs) {
      this.#plannedAt = now;
      this.#planner.observe(now);
      await this.#context.sdb.propose(this.#planner.newlySpread());
      const { moves, layout } = this.#planner.plan();
      await this.#beginMoves(moves);
      await this.#finishDrops();
      await this.#changeMnodes();
      await this.#moveLeaders(layout, now);
    }
    this.#moves.tick(now);
  }

  /** See `MoveDriver.waitOf`. */
  moveWaitOf(vgId: number): string | undefined {
    return this.#moves.waitOf(vgId);
  }

  /** Resolves when no vgroup is being driven. */
  settled(): Promise<void> {
    return this.#moves.settled();
  }

  /** Starts no more steps and waits for the running ones. */
  close(): Promise<void> {
    return this.#moves.close();
  }

  /** Copies the membership from the vgroups' Raft logs into their sdb records. */
  async #mirrorMembers(): Promise<void> {
    const records: SdbRecord[] = [];
    for (const vgId of this.#changed) {
      const place = findVgroup(this.#view.state, vgId);
      const record = place === undefined ? undefined : this.#membersRecord(place);
      if (record !== undefined) records.push(record);
    }
    this.#changed.clear();
    await this.#context.sdb.propose(records);
  }

  async #mirrorMembersOf(place: VgroupPlace): Promise<void> {
    const record = this.#membersRecord(place);
    if (record !== undefined) await this.#context.sdb.propose([record]);
  }

  #membersRecord({ db, vgroup }: VgroupPlace): SdbRecord | undefined {
    const { vgId, membersVersion, replicas } = vgroup;
    const members = leaderOf(this.#view, vgroup)?.members;
    if (members === undefined || members.version <= membersVersion) return undefined;
    const before = this.#replicasBefore.get(vgId) ?? replicas;
    const after = replicasAfter(before, members.voters);
    if (after.length >= before.length) this.#replicasBefore.delete(vgId);
    return {
      kind: 'setReplicas',
      db: db.name,
      vgId,
      membersVersion: members.version,
      replicas: after,
    };
  }

  async #beginMoves(moves: readonly PlannedMove[]): Promise<void> {
    const records = moves.map((move): SdbRecord => {
      const { vgId, target, source, reason } = move;
      const { db, vgroup } = findVgroup(this.#view.state, vgId)!;
      if (target === 0 && this.#planner.lost.has(vgId, source))
        this.#replicasBefore.set(vgId, vgroup.replicas);
      this.#planner.noteBegun(db, move);
      this.#log(
        `vgId:${vgId} moves:${sideOf('to', target)}${sideOf('from', source)}, because ${reason}`,
      );
      return { kind: 'setMove', db: db.name, vgId, move: newMove(vgroup, move) };
    });
    await this.#context.sdb.propose(records);
  }

  /** Removes dropping dnodes that are empty. */
  async #finishDrops(): Promise<void> {
    const { state } = this.#view;
    for (const { id, isDropping, endPoint } of state.dnodes.values()) {
      if (!isDropping || state.mnodes.has(id)) continue;
      const isMoveSource = [...state.vgroups.moving].some(
        ({ vgroup }) => vgroup.move?.source === id,
      );
      if (isMoveSource || vnodeCount(state, id) > 0) {
        this.#logObstacle(id, endPoint);
        continue;
      }
      if (strandedOn(state, id).length > 0) continue;
      await this.#context.sdb.propose([{ kind: 'dropDnode', id }]);
      this.#log(`dnode ${id} (${endPoint}) is empty and dropped`);
    }
  }

  /** Logs why a dropping dnode cannot be emptied, once per reason. */
  #logObstacle(id: number, endPoint: string): void {
    const message = obstacleTo(this.#view, id)?.message;
    if (message !== undefined && this.#obstacles.get(id) !== message)
      this.#context.logger.warn('MND', `dnode ${id} (${endPoint}) cannot be emptied: ${message}`);
    if (message === undefined) this.#obstacles.delete(id);
    else this.#obstacles.set(id, message);
  }

  /** Makes one mnode change at a time, and only if the membership of vgroup 1 is known. */
  async #changeMnodes(): Promise<void> {
    const { config, clock, dnode } = this.#context;
    const members = this.#view.liveness.of(dnode.id).vnodes.get(MNODE_VGID)?.members;
    if (members === undefined) return;
    const { state } = this.#view;
    const candidates = balanceDnodes(this.#view).map((one): MnodeCandidate => ({
      ...one,
      isVoter: members.voters.some((id) => dnodeOf(id) === one.id),
    }));
    const change = planMnodes(candidates, config.cluster.numOfMnodes, dnode.id);
    if (change?.kind === 'add') {
      const life = nextIncarnation(state.lastMnodeIncarnation);
      const mnode = { dnodeId: change.dnodeId, created: clock.now(), life };
      await this.#context.sdb.propose([{ kind: 'putMnode', mnode }]);
      this.#log(`dnode ${change.dnodeId} gets an mnode`);
    } else if (change?.kind === 'remove' && memberOn(members, change.dnodeId) === undefined) {
      await this.#context.sdb.propose([{ kind: 'dropMnode', dnodeId: change.dnodeId }]);
      this.#log(`dnode ${change.dnodeId} no longer has an mnode`);
    }
    const leaving = change?.kind === 'remove' ? change.dnodeId : 0;
    await this.#reconcileMnodeMembers(members, leaving);
  }

  /**
   * Takes one step to bring the membership of vgroup 1 in line with the mnode records. A lost mnode
   * is removed before its next incarnation joins. Any other unwanted member is removed only after
   * every new mnode that an online dnode has reported is promoted. `leaving` is a dnode whose mnode
   * is to be removed, or 0.
   */
  async #reconcileMnodeMembers(members: VgroupMembers, leaving: number): Promise<void> {
    const { state, liveness } = this.#view;
    const wanted = [...state.mnodes.values()].filter(({ dnodeId }) => dnodeId !== leaving);
    const ids = wanted.map(mnodeReplicaId);
    const extra = [...members.voters, ...members.learners].filter((id) => !ids.includes(id));
    const lost = extra.find((id) => wanted.some(({ dnodeId }) => dnodeId === dnodeOf(id)));
    const reportOf = (id: number): VnodeReport | undefined => {
      const report = liveness.of(dnodeOf(id)).vnodes.get(MNODE_VGID);
      return liveness.isOnline(dnodeOf(id)) && report?.replicaId === id ? report : undefined;
    };
    const next = ids.find((id) => !members.voters.includes(id) && reportOf(id) !== undefined);
    if (lost === undefined && next !== undefined) {
      if (!members.learners.includes(next))
        await this.#changeMnodeMembers({ kind: 'addLearner', replicaId: next });
      else if (reportOf(next)?.role === 'slave')
        await this.#changeMnodeMembers({ kind: 'promote', replicaId: next });
      return;
    }
    const leaver = lost ?? extra[0];
    if (leaver !== undefined && dnodeOf(leaver) !== this.#context.dnode.id)
      await this.#changeMnodeMembers({ kind: 'remove', replicaId: leaver });
  }

  async #changeMnodeMembers(change: MemberChange): Promise<void> {
    const { commands, dnode } = this.#context;
    try {
      await commands(dnode.id).changeMembers({ vgId: MNODE_VGID as VgId, change });
    } catch (error) {
      logDeferred(
        this.#context.logger,
        `mnode membership cannot change yet (${change.kind})`,
        error,
      );
    }
  }

  async #moveLeaders(layout: Layout, now: number): Promise<void> {
    const { config } = this.#context;
    const groups = replicaGroups(this.#view);
    const followers = groups.flatMap(({ vgId, inSync, leader }) =>
      inSync.filter((id) => id !== leader).map((dnodeId) => ({ vgId, dnodeId })),
    );
    this.#steadyFollowers.watch(followers, now);
    const transfers = planLeaders({
      dnodes: balanceDnodes(this.#view),
      groups,
      layout,
      isSteady: (follower) => this.#steadyFollowers.has(follower),
      hasArbitrator: config.cluster.arbitrator !== '',
      adjustMaster: config.adjustMaster,
    });
    for (const transfer of transfers) {
      // Each call to a dnode that has gone meanwhile would wait for its deadline.
      if (this.#view.liveness.isOnline(transfer.from)) await this.#transferLeadership(transfer);
    }
  }

  /** Returns the membership in the Raft log of a vgroup or of the mnodes. */
  #membersOf(vgId: number): VgroupMembers | undefined {
    const { state, liveness, self } = this.#view;
    if (vgId === MNODE_VGID) return liveness.of(self).vnodes.get(MNODE_VGID)?.members;
    const place = findVgroup(state, vgId);
    return place === undefined ? undefined : leaderOf(this.#view, place.vgroup)?.members;
  }

  async #transferLeadership({ vgId, from, to }: LeaderTransfer): Promise<void> {
    const members = this.#membersOf(vgId);
    const replicaId = members === undefined ? undefined : memberOn(members, to);
    if (replicaId === undefined) return;
    const { commands } = this.#context;
    try {
      await commands(from).changeMembers({
        vgId: vgId as VgId,
        change: { kind: 'transfer', replicaId },
      });
      this.#log(`vgId:${vgId} dnode ${from} transfers leadership to dnode ${to}`);
    } catch (error) {
      logDeferred(this.#context.logger, `vgId:${vgId} keeps its master for now`, error);
    }
  }

  #log(text: string): void {
    this.#context.logger.info('MND', text);
  }
}

function sideOf(word: string, dnodeId: number): string {
  return dnodeId === 0 ? '' : ` ${word} dnode ${dnodeId}`;
}
