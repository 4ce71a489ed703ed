/**
 * Changes of the members and the handover of the mastership.
 *
 * One voter at a time, and only when the last change and an entry of this term are final: then any majority
 * of the old config and any of the new have a replica in common. A change of the two voters that use the arbitrator
 * waits until the arbitrator knows only this master as in sync: then nobody else is elected with its help.
 *
 * An only voter hands over by giving its vote away, once the standby has everything. From that entry on it leads nobody
 * but the heir, and only until the heir has the entry too.
 */
import { applyChange, holders, leavesArbitrator } from './config.ts';
import { isAnswering } from './commit.ts';
import { isSoleInSync } from './in-sync.ts';
import { majority } from './quorum.ts';
import { currentConfig, envelope, refusalOf, type CoreState, type MasterState } from './state.ts';
import {
  NOBODY,
  type Config,
  type ConfigChange,
  type RefusalReason,
  type ReplicaId,
} from './types.ts';

/** Why `change` cannot be begun now. */
function changeRefusal(
  state: CoreState,
  leading: MasterState,
  change: ConfigChange,
): RefusalReason | undefined {
  if (leading.transferTo !== NOBODY) return 'transferring';
  const last = state.configs.at(-1)!;
  const hasCommitted = state.final >= leading.termStart || last.config.voters.length === 1;
  if (leading.isWriting || leading.waitingChange !== undefined) return 'changePending';
  if (last.version > state.final || !hasCommitted) return 'changePending';
  const next = applyChange(last.config, change);
  if (next === undefined || !next.voters.includes(state.settings.id)) return 'invalidChange';
  const riser = change.kind === 'setArbitrator' ? last.config.standby : promotedBy(change);
  if (riser !== undefined && !isUpToDate(state, leading, riser)) return 'changePending';
  const mayStrand = change.kind === 'remove' || change.kind === 'setArbitrator';
  if (mayStrand && !canServe(state, leading, next)) return 'noQuorum';
  return undefined;
}

function promotedBy(change: ConfigChange): ReplicaId | undefined {
  return change.kind === 'promote' ? change.id : undefined;
}

/**
 * Whether enough of `config`'s voters follow for it to go on by itself. One that answers is not enough: its log may hold what this
 * master's lacks after a power cut of all, and then its copy is of no use.
 */
function canServe(state: CoreState, leading: MasterState, config: Config): boolean {
  const following = config.voters.filter((id) => {
    const follower = leading.followers.get(id);
    if (follower === undefined) return true;
    return follower.progress === 'stream' && isAnswering(state, follower);
  });
  return following.length >= majority(config.voters.length);
}

function isUpToDate(state: CoreState, leading: MasterState, id: ReplicaId): boolean {
  const follower = leading.followers.get(id);
  if (follower?.progress !== 'stream' || !isAnswering(state, follower)) return false;
  // While writes come in all the time nobody ever has everything: then it is enough to be close behind.
  const isClose = follower.hasCaughtUp && follower.lagTicks <= state.settings.electionTicks;
  return follower.matched >= state.commit || isClose;
}

/** Begins a change, or says why not. */
export function onChange(state: CoreState, leading: MasterState, change: ConfigChange): void {
  const reason = changeRefusal(state, leading, change);
  if (reason !== undefined) {
    state.draft.refused = refusalOf(state, reason);
    return;
  }
  leading.waitingChange = change;
  leading.waitingElapsed = 0;
}

/** Writes the change that waits as soon as it may; promotes a learner that has caught up. */
export function settleChange(state: CoreState, leading: MasterState): void {
  if (leading.isWriting) return;
  promoteLearner(state, leading);
  freeFromSecond(state, leading);
  const change = leading.waitingChange;
  if (change === undefined) return;
  const config = currentConfig(state);
  const next = applyChange(config, change);
  if (next === undefined) {
    leading.waitingChange = undefined;
  } else if (!leavesArbitrator(config, next) || isSoleInSync(state, leading)) {
    leading.waitingChange = undefined;
    writeConfig(state, leading, next);
  }
}

function writeConfig(state: CoreState, leading: MasterState, config: Config): void {
  leading.isWriting = true;
  leading.writingConfig = config;
  (state.draft.write ??= []).push({ kind: 'config', config });
}

