/**
 * Pure planning of who leads the vgroups and the mnodes. The first rule that applies decides:
 * - A dnode that is drained, starved or cut off from another gives up leading.
 * - A vgroup goes to its fixed leader, if it has one.
 * - With `adjustMaster 1`, the other vgroups even out the leaders: a spread database by its load,
 *   and the rest by the number of all leaders per dnode.
 */
import type { ReplicaGroup } from '../cluster/replica-groups.ts';
import { MNODE_VGID } from '../sdb/replication.ts';
import { mayLead, maySucceed, type BalanceDnode } from './eligibility.ts';
import type { Layout } from './layout.ts';
import { planSpreadLeaders } from './leader-spread.ts';
import { planLeaderTransfer, type LeaderTransfer, type LedVgroup } from './leader-transfer.ts';
import { highestBy } from './rank.ts';
import type { Follower } from './steady-followers.ts';

export interface LeaderInput {
  readonly dnodes: readonly BalanceDnode[];
  readonly groups: readonly ReplicaGroup[];
  readonly layout: Layout;
  /** Whether a follower has been in sync for a while. */
  readonly isSteady: (follower: Follower) => boolean;
  readonly hasArbitrator: boolean;
  readonly adjustMaster: boolean;
}

/** Returns the transfers to make now, in the order of the groups. */
export function planLeaders(input: LeaderInput): LeaderTransfer[] {
  const planner = new LeaderPlanner(input);
  const required = input.groups.flatMap((group) => planner.required(group));
  return required.length > 0 || !input.adjustMaster ? required : planner.balancing();
}

class LeaderPlanner {
  readonly #input: LeaderInput;
  readonly #dnodes: ReadonlyMap<number, BalanceDnode>;
  /** How many groups each dnode leads, or is given by this plan. */
  readonly #leaders = new Map<number, number>();

  constructor(input: LeaderInput) {
    this.#input = input;
    this.#dnodes = new Map(input.dnodes.map((dnode) => [dnode.id, dnode]));
    for (const { leader } of input.groups) if (leader !== undefined) this.#count(leader);
  }

  /** Returns the transfer that the first two rules ask for, if any. */
  required(group: ReplicaGroup): LeaderTransfer[] {
    const { vgId, leader: from } = group;
    if (from === undefined) return [];
    const leader = this.#dnodes.get(from);
    const isResigning = leader !== undefined && this.#mustResign(vgId, leader);
    const to = isResigning ? this.#successor(group, leader) : this.#returningLeader(group);
    if (to === undefined) return [];
    this.#count(to);
    return [{ vgId, from, to }];
  }

  /** Returns the next step towards even leaders, and none while a vnode moves. */
  balancing(): LeaderTransfer[] {
    const vgroups = this.#input.groups.filter(({ vgId }) => vgId !== MNODE_VGID);
    if (vgroups.some(({ moving }) => moving.length > 0)) return [];
    const led = vgroups.flatMap((group): LedVgroup[] => {
      const { vgId, replicas, leader, chosenLeader } = group;
      if (leader === undefined || replicas.length === 1 || this.#hasStandby(group)) return [];
      const followers = leader === chosenLeader ? [] : this.#steadyFollowers(group);
      return [{ vgId, preferredLeader: replicas[0]!, leader, followers }];
    });
    const { layout } = this.#input;
    const byLoad = planSpreadLeaders(layout, led);
    if (byLoad.length > 0) return byLoad;
    const spread = layout.allPieces().filter(({ db }) => db.isSpread);
    const staying = new Set(spread.map(({ vgroup }) => vgroup.vgId));
    const transfer = planLeaderTransfer(
      led.map((vgroup) => (staying.has(vgroup.vgId) ? { ...vgroup, followers: [] } : vgroup)),
    );
    return transfer === undefined ? [] : [transfer];
  }

  #mustResign(vgId: number, { isDrained, isDropping, handicap }: BalanceDnode): boolean {
    if (isDrained || handicap?.phase === 'confirmed') return true;
    // Only another leader can remove a dropped dnode's mnode. Its vnodes resign in their moves.
    return isDropping && vgId === MNODE_VGID;
  }

  #successor(group: ReplicaGroup, leader: BalanceDnode): number | undefined {
    const candidates = this.#followers(group).filter((one) => maySucceed(one, leader));
    const best = highestBy(candidates, [
      mayLead,
      ({ id }) => id === group.chosenLeader,
      ({ id }) => -(this.#leaders.get(id) ?? 0),
    ]);
    return best?.id;
  }

  /**
   * Returns the fixed leader if it is ready to take over. That is the operator's choice, or else the
   * first of a pair with a standby: only the leader's loss stops such a pair, and users expect it to
   * survive the loss of the second replica.
   */
  #returningLeader(group: ReplicaGroup): number | undefined {
    const fixed = group.chosenLeader ?? (this.#hasStandby(group) ? group.replicas[0] : undefined);
    if (fixed === undefined || group.moving.length > 0) return undefined;
    return this.#steadyFollowers(group).includes(fixed) ? fixed : undefined;
  }

  #hasStandby({ replicas }: ReplicaGroup): boolean {
    return replicas.length === 2 && !this.#input.hasArbitrator;
  }

  #followers({ inSync, leader, moving }: ReplicaGroup): BalanceDnode[] {
    const ids = inSync.filter((id) => id !== leader && !moving.includes(id));
    return ids.flatMap((id) => this.#dnodes.get(id) ?? []);
  }

  #steadyFollowers(group: ReplicaGroup): number[] {
    const { vgId } = group;
    return this.#followers(group)
      .filter((one) => mayLead(one) && this.#input.isSteady({ vgId, dnodeId: one.id }))
      .map(({ id }) => id);
  }

  #count(leader: number): void {
    this.#leaders.set(leader, (this.#leaders.get(leader) ?? 0) + 1);
  }
}
