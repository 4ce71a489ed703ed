/**
 * Pure planning of vgroup moves. A move adds a replica on a target dnode, removes one from a source
 * dnode, or both. The plan assumes that all running moves finish, and returns the moves to start
 * next.
 *
 * Priorities:
 * - Empty the dnodes that are being dropped. An offline one just loses its replicas if no other
 *   dnode can take them.
 * - Remove lost replicas and unwanted learners, and bring each vgroup to its database's replica
 *   count.
 * - Replace the replicas on dnodes that have been down for `repairDelay`.
 * - Move replicas that share a zone apart.
 * - With `balance 1`, and if nothing else is to be started, move a vnode from the most loaded dnode
 *   to the least loaded one, provided that the source stays at least as loaded as the target.
 *
 * A target is chosen by zone first, and by load second.
 *
 * Planning terminates. A move for zones lowers the number of pairs of replicas that share a zone,
 * and a move for load never raises it. The latter strictly lowers the higher of two load scores
 * (`placementScore`), so the descending list of all scores decreases lexicographically.
 */
import type { Move } from '@tdnode/contracts';
import { mayTakeVnode, type BalanceDnode } from './eligibility.ts';
import { highestBy } from './rank.ts';
import { hasDiskSpace, hasSpaceFor, hasWritableDisk, placementScore } from './score.ts';
import { inEmptiestZones, spreadGain, zonePeers, zonesAmong, type ZoneOf } from './zones.ts';

export interface BalanceVgroup {
  readonly vgId: number;
  /** Dnode ids of the voters. */
  readonly replicas: readonly number[];
  /** The database's replica count. */
  readonly wanted: number;
  /** The size of the leader's files. */
  readonly bytes: number;
  readonly move: MoveGoal | undefined;
  /** Dnode of the leader. Undefined if there is none, in which case the vgroup cannot move. */
  readonly leader: number | undefined;
  /**
   * Dnodes that are online but have had no usable vnode of this vgroup for several status
   * intervals, so their replica is lost.
   */
  readonly lost: readonly number[];
  /**
   * `balance database` placed the vgroup by its measured load, so score balancing does not move it.
   */
  readonly isPinned?: boolean;
  /** Dnodes whose replica reports damaged files. */
  readonly damaged?: readonly number[];
  /** Dnodes of unwanted learners, which an abandoned move left in the vgroup's membership. */
  readonly strays: readonly number[];
}

export interface BalanceInput {
  readonly dnodes: readonly BalanceDnode[];
  readonly vgroups: readonly BalanceVgroup[];
  /** See `dnodesAwaitingDisk`. */
  readonly awaitingDisk?: readonly number[];
  /** taos.cfg `balance`. */
  readonly isBalancing: boolean;
  readonly mnodeEqualVnodeNum: number;
}

/** The dnode that gains a replica and the dnode that loses one; 0 means none. */
export type MoveGoal = Pick<Move, 'target' | 'source'>;

/** A move to start. */
export interface PlannedMove extends MoveGoal {
  readonly vgId: number;
}

/**
 * Limits on concurrent moves, per dnode and in total. Moves share disks and network with clients.
 */
export const MOVES_PER_DNODE = 5;
const MOVES_PER_CLUSTER = 16;

/** Tolerance for comparing scores, which are sums of fractions. */
const SCORE_EPSILON = 1e-6;

/** Returns the moves to start in addition to those that are running. */
export function planBalance(input: BalanceInput): PlannedMove[] {
  const draft = new Draft(input);
  for (const vgroup of draft.idle()) leaveDropping(draft, vgroup);
  for (const vgroup of draft.idle()) fitReplicas(draft, vgroup);
  for (const vgroup of draft.idle()) repair(draft, vgroup);
  for (const vgroup of draft.idle()) spreadOverZones(draft, vgroup);
  if (draft.moves.length === 0 && input.isBalancing) while (evenOut(draft));
  return draft.moves;
}

function leaveDropping(draft: Draft, vgroup: BalanceVgroup): void {
  const source = vgroup.replicas.find((id) => draft.isDropping(id));
  if (source === undefined) return;
  const isDead = vgroup.replicas.length > 1 && !draft.isOnline(source);
  const isSpare = vgroup.replicas.length > vgroup.wanted || (isDead && !draft.hasCandidate(vgroup));
  const target = isSpare ? 0 : draft.bestTarget(vgroup, source, draft.targets(vgroup));
  if (target !== undefined) draft.begin(vgroup, { target, source });
}

