/**
 * The commands with which the mnode leader manages the vnodes of a dnode. All are idempotent, and
 * failed ones are retried.
 */
import { count, maybe, nothing, struct, union, variant, type TypeOf } from '@tdnode/codec';
import { call, service } from '../call.ts';
import type { Service } from '../service.ts';
import { vgId } from '../values.ts';
import { vnodeConfig } from './vnode-config.ts';
import { vnodeReport } from './vnode-state.ts';

/** A command may wait for a disk. */
const options = { isIdempotent: true, lane: 'control', deadlineMs: 15_000 } as const;

const replica = { replicaId: count };
const memberChange = union({
  addLearner: variant(0, replica),
  promote: variant(1, replica),
  remove: variant(2, replica),
  /** Transfers leadership. */
  transfer: variant(3, replica),
});
export type MemberChange = TypeOf<typeof memberChange>;

/** Each command applies to the dnode that is called. */
export const commandCalls = service('dnode', {
  /**
   * Creates a replica with incarnation `life`: 0 is an initial member of the vgroup, and a later
   * one joins without a vote. If that replica or a later one exists, nothing changes. An earlier
   * one is no longer a member, and is dropped first.
   */
  createVnode: call({
    ...options,
    request: struct({ config: vnodeConfig, life: count }),
    response: nothing,
  }),
  alterVnode: call({ ...options, request: vnodeConfig, response: nothing }),
  /** Succeeds if the vnode does not exist. */
  dropVnode: call({ ...options, request: struct({ vgId }), response: nothing }),
  /**
   * Must be sent to the vgroup's leader. Resolves when the change is committed, or a transfer has
   * started. A change that is already in effect succeeds.
   */
  changeMembers: call({
    ...options,
    request: struct({ vgId, change: memberChange }),
    response: nothing,
  }),
  /** Returns the vnode's current status report entry, or undefined if there is no such vnode. */
  vnodeReport: call({ ...options, request: struct({ vgId }), response: maybe(vnodeReport) }),
  /**
   * Makes a replica that is no member any more refuse new reads. Returns the number of queries and
   * other streams that still read it; 0 if it does not exist.
   */
  retireVnode: call({
    ...options,
    since: 38,
    request: struct({ vgId }),
    response: count,
  }),
});

export type DnodeCommands = Service<typeof commandCalls>;
