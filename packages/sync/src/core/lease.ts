/**
 * The leader's lease: the time in which no other replica can have been elected, so that the leader
 * has every acknowledged write and may serve reads without asking its followers.
 *
 * After a message from its leader, a follower neither campaigns nor votes for an election timeout.
 * If their connection breaks, it waits only for its *pledge*: a shorter time that it has promised
 * in its response to a heartbeat. The follower counts a pledge from the heartbeat's arrival and the
 * leader from its sending, so no delay can make the lease outlast it.
 */
import type { Pledge } from '../messages/pledge.ts';
import { electorate } from './config.ts';
import { MIN_PLEDGE_HEARTBEATS, givenPledge } from './peer-lease.ts';
import { majority } from './quorum.ts';
import { currentConfig, type CoreState, type LeaderState } from './state.ts';
import { ARBITRATOR, NO_REPLICA, type ReplicaId } from './types.ts';

/**
 * The ticks from the most recent tick to the end of the lease; negative if it has already ended.
 */
export function leaseTicks(state: CoreState, leading: LeaderState): number {
  if (leading.followers.size === 0) return Infinity;
  // During a leadership transfer there is no lease, because followers may vote for the transfer
  // target despite their pledges.
  if (leading.hasSentTimeoutNow && leading.transferTo !== NO_REPLICA) return -Infinity;
  const ends = electorate(currentConfig(state)).map((id) => endTickOf(state, leading, id));
  let latest = -Infinity;
  for (const end of ends) {
    let backers = 0;
    for (const other of ends) if (other >= end) backers++;
    if (backers >= majority(ends.length)) latest = Math.max(latest, end);
  }
  return latest - leading.elapsedTicks;
}

function endTickOf(state: CoreState, leading: LeaderState, id: ReplicaId): number {
  if (id === state.settings.id) return Infinity;
  if (id === ARBITRATOR) return leading.arbitratorLease.endTick;
  const follower = leading.followers.get(id);
  // A follower whose connection broke may have restarted, and forgotten its pledge.
  return follower === undefined || follower.isLost ? -Infinity : follower.lease.endTick;
}

/** Binds a follower to what a heartbeat asks for, and returns the pledge for its response. */
export function givePledge(state: CoreState, asked: Pledge | undefined): Pledge | undefined {
  if (asked === undefined) return undefined;
  const pledge = givenPledge(asked, state.settings);
  state.pledgedTicks = Math.max(state.pledgedTicks, pledge.durationMs / state.settings.tickMs);
  return pledge;
}

/**
 * Called once when the connection to the leader breaks. The leader may not have noticed, so the
 * election timeout is cut only to the end of its lease. A campaign follows after some jitter.
 */
export function expediteElection(state: CoreState): void {
  const { electionTicks, heartbeatTicks } = state.settings;
  const leastTicks = Math.min(electionTicks, MIN_PLEDGE_HEARTBEATS * heartbeatTicks);
  const waitTicks = Math.max(0, leastTicks - state.electionElapsed, state.pledgedTicks);
  state.electionElapsed = electionTicks - waitTicks;
  state.electionTimeout = 0; // the next tick chooses a new timeout
  state.electionBaseTicks = electionTicks;
  state.electionJitterTicks = 2 * heartbeatTicks;
}
