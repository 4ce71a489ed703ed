/**
 * The doors from role to role: nothing else changes role, term, vote or master. Each asserts where it comes from.
 *
 * | from | event | to |
 * |---|---|---|
 * | any | a higher term | slave of its master if that spoke, else unsynced |
 * | slave | master silent | pre-candidate (keeps its term) |
 * | pre-candidate | a majority would vote for it | candidate (next term, votes for itself) |
 * | candidate | a majority votes for it | master |
 * | candidate, pre-candidate | a master of this term speaks | slave |
 * | candidate, pre-candidate | time is up | pre-candidate again |
 * | slave, learner | a pre-candidate asks that has less | pre-candidate |
 * | pre-candidate | another has more, for the first time | unsynced |
 * | master | no majority answered for an election timeout | unsynced |
 *
 * A master may be without a vote: then it brings the voters what they lack, takes no writes, and hands over.
 */
import { assert } from '@tdnode/common';
import { firstTermOfNextEpoch } from './epoch.ts';
import { Follower } from './follower.ts';
import {
  currentConfig,
  isAlone,
  otherReplicas,
  type CoreState,
  type MasterState,
} from './state.ts';
import { NOBODY, type ReplicaId } from './types.ts';

/** A follower or learner of nobody known, in `term`. */
export function becomeUnsynced(state: CoreState, term: number): void {
  assert(term >= state.term, 'terms never fall');
  if (term > state.term) {
    state.term = term;
    state.votedFor = NOBODY;
  }
  follow(state, NOBODY);
}

/** A follower or learner of `master`. */
export function becomeSlave(state: CoreState, term: number, master: ReplicaId): void {
  assert(term >= state.term, 'terms never fall');
  if (term === state.term && state.master === master && state.role !== 'master') {
    resetElection(state, state.settings.electionTicks, state.settings.electionTicks);
    return;
  }
  assert(
    term > state.term || state.master === NOBODY || state.master === master,
    'a term has one master',
  );
  if (term > state.term) state.votedFor = NOBODY;
  state.term = term;
  // Counted as a vote, so that a replica that comes back without its vote cannot help a second master.
  if (state.votedFor === NOBODY) state.votedFor = master;
  state.unheardTicks = 0;
  state.hasGivenWay = false;
  follow(state, master);
}

/**
 * Whether this replica campaigns without being asked: a voter does; and who wrote that its only vote is another's now, and
 * does not know whether that one has heard of it.
 */
export function mayCampaign(state: CoreState): boolean {
  const { configs, settings, final } = state;
  const { version, config } = configs.at(-1)!;
  if (config.voters.includes(settings.id)) return true;
  const before = configs.at(-2)?.config.voters;
  return version > final && before?.length === 1 && before[0] === settings.id;
}

/** Asks around whether an election would be won, without disturbing anybody. */
export function becomePreCandidate(state: CoreState): void {
  assert(state.role !== 'master', 'a master does not campaign');
  leaveRole(state);
  state.role = 'preCandidate';
  state.votes.set(state.settings.id, true);
  resetElection(state, 2 * state.settings.heartbeatTicks, state.settings.electionTicks);
}

/** Takes the next term and votes for itself. */
export function becomeCandidate(state: CoreState, isTransfer: boolean): void {
  assert(state.role !== 'master', 'a master does not campaign');
  leaveRole(state);
  state.role = 'candidate';
  state.term++;
  state.votedFor = state.settings.id;
  state.isTransferCampaign = isTransfer;
  state.votes.set(state.settings.id, true);
  resetElection(state, 2 * state.settings.heartbeatTicks, state.settings.electionTicks);
}

/** Begins to lead: nobody's log is known yet. */
export function becomeMaster(state: CoreState): void {
  assert(state.role === 'candidate' || isAlone(state), 'a master was elected, or is alone');
  const { log, voteInSync } = state;
  const { voters } = currentConfig(state);
  leaveRole(state);
  state.role = 'master';
  state.master = state.settings.id;
  state.unheardTicks = 0;
  const leading: MasterState = {
    followers: new Map(),
    termStart: log.lastVersion + 1,
    heartbeatElapsed: 0,
    arbitratorSilentTicks: 0,
    acknowledged: state.commit,
    isWriting: false,
    writingConfig: undefined,
    unsentConfig: 0,
    transferTo: voters.includes(state.settings.id) ? NOBODY : voters[0]!,
    transferElapsed: 0,
    hasAbdicated: false,
    waitingChange: undefined,
    waitingElapsed: 0,
    required: voters,
    registered: voteInSync,
    asked: undefined,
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

/** Begins an epoch of its own: the only member, and all that it has is committed. */
export function takeOver(state: CoreState): void {
  const { log, settings } = state;
  const config = { voters: [settings.id], learners: [], arbitrator: false };
  state.configs.push({ version: log.lastVersion, config });
  state.term = firstTermOfNextEpoch(state.term);
  state.votedFor = settings.id;
  becomeMaster(state);
  state.leading!.isWriting = true;
  state.leading!.writingConfig = config;
  state.draft.write = [{ kind: 'config', config }];
}

/** Brings the role and the followers in line with the config in force. */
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
    assert(voters.length === 1, 'a master without a vote is there for the only voter');
    leading.transferTo = voters[0]!;
  }
  const others = otherReplicas(state);
  for (const id of leading.followers.keys()) if (!others.includes(id)) leading.followers.delete(id);
  for (const id of others) {
    if (!leading.followers.has(id))
      leading.followers.set(id, new Follower(id, state.log.lastVersion + 1));
  }
  leading.required = voters;
  // An heir that was removed takes nothing over; alone nobody counts the time after which a handover is given up.
  if (isVoter && !leading.followers.has(leading.transferTo)) leading.transferTo = NOBODY;
}

/** Begins to wait anew: for `base` ticks and, by luck, up to `spread` more. */
export function resetElection(state: CoreState, base: number, spread: number): void {
  state.electionElapsed = 0;
  state.electionTimeout = 0;
  state.electionBase = base;
  state.electionSpread = spread;
}

function follow(state: CoreState, master: ReplicaId): void {
  leaveRole(state);
  state.role = currentConfig(state).voters.includes(state.settings.id) ? 'follower' : 'learner';
  state.master = master;
  state.matched = 0;
  state.isCaughtUp = false;
  state.knownCommit = state.commit;
  resetElection(state, state.settings.electionTicks, state.settings.electionTicks);
}

function leaveRole(state: CoreState): void {
  state.leading = undefined;
  state.master = NOBODY;
  state.isTransferCampaign = false;
  state.voteInSync = undefined;
  state.votes = new Map();
}
