/**
 * The leader's management of the in-sync set, with two voters and an arbitrator. `registered` is
 * the set that the arbitrator has stored, and `requested` the one that it has been asked to store.
 * A set's `epoch` counts its changes (it is unrelated to the takeover epochs of `epoch.ts`), and
 * its `era` is the version of the config with which this pair of voters began to use the
 * arbitrator.
 *
 * A commit waits for all `required` replicas. Invariant: `required` contains every replica that is
 * in the arbitrator's set, or will be once the pending request arrives. Any replica that the
 * arbitrator would vote for therefore has every committed version. A replica enters `required` in
 * the step that asks the arbitrator to add it, and leaves `required` only after the arbitrator
 * confirms its removal. One request is pending at a time, and is resent with each heartbeat until
 * confirmed.
 */
import { applyChange, arbitratorEra, changesArbitratedVoters, usesArbitrator } from './config.ts';
import { MAX_STALLED_ELECTION_TIMEOUTS, isResponsive } from './commit.ts';
import { wantFinal } from './replicate.ts';
import { currentConfig, envelope, type CoreState, type LeaderState } from './state.ts';
import { ARBITRATOR, type InSyncSet, type ReplicaId } from './types.ts';

/**
 * Records the set that the arbitrator reported in this term, unless a newer one is known. Only this
 * leader can change the set in this term, so the recorded copy does not expire.
 */
export function onInSyncReported(leading: LeaderState, reported: InSyncSet): void {
  leading.arbitratorSilentTicks = 0;
  if (leading.registered !== undefined && reported.epoch < leading.registered.epoch) {
    // This is a late response, or a replaced arbitrator, which votes for nobody without the set.
    leading.requested ??= leading.registered;
    return;
  }
  leading.registered = reported;
  if (leading.requested !== undefined && reported.epoch >= leading.requested.epoch)
    leading.requested = undefined;
}

/**
 * Recomputes `required`, and sends the arbitrator a new in-sync set if the registered one is
 * outdated.
 */
export function reconcileInSync(state: CoreState, leading: LeaderState): void {
  const { voters } = currentConfig(state);
  const { registered } = leading;
  if (!usesArbitrator(currentConfig(state)) || registered === undefined) {
    leading.required = voters;
    leading.requested = undefined;
    return;
  }
  const era = arbitratorEra(state.configs);
  // A set may be registered only once the config that began its era is final. A leader that has
  // just restarted may not know that the config is final, but a registered set of this era proves
  // it.
  const isEraFinal = era <= state.final || registered.era === era;
  if (leading.requested === undefined && isEraFinal) {
    const desired = desiredMembers(state, leading);
    if (registered.era !== era || desired.join() !== registered.members.join()) {
      leading.requested = { members: desired, epoch: registered.epoch + 1, era };
      sendInSyncRequest(state, leading);
    }
  }
  if (registered.era !== era) {
    leading.required = voters;
    return;
  }
  const { requested } = leading;
  leading.required = voters.filter(
    (id) =>
      id === state.settings.id ||
      registered.members.includes(id) ||
      requested?.members.includes(id) === true,
  );
}

/** Sends or resends the pending in-sync request. */
export function sendInSyncRequest(state: CoreState, { requested }: LeaderState): void {
  if (requested === undefined) return;
  state.draft.messages.push({ kind: 'inSync', ...envelope(state, ARBITRATOR), inSync: requested });
}

function desiredMembers(state: CoreState, leading: LeaderState): readonly ReplicaId[] {
  return currentConfig(state).voters.filter(
    (id) => id === state.settings.id || belongsInSync(state, leading, id),
  );
}

/**
 * Whether `id` belongs in the in-sync set. Also requests a log sync if only unsynced entries keep
 * it out.
 */
function belongsInSync(state: CoreState, leading: LeaderState, id: ReplicaId): boolean {
  if (isChangingVoters(state, leading)) return false;
  const follower = leading.followers.get(id);
  if (follower === undefined || !isResponsive(state, follower)) return false;
  const { registered, termStart } = leading;
  const isIn = registered!.era === arbitratorEra(state.configs) && registered!.members.includes(id);
  if (isIn)
    return (
      follower.ticksWithoutProgress < MAX_STALLED_ELECTION_TIMEOUTS * state.settings.electionTicks
    );
  // A follower joins the set only with every committed entry. Those that an earlier leader may have
  // committed all precede this term's first entry.
  if (follower.matched < Math.max(state.commit, termStart)) return false;
  // A member can be elected without this leader, so it must have synced every final entry.
  const needed = Math.max(state.final, termStart);
  if (follower.synced < needed) wantFinal(state, leading, needed);
  return follower.synced >= needed;
}

/**
 * Whether a config change that is accepted or being written alters the voters. The in-sync set must
 * then contain only the leader until the change is in the log.
 */
function isChangingVoters(
  state: CoreState,
  { waitingChange, writingConfig }: LeaderState,
): boolean {
  const config = currentConfig(state);
  const next =
    writingConfig ?? (waitingChange === undefined ? undefined : applyChange(config, waitingChange));
  return next !== undefined && changesArbitratedVoters(config, next);
}

/** Whether the registered set of this era contains only the leader, and no request is pending. */
export function isSoleInSync(state: CoreState, { registered, requested }: LeaderState): boolean {
  return (
    requested === undefined &&
    registered !== undefined &&
    registered.era === arbitratorEra(state.configs) &&
    registered.members.join() === String(state.settings.id)
  );
}
