import { dnodeOf } from '@tdnode/common';
import type { VnodeReplicationStats } from '@tdnode/contracts';
import { votersAndStandby, type Replica } from '@tdnode/sync';

/** Returns a replica's state as reported to `show vgroups` and to the mnode. */
export function replicationStats(replica: Replica): VnodeReplicationStats {
  const { version, config } = replica.config;
  return {
    role: replica.failure === undefined || replica.isAlone ? replica.role : 'offline',
    term: replica.term,
    lastVersion: replica.lastVersion,
    commit: replica.commit,
    master: dnodeOf(replica.leader),
    replicaId: replica.id,
    members: { version, voters: votersAndStandby(config), learners: config.learners },
  };
}