/** With two replicas the config follows what this host was told of an arbitrator. */
function followHost(state: CoreState, leading: MasterState): void {
  const { hasArbitrator } = state.settings;
  const config = currentConfig(state);
  if (hasArbitrator === undefined || hasArbitrator === config.arbitrator) return;
  if (holders(config).length === 2)
    begin(state, leading, { kind: 'setArbitrator', isUsed: hasArbitrator });
}

/** Two voters whom no arbitrator helps need each other: the second one becomes the standby. */
function freeFromSecond(state: CoreState, leading: MasterState): void {
  const { voters, arbitrator } = currentConfig(state);
  if (voters.length !== 2 || arbitrator || state.settings.hasArbitrator === true) return;
  const id = voters.find((one) => one !== state.settings.id)!;
  begin(state, leading, { kind: 'demote', id });
}

function promoteLearner(state: CoreState, leading: MasterState): void {
  for (const id of currentConfig(state).learners)
    if (begin(state, leading, { kind: 'promote', id })) return;
}

/** Begins a change that nobody asked for, if it may begin now. */
function begin(state: CoreState, leading: MasterState, change: ConfigChange): boolean {
  if (changeRefusal(state, leading, change) !== undefined) return false;
  leading.waitingChange = change;
  leading.waitingElapsed = 0;
  return true;
}

/**
 * Gives a change up that the arbitrator has not allowed for an election timeout: whoever asked asks again. Begins the
 * change that the host wants.
 */
export function tickChange(state: CoreState, leading: MasterState): void {
  const { electionTicks, id } = state.settings;
  if (leading.waitingChange !== undefined && ++leading.waitingElapsed >= electionTicks)
    leading.waitingChange = undefined;
  if (leading.transferTo !== NOBODY) leading.transferElapsed++;
  // A vote that was given away, or is on its way into the log, does not come back.
  if (!currentConfig(state).voters.includes(id)) leading.transferTo = nearestVoter(state, leading);
  else if (leading.transferElapsed >= electionTicks && leading.writingConfig === undefined)
    leading.transferTo = NOBODY;
  followHost(state, leading);
}

/** To whom a master without a vote hands over: who answers and lacks the least. */
function nearestVoter(state: CoreState, { followers, transferTo }: MasterState): ReplicaId {
  let nearest = followers.get(transferTo);
  for (const id of currentConfig(state).voters) {
    const follower = followers.get(id);
    if (follower === undefined || !isAnswering(state, follower)) continue;
    const isNearer = nearest === undefined || follower.matched > nearest.matched;
    if (isNearer || !isAnswering(state, nearest!)) nearest = follower;
  }
  return nearest?.id ?? transferTo;
}

/** Begins to hand the mastership over: no more proposals, and the other gets what it lacks. */
export function onTransfer(state: CoreState, leading: MasterState, to: ReplicaId): void {
  const follower = leading.followers.get(to);
  const isHolder = holders(currentConfig(state)).includes(to);
  if (follower === undefined || !isHolder || !isAnswering(state, follower)) {
    state.draft.refused = refusalOf(state, 'invalidChange');
    return;
  }
  leading.transferTo = to;
  leading.transferElapsed = 0;
  // A vote that was given away does not come back: the heir first proves that its disk takes entries.
  if (currentConfig(state).standby === to && !leading.isWriting) {
    leading.isWriting = true;
    (state.draft.write ??= []).push({ kind: 'noop' });
  }
}

/** Once the receiver of a handover has everything it gets the vote, if it has none, and is told to campaign. */
export function settleTransfer(state: CoreState, leading: MasterState): void {
  const follower = leading.followers.get(leading.transferTo);
  if (follower === undefined || follower.matched < state.log.lastVersion) return;
  const config = currentConfig(state);
  if (config.standby === follower.id) {
    const isCommitted = state.configs.at(-1)!.version <= state.final;
    const next = applyChange(config, { kind: 'moveVote', id: follower.id });
    if (!leading.isWriting && isCommitted) writeConfig(state, leading, next!);
    return;
  }
  // Once each heartbeat would do; it campaigns in its own time and the term guard ends ours.
  if (leading.transferElapsed % state.settings.heartbeatTicks !== 0) return;
  leading.hasAbdicated = true;
  state.draft.messages.push({ kind: 'timeoutNow', ...envelope(state, follower.id) });
}
