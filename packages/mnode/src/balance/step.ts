/**
 * Pure computation of a move's next step. A move adds a replica on the dnode `target`, removes one
 * from the dnode `source`, or both; 0 means none. The step is derived each time from that goal in
 * the sdb, the vgroup's membership and the status reports, so there is no progress to lose in a
 * crash.
 *
 * The sequence is: add a learner on the target, let it catch up, promote it, verify a remaining
 * replica, transfer leadership away from the source, remove the source, and drop its vnode once no
 * query reads it. The vgroup serves throughout.
 *
 * A replica that is lost after it became a member may have voted, so it is never recreated under
 * the same id. It is removed, and the next move gives the dnode a new incarnation.
 */
import { dnodeOf, replicaIdOf } from '@tdnode/common';
import type { MemberChange, Move } from '@tdnode/contracts';
import { memberOn } from '../cluster/view.ts';
import {
  isAbsent,
  isLostForGood,
  isServing,
  judgeRemainingCopies,
  repairText,
  type Copies,
} from './remaining-copies.ts';

/** What a move of a vgroup without a leader waits for. */
export const NO_LEADER_TEXT =
  'the vgroup has no master: bring back its replicas that are offline or out of service (see show cluster vnodes)';

/** The inputs of a step, for a vgroup that has a leader. */
export interface MovingVgroup extends Copies {
  /** Dnode of the leader. */
  readonly leader: number;
  /** The database's replica count. */
  readonly wanted: number;
  /** Whether a dnode has been down for `repairDelay`. */
  isRepairDue?(dnodeId: number): boolean;
  /** The space that a copy could take on a disk, if no other work had reserved any. */
  roomOn?(dnodeId: number, disk: number): number;
}

export type Step =
  /** Create the replica with the move's incarnation. */
  | { readonly kind: 'createVnode'; readonly dnodeId: number; readonly life: number }
  /** Request a membership change from the leader. */
  | { readonly kind: 'changeMembers'; readonly change: MemberChange }
  /** Poll again later, and meanwhile have the replicas on the dnodes `verifies` verify their files. */
  | { readonly kind: 'wait'; readonly why: string; readonly verifies?: readonly number[] }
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
    // A target that has lost its files cannot stand in for the source.
    if (isAbsent(vgroup.vnode(target))) return removal(target);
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
  const { disk = 0, snapshotNeeds = 0 } = targetReport.space ?? {};
  if (snapshotNeeds > 0) {
    // The planner then chooses another dnode, or shows the move as blocked.
    if (snapshotNeeds > (vgroup.roomOn?.(target, disk) ?? Infinity)) return removal(target);
    return { kind: 'wait', why: `other work has reserved the disk space of dnode ${target}` };
  }
  if (leaderReport?.damaged?.isBeyondRepair === false)
    return unblockRepair(vgroup) ?? { kind: 'wait', why: repairText(vgroup, leader) };
  return {
    kind: 'wait',
    why: `dnode ${target} is at version ${targetReport.version} of ${leaderReport?.version ?? '?'}`,
  };
}

function removeSource(vgroup: MovingVgroup): Step {
  const { members, move, leader } = vgroup;
  const member = memberOn(members, move.source);
  if (member === undefined) return done;
  if (members.voters.includes(member)) {
    if (members.voters.length === 1 || isRemovalOutdated(vgroup)) return done;
    const verdict = judgeRemainingCopies(vgroup);
    if (verdict.kind === 'wait') return unblockRepair(vgroup) ?? verdict;
    const instead = keepMajority(vgroup);
    if (instead !== undefined) return instead;
  }
  if (move.source !== leader) return change('remove', member);
  const transferTarget = transferTargetOf(vgroup);
  if (transferTarget === undefined)
    return { kind: 'wait', why: `no replica can take over from dnode ${move.source}` };
  return change('transfer', transferTarget);
}

/**
 * Whether the removal of a sound replica without a replacement has lost its reason while it waited:
 * the replica count was raised again, or another replica has failed and should go instead.
 */
function isRemovalOutdated(vgroup: MovingVgroup): boolean {
  const { move, members, wanted } = vgroup;
  const isSound = vgroup.isUsable(move.source) && isServing(vgroup.vnode(move.source));
  if (move.target !== 0 || !isSound) return false;
  const hasFailed = (id: number): boolean => !vgroup.isUsable(id) || isAbsent(vgroup.vnode(id));
  return members.voters.length <= wanted || members.voters.map(dnodeOf).some(hasFailed);
}

/**
 * A source that serves cannot leave if the others would then lack a majority, as one of two replicas
 * while the other is dead. Returns the step to take instead, if that is so.
 */
function keepMajority(vgroup: MovingVgroup): Step | undefined {
  const { members, move, wanted } = vgroup;
  const staying = members.voters.map(dnodeOf).filter((id) => id !== move.source);
  const missing = staying.filter((id) => !isServing(vgroup.vnode(id)));
  if (!isServing(vgroup.vnode(move.source)) || 2 * missing.length < staying.length)
    return undefined;
  const isDispensable = (id: number): boolean =>
    isLostForGood(vgroup, id) ||
    vgroup.isRepairDue?.(id) === true ||
    (staying.length > wanted && isAbsent(vgroup.vnode(id)));
  // Remove such a replica instead of the source; the new replica takes its place. If the source
  // must still go, the planner starts another move.
  const dispensable = missing.find(isDispensable);
  if (dispensable !== undefined) return removal(dispensable);
  const why = `without dnode ${move.source} there would be no majority while dnode ${missing[0]} is not in sync: bring that replica back, or drop its dnode`;
  return { kind: 'wait', why };
}

/**
 * A repair waits for every voter that may have the missing rows, and so does a damaged leader's
 * snapshot. Returns the step that removes a voter that will never answer, if there is one.
 */
function unblockRepair(vgroup: MovingVgroup): Step | undefined {
  const { voters } = vgroup.members;
  const isRepairing = voters.some(
    (id) => vgroup.vnode(dnodeOf(id))?.damaged?.isBeyondRepair === false,
  );
  const gone = voters.find((id) => isLostForGood(vgroup, dnodeOf(id)));
  return isRepairing && gone !== undefined ? change('remove', gone) : undefined;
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
