/**
 * What a failure would cost one vgroup, or the mnodes. Pure. The rules follow those by which a leader
 * acknowledges a write, in `sync/src/core/commit.ts`.
 */
import { groupName, type ServingGroup } from '../cluster/serving-groups.ts';
import { riskOf, type Outage } from '../cluster/survival.ts';
import { MNODE_VGID } from '../cluster/view.ts';
import type { Cost } from './risk.ts';

/** One consequence of a failure. */
export interface GroupCost {
  readonly group: ServingGroup;
  readonly cost: Cost;
  /** Begins with the group's name. */
  readonly reason: string;
}

const PAIR = 2;

/** The costs while some dnodes are down or cut off. Their files survive. */
export function outageCosts(group: ServingGroup, outage: Outage): GroupCost[] {
  const stop = stopCost(group, outage);
  const leadsThere = group.leader !== undefined && outage.dnodeIds.includes(group.leader);
  const losesRows = leadsThere && mayElectWithoutRows(group, outage);
  return losesRows ? [unreplicatedCost(group), ...stop] : stop;
}

/** The costs if the replica on a dnode is gone for good. */
export function diskCosts(
  group: ServingGroup,
  dnodeId: number,
  arbitrator: Outage['arbitrator'],
): GroupCost[] {
  const { voters, intact, inSync, leader } = group;
  const others = intact.filter((id) => id !== dnodeId);
  if (others.length === 0) return [costOf(group, 'loses_all', 'has no other intact copy')];

  const stop = stopCost(group, { dnodeIds: [dnodeId], isPlanned: false, arbitrator });
  // Without a leader, any replica may be the one that led last.
  if (leader !== undefined && leader !== dnodeId) return stop;
  const hasCurrentCopy = others.some((id) => inSync.includes(id));
  // The second copy of a write may have been on a replica that has lost its files since.
  const isSecondCopyKept = hasCurrentCopy || intact.length === voters.length;
  if (!acknowledgesAlone(group) && isSecondCopyKept) return stop;
  if (hasCurrentCopy) return [unreplicatedCost(group), ...stop];
  const reason = `loses the rows that dnode ${others.join(', ')} has missed`;
  return [costOf(group, 'loses_newest', reason), ...stop];
}

/** The costs, even with synced writes, if all hosts restart and the leader is the last to return. */
export function restartCosts(group: ServingGroup, arbitrator: Outage['arbitrator']): GroupCost[] {
  if (group.leader === undefined) return [];
  const outage = { dnodeIds: [group.leader], isPlanned: false, arbitrator };
  return mayElectWithoutRows(group, outage) ? [unreplicatedCost(group)] : [];
}

/** Whether the dnodes that remain could elect a leader that lacks an acknowledged write. */
function mayElectWithoutRows(group: ServingGroup, { dnodeIds, arbitrator }: Outage): boolean {
  if (group.awaitsCommit || !acknowledgesAlone(group)) return false;
  const { voters, online, inSync } = group;
  const isLeft = (id: number): boolean => !dnodeIds.includes(id);
  // An arbitrator votes only for a replica that is in sync.
  if (voters.length === PAIR) return arbitrator !== 'none' && inSync.some(isLeft);
  return online.filter(isLeft).length > voters.length / 2;
}

/** Whether the leader acknowledges a write that no other replica has yet. */
function acknowledgesAlone(group: ServingGroup): boolean {
  const { vgId, quorum, voters, online, inSync, leader } = group;
  if (vgId === MNODE_VGID || quorum > 1) return false;
  // The leader of a pair waits for the other replica as long as that keeps up.
  if (group.awaitsCommit) return voters.length <= PAIR && inSync.every((id) => id === leader);
  // With a voter down, a larger group waits for its majority. The leader of a pair goes on alone.
  return voters.length <= PAIR || online.length === voters.length;
}

function stopCost(group: ServingGroup, outage: Outage): GroupCost[] {
  const risk = riskOf(group, outage);
  return risk === undefined ? [] : [costOf(group, 'outage', risk.reason)];
}

function unreplicatedCost(group: ServingGroup): GroupCost {
  return costOf(group, 'loses_newest', 'can lose its newest rows, because it has quorum 1');
}

function costOf(group: ServingGroup, cost: Cost, reason: string): GroupCost {
  return { group, cost, reason: `${groupName(group.vgId)} ${reason}` };
}
