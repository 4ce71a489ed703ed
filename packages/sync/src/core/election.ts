/**
 * Leader election with pre-vote.
 *
 * The rules are Raft's. A replica votes for at most one candidate per term, first come first
 * served. It denies its vote if its own log is more up to date (by last term, then by length). A
 * replica that has had a message from a leader within the election timeout neither adopts a
 * candidate's term nor votes, except during a leadership transfer.
 *
 * A sole voter could lead immediately, but first waits a few election timeouts for its standby's
 * response. The standby may have entries that the voter had not synced and lost in a power failure.
 * In that case the standby leads until the voter has them again.
 *
 * A replica that has lost the end of its log also follows the rule of `cut-tail.ts`.
 */
import { arbitratorEra, electorate } from './config.ts';
import { mayVouchFor, noteCandidate, noteVoter } from './cut-tail.ts';
import { isBehind, logEndAt } from './log-end.ts';
import { countVotes } from './quorum.ts';
import {
  becomeCandidate,
  becomeLeader,
  becomePreCandidate,
  becomeLeaderless,
  mayCampaign,
} from './roles.ts';
import { currentConfig, envelope, isOnlyVoter, otherReplicas, type CoreState } from './state.ts';
import { ARBITRATOR, NO_REPLICA, NO_IN_SYNC, type ReplicaId } from './types.ts';
import type { Vote } from '../messages/vote.ts';
import type { VoteAck } from '../messages/vote-ack.ts';

/**
 * A tick that reports this many elapsed ticks means that the process was paused or its thread was
 * blocked.
 */
export const PAUSE_TICKS = 2;

/** A sole voter stops waiting for its standby after this many election timeouts. */
const STANDBY_TIMEOUTS = 3;

/**
 * Advances the election timer of a non-leader. On timeout the replica starts a pre-vote or, if it
 * may not campaign, forgets its leader.
 */
export function tickElection(
  state: CoreState,
  { jitter, elapsedTicks }: { readonly jitter: number; readonly elapsedTicks: number },
): void {
  state.electionElapsed += elapsedTicks;
  state.pledgedTicks -= elapsedTicks;
  if (state.cutTail !== undefined && state.leader === NO_REPLICA)
    state.cutTail.leaderlessTicks += elapsedTicks;
  if (state.electionTimeout === 0)
    state.electionTimeout =
      state.electionBaseTicks + Math.floor(jitter * state.electionJitterTicks) + 1;
  // This replica was paused, and messages from the leader may still be waiting to be read, so
  // postpone the timeout by two heartbeats.
  if (elapsedTicks >= PAUSE_TICKS) {
    const graceTimeout = state.electionElapsed + 2 * state.settings.heartbeatTicks;
    state.electionTimeout = Math.max(state.electionTimeout, graceTimeout);
  }
  if (state.role === 'preCandidate') state.preCandidateTicks += elapsedTicks;
  // Abandon a campaign after a long pause, because the votes queued meanwhile are stale: another
  // leader may have been elected, and even deposed, since.
  const isCampaigning = state.role === 'candidate' || state.role === 'preCandidate';
  if (isCampaigning && elapsedTicks >= state.settings.electionTicks) {
    becomeLeaderless(state, state.term);
    return;
  }
  if (state.electionElapsed < state.electionTimeout) return;
  if (mayCampaign(state)) preCampaign(state);
  else becomeLeaderless(state, state.term);
}

/**
 * Starts a pre-vote, which tests whether an election would succeed without incrementing the term.
 */
export function preCampaign(state: CoreState): void {
  becomePreCandidate(state);
  if (!tallyVotes(state)) requestVotes(state, state.term + 1);
}

/**
 * Starts an election in the next term. `isTransfer` means that the leader requested it with
 * `timeoutNow`.
 */
function campaign(state: CoreState, isTransfer: boolean): void {
  becomeCandidate(state, isTransfer);
  if (!tallyVotes(state)) requestVotes(state, state.term);
}

function requestVotes(state: CoreState, term: number): void {
  const { log } = state;
  for (const to of voteRecipients(state)) {
    if (to === state.settings.id) continue;
    state.draft.messages.push({
      kind: 'vote',
      ...envelope(state, to),
      term,
      lastVersion: log.lastVersion,
      lastTerm: log.termOf(log.lastVersion),
      era: arbitratorEra(state.configs),
      isPreVote: state.role === 'preCandidate',
      isTransfer: state.isTransferCampaign,
    });
  }
}

function voteRecipients(state: CoreState): Iterable<ReplicaId> {
  const voters = electorate(currentConfig(state));
  // After a cut, the responses of all replicas are needed, even of those whose votes do not count.
  if (state.cutTail !== undefined) return new Set([...voters, ...otherReplicas(state)]);
  const standby = awaitedStandby(state);
  return standby === undefined ? voters : [standby];
}

/** Returns the standby while the sole voter is still waiting for its pre-vote response. */
function awaitedStandby(state: CoreState): ReplicaId | undefined {
  const { standby } = currentConfig(state);
  const { electionTicks } = state.settings;
  const isWaiting =
    state.role === 'preCandidate' &&
    isOnlyVoter(state) &&
    state.preCandidateTicks < STANDBY_TIMEOUTS * electionTicks;
  return standby !== undefined && isWaiting && !state.votes.has(standby) ? standby : undefined;
}

