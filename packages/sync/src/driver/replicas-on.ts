import { dnodeOf } from '@tdnode/common';
import { electorate, replicas } from '../core/config.ts';
import type { ReplicaId } from '../core/types.ts';
import type { Core } from './replica-services.ts';

/**
 * Maps a dnode, which the transport knows, to the replica ids that the core knows on it. Dnode 0 is
 * the arbitrator.
 */
export function replicasOn(core: Pick<Core, 'config' | 'leader'>, dnodeId: number): ReplicaId[] {
  const { config } = core.config;
  const known = new Set([...replicas(config), ...electorate(config), core.leader]);
  return [...known].filter((id) => dnodeOf(id) === dnodeId);
}
