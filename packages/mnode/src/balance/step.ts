/**
 * What a move needs next. Pure, and derived anew each time from the goal (in the sdb), the vgroup's own members
 * and the reports: a crash of anybody at any point leaves nothing to remember.
 *
 * A move goes: a learner on the target → it catches up → it becomes a voter → the source hands the mastership over
 * → the source leaves the members → its vnode is dropped. At every point the vgroup serves with the members
 * that it has.
 *
 * A copy that was lost after it became a member is not made again under its id, which may have voted: it leaves the
 * members, and the next move gives the dnode another life.
 */
import { dnodeOf, replicaIdOf } from '@tdnode/common';
import type { MemberChange, Move, VgroupMembers, VnodeReport } from '@tdnode/contracts';
import { memberOn } from '../cluster/view.ts';

/** A vgroup with a master, as far as a step depends on it. */
export interface MovingVgroup {
  readonly move: Move;
  /** Dnode of the master. */
  readonly master: number;
  /** From the master's log. */
  readonly members: VgroupMembers;
  /** How many replicas its database wants. */
  readonly wanted: number;
  /** Whether a dnode is there and is to stay. */
  isUsable(dnodeId: number): boolean;
  /** Whether a dnode is offline and being dropped: its replica will not return. */
  isGone?(dnodeId: number): boolean;
  /** What the vnode on a dnode that is online said last. */
  vnode(dnodeId: number): VnodeReport | undefined;
}

export type Step =
  /** Make the copy that the move gives life to. */
  | { readonly kind: 'createVnode'; readonly dnodeId: number; readonly life: number }
  /** Ask the master. */
  | { readonly kind: 'changeMembers'; readonly change: MemberChange }
  /** Nothing to do but look again. */
  | { readonly kind: 'wait'; readonly why: string }
  /** Go on with another goal, or (undefined) with none. */
  | { readonly kind: 'setMove'; readonly move: Move | undefined };

/** The next step. */
export function nextStep(vgroup: MovingVgroup): Step {
  return vgroup.move.target === 0 ? removeSource(vgroup) : addTarget(vgroup);
}

function addTarget(vgroup: MovingVgroup): Step {
  const { members, move, master } = vgroup;
  const { target, life } = move;
  const id = replicaIdOf(life, target);
  const member = memberOn(members, target);
  if (!vgroup.isUsable(target)) return member === undefined ? done : removal(target);
  if (members.voters.includes(id)) {
    // More replicas were asked for meanwhile: what was to move away is one of them already.
    const isNeeded = members.voters.length <= vgroup.wanted && vgroup.isUsable(move.source);
    return move.source === 0 || isNeeded ? done : removeSource(vgroup);
  }
  // An earlier life that is still a member has to go first; a master has a copy that is as good as any.
  if (member !== undefined && member !== id)
    return target === master ? done : change('remove', member);
  const there = vgroup.vnode(target);
  const isThere = there?.replicaId === id;
  if (member === id && !isThere) return removal(target);
  // Moves of before there were lives have none to give.
  if (!isThere) return life === 0 ? done : { kind: 'createVnode', dnodeId: target, life };
  if (member === undefined) return change('addLearner', id);
  const source = vgroup.vnode(master);
  const hasCaughtUp = source !== undefined && there.version >= source.version;
  if (hasCaughtUp && there.role === 'slave') return change('promote', id);
  return {
    kind: 'wait',
    why: `dnode ${target} is at version ${there.version} of ${source?.version ?? '?'}`,
  };
}

function removeSource(vgroup: MovingVgroup): Step {
  const { members, move, master } = vgroup;
  const member = memberOn(members, move.source);
  if (member === undefined) return done;
  if (members.voters.includes(member) && members.voters.length === 1) return done;
  if (members.voters.includes(member) && isNeededForRepair(vgroup))
    return { kind: 'wait', why: `the other replicas are being repaired from dnode ${move.source}` };
  if (move.source !== master) return change('remove', member);
  const heir = heirOf(vgroup);
  if (heir === undefined)
    return { kind: 'wait', why: `no replica can take over from dnode ${move.source}` };
  return change('transfer', heir);
}

/** Whether the source may hold the only sound copy of some rows: all other voters have damage that may still be repaired. */
function isNeededForRepair(vgroup: MovingVgroup): boolean {
  const { source } = vgroup.move;
  // A quarantined copy counts: `taosd --repair` can bring it back with its segments.
  const isLost = vgroup.vnode(source) === undefined && vgroup.isUsable(source);
  if (isLost || vgroup.isGone?.(source) === true) return false;
  return vgroup.members.voters
    .map(dnodeOf)
    .every((id) => id === source || vgroup.vnode(id)?.damaged?.isBeyondRepair === false);
}

/** Who gets the mastership: the target, else the slave that has most. */
function heirOf({ members, move, ...vgroup }: MovingVgroup): number | undefined {
  const slaves = members.voters.filter((id) => {
    const dnodeId = dnodeOf(id);
    const isStaying = dnodeId !== move.source && vgroup.isUsable(dnodeId);
    return isStaying && vgroup.vnode(dnodeId)?.role === 'slave';
  });
  const target = slaves.find((id) => dnodeOf(id) === move.target);
  if (target !== undefined) return target;
  const version = (id: number): number => vgroup.vnode(dnodeOf(id))?.version ?? 0;
  return slaves.reduce<number | undefined>(
    (best, id) => (best === undefined || version(id) > version(best) ? id : best),
    undefined,
  );
}

/** Nothing is left to do. */
const done: Step = { kind: 'setMove', move: undefined };

/** The goal is given up: the copy on the dnode leaves. */
function removal(dnodeId: number): Step {
  return { kind: 'setMove', move: { target: 0, source: dnodeId, life: 0 } };
}

function change(kind: MemberChange['kind'], replicaId: number): Step {
  return { kind: 'changeMembers', change: { kind, replicaId } };
}
