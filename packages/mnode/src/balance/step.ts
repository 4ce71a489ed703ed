/**
 * Pure computation of a move's next step. A move adds a replica on the dnode `target`, removes one
 * from the dnode `source`, or both; 0 means none. The step is derived each time from that goal in
 * the sdb, the vgroup's membership and the status reports, so there is no progress to lose in a
 * crash.
 *
 * The sequence is: add a learner on the target, let it catch up, promote it, transfer leadership
 * away from the source, remove the source, drop its vnode. The vgroup serves throughout.
 *
 * A replica that is lost after it became a member may have voted, so it is never recreated under
 * the same id. It is removed, and the next move gives the dnode a new incarnation.
 */
import { dnodeOf, replicaIdOf } from '@tdnode/common';
import type { MemberChange, Move, VgroupMembers, VnodeReport } from '@tdnode/contracts';
import { memberOn } from '../cluster/view.ts';

/** The inputs of a step, for a vgroup that has a leader. */
export interface MovingVgroup {
  readonly move: Move;
  /** Dnode of the leader. */
  readonly leader: number;
  /** The membership in the leader's log. */
  readonly members: VgroupMembers;
  /** The database's replica count. */
  readonly wanted: number;
  /** Whether a dnode is online, has a writable disk and is not being dropped. */
  isUsable(dnodeId: number): boolean;
  /** Whether a dnode is offline and being dropped, so that its replica will not return. */
  isGone?(dnodeId: number): boolean;
  /** The latest report of the vgroup's vnode on an online dnode. */
  vnode(dnodeId: number): VnodeReport | undefined;
}

export type Step =
  /** Create the replica with the move's incarnation. */
  | { readonly kind: 'createVnode'; readonly dnodeId: number; readonly life: number }
  /** Request a membership change from the leader. */
  | { readonly kind: 'changeMembers'; readonly change: MemberChange }
  /** Poll again later. */
  | { readonly kind: 'wait'; readonly why: string }
  /** Replace the goal, or end the move if `move` is undefined. */
  | { readonly kind: 'setMove'; readonly move: Move | undefined };

/** Returns the step that brings a move closer to its goal. */
export function nextStep(vgroup: MovingVgroup): Step {
  return vgroup.move.target === 0 ? removeSource(vgroup) : addTarget(vgroup);
}

function addTarget(vgroup: MovingVgroup): Step {
  const { members, move, leader } = vgroup;
  const { target, life } = move;
  const id = replicaIdOf(life, target);
  const member = memberOn(members, target);
  if (!vgroup.isUsable(target)) return member === undefined ? done : removal(target);
  if (members.voters.includes(id)) {
    // If the replica count was raised meanwhile, the source is kept as one of the replicas.
    const isNeeded = members.voters.length <= vgroup.wanted && vgroup.isUsable(move.source);
    return move.source === 0 || isNeeded ? done : removeSource(vgroup);
  }
  // An earlier incarnation must be removed first, unless it is the leader, whose replica is known
  // to be good.
  if (member !== undefined && member !== id)
    return target === leader ? done : change('remove', member);
  const targetReport = vgroup.vnode(target);
  const isCreated = targetReport?.replicaId === id;
  if (member === id && !isCreated) return removal(target);
  // A move recorded by a release without incarnations (`life` 0) cannot create a replica, so it
  // ends.
  if (!isCreated) return life === 0 ? done : { kind: 'createVnode', dnodeId: target, life };
  if (member === undefined) return change('addLearner', id);
  const leaderReport = vgroup.vnode(leader);
  const hasCaughtUp = leaderReport !== undefined && targetReport.version >= leaderReport.version;
  if (hasCaughtUp && targetReport.role === 'slave') return change('promote', id);
  return {
    kind: 'wait',
    why: `dnode ${target} is at version ${targetReport.version} of ${leaderReport?.version ?? '?'}`,
  };
}

function removeSource(vgroup: MovingVgroup): Step {
  const { members, move, leader } = vgroup;
  const member = memberOn(members, move.source);
  if (member === undefined) return done;
  if (members.voters.includes(member) && members.voters.length === 1) return done;
  if (members.voters.includes(member) && isNeededForRepair(vgroup))
    return { kind: 'wait', why: `the other replicas are being repaired from dnode ${move.source}` };
  if (move.source !== leader) return change('remove', member);
  const transferTarget = transferTargetOf(vgroup);
  if (transferTarget === undefined)
    return { kind: 'wait', why: `no replica can take over from dnode ${move.source}` };
  return change('transfer', transferTarget);
}

/**
 * Returns whether the source may hold the only intact copy of some rows, because all other voters
 * have damage that may still be repaired.
 */
function isNeededForRepair(vgroup: MovingVgroup): boolean {
  const { source } = vgroup.move;
  // A quarantined vnode (one that is out of service because of damage) is not lost:
  // `taosd --repair` can bring it back with its segments.
  const isLost = vgroup.vnode(source) === undefined && vgroup.isUsable(source);
  if (isLost || vgroup.isGone?.(source) === true) return false;
  return vgroup.members.voters
    .map(dnodeOf)
    .every((id) => id === source || vgroup.vnode(id)?.damaged?.isBeyondRepair === false);
}

/** Picks the next leader: the move's target, else the most up-to-date follower. */
function transferTargetOf({ members, move, ...vgroup }: MovingVgroup): number | undefined {
  const followers = members.voters.filter((id) => {
    const dnodeId = dnodeOf(id);
    const isStaying = dnodeId !== move.source && vgroup.isUsable(dnodeId);
    return isStaying && vgroup.vnode(dnodeId)?.role === 'slave';
  });
  const target = followers.find((id) => dnodeOf(id) === move.target);
  if (target !== undefined) return target;
  const version = (id: number): number => vgroup.vnode(dnodeOf(id))?.version ?? 0;
  return followers.reduce<number | undefined>(
    (best, id) => (best === undefined || version(id) > version(best) ? id : best),
    undefined,
  );
}

/** Ends the move. */
const done: Step = { kind: 'setMove', move: undefined };

/** Abandons the goal and removes the replica on `dnodeId` instead. */
function removal(dnodeId: number): Step {
  return { kind: 'setMove', move: { target: 0, source: dnodeId, life: 0 } };
}

function change(kind: MemberChange['kind'], replicaId: number): Step {
  return { kind: 'changeMembers', change: { kind, replicaId } };
}
