/**
 * Role transitions. Each function asserts its preconditions. "Unsynced" is a follower or learner
 * that knows no leader, as `show vgroups` prints it; it has nothing to do with disk syncs.
 *
 * | from | event | to |
 * |---|---|---|
 * | any | higher term | follower; unsynced unless the sender is the leader |
 * | follower | election timeout | pre-candidate, same term |
 * | pre-candidate | a majority grants its pre-vote | candidate, next term |
 * | candidate | a majority grants its vote | leader |
 * | (pre-)candidate | message from this term's leader | follower |
 * | (pre-)candidate | election timeout | pre-candidate |
 * | follower, learner | pre-vote request with an older log | pre-candidate |
 * | pre-candidate | first learns of a newer log | unsynced |
 * | leader | no majority responds for an election timeout | unsynced |
 *
 * A leader may be a non-voter: a sole voter that has moved its vote to the standby, or a learner or
 * standby that was elected because its log is the newest. It then accepts no writes, brings the
 * voters up to date and transfers leadership.
 */
import { assert } from '@tdnode/common';
import { noteLeader } from './cut-tail.ts';
import { firstTermOfNextEpoch } from './epoch.ts';
import { Follower } from './follower.ts';
import { PeerLease } from './peer-lease.ts';
import {
  currentConfig,
  isAlone,
  otherReplicas,
  type CoreState,
  type LeaderState,
} from './state.ts';
import { NO_REPLICA, type ReplicaId } from './types.ts';

/** Becomes a follower or learner without a known leader, in `term`. */
export function becomeLeaderless(state: CoreState, term: number): void {
  assert(term >= state.term, 'the term must not decrease');
  if (term > state.term) {
    state.term = term;
    state.votedFor = NO_REPLICA;
  }
  follow(state, NO_REPLICA);
}

/** Becomes a follower or learner of `leader`, and resets the election timer. */
export function becomeFollower(state: CoreState, term: number, leader: ReplicaId): void {
  assert(term >= state.term, 'the term must not decrease');
  if (term === state.term && state.leader === leader && state.role !== 'master') {
    resetElection(state, state.settings.electionTicks, state.settings.electionTicks);
    return;
  }
  assert(
    term > state.term || state.leader === NO_REPLICA || state.leader === leader,
    'a term must have at most one leader',
  );
  if (term > state.term) state.votedFor = NO_REPLICA;
  state.term = term;
  // Accepting a leader counts as a vote, so a replica that lost its stored vote cannot elect a
  // second leader in this term.
  if (state.votedFor === NO_REPLICA) state.votedFor = leader;
  state.preCandidateTicks = 0;
  state.hasDeferred = false;
  noteLeader(state);
  follow(state, leader);
}

/**
 * Whether this replica campaigns on an election timeout. Voters do. So does a former sole voter
 * while the config that moved its vote is not final, because the new voter may not have received
 * that config. So does any replica with a cut tail, which may have lost the config that gave it a
 * vote.
 */
export function mayCampaign(state: CoreState): boolean {
  const { configs, settings, final } = state;
  const { version, config } = configs.at(-1)!;
  if (config.voters.includes(settings.id) || state.cutTail !== undefined) return true;
  const before = configs.at(-2)?.config.voters;
  return version > final && before?.length === 1 && before[0] === settings.id;
}

/** Becomes a pre-candidate, without changing the term. */
export function becomePreCandidate(state: CoreState): void {
  assert(state.role !== 'master', 'a leader must not campaign');
  leaveRole(state);
  state.role = 'preCandidate';
  resetElection(state, 2 * state.settings.heartbeatTicks, state.settings.electionTicks);
}

/** Increments the term, and reserves its vote in that term for itself. */
export function becomeCandidate(state: CoreState, isTransfer: boolean): void {
  assert(state.role !== 'master', 'a leader must not campaign');
  leaveRole(state);
  state.role = 'candidate';
  state.term++;
  state.votedFor = state.settings.id;
  state.isTransferCampaign = isTransfer;
  resetElection(state, 2 * state.settings.heartbeatTicks, state.settings.electionTicks);
}

