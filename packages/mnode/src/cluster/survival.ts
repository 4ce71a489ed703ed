/** Decides whether a vgroup, or the mnodes, would go on serving reads and writes without some dnodes. Pure. */
import type { ReplicaGroup } from './replica-groups.ts';

export interface Outage {
  readonly dnodeIds: readonly number[];
  /** In a planned stop, a leader first hands over to another replica. */
  readonly isPlanned: boolean;
  readonly arbitrator: 'none' | 'online' | 'offline';
}

/** Why a group would not survive an outage. */
export interface Risk {
  /** Words to follow the group's name. */
  readonly reason: string;
  /** False if the risk is in the placement itself, so that there is nothing to wait for. */
  readonly isTemporary: boolean;
}

/** Returns undefined if the group would survive, or has no replica on those dnodes. */
export function riskOf(group: ReplicaGroup, outage: Outage): Risk | undefined {
  const { voters, inSync, leader, moving, quorum } = group;
  const isOut = (id: number): boolean => outage.dnodeIds.includes(id);
  if (!voters.some(isOut) && !moving.some(isOut)) return undefined;
  // The voters may be others by the time that the dnode stops.
  if (outage.isPlanned && moving.length > 0) return temporary('is moving');

  const left = voters.filter((id) => !isOut(id));
  if (left.length === 0) return lasting('has no replica elsewhere');
  if (leader === undefined) return temporary('has no master');

  // One of a pair can go on alone, as its only voter or with the arbitrator's vote.
  const isPair = voters.length === 2;
  const majority = isPair ? 1 : Math.floor(voters.length / 2) + 1;
  const needed = Math.max(majority, quorum);
  const behind = left.filter((id) => !inSync.includes(id));
  if (left.length - behind.length < needed) {
    if (behind.length > 0) return temporary(`is not in sync on dnode ${behind.join(', ')}`);
    return lasting(`needs ${needed} of its ${voters.length} replicas`);
  }

  if (!isPair) return undefined;
  if (outage.arbitrator === 'offline') return temporary('needs the arbitrator, which is offline');
  if (outage.arbitrator === 'none' && isOut(leader) && !outage.isPlanned)
    return lasting('cannot fail over without an arbitrator');
  return undefined;
}

function temporary(reason: string): Risk {
  return { reason, isTemporary: true };
}

function lasting(reason: string): Risk {
  return { reason, isTemporary: false };
}
