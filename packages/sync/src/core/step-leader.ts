/**
 * The leader's event handlers: proposals, acknowledgements and ticks.
 *
 * A leader never truncates or overwrites its own log (Raft's Leader Append-Only property). After
 * each event, `reconcile` updates the derived state in a fixed order: in-sync set, commit,
 * membership changes, appends. A leadership transfer advances last.
 */
import { assert } from '@tdnode/common';
import type { AppendAck } from '../messages/append-ack.ts';
import type { HeartbeatAck } from '../messages/heartbeat-ack.ts';
import { electorate, usesArbitrator, votersAndStandby } from './config.ts';
import { advanceChange, advanceTransfer, tickChange } from './change.ts';
import { advanceCommit, commitAlone, isResponsive, writeQuorum } from './commit.ts';
import type { Follower } from './follower.ts';
import { sendInSyncRequest, onInSyncReported, reconcileInSync } from './in-sync.ts';
import { majority } from './quorum.ts';
import { sendAll, sendAppends, sendHeartbeats, sendNotice, wantFinal } from './replicate.ts';
import { adoptConfig, becomeLeaderless } from './roles.ts';
import { currentConfig, isAlone, isOnlyVoter, type CoreState, type LeaderState } from './state.ts';
import { ARBITRATOR, NO_REPLICA, type ConfigAt, type ReplicaId } from './types.ts';

/**
 * Called after winning an election. Requests a no-op entry for the new term, whose append also
 * announces the leader; a single-replica group needs none. The first heartbeat is sent at the next
 * tick even if the entry cannot be written.
 */
export function beginLeadership(state: CoreState, leading: LeaderState): void {
  leading.heartbeatElapsed = state.settings.heartbeatTicks;
  if (isAlone(state)) {
    reconcile(state, leading);
  } else {
    leading.isWriting = true;
    state.wanted = leading.termStart; // sync now: flushes and config changes need it final
    (state.draft.write ??= []).push({ kind: 'noop' });
  }
}

/**
 * Updates the in-sync set, the commit index with the versions that follow from it, and any pending
 * membership change, and then sends appends.
 */
export function reconcile(state: CoreState, leading: LeaderState): void {
  reconcileInSync(state, leading);
  advanceCommit(state, leading);
  reconcileInSync(state, leading);
  advanceChange(state, leading);
  sendAll(state, leading);
}

/** Handles entries that the driver has appended to the leader's log. */
export function onAppended(
  state: CoreState,
  leading: LeaderState,
  entry: {
    readonly lastVersion: number;
    readonly bytes: number;
    readonly configs?: readonly ConfigAt[];
  },
): void {
  assert(
    entry.lastVersion === state.log.lastVersion,
    'an appended event must report the last log version',
  );
  const hasConfigs = entry.configs !== undefined && entry.configs.length > 0;
  // Any entry of this term serves the purpose of a pending no-op, so it ends that write. A pending
  // config, which may be waiting for disk space, ends only when a config is appended.
  if (leading.writingConfig === undefined || hasConfigs) {
    leading.isWriting = false;
    leading.writingConfig = undefined;
  }
  leading.uncommitted.push({ version: entry.lastVersion, bytes: entry.bytes });
  leading.uncommittedBytes += entry.bytes;
  if (hasConfigs) {
    state.configs.push(...entry.configs);
    leading.lastConfigVersion = entry.configs.at(-1)!.version;
    adoptConfig(state);
  }
  reconcile(state, leading);
}

/** Called when the leader's own log is persisted or synced further. */
export function onLeaderPersisted(state: CoreState, leading: LeaderState): void {
  if (isAlone(state)) {
    commitAlone(state, leading);
    advanceChange(state, leading);
  } else {
    reconcile(state, leading);
  }
  advanceTransfer(state, leading);
}

/** Handles a follower's acceptance or rejection of an append. */
export function onAppendAck(state: CoreState, leading: LeaderState, message: AppendAck): void {
  const follower = leading.followers.get(message.from);
  if (follower === undefined) return;
  follower.onResponse();
  follower.lease.onUndatedResponse(state.settings);
  if (message.isRefused) onRejection(state, follower, message);
  else
    follower.recordAccepted(
      Math.min(message.version, state.log.lastVersion),
      state.log.firstVersion,
    );
  follower.recordSynced(message.syncedVersion);
  reconcile(state, leading);
  if (leading.transferTo === follower.id) advanceTransfer(state, leading);
}

/** Moves `next` back to where the logs may match, skipping a whole conflicting term at once. */
function onRejection(state: CoreState, follower: Follower, message: AppendAck): void {
  const { log } = state;
  if (follower.progress === 'files') return;
  if (follower.progress === 'stream') {
    // Ignore a stale rejection of a version that the follower has since accepted.
    if (message.version > follower.matched) follower.becomeProbe();
    return;
  }
  if (message.version !== follower.next - 1) return;
  let version = Math.min(message.hintVersion, log.lastVersion, message.version - 1);
  while (version >= log.firstVersion && log.termOf(version) > message.hintTerm) version--;
  follower.becomeProbe(Math.max(1, version + 1));
}