/** Becomes leader, with every follower in the `probe` state. */
export function becomeLeader(state: CoreState): void {
  assert(
    state.role === 'candidate' || isAlone(state),
    'only a candidate or the sole replica may become leader',
  );
  const { log, voteInSync, isTransferCampaign } = state;
  const { voters } = currentConfig(state);
  leaveRole(state);
  state.role = 'master';
  state.leader = state.settings.id;
  state.preCandidateTicks = 0;
  const leading: LeaderState = {
    followers: new Map(),
    termStart: log.lastVersion + 1,
    elapsedTicks: 0,
    heartbeatElapsed: 0,
    arbitratorLease: new PeerLease(),
    arbitratorSilentTicks: 0,
    acknowledged: state.commit,
    isWriting: false,
    writingConfig: undefined,
    lastConfigVersion: 0,
    transferTo: voters.includes(state.settings.id) ? NO_REPLICA : voters[0]!,
    transferElapsed: 0,
    hasSentTimeoutNow: false,
    isByTransfer: isTransferCampaign,
    waitingChange: undefined,
    waitingElapsed: 0,
    required: voters,
    registered: voteInSync,
    requested: undefined,
    uncommitted: [],
    uncommittedBytes: 0,
  };
  state.leading = leading;
  for (const id of otherReplicas(state)) {
    const follower = new Follower(id, log.lastVersion + 1);
    follower.isLost = state.lostPeers.has(id);
    leading.followers.set(id, follower);
  }
}

/**
 * Performs a forced takeover: becomes the group's only member, which commits the whole local log,
 * in a term above any that the old group can have reached (see `epoch.ts`).
 */
export function takeOver(state: CoreState): void {
  const { log, settings } = state;
  const config = { voters: [settings.id], learners: [], arbitrator: false };
  state.configs.push({ version: log.lastVersion, config });
  state.term = firstTermOfNextEpoch(state.term);
  state.votedFor = settings.id;
  becomeLeader(state);
  state.leading!.isWriting = true;
  state.leading!.writingConfig = config;
  state.draft.write = [{ kind: 'config', config }];
}

/** Updates the role and the leader's follower list to match the current config. */
export function adoptConfig(state: CoreState): void {
  const { voters } = currentConfig(state);
  const isVoter = voters.includes(state.settings.id);
  const { leading } = state;
  if (leading === undefined) {
    if (state.role === 'learner' && isVoter) {
      state.role = 'follower';
    } else if (!isVoter) {
      if (state.role !== 'follower' && state.role !== 'learner') leaveRole(state);
      state.role = 'learner';
    }
    return;
  }
  if (!isVoter) {
    assert(voters.length === 1, 'a non-voting leader requires a config with exactly one voter');
    leading.transferTo = voters[0]!;
  }
  const others = otherReplicas(state);
  for (const id of leading.followers.keys()) if (!others.includes(id)) leading.followers.delete(id);
  for (const id of others) {
    if (!leading.followers.has(id))
      leading.followers.set(id, new Follower(id, state.log.lastVersion + 1));
  }
  leading.required = voters;
  // Cancel a transfer to a removed replica here: a single-replica group does not tick, so it would
  // never time out.
  if (isVoter && !leading.followers.has(leading.transferTo)) leading.transferTo = NO_REPLICA;
}

/** Restarts the election timer with a timeout of `base` ticks plus a random 1 to `spread` ticks. */
function resetElection(state: CoreState, base: number, spread: number): void {
  state.electionElapsed = 0;
  state.electionTimeout = 0;
  state.electionBaseTicks = base;
  state.electionJitterTicks = spread;
}

function follow(state: CoreState, leader: ReplicaId): void {
  leaveRole(state);
  state.role = currentConfig(state).voters.includes(state.settings.id) ? 'follower' : 'learner';
  state.leader = leader;
  state.pledgedTicks = 0;
  state.matched = 0;
  state.isCaughtUp = false;
  state.knownCommit = state.commit;
  resetElection(state, state.settings.electionTicks, state.settings.electionTicks);
}

function leaveRole(state: CoreState): void {
  state.leading = undefined;
  state.leader = NO_REPLICA;
  state.isTransferCampaign = false;
  state.voteInSync = undefined;
  state.votes = new Map();
}
