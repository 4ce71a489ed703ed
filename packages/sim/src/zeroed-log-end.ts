import { votersAndStandby } from '@tdnode/sync';
import type { Cluster } from './cluster.ts';
import type { SimNode } from './node.ts';
import { TICK_MS } from './process.ts';

/** How long the group writes without the replicas that are to be behind. */
const BEHIND_MS = 8 * TICK_MS;
/** Longer than any frame is under way, so that none from before the damage arrives after it. */
const DOWN_MS = 10 * TICK_MS;
/** Long enough for the others to elect a leader without the intact copy. */
const AWAY_MS = 50 * TICK_MS;

/**
 * Damages synced entries at the end of one replica's WAL, under the worst conditions: a minority
 * has missed them, and the replica with the intact copy returns last. The victim restarts twice.
 */
export function zeroLogEndSoon(cluster: Cluster, isOn: () => boolean): void {
  const { leader, queue } = cluster;
  if (leader === undefined || cluster.group.style.durability === 'written') return;
  const followers = membersOf(cluster, leader).filter((node) => node !== leader);
  const behind = followers.slice(0, Math.floor(followers.length / 2));
  for (const node of behind) cluster.crash(node, BEHIND_MS + DOWN_MS);
  queue.after(BEHIND_MS, () => {
    if (!isOn() || cluster.leader !== leader || cluster.hasOpenDamage) return;
    const holders = membersOf(cluster, leader).filter((node) => hasWholeLog(node, leader));
    if (holders.length < 2 || !holders.includes(leader)) return;
    const victim = cluster.pick(holders)!;
    const { term } = leader.replica!;
    victim.zeroLogEnd();
    cluster.corrupted = { node: victim, isLeft: () => !hasFinalTermAfter(victim, term) };
    for (const node of holders) cluster.crash(node, node === victim ? DOWN_MS : AWAY_MS);
    queue.after(DOWN_MS + TICK_MS, () => {
      if (isOn()) cluster.crash(victim, TICK_MS);
    });
  });
}

/** The voters and the standby, or none while they may be changing. */
function membersOf({ nodes, leaving }: Cluster, leader: SimNode): SimNode[] {
  const { config, finalVersion } = leader.replica!;
  const ids = votersAndStandby(config.config);
  if (config.version > finalVersion || ids.some((id) => leaving.has(id))) return [];
  return ids.flatMap((id) => nodes.get(id) ?? []);
}

/** Whether a host has synced the leader's log, all of which is committed. */
function hasWholeLog({ replica }: SimNode, leader: SimNode): boolean {
  const { lastVersion, commit, term } = leader.replica!;
  if (replica?.syncedVersion !== lastVersion || commit < lastVersion) return false;
  return replica.termOf(lastVersion) === term;
}

function hasFinalTermAfter({ replica }: SimNode, term: number): boolean {
  return replica !== undefined && replica.termOf(replica.finalVersion) > term;
}