function fitReplicas(draft: Draft, vgroup: BalanceVgroup): void {
  const { replicas, wanted, lost, strays } = vgroup;
  const gone = strays[0] ?? lost.find((id) => replicas.length > 1 && replicas.includes(id));
  if (gone !== undefined) {
    draft.begin(vgroup, { target: 0, source: gone });
  } else if (replicas.length < wanted) {
    const target = draft.bestTarget(vgroup, 0, draft.targets(vgroup));
    if (target !== undefined) draft.begin(vgroup, { target, source: 0 });
  } else if (replicas.length > wanted) {
    draft.begin(vgroup, { target: 0, source: draft.worst(vgroup) });
  }
}

/** Without a target the replica stays a member, since its dnode may still return. */
function repair(draft: Draft, vgroup: BalanceVgroup): void {
  const source = vgroup.replicas.find((id) => id !== vgroup.leader && draft.isRepairDue(id));
  if (source === undefined) return;
  const targets = draft.targets(vgroup).filter((id) => draft.hasSpaceFor(id, vgroup));
  const target = draft.bestTarget(vgroup, source, targets);
  if (target !== undefined) draft.begin(vgroup, { target, source });
}

function spreadOverZones(draft: Draft, vgroup: BalanceVgroup): void {
  const { zoneOf } = draft;
  const { replicas, wanted } = vgroup;
  if (replicas.every((id) => zonePeers(zoneOf, replicas, id) === 0)) return;
  // A vgroup that lacks a replica, or is about to for maintenance, is not burdened with a copy.
  if (replicas.length !== wanted || !replicas.every((id) => draft.isInService(id))) return;
  const source = draft.worst(vgroup);
  const targets = draft
    .targets(vgroup)
    .filter((target) => spreadGain(zoneOf, replicas, { source, target }) > 0)
    .filter((target) => draft.hasSpaceFor(target, vgroup));
  const target = draft.bestTarget(vgroup, source, targets);
  if (target !== undefined) draft.begin(vgroup, { target, source });
}

/** Plans one move that improves the balance. Returns false if there is none. */
function evenOut(draft: Draft): boolean {
  const byLoad = draft.byLoad(draft.balanced());
  for (const source of byLoad.toReversed()) {
    for (const target of byLoad) {
      if (draft.scoreWith(source, -1) + SCORE_EPSILON < draft.scoreWith(target, 1)) break;
      if (!draft.isTarget(target) || draft.awaitsDisk(target)) continue;
      const vgroup = draft.movable(source, target);
      if (vgroup === undefined) continue;
      draft.begin(vgroup, { target, source });
      return true;
    }
  }
  return false;
}

/** The projected state of the cluster, and the moves planned so far. */
class Draft {
  readonly moves: PlannedMove[] = [];
  readonly zoneOf: ZoneOf;
  readonly #input: BalanceInput;
  readonly #dnodes = new Map<number, BalanceDnode>();
  /** The dnodes that may get a vnode and have free space. */
  readonly #targets: ReadonlySet<number>;
  /** Bytes that moves are copying to each dnode. */
  readonly #incoming = new Map<number, number>();
  /** Vnode count per dnode once all moves have finished. */
  readonly #vnodes = new Map<number, number>();
  /** Number of moves that each dnode takes part in. */
  readonly #busy = new Map<number, number>();
  readonly #moving = new Set<number>();

