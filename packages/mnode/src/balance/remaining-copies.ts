/**
 * The rule for giving up a replica: each of its rows has another copy whose checksum was verified
 * during this move. See docs/internals/self-healing.md.
 */
import { dnodeOf } from '@tdnode/common';
import type { Move, VerificationReport, VgroupMembers, VnodeReport } from '@tdnode/contracts';

/** What is known about the replicas of a moving vgroup. */
export interface Copies {
  readonly move: Move;
  /** The membership in the leader's log. */
  readonly members: VgroupMembers;
  /** By dnode, the progress of the verifications that this move has started. */
  readonly verifications: ReadonlyMap<number, VerificationReport>;
  /** Whether a dnode is online, has a writable disk and is not being dropped. */
  isUsable(dnodeId: number): boolean;
  /** Whether a dnode is offline and being dropped, so that its replica will not return. */
  isGone?(dnodeId: number): boolean;
  /** The latest report of the vgroup's vnode on an online dnode. */
  vnode(dnodeId: number): VnodeReport | undefined;
}

/** Whether the source of a move may be removed. */
export type Verdict =
  /** A remaining replica has all rows, so the source's files may be deleted. */
  | { readonly kind: 'verified' }
  /** Waiting would save no row. The source is removed, and its files go to vnode_bak. */
  | { readonly kind: 'unverified' }
  /** Not yet. The replicas on the dnodes `verifies` must start or go on verifying their files. */
  | { readonly kind: 'wait'; readonly why: string; readonly verifies?: readonly number[] };

type CopyState =
  | 'sound'
  | 'verifying'
  | 'repairing'
  /** It has all that the other replicas could supply, and still lacks rows. */
  | 'beyondRepair';

/** Applies the rule to a move whose source is a voter, as is its target if it has one. */
export function judgeRemainingCopies(copies: Copies): Verdict {
  const { move, members } = copies;
  const source = copies.vnode(move.source);
  if (isLostForGood(copies, move.source)) return { kind: 'unverified' };

  const others = members.voters.map(dnodeOf).filter((id) => id !== move.source);
  const remaining = others.filter((id) => isServing(copies.vnode(id)));
  if (remaining.length === 0)
    return { kind: 'wait', why: `no replica can take over from dnode ${move.source}` };
  const firstIn = (state: CopyState): number | undefined =>
    remaining.find((id) => stateOfCopy(copies, id) === state);
  // A source that is offline or quarantined may have writes that no other replica has received.
  if (firstIn('sound') !== undefined) return { kind: isAbsent(source) ? 'unverified' : 'verified' };

  const verifies = remaining.filter((id) => id !== move.target);
  const verifying = firstIn('verifying');
  if (verifying !== undefined) {
    const percent = copies.verifications.get(verifying)?.percent ?? 0;
    return {
      kind: 'wait',
      why: `dnode ${verifying} is verifying its files (${percent}%)`,
      verifies,
    };
  }
  const repairing = firstIn('repairing');
  if (repairing === undefined) return { kind: 'unverified' };
  return { kind: 'wait', why: repairText(copies, repairing), verifies };
}

/**
 * Whether a replica will never supply rows again. A quarantined vnode (one that is out of service
 * because of damage) may: `taosd --repair` can bring it back with its segments.
 */
export function isLostForGood(copies: Copies, dnodeId: number): boolean {
  const isMissing = copies.vnode(dnodeId) === undefined && copies.isUsable(dnodeId);
  return isMissing || copies.isGone?.(dnodeId) === true;
}

/** Whether a replica is the leader, or in sync with it. */
export function isServing(report: VnodeReport | undefined): boolean {
  return !isAbsent(report) && (report?.role === 'master' || report?.role === 'slave');
}

/** Whether a replica's dnode is offline, or its vnode is missing or quarantined. */
export function isAbsent(report: VnodeReport | undefined): boolean {
  return report === undefined || report.damage !== undefined;
}

/** Says what the repair of a replica waits for. */
export function repairText(copies: Copies, dnodeId: number): string {
  const others = copies.members.voters.map(dnodeOf).filter((id) => id !== dnodeId);
  const absent = others.find((id) => isAbsent(copies.vnode(id)));
  const text = `dnode ${dnodeId} is repairing its files`;
  if (absent === undefined) return text;
  return `${text}, and may need dnode ${absent}: bring that replica back, or drop its dnode`;
}

function stateOfCopy(copies: Copies, dnodeId: number): CopyState {
  const { move, verifications } = copies;
  const verification = verifications.get(dnodeId);
  // The target needs no verification: it has received all its files during this move, and the
  // transfer checked them.
  const isRead = dnodeId === move.target || verification?.isComplete === true;
  const damaged = verification?.damaged ?? copies.vnode(dnodeId)?.damaged;
  if (damaged === undefined) return isRead ? 'sound' : 'verifying';
  // Files that were not read yet may have more damage, which the source could repair.
  return damaged.isBeyondRepair && isRead ? 'beyondRepair' : 'repairing';
}
