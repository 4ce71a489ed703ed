/**
 * Membership changes and leadership transfer.
 *
 * Voters change one at a time, and only once the previous config and an entry of the current term
 * are final, so any majority of the old config overlaps any majority of the new one. A sole voter
 * needs no entry of its term. While two voters use the arbitrator, a change of the voters waits
 * until the in-sync set contains only the leader, so the arbitrator cannot elect the other replica
 * under the old config.
 *
 * A sole voter transfers leadership by writing a config that moves its vote to the standby, once
 * the standby has the whole log. The former voter then leads only until the standby has that config
 * entry too.
 */
import { applyChange, votersAndStandby, changesArbitratedVoters } from './config.ts';
import { isResponsive } from './commit.ts';
import { isSoleInSync } from './in-sync.ts';
import { majority } from './quorum.ts';
import { currentConfig, envelope, refusalOf, type CoreState, type LeaderState } from './state.ts';
import {
  NO_REPLICA,
  type Config,
  type ConfigChange,
  type RefusalReason,
  type ReplicaId,
} from './types.ts';

/** Returns why `change` cannot start now, or undefined if it can. */
function changeRefusal(
  state: CoreState,
  leading: LeaderState,
  change: ConfigChange,
): RefusalReason | undefined {
  if (leading.transferTo !== NO_REPLICA) return 'transferring';
  const last = state.configs.at(-1)!;
  const isTermStartFinal = state.final >= leading.termStart || last.config.voters.length === 1;
  if (leading.isWriting || leading.waitingChange !== undefined) return 'changePending';
  if (last.version > state.final || !isTermStartFinal) return 'changePending';
  const next = applyChange(last.config, change);
  if (next === undefined || !next.voters.includes(state.settings.id)) return 'invalidChange';
  const newVoter = change.kind === 'setArbitrator' ? last.config.standby : promotedBy(change);
  if (newVoter !== undefined && !isUpToDate(state, leading, newVoter)) return 'changePending';
  const mayLoseQuorum = change.kind === 'remove' || change.kind === 'setArbitrator';
  if (mayLoseQuorum && !canServe(state, leading, next)) return 'noQuorum';
  return undefined;
}

function promotedBy(change: ConfigChange): ReplicaId | undefined {
  return change.kind === 'promote' ? change.id : undefined;
}

/**
 * Whether a majority of `config`'s voters are responsive and streaming, which means that their logs
 * are known to match the leader's. Responsiveness alone is not enough: after all hosts lose power,
 * a follower may have entries that the leader lacks, and may then have to be replaced.
 */
function canServe(state: CoreState, leading: LeaderState, config: Config): boolean {
  const following = config.voters.filter((id) => {
    const follower = leading.followers.get(id);
    if (follower === undefined) return true;
    return follower.progress === 'stream' && isResponsive(state, follower);
  });
  return following.length >= majority(config.voters.length);
}

function isUpToDate(state: CoreState, leading: LeaderState, id: ReplicaId): boolean {
  const follower = leading.followers.get(id);
  if (follower?.progress !== 'stream' || !isResponsive(state, follower)) return false;
  // Under continuous writes a follower is never fully caught up, so a small lag is enough.
  const isClose = follower.hasCaughtUp && follower.lagTicks <= state.settings.electionTicks;
  return follower.matched >= state.commit || isClose;
}

/** Accepts a membership change, which `advanceChange` writes later, or sets `draft.refused`. */
export function onChange(state: CoreState, leading: LeaderState, change: ConfigChange): void {
  const reason = changeRefusal(state, leading, change);
  if (reason !== undefined) {
    state.draft.refused = refusalOf(state, reason);
    return;
  }
  leading.waitingChange = change;
  leading.waitingElapsed = 0;
}

/**
 * Starts automatic promotions and demotions, and writes the pending change as soon as that is safe.
 */
export function advanceChange(state: CoreState, leading: LeaderState): void {
  if (leading.isWriting) return;
  promoteLearner(state, leading);
  demoteSecondVoter(state, leading);
  const change = leading.waitingChange;
  if (change === undefined) return;
  const config = currentConfig(state);
  const next = applyChange(config, change);
  if (next === undefined) {
    leading.waitingChange = undefined;
  } else if (!changesArbitratedVoters(config, next) || isSoleInSync(state, leading)) {
    leading.waitingChange = undefined;
    writeConfig(state, leading, next);
  }
}

function writeConfig(state: CoreState, leading: LeaderState, config: Config): void {
  leading.isWriting = true;
  leading.writingConfig = config;
  (state.draft.write ??= []).push({ kind: 'config', config });
}

/**
 * In a group of two, starts a change that enables or disables the arbitrator in the config,
 * according to whether this host has one configured.
 */