  constructor(input: BalanceInput) {
    this.#input = input;
    for (const dnode of input.dnodes) this.#dnodes.set(dnode.id, dnode);
    this.zoneOf = zonesAmong(input.dnodes);
    const targets = input.dnodes.filter((dnode) => mayTakeVnode(dnode) && hasDiskSpace(dnode));
    this.#targets = new Set(targets.map(({ id }) => id));
    for (const vgroup of input.vgroups) {
      const { replicas, move } = vgroup;
      for (const id of replicas) add(this.#vnodes, id, 1);
      if (move === undefined) continue;
      const target = replicas.includes(move.target) ? 0 : move.target;
      this.#count(vgroup, { target, source: move.source });
    }
  }

  /** Returns the vgroups that could start a move. */
  idle(): BalanceVgroup[] {
    if (this.#moving.size >= MOVES_PER_CLUSTER) return [];
    return this.#input.vgroups.filter(
      ({ vgId, leader }) => leader !== undefined && !this.#moving.has(vgId),
    );
  }

  isDropping(id: number): boolean {
    return this.#dnodes.get(id)?.isDropping !== false;
  }

  isOnline(id: number): boolean {
    return this.#dnodes.get(id)?.isOnline === true;
  }

  isRepairDue(id: number): boolean {
    return this.#dnodes.get(id)?.isRepairDue === true;
  }

  isInService(id: number): boolean {
    return this.isOnline(id) && this.#dnodes.get(id)?.isDrained === false;
  }

  awaitsDisk(id: number): boolean {
    return this.#input.awaitingDisk?.includes(id) === true;
  }

  isTarget(id: number): boolean {
    return this.#targets.has(id);
  }

  /** Returns whether any dnode could take another replica of the vgroup, ignoring move limits and disks. */
  hasCandidate({ replicas }: BalanceVgroup): boolean {
    return this.balanced().some((id) => !replicas.includes(id));
  }

  /** Returns the dnodes whose loads are evened out. One with a bad disk can only be a source. */
  balanced(): number[] {
    return this.#input.dnodes
      .filter((dnode) => keepsVnodes(dnode) && !dnode.isDrained)
      .map(({ id }) => id);
  }

  /** Sorts dnodes, least loaded first. Ties go to the newest, as in initial placement. */
  byLoad(ids: readonly number[]): number[] {
    return ids.toSorted((a, b) => this.scoreWith(a, 0) - this.scoreWith(b, 0) || b - a);
  }

  /** Returns the score that a dnode would have with `more` additional vnodes. */
  scoreWith(id: number, more: number): number {
    const { cores, hasMnode, load, disks = [] } = this.#dnodes.get(id)!;
    const vnodes = (this.#vnodes.get(id) ?? 0) + more;
    const dnode = { id, cores, hasMnode, load, disks, vnodes };
    return placementScore(dnode, this.#input.mnodeEqualVnodeNum);
  }

  /** Returns the dnodes that may get a replica of the vgroup. */
  targets({ replicas }: BalanceVgroup): number[] {
    return [...this.#targets].filter((id) => !replicas.includes(id));
  }

  /**
   * Picks the target that replaces `source`, which may be 0. If those in the best zones are busy,
   * there is none for now, because a copy elsewhere would have to move again.
   */
  bestTarget(
    { replicas }: BalanceVgroup,
    source: number,
    targets: readonly number[],
  ): number | undefined {
    const staying = replicas.filter((id) => id !== source);
    const spread = inEmptiestZones(this.zoneOf, staying, targets);
    const settled = spread.filter((id) => !this.awaitsDisk(id));
    const best = staying.length === 0 && settled.length > 0 ? settled : spread;
    return this.byLoad(best).find((id) => this.#canTakeAnotherMove(id));
  }

  hasSpaceFor(id: number, { bytes }: BalanceVgroup): boolean {
    return hasSpaceFor(this.#dnodes.get(id)!, (this.#incoming.get(id) ?? 0) + bytes);
  }

  /** Picks the replica to remove. */
  worst({ replicas, leader, damaged = [] }: BalanceVgroup): number {
    const unusable = replicas.find((id) => {
      const dnode = this.#dnodes.get(id);
      return dnode === undefined || !keepsVnodes(dnode) || !hasWritableDisk(dnode);
    });
    if (unusable !== undefined) return unusable;
    return highestBy(replicas, [
      (id) => damaged.includes(id),
      (id) => zonePeers(this.zoneOf, replicas, id),
      (id) => this.awaitsDisk(id),
      (id) => !this.isInService(id),
      (id) => id !== leader,
      (id) => this.scoreWith(id, 0),
    ])!;
  }

  /**
   * Finds a vgroup that can move from `source` to `target`, preferably one that `source` does not
   * lead.
   */
  movable(source: number, target: number): BalanceVgroup | undefined {
    if (!this.#canTakeAnotherMove(source) || !this.#canTakeAnotherMove(target)) return undefined;
    const fitting = this.idle().filter(
      ({ replicas, isPinned }) =>
        isPinned !== true &&
        replicas.includes(source) &&
        !replicas.includes(target) &&
        spreadGain(this.zoneOf, replicas, { source, target }) >= 0,
    );
    return fitting.find(({ leader }) => leader !== source) ?? fitting[0];
  }

  begin(vgroup: BalanceVgroup, move: MoveGoal): void {
    const { vgId } = vgroup;
    if (this.#moving.size >= MOVES_PER_CLUSTER || this.#moving.has(vgId)) return;
    if (move.source !== 0 && !this.#canTakeAnotherMove(move.source)) return;
    this.moves.push({ vgId, ...move });
    this.#count(vgroup, move);
  }

  #count({ vgId, replicas, bytes }: BalanceVgroup, { target, source }: MoveGoal): void {
    this.#moving.add(vgId);
    if (target !== 0) {
      add(this.#vnodes, target, 1);
      add(this.#incoming, target, bytes);
    }
    if (replicas.includes(source)) add(this.#vnodes, source, -1);
    for (const id of [target, source]) if (id !== 0) add(this.#busy, id, 1);
  }

  #canTakeAnotherMove(id: number): boolean {
    return (this.#busy.get(id) ?? 0) < MOVES_PER_DNODE;
  }
}

/** Whether a dnode can go on holding the vnodes that it has. */
function keepsVnodes({ isOnline, isDropping, takesVnodes }: BalanceDnode): boolean {
  return isOnline && !isDropping && takesVnodes;
}

function add(counts: Map<number, number>, id: number, more: number): void {
  counts.set(id, (counts.get(id) ?? 0) + more);
}
