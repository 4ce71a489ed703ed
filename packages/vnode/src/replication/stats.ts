import { dnodeOf } from '@tdnode/common';
import type { VnodeReplicationStats } from '@tdnode/contracts';
import { NO_REPLICA, votersAndStandby, type Replica } from '@tdnode/sync';

/** Returns a replica's state as reported to `show vgroups` and to the mnode. */
export function replicationStats(replica: Replica): VnodeReplicationStats {
  const { version, config } = replica.config;
  // Routers trust a replica that names itself, so it does that only while it holds the lease.
  const isUnconfirmed = replica.leader === replica.id && !replica.isReadable;
  return {
    role: replica.failure === undefined || replica.isAlone ? replica.role : 'offline',
    term: replica.term,
    lastVersion: replica.lastVersion,
    commit: replica.commit,
    master: dnodeOf(isUnconfirmed ? NO_REPLICA : replica.leader),
    replicaId: replica.id,
    members: { version, voters: votersAndStandby(config), learners: config.learners },
  };
}
