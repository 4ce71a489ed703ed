/** How the mnode leader manages the vnodes of a dnode. Every command may be repeated, and one that fails is. */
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
  /** Transfers the leadership. */
  transfer: variant(3, replica),
});
export type MemberChange = TypeOf<typeof memberChange>;

/** Each is about the dnode that is called. */
export const commandCalls = service('dnode', {
  /**
   * Creates a replica in the incarnation `life`: 0 is one of the vgroup's first members, and a later one joins without a vote. If that
   * replica or a later one exists, nothing changes. An earlier one is no member any more, and is dropped first.
   */
  createVnode: call({
    ...options,
    request: struct({ config: vnodeConfig, life: count }),
    response: nothing,
  }),
  alterVnode: call({ ...options, request: vnodeConfig, response: nothing }),
  /** A vnode that does not exist is no error. */
  dropVnode: call({ ...options, request: struct({ vgId }), response: nothing }),
  /** For the vgroup's leader. Resolves when the change is committed, or a transfer has begun. One that is in force is no error. */
  changeMembers: call({
    ...options,
    request: struct({ vgId, change: memberChange }),
    response: nothing,
  }),
  /** What a status report would say of the vnode now; undefined if there is none. */
  vnodeReport: call({ ...options, request: struct({ vgId }), response: maybe(vnodeReport) }),
});

export type DnodeCommands = Service<typeof commandCalls>;
