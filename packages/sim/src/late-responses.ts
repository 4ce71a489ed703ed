import { ARBITRATOR } from '@tdnode/sync';
import { CheckError } from './check-error.ts';
import type { Cluster } from './cluster.ts';
import { TICK_MS } from './process.ts';

/** Twice the longest election timeout. */
const DELAY_TICKS_MAX = 20;

/**
 * Checks the lease. The responses to a leader arrive later and later, and then its peers lose their
 * connections without its knowledge. The responses that are still on their way must not let it
 * serve reads beside its successor.
 */
export async function checkLateResponses(cluster: Cluster): Promise<void> {
  const { leader, network, queue, random, history } = cluster;
  const replica = leader?.replica;
  if (leader === undefined || replica === undefined || replica.isAlone) return;

  // A sudden delay would be a silence, at which the leader steps down.
  const delayTicks = random.next() * DELAY_TICKS_MAX;
  for (let ticks = 1; ticks <= delayTicks; ticks++) {
    network.inboundDelays.set(leader.id, ticks * TICK_MS);
    await cluster.run(TICK_MS);
  }
  // The leader measures the delay, and then gets the longer pledges.
  await cluster.run(2 * delayTicks * TICK_MS);

  for (const id of [...cluster.nodes.keys(), ARBITRATOR]) {
    if (id === leader.id) continue;
    network.cut(leader.id, id);
    cluster.notifyPeerLost(id, leader.id);
  }
  const end = queue.now + 2 * DELAY_TICKS_MAX * TICK_MS;
  while (queue.now < end && replica.role === 'master') {
    await cluster.step();
    const latest = history.leaders.at(-1)!;
    if (latest.term > replica.term && replica.hasLease(latest.at))
      throw new CheckError(`replica ${leader.id} had a lease when ${latest.id} was elected`);
  }
  network.inboundDelays.clear();
  network.heal();
}
