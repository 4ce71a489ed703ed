/**
 * Computes the leader's marks, which are positions in its log: `commit`, `final`, `acknowledged`
 * and `appliable`, the highest version that the state machine may apply.
 *
 * `commit` is the highest version persisted on a majority of the voters or, while the arbitrator is
 * in use, on every replica that the arbitrator has in its in-sync set or has been asked to add
 * (`required`). It advances only to an entry of the current term, because older entries are safe
 * only once such an entry is committed (figure 8 of the Raft paper). A sole voter needs no such
 * entry, since no other replica can have been elected without its vote.
 *
 * `final` applies the same rule to synced entries. A power failure loses entries that were written
 * but not synced, so Raft's safety proof holds for `final` alone, and only final entries may be
 * flushed. If every write is synced, `final` equals `commit`.
 *
 * `acknowledged` is the highest version whose clients get a response. It depends on the `quorum`
 * setting:
 * - With quorum 1, local persistence suffices while all voters respond and are streaming (their
 *   logs are known to match) or, with an arbitrator, while all required replicas respond. Otherwise
 *   the entry must be committed, so that the next stop or crash cannot leave an acknowledged write
 *   on one replica only. It must also be committed once `timeoutNow` was sent, because the target
 *   of that leadership transfer may still be elected without the entry.
 * - With quorum ≥ 2, the entry must be persisted on `quorum` replicas and also committed, so that
 *   every later leader has it.
 * - With `majority` (metadata, and synced databases with fewer than three replicas), the entry must
 *   be committed. A sole voter commits alone, but its response still waits for a standby that keeps
 *   up.
 */
import { votersAndStandby, usesArbitrator } from './config.ts';
import type { Follower } from './follower.ts';
import { effectiveQuorum, majority, quorumVersion } from './quorum.ts';
import { currentConfig, type CoreState, type LeaderState } from './state.ts';
import type { ReplicaId } from './types.ts';

/**
 * The leader stops waiting for a responsive follower after this many election timeouts: for a
 * member of the in-sync set that makes no progress, as when its disk hangs, or for a standby that
 * lags this far behind.
 */
export const MAX_STALLED_ELECTION_TIMEOUTS = 4;

/** Advances `commit`, `final`, `acknowledged` and `appliable` as far as the rules allow. */
export function advanceCommit(state: CoreState, leading: LeaderState): void {
  const commit = quorumMark(state, leading, persistedOn);
  if (commit > state.commit) {
    state.commit = commit;
    forgetCommitted(leading, commit);
  }
  state.final = Math.max(state.final, quorumMark(state, leading, syncedOn));
  const acknowledged = acknowledgeable(state, leading);
  leading.acknowledged = Math.max(leading.acknowledged, acknowledged);
  const own = state.settings.applyOn === 'persisted' ? state.persisted : 0;
  state.appliable = Math.max(state.appliable, state.commit, own);
}

/**
 * The highest version that the leader and a majority of the voters (with the arbitrator, all
 * `required` replicas) have according to `versionOn`. Returns 0 if that version precedes the
 * leader's term and there are several voters.
 */
function quorumMark(state: CoreState, leading: LeaderState, versionOn: typeof persistedOn): number {
  const config = currentConfig(state);
  const { voters } = config;
  const hasUpTo = (id: ReplicaId): number => versionOn(state, leading, id);
  const replicated = usesArbitrator(config)
    ? Math.min(...leading.required.map(hasUpTo))
    : quorumVersion(voters.map(hasUpTo), majority(voters.length));
  // The quorum always includes the leader, so it never flushes an entry that its own log could
  // lose.
  const agreed = Math.min(replicated, hasUpTo(state.settings.id));
  return agreed >= leading.termStart || voters.length === 1 ? agreed : 0;
}

