/** Decides which dnodes may be given a replica or a leadership. All planners and statements ask here. */
import { hasWritableDisk, type ScoredDnode } from './score.ts';

/** Why a dnode would serve worse as a leader than others. It may still be given replicas. */
export interface Handicap {
  /** A running dnode has no connection to it, or its host is starved. */
  readonly cause: 'link' | 'stall';
  /**
   * In every phase the dnode is given no leadership. While `confirmed`, it also gives up what it
   * leads.
   */
  readonly phase: 'suspected' | 'confirmed' | 'recovering';
  /** Words to follow the dnode's name. */
  readonly reason: string;
}

/** A dnode as the planners see it. */
export interface BalanceDnode extends Omit<ScoredDnode, 'vnodes'> {
  readonly isOnline: boolean;
  readonly isDropping: boolean;
  readonly isDrained: boolean;
  /** It has been down for `repairDelay`, so its replicas are to be rebuilt elsewhere. */
  readonly isRepairDue: boolean;
  /** Whether the dnode's role allows vnodes, and an mnode. */
  readonly takesVnodes: boolean;
  readonly takesMnode: boolean;
  /** '' if it has none. */
  readonly zone: string;
  /** It is joining a cluster that has zones. A dnode's first report cannot carry its zone. */
  readonly isZoneAwaited: boolean;
  readonly handicap?: Handicap | undefined;
}

/** Returns why a dnode may get neither a replica nor a leadership, as words to follow its name. */
export function ineligibilityOf(dnode: BalanceDnode): string | undefined {
  if (!dnode.isOnline) return 'is offline';
  if (dnode.isDropping) return 'is being dropped';
  if (dnode.isDrained) return 'is drained';
  if (dnode.isZoneAwaited) return 'is still joining';
  return hasWritableDisk(dnode) ? undefined : 'has no disk that takes writes';
}

export function isEligible(dnode: BalanceDnode): boolean {
  return ineligibilityOf(dnode) === undefined;
}

/** Returns why a dnode may get no leadership, as words to follow its name. */
export function obstacleToLeading(dnode: BalanceDnode): string | undefined {
  return ineligibilityOf(dnode) ?? dnode.handicap?.reason;
}

export function mayLead(dnode: BalanceDnode): boolean {
  return obstacleToLeading(dnode) === undefined;
}

/**
 * Whether a leader that should resign may hand over to `successor`. A successor with a handicap
 * will do if the leader is worse off.
 */
export function maySucceed(successor: BalanceDnode, leader: BalanceDnode): boolean {
  const { handicap } = successor;
  if (!isEligible(successor)) return false;
  if (handicap === undefined || leader.isDrained || leader.isDropping) return true;
  // A broken link fails requests, whereas a stall only delays them.
  const isConnected = handicap.cause !== 'link' || handicap.phase === 'recovering';
  return leader.handicap?.cause === 'link' && isConnected;
}

/** Free space is a further condition (`hasDiskSpace`), which a new vgroup waives as a last resort. */
export function mayTakeVnode(dnode: BalanceDnode): boolean {
  return dnode.takesVnodes && isEligible(dnode);
}

export function mayTakeMnode(dnode: BalanceDnode): boolean {
  return dnode.takesMnode && isEligible(dnode);
}
