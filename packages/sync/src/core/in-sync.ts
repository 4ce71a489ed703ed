/**
 * The leader's management of the in-sync set, with two voters and an arbitrator.
 *
 * A commit waits for all `required` replicas. Invariant: `required` contains every replica that is
 * in the arbitrator's set, or will be once the pending request arrives. Any replica that the
 * arbitrator would vote for therefore has every committed version. To add a replica, the leader
 * first requires it and then updates the arbitrator; to remove one, it does the reverse. One
 * request is pending at a time, and is resent with each heartbeat until confirmed.
 */
import { applyChange, arbitratorEra, leavesArbitrator, usesArbitrator } from './config.ts';
import { STUCK_TIMEOUTS, isAnswering } from './commit.ts';
import { wantFinal } from './replicate.ts';
import { currentConfig, envelope, type CoreState, type MasterState } from './state.ts';
import { ARBITRATOR, type InSyncSet, type ReplicaId } from './types.ts';

/**
 * Records the set that the arbitrator reported in this term. It stays valid until this leader
 * changes it.
 */
export function onArbitratorSays(leading: MasterState, said: InSyncSet): void {
  leading.arbitratorSilentTicks = 0;
  if (leading.registered !== undefined && said.epoch < leading.registered.epoch) return;
  leading.registered = said;
  if (leading.asked !== undefined && said.epoch >= leading.asked.epoch) leading.asked = undefined;
}

/**
 * Recomputes `required`, and sends the arbitrator a new in-sync set if the registered one is
 * outdated.
 */
export function settleInSync(state: CoreState, leading: MasterState): void {
  const { voters } = currentConfig(state);
  const { registered } = leading;
  if (!usesArbitrator(currentConfig(state)) || registered === undefined) {
    leading.required = voters;
    leading.asked = undefined;
    return;
  }
  const era = arbitratorEra(state.configs);
  // A set is registered only after its era's config is final, so a matching era proves that even to
  // a leader that has just restarted.
  const isAgreed = era <= state.final || registered.era === era;
  if (leading.asked === undefined && isAgreed) {
    const wanted = wantedMembers(state, leading);
    if (registered.era !== era || wanted.join() !== registered.members.join()) {
      leading.asked = { members: wanted, epoch: registered.epoch + 1, era };
      askArbitrator(state, leading);
    }
  }
  if (registered.era !== era) {
    leading.required = voters;
    return;
  }
  const { asked } = leading;
  leading.required = voters.filter(
    (id) =>
      id === state.settings.id ||
      registered.members.includes(id) ||
      asked?.members.includes(id) === true,
  );
}

/** Sends or resends the pending in-sync request. */
export function askArbitrator(state: CoreState, { asked }: MasterState): void {
  if (asked === undefined) return;
  state.draft.messages.push({ kind: 'inSync', ...envelope(state, ARBITRATOR), inSync: asked });
}

function wantedMembers(state: CoreState, leading: MasterState): readonly ReplicaId[] {
  return currentConfig(state).voters.filter(
    (id) => id === state.settings.id || isWanted(state, leading, id),
  );
}

function isWanted(state: CoreState, leading: MasterState, id: ReplicaId): boolean {
  if (isLeaving(state, leading)) return false;
  const follower = leading.followers.get(id);
  if (follower === undefined || !isAnswering(state, follower)) return false;
  const { registered, termStart } = leading;
  const isIn = registered!.era === arbitratorEra(state.configs) && registered!.members.includes(id);
  if (isIn) return follower.stuckTicks < STUCK_TIMEOUTS * state.settings.electionTicks;
  // Everything that an earlier leader may have committed precedes this term's first entry.
  if (follower.matched < Math.max(state.commit, termStart)) return false;
  // A member can be elected without this leader, so it must have synced every final entry.
  const needed = Math.max(state.final, termStart);
  if (follower.synced < needed) wantFinal(state, leading, needed);
  return follower.synced >= needed;
}

/**
 * Whether a pending or half-written config change ends the era. The in-sync set must then contain
 * only the leader until the change is in the log.
 */
function isLeaving(state: CoreState, { waitingChange, writingConfig }: MasterState): boolean {
  const config = currentConfig(state);
  const next =
    writingConfig ?? (waitingChange === undefined ? undefined : applyChange(config, waitingChange));
  return next !== undefined && leavesArbitrator(config, next);
}

/** Whether the registered set of this era contains only the leader, and no request is pending. */
export function isSoleInSync(state: CoreState, { registered, asked }: MasterState): boolean {
  return (
    asked === undefined &&
    registered !== undefined &&
    registered.era === arbitratorEra(state.configs) &&
    registered.members.join() === String(state.settings.id)
  );
}
