/**
 * How far a master's log is agreed upon: commit, final, and what its clients may be told.
 *
 * commit: held durably by a majority of the voters (with the arbitrator in use: by every replica that it counts,
 * or was asked to count, as in sync), and not below the first entry of this term, for only together with one of
 * this term is an older entry safe (the paper's figure 8). A group of one voter needs no such entry: nobody else
 * could have been elected without its vote.
 *
 * final: the same rule on what is synced. A host that loses power forgets entries that it had only written, so Raft's proof holds
 * for this mark alone, and only it may reach files. Where every write is synced the two marks are equal.
 *
 * acknowledged: quorum 1: durable here, while all voters follow. Without one of them it is committed first: the next
 * one to go, in good order or not, must not leave what was promised on this replica alone. The same after a handover that
 * came to nothing: its heir may still be elected, and would not have it. quorum ≥ 2: durable in so many replicas *and*
 * committed, so that every later master has it. An only voter commits alone; metadata waits for its standby all the same,
 * as long as that follows.
 */
import { holders, usesArbitrator } from './config.ts';
import type { Follower } from './follower.ts';
import { effectiveQuorum, majority, versionHeldBy } from './quorum.ts';
import { currentConfig, type CoreState, type MasterState } from './state.ts';
import type { ReplicaId } from './types.ts';

/** A follower that has not come forward for this many election timeouts is not waited for: its disk hangs. */
export const STUCK_TIMEOUTS = 4;

/** Moves commit, final, acknowledged and appliable as far as they may go. */
export function advanceCommit(state: CoreState, leading: MasterState): void {
  const commit = agreedOn(state, leading, heldBy);
  if (commit > state.commit) {
    state.commit = commit;
    forgetCommitted(leading, commit);
  }
  state.final = Math.max(state.final, agreedOn(state, leading, syncedBy));
  const acknowledged = acknowledgeable(state, leading);
  leading.acknowledged = Math.max(leading.acknowledged, acknowledged);
  const own = state.settings.applyOn === 'persisted' ? state.persisted : 0;
  state.appliable = Math.max(state.appliable, state.commit, own);
}

/** The highest version that enough replicas have by the measure `has`; 0 while that is of an earlier term. */
function agreedOn(state: CoreState, leading: MasterState, has: typeof heldBy): number {
  const config = currentConfig(state);
  const { voters } = config;
  const hasUpTo = (id: ReplicaId): number => has(state, leading, id);
  const held = usesArbitrator(config)
    ? Math.min(...leading.required.map(hasUpTo))
    : versionHeldBy(voters.map(hasUpTo), majority(voters.length));
  // The master counts, always: what goes into its files is in its log.
  const agreed = Math.min(held, hasUpTo(state.settings.id));
  return agreed >= leading.termStart || voters.length === 1 ? agreed : 0;
}

/** The same for a replica that is alone: what it holds is agreed upon. */
export function commitAlone(state: CoreState, leading: MasterState): void {
  const { persisted } = state;
  state.commit = persisted;
  state.final = state.synced;
  leading.acknowledged = persisted;
  state.appliable = persisted;
  forgetCommitted(leading, persisted);
}

function heldBy(state: CoreState, leading: MasterState, id: ReplicaId): number {
  if (id === state.settings.id) return state.persisted;
  return leading.followers.get(id)?.matched ?? 0;
}

function syncedBy(state: CoreState, leading: MasterState, id: ReplicaId): number {
  if (id === state.settings.id) return state.synced;
  return leading.followers.get(id)?.synced ?? 0;
}

/**
 * How many replicas, the master counted, have to hold a write and to answer. A master of two that the arbitrator helps may be
 * alone: commit waits until the arbitrator has struck the other one.
 */
export function neededHolders(state: CoreState): number {
  const config = currentConfig(state);
  const { quorum } = state.settings;
  if (quorum !== 'majority') return effectiveQuorum(quorum, holders(config).length);
  return usesArbitrator(config) ? 1 : majority(config.voters.length);
}

function acknowledgeable(state: CoreState, leading: MasterState): number {
  const config = currentConfig(state);
  if (state.settings.quorum === 'majority')
    return Math.min(state.commit, heldByStandby(state, leading));
  const quorum = neededHolders(state);
  if (quorum > 1) {
    const held = holders(config).map((id) => heldBy(state, leading, id));
    return Math.min(versionHeldBy(held, quorum), state.commit);
  }
  if (leading.hasAbdicated) return state.commit;
  // Going on alone waits until the arbitrator has struck the silent other from the in-sync set.
  if (usesArbitrator(config))
    return hasSilentRequired(state, leading) ? state.commit : state.persisted;
  return isFollowedByAll(state, leading, config.voters) ? state.persisted : state.commit;
}

/** Whether every other voter answers and gets the log as it is written. */
function isFollowedByAll(
  state: CoreState,
  leading: MasterState,
  voters: readonly ReplicaId[],
): boolean {
  for (const id of voters) {
    if (id === state.settings.id) continue;
    const follower = leading.followers.get(id);
    if (follower?.progress !== 'stream' || !isAnswering(state, follower)) return false;
  }
  return true;
}

/** Metadata waits for a standby that follows; one that is silent, hangs or has to catch up first holds nobody up. */
function heldByStandby(state: CoreState, { followers }: MasterState): number {
  const { standby } = currentConfig(state);
  const follower = standby === undefined ? undefined : followers.get(standby);
  if (follower === undefined || !isAnswering(state, follower)) return Infinity;
  const isFollowing = follower.lagTicks < STUCK_TIMEOUTS * state.settings.electionTicks;
  return isFollowing ? follower.matched : Infinity;
}

function hasSilentRequired(state: CoreState, leading: MasterState): boolean {
  for (const follower of leading.followers.values()) {
    const isSilent = !follower.hasAnswered || !isAnswering(state, follower);
    if (isSilent && leading.required.includes(follower.id)) return true;
  }
  return false;
}

/** Whether a follower answered within the election timeout and its connection is not known to be broken. */
export function isAnswering(state: CoreState, follower: Follower): boolean {
  return !follower.isLost && follower.silentTicks < state.settings.electionTicks;
}

function forgetCommitted(leading: MasterState, commit: number): void {
  const { uncommitted } = leading;
  let count = 0;
  while (count < uncommitted.length && uncommitted[count]!.version <= commit)
    leading.uncommittedBytes -= uncommitted[count++]!.bytes;
  if (count > 0) uncommitted.splice(0, count);
}
