/** Decides which dnodes may be given a replica or a leadership. All planners and statements ask here. */
import { hasWritableDisk, type ScoredDnode } from './score.ts';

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
}

/** Returns why a dnode may get neither a replica nor a leadership, as words to follow its name. */
export function ineligibilityOf(dnode: BalanceDnode): string | undefined {
  if (!dnode.isOnline) return 'is offline';
  if (dnode.isDropping) return 'is being dropped';
  if (dnode.isDrained) return 'is drained';
  if (dnode.isZoneAwaited) return 'is still joining';
  return hasWritableDisk(dnode) ? undefined : 'has no disk that takes writes';
}

export function mayLead(dnode: BalanceDnode): boolean {
  return ineligibilityOf(dnode) === undefined;
}

/** Free space is a further condition (`hasDiskSpace`), which a new vgroup waives as a last resort. */
export function mayTakeVnode(dnode: BalanceDnode): boolean {
  return dnode.takesVnodes && mayLead(dnode);
}

export function mayTakeMnode(dnode: BalanceDnode): boolean {
  return dnode.takesMnode && mayLead(dnode);
}