/** Handles a heartbeat response from a follower or the arbitrator. */
export function onHeartbeatAck(
  state: CoreState,
  leading: LeaderState,
  message: HeartbeatAck,
): void {
  if (message.from === ARBITRATOR) {
    leading.arbitratorLease.onHeartbeatAck(message.pledge, leading.elapsedTicks, state.settings);
    onInSyncReported(leading, message.inSync);
    reconcile(state, leading);
    return;
  }
  const { log } = state;
  const follower = leading.followers.get(message.from);
  if (follower === undefined) return;
  follower.onResponse();
  follower.lease.onHeartbeatAck(message.pledge, leading.elapsedTicks, state.settings);
  follower.isFull = message.isFull === true;
  if (follower.progress === 'probe') {
    follower.isProbeSent = false;
  } else if (follower.progress === 'stream') {
    follower.recordAccepted(Math.min(message.persistedVersion, log.lastVersion), log.firstVersion);
    follower.recordSynced(message.syncedVersion);
    // Probe again if the follower has accepted less than was sent before the heartbeat: an append
    // was lost, or the follower restarted and its log has not been matched since.
    if (message.lastVersion < message.sentVersion) follower.becomeProbe();
  }
  wantFinal(state, leading, message.wanted);
  reconcile(state, leading);
  if (leading.transferTo === follower.id) advanceTransfer(state, leading);
}

/**
 * Steps down without a majority, and otherwise sends heartbeats. Silence is measured in elapsed
 * time, not in calls, so a leader that was paused for an election timeout steps down before it does
 * anything else.
 */
export function tickLeader(state: CoreState, leading: LeaderState, elapsedTicks: number): void {
  leading.elapsedTicks += elapsedTicks;
  // A sole voter cannot be replaced while it is paused, so its pause counts as only one tick of its
  // followers' silence.
  const silence = isOnlyVoter(state) ? 1 : elapsedTicks;
  leading.arbitratorSilentTicks += silence;
  for (const follower of leading.followers.values()) {
    follower.silentTicks += silence;
    follower.measureLag(state.log.lastVersion);
  }
  if (!hasActiveMajority(state, leading)) {
    becomeLeaderless(state, state.term);
    return;
  }
  tickChange(state, leading);
  // Count all elapsed ticks, so that a heartbeat is due at once after a pause of the process. Only
  // a new heartbeat can renew the lease.
  leading.heartbeatElapsed += elapsedTicks;
  if (leading.heartbeatElapsed >= state.settings.heartbeatTicks) {
    leading.heartbeatElapsed = 0;
    sendHeartbeats(state, leading);
    sendInSyncRequest(state, leading);
  }
  reconcile(state, leading);
  for (const follower of leading.followers.values()) sendNotice(state, follower);
  if (leading.transferTo !== NO_REPLICA) advanceTransfer(state, leading);
}

/** CheckQuorum: whether a majority of the electorate has responded within the election timeout. */
function hasActiveMajority(state: CoreState, leading: LeaderState): boolean {
  const ids = electorate(currentConfig(state));
  const { electionTicks } = state.settings;
  const active = ids.filter((id) => {
    if (id === state.settings.id) return true;
    if (id === ARBITRATOR) return leading.arbitratorSilentTicks < electionTicks;
    return (leading.followers.get(id)?.silentTicks ?? electionTicks) < electionTicks;
  });
  return active.length >= majority(ids.length);
}

/**
 * Handles a broken connection to a follower. Appends in flight may be lost, so sending pauses until
 * it responds.
 */
export function onFollowerLost(state: CoreState, leading: LeaderState, peer: ReplicaId): void {
  const follower = leading.followers.get(peer);
  if (follower === undefined) return;
  follower.isLost = true;
  if (follower.progress === 'stream') follower.becomeProbe();
  follower.isProbeSent = true;
  reconcile(state, leading);
}

/** Handles the end of a snapshot transfer. `version` is undefined if it failed. */
export function onSnapshotSent(
  state: CoreState,
  leading: LeaderState,
  sent: { readonly to: ReplicaId; readonly version: number | undefined },
): void {
  const follower = leading.followers.get(sent.to);
  if (follower?.progress !== 'files') return;
  const { version } = sent;
  follower.becomeProbe(version === undefined ? follower.matched + 1 : version + 1);
  // After a failure, wait for a response from the follower before retrying.
  follower.isProbeSent = version === undefined;
  if (version !== undefined) sendAppends(state, leading, follower);
}

/** Whether enough replicas, including the leader, are responsive to satisfy `quorum`. */
export function hasQuorum(state: CoreState, leading: LeaderState): boolean {
  const members = votersAndStandby(currentConfig(state));
  const needed = writeQuorum(state);
  let responsive = 1;
  for (const follower of leading.followers.values())
    if (members.includes(follower.id) && isResponsive(state, follower)) responsive++;
  return responsive >= needed;
}

/** The full followers, if the other responsive replicas are too few to acknowledge a write. */
export function blockingFullFollowers(state: CoreState, leading: LeaderState): ReplicaId[] {
  const full: ReplicaId[] = [];
  for (const follower of leading.followers.values())
    if (follower.isFull && isResponsive(state, follower)) full.push(follower.id);
  if (full.length === 0) return full;
  const config = currentConfig(state);
  const writable = votersAndStandby(config).filter((id) => {
    const follower = leading.followers.get(id);
    return follower === undefined || (!follower.isFull && isResponsive(state, follower));
  });
  const neededToCommit = usesArbitrator(config) ? 1 : majority(config.voters.length);
  return writable.length < Math.max(neededToCommit, writeQuorum(state)) ? full : [];
}
