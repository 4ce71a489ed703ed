/**
 * The votes of a replica whose log has a *cut tail*: damaged bytes were removed from its end when it
 * was opened.
 *
 * Those bytes were most likely an unfinished write. But a disk can also damage synced bytes, and
 * then the replica has lost entries that it had acknowledged. Its vote for a candidate no longer
 * proves that the candidate has them. With a replica that is merely behind, it could elect a leader
 * that overwrites the last intact copy ("Protocol-Aware Recovery for Consensus-Based Storage",
 * FAST 2018).
 *
 * So until a leader has restored its log, the replica votes for a candidate, itself included, only
 * if the candidate's log is certain to cover the lost entries, or is not behind that of any other
 * replica. A replica that is silent counts as ahead, but only for `CUT_TAIL_WAIT_MS`. One host that
 * is gone for good would otherwise keep the group without a leader after an ordinary power failure.
 *
 * Only this replica applies the rule, from what the messages of an election contain anyway.
 */
import type { Append } from '../messages/append.ts';
import type { Vote } from '../messages/vote.ts';
import type { VoteAck } from '../messages/vote-ack.ts';
import { isBehind, logEndAt, type LogEnd } from './log-end.ts';
import { otherReplicas, type CoreState } from './state.ts';

/** Long enough for a server to boot. */
export const CUT_TAIL_WAIT_MS = 5 * 60 * 1000;

/** Whether a cut tail, if there is one, allows a vote for a candidate whose log ends at `candidate`. */
export function mayVouchFor(state: CoreState, candidate: LogEnd): boolean {
  const { cutTail, settings } = state;
  if (cutTail === undefined || !isBehind(candidate, cutTail.formerEnd)) return true;
  return otherReplicas(state).every((id) => {
    const peer = cutTail.peers.get(id);
    if (peer !== undefined && !isBehind(candidate, peer.end)) return true;
    const silentTicks = cutTail.leaderlessTicks - (peer?.seenAtTick ?? 0);
    return silentTicks * settings.tickMs >= CUT_TAIL_WAIT_MS;
  });
}

/** Begins the wait anew, for the time when this replica's new leader is gone. */
export function noteLeader({ cutTail }: CoreState): void {
  if (cutTail === undefined) return;
  cutTail.peers.clear();
  cutTail.leaderlessTicks = 0;
}

/** Records the end of the log of a peer that asks for a vote. */
export function noteCandidate({ cutTail }: CoreState, message: Vote): void {
  // A request for an earlier term may have been sent before the peer got the lost entries.
  if (cutTail === undefined || message.term <= cutTail.formerEnd.lastTerm) return;
  cutTail.peers.set(message.from, { end: message, seenAtTick: cutTail.leaderlessTicks });
}

/** Records a peer that is not ahead of this replica. One that is ahead campaigns, and so shows its end. */
export function noteVoter({ cutTail, log }: CoreState, message: VoteAck): void {
  if (cutTail === undefined || message.isCandidateBehind) return;
  const end = logEndAt(log, log.lastVersion);
  cutTail.peers.set(message.from, { end, seenAtTick: cutTail.leaderlessTicks });
}

/**
 * Called for an append that matches the log. Its leader now knows what this replica lacks, so only
 * entries up to its commit index can have been committed with the help of the lost copies.
 */
export function noteMatchingAppend({ cutTail }: CoreState, { term, commit }: Append): void {
  const committed = { lastTerm: term, lastVersion: commit };
  if (cutTail !== undefined && isBehind(committed, cutTail.formerEnd))
    cutTail.formerEnd = committed;
}

/** Ends the rule once the synced part of the log covers the lost entries. */
export function endCutTailIfRestored(state: CoreState): void {
  const { cutTail, log, synced } = state;
  if (cutTail === undefined || isBehind(logEndAt(log, synced), cutTail.formerEnd)) return;
  endCutTail(state);
}

/** Ends the rule, and tells the driver to forget the cut. */
export function endCutTail(state: CoreState): void {
  if (state.cutTail === undefined) return;
  state.cutTail = undefined;
  state.draft.endsCutTail = true;
}
