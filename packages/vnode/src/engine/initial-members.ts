import { replicaIdOf } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import type { InitialState } from '@tdnode/sync';

/**
 * Returns the replica id and initial membership of a new vnode on dnode `self`. The initial members
 * of a vgroup have incarnation 0, so their replica ids equal their dnode ids. A later incarnation
 * joins an existing group: it is not a voter until a configuration entry in the Raft log makes it
 * one. Until then it lists the other members by dnode id, and it learns their replica ids from that
 * entry.
 */
export function initialMembers(
  { replicas }: VnodeConfig,
  incarnation: number,
  self: number,
): InitialState {
  const owner = replicaIdOf(incarnation, self);
  const ids = replicas.map(({ dnodeId }) => dnodeId);
  if (incarnation === 0 && ids.length <= 1)
    return { owner, config: { voters: [owner], learners: [], arbitrator: false } };
  const voters = (incarnation === 0 ? ids : ids.filter((id) => id !== self)).sort((a, b) => a - b);
  return { owner, config: { voters, learners: [], arbitrator: false } };
}