function reconcileArbitratorSetting(state: CoreState, leading: LeaderState): void {
  const hasArbitrator = state.settings.hasArbitrator?.();
  const config = currentConfig(state);
  if (hasArbitrator === undefined || hasArbitrator === config.arbitrator) return;
  if (votersAndStandby(config).length === 2)
    tryStartChange(state, leading, { kind: 'setArbitrator', isUsed: hasArbitrator });
}

/**
 * Demotes the follower to standby if there are two voters and no arbitrator, because neither voter
 * could continue without the other.
 */
function demoteSecondVoter(state: CoreState, leading: LeaderState): void {
  const { voters, arbitrator } = currentConfig(state);
  if (voters.length !== 2 || arbitrator || state.settings.hasArbitrator?.() === true) return;
  const id = voters.find((one) => one !== state.settings.id)!;
  tryStartChange(state, leading, { kind: 'demote', id });
}

function promoteLearner(state: CoreState, leading: LeaderState): void {
  for (const id of currentConfig(state).learners)
    if (tryStartChange(state, leading, { kind: 'promote', id })) return;
}

/** Starts an automatic change if it is allowed now. Returns whether it started. */
function tryStartChange(state: CoreState, leading: LeaderState, change: ConfigChange): boolean {
  if (changeRefusal(state, leading, change) !== undefined) return false;
  leading.waitingChange = change;
  leading.waitingElapsed = 0;
  return true;
}

/**
 * Abandons a change or a leadership transfer that has been pending for an election timeout; the
 * requester must retry. Also reconciles the config with this host's arbitrator setting.
 */
export function tickChange(state: CoreState, leading: LeaderState): void {
  const { electionTicks, id } = state.settings;
  if (leading.waitingChange !== undefined && ++leading.waitingElapsed >= electionTicks)
    leading.waitingChange = undefined;
  if (leading.transferTo !== NO_REPLICA) leading.transferElapsed++;
  // A transfer cannot be abandoned once the config that gives up the vote is in the log or is being
  // written.
  if (!currentConfig(state).voters.includes(id))
    leading.transferTo = mostUpToDateVoter(state, leading);
  else if (leading.transferElapsed >= electionTicks && leading.writingConfig === undefined)
    leading.transferTo = NO_REPLICA;
  reconcileArbitratorSetting(state, leading);
}

/**
 * Chooses the transfer target of a leader that is not a voter: the responsive voter with the
 * highest match index.
 */
function mostUpToDateVoter(state: CoreState, { followers, transferTo }: LeaderState): ReplicaId {
  let best = followers.get(transferTo);
  for (const id of currentConfig(state).voters) {
    const follower = followers.get(id);
    if (follower === undefined || !isResponsive(state, follower)) continue;
    const isAhead = best === undefined || follower.matched > best.matched;
    if (isAhead || !isResponsive(state, best!)) best = follower;
  }
  return best?.id ?? transferTo;
}

/** Starts a leadership transfer: proposals are refused while the target catches up. */
export function onTransfer(state: CoreState, leading: LeaderState, to: ReplicaId): void {
  const follower = leading.followers.get(to);
  const isVoterOrStandby = votersAndStandby(currentConfig(state)).includes(to);
  const canLead = follower !== undefined && isResponsive(state, follower) && !follower.isFull;
  if (!canLead || !isVoterOrStandby) {
    state.draft.refused = refusalOf(state, 'invalidChange');
    return;
  }
  leading.transferTo = to;
  leading.transferElapsed = 0;
  // Moving the vote is irreversible, so write a no-op first: by catching up with it, the standby
  // proves that its disk accepts new entries.
  if (currentConfig(state).standby === to && !leading.isWriting) {
    leading.isWriting = true;
    (state.draft.write ??= []).push({ kind: 'noop' });
  }
}

/**
 * Once the transfer target has the whole log, moves the vote to it if it is the standby, and then
 * sends it `timeoutNow`.
 */
export function advanceTransfer(state: CoreState, leading: LeaderState): void {
  const follower = leading.followers.get(leading.transferTo);
  if (follower === undefined || follower.matched < state.log.lastVersion) return;
  const config = currentConfig(state);
  if (config.standby === follower.id) {
    const isConfigFinal = state.configs.at(-1)!.version <= state.final;
    const next = applyChange(config, { kind: 'moveVote', id: follower.id });
    if (!leading.isWriting && isConfigFinal) writeConfig(state, leading, next!);
    return;
  }
  // Send `timeoutNow` only on every `heartbeatTicks`-th tick of the transfer. It is repeated until
  // the target's higher term makes this leader step down.
  if (leading.transferElapsed % state.settings.heartbeatTicks !== 0) return;
  leading.hasSentTimeoutNow = true;
  state.draft.messages.push({ kind: 'timeoutNow', ...envelope(state, follower.id) });
}
