/** With whom a new vnode begins. Pure. */
import { replicaIdOf } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import type { FirstState } from '@tdnode/sync';

/**
 * Who a new vnode on dnode `self` is, and the members of its vgroup as it first has them. The first members have life 0;
 * one of a later life joins them, and has no vote until their log says so: with the config it learns their ids, too.
 */
export function firstMembers({ replicas }: VnodeConfig, life: number, self: number): FirstState {
  const owner = replicaIdOf(life, self);
  const ids = replicas.map(({ dnodeId }) => dnodeId);
  if (life === 0 && ids.length <= 1)
    return { owner, config: { voters: [owner], learners: [], arbitrator: false } };
  const voters = (life === 0 ? ids : ids.filter((id) => id !== self)).sort((a, b) => a - b);
  return { owner, config: { voters, learners: [], arbitrator: false } };
}
