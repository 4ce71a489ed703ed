/**
 * Pure planning of vgroup moves. A move adds a replica on a target dnode, removes one from a source
 * dnode, or both. The plan assumes that all running moves finish, and returns the moves to start
 * next.
 *
 * Priorities:
 * - Drain the dnodes that are being dropped. An offline one just loses its replicas if no other
 *   dnode can take them.
 * - Remove lost replicas and unwanted learners, and bring each vgroup to its database's replica
 *   count.
 * - With `balance 1`, and if nothing else is to be started, move a vnode from the most loaded dnode
 *   to the least loaded one, provided that the source stays at least as loaded as the target.
 *
 * A dnode that lacks space or a writable disk is never a target.
 *
 * Balancing terminates: each move strictly lowers the
 * higher of two load scores (`placementScore`), so the descending list of all scores decreases
 * lexicographically, and no move is reversed unless something else changes.
 */
import type { Move } from '@tdnode/contracts';
import { hasDiskSpace, hasWritableDisk, placementScore, type ScoredDnode } from './score.ts';

export interface BalanceDnode extends Omit<ScoredDnode, 'vnodes'> {
  readonly isOnline: boolean;
  readonly isDropping: boolean;
  /** Whether the dnode's role allows vnodes. */
  readonly takesVnodes: boolean;
}

export interface BalanceVgroup {
  readonly vgId: number;
  /** Dnode ids of the voters. */
  readonly replicas: readonly number[];
  /** The database's replica count. */
  readonly wanted: number;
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
  for (const vgroup of draft.idle()) drainDropping(draft, vgroup);
  for (const vgroup of draft.idle()) fitReplicas(draft, vgroup);
  if (draft.moves.length === 0 && input.isBalancing) while (evenOut(draft));
  return draft.moves;
}

function drainDropping(draft: Draft, vgroup: BalanceVgroup): void {
  const source = vgroup.replicas.find((id) => draft.isDropping(id));
  if (source === undefined) return;
  const isDead = vgroup.replicas.length > 1 && !draft.isOnline(source);
  const isSpare = vgroup.replicas.length > vgroup.wanted || (isDead && !draft.hasCandidate(vgroup));
  const target = isSpare ? 0 : draft.leastLoaded(vgroup);
  if (target !== undefined) draft.begin(vgroup, { target, source });
}

function fitReplicas(draft: Draft, vgroup: BalanceVgroup): void {
  const { replicas, wanted, lost, strays } = vgroup;
  const gone = strays[0] ?? lost.find((id) => replicas.length > 1 && replicas.includes(id));
  if (gone !== undefined) {
    draft.begin(vgroup, { target: 0, source: gone });
  } else if (replicas.length < wanted) {
    const target = draft.leastLoaded(vgroup);
    if (target !== undefined) draft.begin(vgroup, { target, source: 0 });
  } else if (replicas.length > wanted) {
    draft.begin(vgroup, { target: 0, source: draft.worst(vgroup) });
  }
}

