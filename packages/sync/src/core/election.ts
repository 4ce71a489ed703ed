/**
 * Elections: pre-vote, vote, and who may get one.
 *
 * Sentences of the paper that hold here: a replica votes for at most one candidate in a term, first come first
 * served; it denies its vote when its own log is more up to date (the last term decides, then the length); a
 * replica that hears a master within the election timeout neither moves to a higher term nor grants a vote,
 * unless the master itself hands over.
 *
 * An only voter could lead at once. It asks its standby first, for a few election timeouts: a power cut may have taken
 * the end of a log that was not synced, and the standby still has it. Then the standby leads until the voter has it too.
 */
import { arbitratorEra, electorate } from './config.ts';
import { countVotes } from './quorum.ts';
import {
  becomeCandidate,
  becomeMaster,
  becomePreCandidate,
  becomeUnsynced,
  mayCampaign,
} from './roles.ts';
import { currentConfig, envelope, isOnlyVoter, type CoreState } from './state.ts';
import { ARBITRATOR, NOBODY, NO_IN_SYNC, type ReplicaId } from './types.ts';
import type { Vote } from '../messages/vote.ts';
import type { VoteAck } from '../messages/vote-ack.ts';

/** Ticks that pass at once when a process was paused, or its thread was busy. */
const PAUSE_TICKS = 2;

/** An only voter leads without having heard its standby after so many election timeouts. */
const STANDBY_TIMEOUTS = 3;

/** Time without a master's sign of life. Learners wait too, but never campaign. */
export function tickElection(
  state: CoreState,
  { luck, passed }: { readonly luck: number; readonly passed: number },
): void {
  state.electionElapsed += passed;
  if (state.electionTimeout === 0)
    state.electionTimeout = state.electionBase + Math.floor(luck * state.electionSpread) + 1;
  // It was this replica that was away: what its master said meanwhile has yet to be read.
  if (passed >= PAUSE_TICKS) {
    const patience = state.electionElapsed + 2 * state.settings.heartbeatTicks;
    state.electionTimeout = Math.max(state.electionTimeout, patience);
  }
  if (state.role === 'preCandidate') state.unheardTicks += passed;
  // Votes that waited here for so long speak of the past: another may have been elected since, and deposed.
  const isCampaigning = state.role === 'candidate' || state.role === 'preCandidate';
  if (isCampaigning && passed >= state.settings.electionTicks) {
    becomeUnsynced(state, state.term);
    return;
  }
  if (state.electionElapsed < state.electionTimeout) return;
  if (mayCampaign(state)) preCampaign(state);
  else becomeUnsynced(state, state.term);
}

/** Asks whether a campaign would be won. */
export function preCampaign(state: CoreState): void {
  becomePreCandidate(state);
  if (!settleVotes(state)) askForVotes(state, state.term + 1);
}

/** Campaigns for real; `isTransfer`: the old master asked for it. */
export function campaign(state: CoreState, isTransfer: boolean): void {
  becomeCandidate(state, isTransfer);
  if (!settleVotes(state)) askForVotes(state, state.term);
}