/** The fast path of `advanceCommit` for a single-replica group, where persisted means committed. */
export function commitAlone(state: CoreState, leading: LeaderState): void {
  const { persisted } = state;
  state.commit = persisted;
  state.final = state.synced;
  leading.acknowledged = persisted;
  state.appliable = persisted;
  forgetCommitted(leading, persisted);
}

function persistedOn(state: CoreState, leading: LeaderState, id: ReplicaId): number {
  if (id === state.settings.id) return state.persisted;
  return leading.followers.get(id)?.matched ?? 0;
}

function syncedOn(state: CoreState, leading: LeaderState, id: ReplicaId): number {
  if (id === state.settings.id) return state.synced;
  return leading.followers.get(id)?.synced ?? 0;
}

/**
 * The number of responsive replicas, including the leader, that a write needs. For `majority` with
 * an arbitrator this is 1: if the other replica is unresponsive, the write is accepted, and commits
 * once that replica is removed from the in-sync set.
 */
export function writeQuorum(state: CoreState): number {
  const config = currentConfig(state);
  const { quorum } = state.settings;
  if (quorum !== 'majority') return effectiveQuorum(quorum, votersAndStandby(config).length);
  return usesArbitrator(config) ? 1 : majority(config.voters.length);
}

function acknowledgeable(state: CoreState, leading: LeaderState): number {
  const config = currentConfig(state);
  if (state.settings.quorum === 'majority')
    return Math.min(state.commit, standbyLimit(state, leading));
  const quorum = writeQuorum(state);
  if (quorum > 1) {
    const replicated = votersAndStandby(config).map((id) => persistedOn(state, leading, id));
    return Math.min(quorumVersion(replicated, quorum), state.commit);
  }
  if (leading.hasSentTimeoutNow) return state.commit;
  // Before acknowledging alone, wait until the arbitrator has removed the unresponsive replica from
  // the in-sync set.
  if (usesArbitrator(config))
    return hasSilentRequired(state, leading) ? state.commit : state.persisted;
  return isFollowedByAll(state, leading, config.voters) ? state.persisted : state.commit;
}

/** Whether every other voter is responsive and streaming. */
function isFollowedByAll(
  state: CoreState,
  leading: LeaderState,
  voters: readonly ReplicaId[],
): boolean {
  for (const id of voters) {
    if (id === state.settings.id) continue;
    const follower = leading.followers.get(id);
    if (follower?.progress !== 'stream' || !isResponsive(state, follower)) return false;
  }
  return true;
}

/**
 * The standby's match index, which limits acknowledgements with `majority`. Infinity if there is no
 * standby, or it is unresponsive, stuck or far behind.
 */
function standbyLimit(state: CoreState, { followers }: LeaderState): number {
  const { standby } = currentConfig(state);
  const follower = standby === undefined ? undefined : followers.get(standby);
  if (follower === undefined || !isResponsive(state, follower)) return Infinity;
  const isKeepingUp =
    follower.lagTicks < MAX_STALLED_ELECTION_TIMEOUTS * state.settings.electionTicks;
  return isKeepingUp ? follower.matched : Infinity;
}

function hasSilentRequired(state: CoreState, leading: LeaderState): boolean {
  for (const follower of leading.followers.values()) {
    const isSilent = !follower.hasResponded || !isResponsive(state, follower);
    if (isSilent && leading.required.includes(follower.id)) return true;
  }
  return false;
}

/**
 * Whether a follower has responded within the election timeout and its connection is not known to
 * be broken.
 */
export function isResponsive(state: CoreState, follower: Follower): boolean {
  return !follower.isLost && follower.silentTicks < state.settings.electionTicks;
}

function forgetCommitted(leading: LeaderState, commit: number): void {
  const { uncommitted } = leading;
  let count = 0;
  while (count < uncommitted.length && uncommitted[count]!.version <= commit)
    leading.uncommittedBytes -= uncommitted[count++]!.bytes;
  if (count > 0) uncommitted.splice(0, count);
}
