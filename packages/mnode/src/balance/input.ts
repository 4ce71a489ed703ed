/** What the planner knows of a cluster, and what it returns. */
import type { Move } from '@tdnode/contracts';
import type { BalanceDnode } from './eligibility.ts';

/** The dnode that gains a replica and the dnode that loses one; 0 means none. */
export type MoveGoal = Pick<Move, 'target' | 'source'>;

/** The measured load of a vgroup. Each of its replicas carries all of it. */
export interface VgroupLoad {
  readonly tables: number;
  /** The size of its tables, with unflushed rows at the size that they will have in files. */
  readonly bytes: number;
  /** The space that a copy needs: all files and the WAL, also of tables that a split has moved. */
  readonly copyBytes: number;
  /**
   * Averaged over a time that grows with the vgroups' size, so that a short burst causes no
   * expensive copy.
   */
  readonly rowsPerSecond: number;
}

export interface BalanceVgroup extends VgroupLoad {
  readonly vgId: number;
  /** Dnode ids of the voters. */
  readonly replicas: readonly number[];
  readonly move: MoveGoal | undefined;
  /** Dnode of the leader. Undefined if there is none, in which case the vgroup cannot move. */
  readonly leader: number | undefined;
  /**
   * Dnodes that are online but have had no usable vnode of this vgroup for several status
   * intervals, so their replica is lost.
   */
  readonly lost: readonly number[];
  /** Dnodes whose replica reports damaged files. */
  readonly damaged: readonly number[];
  /** Dnodes of unwanted learners, which an abandoned move left in the vgroup's membership. */
  readonly strays: readonly number[];
}

export interface BalanceDatabase {
  readonly name: string;
  readonly replica: number;
  /** A spread database is evened out by its load. The others are placed by TDengine's scores. */
  readonly isSpread: boolean;
  /** False with `balance 0`, which leaves only the required moves. */
  readonly isBalancing: boolean;
  /** Whether splits are running or about to begin, which will change its shares. */
  readonly isSplitting: boolean;
  /** Why it is not evened out at the moment; undefined if it is. */
  readonly pause: string | undefined;
  readonly vgroups: readonly BalanceVgroup[];
}

/** Bytes that are being copied, or whose move the disks' figures may not show yet. */
export interface Copy extends MoveGoal {
  readonly bytes: number;
}

export interface BalanceInput {
  readonly dnodes: readonly BalanceDnode[];
  readonly databases: readonly BalanceDatabase[];
  /** The copies other than the vgroups' running moves. */
  readonly copies: readonly Copy[];
  /** See `dnodesAwaitingDisk`. */
  readonly awaitingDisk: readonly number[];
  readonly mnodeEqualVnodeNum: number;
}

export interface PlannedMove extends Copy {
  readonly vgId: number;
  /** In words for the operator. */
  readonly reason: string;
}

/** A move that is needed, but has no target. */
export interface BlockedMove extends PlannedMove {
  readonly obstacle: string;
}