function askForVotes(state: CoreState, term: number): void {
  const { log } = state;
  const standby = awaitedStandby(state);
  const asked = electorate(currentConfig(state));
  for (const to of standby === undefined ? asked : [standby]) {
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

/** The standby, while its only voter waits for its word. */
function awaitedStandby(state: CoreState): ReplicaId | undefined {
  const { standby } = currentConfig(state);
  const { electionTicks } = state.settings;
  const isWaiting =
    state.role === 'preCandidate' &&
    isOnlyVoter(state) &&
    state.unheardTicks < STANDBY_TIMEOUTS * electionTicks;
  return standby !== undefined && isWaiting && !state.votes.has(standby) ? standby : undefined;
}

/** Acts on the votes so far; true when the campaign went on to its next stage. */
function settleVotes(state: CoreState): boolean {
  if (awaitedStandby(state) !== undefined) return false;
  const result = countVotes(electorate(currentConfig(state)), state.votes);
  // Lost: waits until its time is up, then tries again.
  if (result !== 'won') return false;
  if (state.role === 'preCandidate') campaign(state, false);
  else becomeMaster(state);
  return true;
}

/** Whether a master was heard so recently that no other is wanted. */
export function hearsMaster(state: CoreState): boolean {
  if (state.role === 'master') return true;
  return state.master !== NOBODY && state.electionElapsed < state.settings.electionTicks;
}

/**
 * A request for a vote, after the term guard. A learner votes too: the candidate's config may be the newer one. Who has more than the
 * candidate campaigns instead: after a power cut of all, clients were answered for that; and without a learner's vote, or what it
 * holds, the candidate may never win.
 */
export function onVote(state: CoreState, message: Vote): void {
  if (message.isPreVote) {
    const mayMove = !hearsMaster(state) && !hasNoVoice(state);
    const isAhead = !isUpToDate(state, message);
    const isGranted = mayMove && message.term > state.term && !isAhead;
    answerVote(state, message, isGranted);
    const isWaiting = state.role === 'learner' || state.role === 'follower';
    if (mayMove && isAhead && isWaiting) {
      becomeUnsynced(state, Math.max(state.term, message.term - 1));
      preCampaign(state);
    }
    return;
  }
  const isFree =
    state.votedFor === message.from || (state.votedFor === NOBODY && state.master === NOBODY);
  const mayVote = isFree && !hasNoVoice(state);
  const isGranted = message.term === state.term && mayVote && isUpToDate(state, message);
  if (isGranted) {
    state.votedFor = message.from;
    state.electionElapsed = 0;
  }
  answerVote(state, message, isGranted);
}

/**
 * The answer to a vote; a granted pre-vote answers in the term that was asked for, a refused one at least in the asker's
 * own: it is no news of the past.
 */
export function answerVote(state: CoreState, message: Vote, isGranted: boolean): void {
  state.draft.messages.push({
    kind: 'voteAck',
    ...envelope(state, message.from),
    term: isGranted ? message.term : Math.max(state.term, message.isPreVote ? message.term - 1 : 0),
    isPreVote: message.isPreVote,
    isGranted,
    isBehind: !isUpToDate(state, message),
    inSync: NO_IN_SYNC,
  });
}

/** Whether this replica was made to learn and has learnt nothing: its vote would say nothing about any log. */
function hasNoVoice({ role, log }: CoreState): boolean {
  return role === 'learner' && log.lastVersion === 0;
}

/** Election restriction: a candidate whose log lacks something of ours gets no vote. */
function isUpToDate(state: CoreState, { lastTerm, lastVersion }: Vote): boolean {
  const { log } = state;
  const ownTerm = log.termOf(log.lastVersion);
  return lastTerm > ownTerm || (lastTerm === ownTerm && lastVersion >= log.lastVersion);
}

/** The master hands over: this replica, which has everything, campaigns at once. */
export function onTimeoutNow(state: CoreState, from: ReplicaId): void {
  if (state.role === 'follower' && from === state.master) campaign(state, true);
}

/** A vote for a candidate or pre-candidate. */
export function onVoteAck(state: CoreState, message: VoteAck): void {
  if (message.isPreVote !== (state.role === 'preCandidate')) return;
  // It will ask for our vote.
  if (message.isBehind && message.from === awaitedStandby(state)) return;
  if (message.isBehind && giveWay(state)) return;
  state.votes.set(message.from, message.isGranted);
  rememberInSync(state, message);
  settleVotes(state);
}

/**
 * Leaves the election to a replica that has more; true: it did. Once: that one may not reach a majority, or not be one of those
 * whom the arbitrator helps.
 */
function giveWay(state: CoreState): boolean {
  if (state.role !== 'preCandidate' || state.hasGivenWay) return false;
  state.hasGivenWay = true;
  becomeUnsynced(state, state.term);
  return true;
}

/** What the arbitrator says in our own term stays true until we change it: see docs/protocol/sync.md. */
function rememberInSync(state: CoreState, message: VoteAck): void {
  const isArbitrator = message.from === ARBITRATOR;
  if (isArbitrator && message.isGranted && !message.isPreVote) state.voteInSync = message.inSync;
}
