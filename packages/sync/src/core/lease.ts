/**
 * The leader's lease: the time in which no other replica can have been elected, so that the leader
 * has every acknowledged write and may serve reads without asking its followers.
 *
 * After a message from its leader, a follower neither campaigns nor votes for an election timeout,
 * or for `PROMISE_HEARTBEATS` if their connection breaks. The lease is shorter than both; the
 * difference is for the delay of the follower's response.
 */
import { electorate } from './config.ts';
import { majority } from './quorum.ts';
import { currentConfig, type CoreState, type LeaderState } from './state.ts';
import { ARBITRATOR, NO_REPLICA } from './types.ts';

const LEASE_HEARTBEATS = 2;
const PROMISE_HEARTBEATS = 3;

/** Whether a majority has responded within the lease, and no successor has been told to campaign. */
export function hasLease(state: CoreState, leading: LeaderState): boolean {
  if (leading.followers.size === 0) return true;
  if (leading.hasSentTimeoutNow && leading.transferTo !== NO_REPLICA) return false;
  const leaseTicks = LEASE_HEARTBEATS * state.settings.heartbeatTicks;
  const ids = electorate(currentConfig(state));
  const recent = ids.filter((id) => {
    if (id === ARBITRATOR) return leading.arbitratorSilentTicks < leaseTicks;
    const follower = leading.followers.get(id);
    if (follower === undefined) return id === state.settings.id;
    return follower.hasResponded && !follower.isLost && follower.silentTicks < leaseTicks;
  });
  return recent.length >= majority(ids.length);
}

/**
 * Called once when the connection to the leader breaks. The leader may not have noticed, so the
 * election timeout is cut only to the end of its lease. A campaign follows after some jitter.
 */
export function expediteElection(state: CoreState): void {
  const { electionTicks, heartbeatTicks } = state.settings;
  const promisedTicks = Math.min(electionTicks, PROMISE_HEARTBEATS * heartbeatTicks);
  state.electionElapsed = electionTicks - Math.max(0, promisedTicks - state.electionElapsed);
  state.electionTimeout = 0; // the next tick chooses a new timeout
  state.electionBaseTicks = electionTicks;
  state.electionJitterTicks = 2 * heartbeatTicks;
}