/** Plans one move that improves the balance. Returns false if there is none. */
function evenOut(draft: Draft): boolean {
  const byLoad = draft.usable();
  for (const source of byLoad.toReversed()) {
    for (const target of byLoad) {
      if (draft.scoreWith(source, -1) + SCORE_EPSILON < draft.scoreWith(target, 1)) break;
      if (!draft.hasDiskSpace(target)) continue;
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
  readonly #input: BalanceInput;
  readonly #dnodes = new Map<number, BalanceDnode>();
  /** Vnode count per dnode once all moves have finished. */
  readonly #vnodes = new Map<number, number>();
  /** Number of moves that each dnode takes part in. */
  readonly #busy = new Map<number, number>();
  readonly #moving = new Set<number>();

  constructor(input: BalanceInput) {
    this.#input = input;
    for (const dnode of input.dnodes) this.#dnodes.set(dnode.id, dnode);
    for (const { vgId, replicas, move } of input.vgroups) {
      for (const id of replicas) add(this.#vnodes, id, 1);
      if (move === undefined) continue;
      const target = replicas.includes(move.target) ? 0 : move.target;
      this.#count(vgId, replicas, { target, source: move.source });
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

  /** Returns whether any dnode could take another replica of the vgroup, ignoring move limits. */
  hasCandidate({ replicas }: BalanceVgroup): boolean {
    return this.usable().some((id) => !replicas.includes(id));
  }

  /**
   * Returns the dnodes that can be a source or a target, least loaded first. Ties go to the newest,
   * as in initial placement.
   */
  usable(): number[] {
    const ids = [...this.#dnodes.values()].filter(isUsable).map(({ id }) => id);
    return ids.sort((a, b) => this.scoreWith(a, 0) - this.scoreWith(b, 0) || b - a);
  }

  /** Returns the score that a dnode would have with `more` additional vnodes. */
  scoreWith(id: number, more: number): number {
    const dnode = this.#dnodes.get(id)!;
    const vnodes = (this.#vnodes.get(id) ?? 0) + more;
    return placementScore({ ...dnode, vnodes }, this.#input.mnodeEqualVnodeNum);
  }

  /** Returns the dnode for the vgroup's next replica, or undefined if none is available. */
  leastLoaded({ replicas }: BalanceVgroup): number | undefined {
    return this.usable().find(
      (id) => !replicas.includes(id) && this.#canTakeAnotherMove(id) && this.hasDiskSpace(id),
    );
  }

  hasDiskSpace(id: number): boolean {
    return hasDiskSpace(this.#dnodes.get(id)!);
  }

  /**
   * Picks the replica to remove: one on an unusable dnode, else a damaged one, else the one on the
   * most loaded dnode other than the leader's.
   */
  worst({ replicas, leader, damaged = [] }: BalanceVgroup): number {
    const badness = (id: number): number => {
      const dnode = this.#dnodes.get(id);
      if (dnode === undefined || !isUsable(dnode) || !hasWritableDisk(dnode)) return Infinity;
      if (damaged.includes(id)) return Number.MAX_VALUE;
      return id === leader ? -1 : this.scoreWith(id, 0);
    };
    return replicas.reduce((worst, id) => (badness(id) > badness(worst) ? id : worst));
  }

  /**
   * Finds a vgroup that can move from `source` to `target`, preferably one that `source` does not
   * lead.
   */
  movable(source: number, target: number): BalanceVgroup | undefined {
    if (!this.#canTakeAnotherMove(source) || !this.#canTakeAnotherMove(target)) return undefined;
    const fitting = this.idle().filter(
      ({ replicas, isPinned }) =>
        isPinned !== true && replicas.includes(source) && !replicas.includes(target),
    );
    return fitting.find(({ leader }) => leader !== source) ?? fitting[0];
  }

  begin({ vgId, replicas }: BalanceVgroup, move: MoveGoal): void {
    if (this.#moving.size >= MOVES_PER_CLUSTER || this.#moving.has(vgId)) return;
    if (move.source !== 0 && !this.#canTakeAnotherMove(move.source)) return;
    this.moves.push({ vgId, ...move });
    this.#count(vgId, replicas, move);
  }

  #count(vgId: number, replicas: readonly number[], { target, source }: MoveGoal): void {
    this.#moving.add(vgId);
    if (target !== 0) add(this.#vnodes, target, 1);
    if (replicas.includes(source)) add(this.#vnodes, source, -1);
    for (const id of [target, source]) if (id !== 0) add(this.#busy, id, 1);
  }

  #canTakeAnotherMove(id: number): boolean {
    return (this.#busy.get(id) ?? 0) < MOVES_PER_DNODE;
  }
}

function isUsable({ isOnline, isDropping, takesVnodes }: BalanceDnode): boolean {
  return isOnline && !isDropping && takesVnodes;
}

function add(counts: Map<number, number>, id: number, more: number): void {
  counts.set(id, (counts.get(id) ?? 0) + more);
}