/** Counts the votes so far. Returns true if the replica advanced to candidate or leader. */
function tallyVotes(state: CoreState): boolean {
  if (awaitedStandby(state) !== undefined) return false;
  const { log, settings } = state;
  state.votes.set(settings.id, mayVouchFor(state, logEndAt(log, log.lastVersion)));
  const result = countVotes(electorate(currentConfig(state)), state.votes);
  // If it does not win, the replica retries at its next election timeout.
  if (result !== 'won') return false;
  if (state.role === 'preCandidate') campaign(state, false);
  else becomeLeader(state);
  return true;
}

/** Whether this replica is the leader or has had a message from it within the election timeout. */
export function hasLiveLeader(state: CoreState): boolean {
  if (state.role === 'master') return true;
  return state.leader !== NO_REPLICA && state.electionElapsed < state.settings.electionTicks;
}

/**
 * Handles a vote request whose term has been checked. Learners vote too, because the candidate's
 * config may be newer than theirs and list them as voters.
 *
 * If this replica has no live leader and its log is ahead of the pre-candidate's, it starts its own
 * pre-vote, even as a learner. After all hosts lose power its extra entries may have been
 * acknowledged, and the pre-candidate may be unable to win without its vote.
 */
export function onVote(state: CoreState, message: Vote): void {
  noteCandidate(state, message);
  const mayVouch = mayVouchFor(state, message);
  if (message.isPreVote) {
    const mayParticipate = !hasLiveLeader(state) && !isEmptyLearner(state);
    const isAhead = !isUpToDate(state, message);
    const isGranted = mayParticipate && message.term > state.term && !isAhead && mayVouch;
    sendVoteAck(state, message, isGranted);
    const isFollowerOrLearner = state.role === 'learner' || state.role === 'follower';
    if (mayParticipate && isAhead && isFollowerOrLearner) {
      becomeLeaderless(state, Math.max(state.term, message.term - 1));
      preCampaign(state);
    }
    return;
  }
  const isFree =
    state.votedFor === message.from ||
    (state.votedFor === NO_REPLICA && state.leader === NO_REPLICA);
  const mayVote = isFree && !isEmptyLearner(state) && mayVouch;
  const isGranted = message.term === state.term && mayVote && isUpToDate(state, message);
  if (isGranted) {
    state.votedFor = message.from;
    state.electionElapsed = 0;
  }
  sendVoteAck(state, message, isGranted);
}

/**
 * Responds to a vote request. A granted pre-vote carries the proposed term. A rejected one carries
 * at least the pre-candidate's current term, so that it is not dropped as stale.
 */
export function sendVoteAck(state: CoreState, message: Vote, isGranted: boolean): void {
  state.draft.messages.push({
    kind: 'voteAck',
    ...envelope(state, message.from),
    term: isGranted ? message.term : Math.max(state.term, message.isPreVote ? message.term - 1 : 0),
    isPreVote: message.isPreVote,
    isGranted,
    isCandidateBehind: !isUpToDate(state, message),
    inSync: NO_IN_SYNC,
  });
}

/**
 * Whether this is a learner with an empty log. It must not vote, because its vote says nothing
 * about the candidate's log.
 */
function isEmptyLearner({ role, log }: CoreState): boolean {
  return role === 'learner' && log.lastVersion === 0;
}

/**
 * The election restriction: whether the candidate's log is at least as up to date as this
 * replica's.
 */
function isUpToDate({ log }: CoreState, candidate: Vote): boolean {
  return !isBehind(candidate, logEndAt(log, log.lastVersion));
}

/** Handles `timeoutNow` from the leader by campaigning immediately, without a pre-vote. */
export function onTimeoutNow(state: CoreState, from: ReplicaId): void {
  if (state.role === 'follower' && from === state.leader) campaign(state, true);
}

/** Handles a vote response on a candidate or pre-candidate. */
export function onVoteAck(state: CoreState, message: VoteAck): void {
  noteVoter(state, message);
  if (message.isPreVote !== (state.role === 'preCandidate')) return;
  // The standby is ahead and will campaign itself, so keep waiting.
  if (message.isCandidateBehind && message.from === awaitedStandby(state)) return;
  if (message.isCandidateBehind && deferToNewerLog(state)) return;
  state.votes.set(message.from, message.isGranted);
  rememberInSync(state, message);
  tallyVotes(state);
}

/**
 * Makes a pre-candidate abandon its campaign in favour of a replica with a more up-to-date log, and
 * returns whether it did. A replica defers at most once until it next follows a leader, because the
 * replica with the newer log may be unable to reach a majority or may not be in the in-sync set.
 */
function deferToNewerLog(state: CoreState): boolean {
  if (state.role !== 'preCandidate' || state.hasDeferred) return false;
  state.hasDeferred = true;
  becomeLeaderless(state, state.term);
  return true;
}

/**
 * Keeps the in-sync set that came with the arbitrator's vote. Only the leader of this term can
 * change the set, so the copy is still valid if this candidate wins.
 */
function rememberInSync(state: CoreState, message: VoteAck): void {
  const isArbitrator = message.from === ARBITRATOR;
  if (isArbitrator && message.isGranted && !message.isPreVote) state.voteInSync = message.inSync;
}
