/** Sends the leader's appends and heartbeats, within each follower's window. */
import type { TermRun } from '../messages/append.ts';
import { EMPTY_PLEDGE } from '../messages/pledge.ts';
import { usesArbitrator } from './config.ts';
import type { Follower } from './follower.ts';
import { currentConfig, envelope, type CoreState, type LeaderState } from './state.ts';
import { ARBITRATOR } from './types.ts';

/** Calls `sendAppends` for every follower. */
export function sendAll(state: CoreState, leading: LeaderState): void {
  for (const follower of leading.followers.values()) sendAppends(state, leading, follower);
}

/**
 * Sends appends until the follower has everything, its window is full, or the next entries must be
 * loaded first. Requests a snapshot if the log starts too late for it.
 */
export function sendAppends(state: CoreState, leading: LeaderState, follower: Follower): void {
  if (follower.progress === 'files' || follower.isProbeSent) return;
  if (follower.next < state.log.firstVersion) {
    requestSnapshot(state, follower);
    return;
  }
  if (follower.progress === 'probe') {
    sendOne(state, leading, follower);
    return;
  }
  while (follower.next <= sendLimit(state, leading) && follower.mayStream(state.settings))
    if (!sendOne(state, leading, follower)) break;
  const isAwaited = follower.finalSent < state.wanted;
  if (isAwaited || !state.settings.defersNotices()) sendNotice(state, follower);
}

/**
 * Sends new values of `commit` and `final` in a heartbeat, which is then called a notice. Appends
 * carry them too, so there is none while an append is in flight, whose response may change them.
 */
export function sendNotice(state: CoreState, follower: Follower): void {
  if (follower.progress !== 'stream') return;
  const hasNewMarks = follower.commitSent < state.commit || follower.finalSent < state.final;
  if (follower.inFlightCount === 0 && hasNewMarks) sendHeartbeat(state, follower);
}

/**
 * Asks all replicas to sync up to `version` now, so that it becomes final. Heartbeats repeat the
 * request.
 */
export function wantFinal(state: CoreState, leading: LeaderState, version: number): void {
  const wanted = Math.min(version, state.log.lastVersion);
  if (wanted <= state.wanted) return;
  state.wanted = wanted;
  for (const follower of leading.followers.values())
    if (follower.synced < wanted) sendHeartbeat(state, follower);
}

/** Asks the driver to send a snapshot to a follower that cannot catch up from the log. */
function requestSnapshot(state: CoreState, follower: Follower): void {
  follower.becomeSnapshot();
  (state.draft.files ??= []).push(follower.id);
}

/**
 * The last version that may be sent. A config entry is sent only once it is persisted locally,
 * which for configs always includes a sync, so the leader cannot lose a config that others already
 * use.
 */
function sendLimit({ log, persisted }: CoreState, { lastConfigVersion }: LeaderState): number {
  return lastConfigVersion > persisted ? lastConfigVersion - 1 : log.lastVersion;
}

/** Returns false, and sends nothing, if the entries must be loaded first. */
function sendOne(state: CoreState, leading: LeaderState, follower: Follower): boolean {
  const { log, settings, commit, final } = state;
  const from = follower.next;
  const limit = sendLimit(state, leading);
  let to = from - 1;
  let bytes = 0;
  if (from <= limit) {
    const maxBytes = Math.min(settings.appendBytesMax, follower.availableBytes(settings));
    ({ to, bytes } = log.take(from, maxBytes));
    to = Math.min(to, limit);
    if (log.maySend?.(follower.id, from, to) === false) return false;
  }
  state.draft.messages.push({
    kind: 'append',
    from: settings.id,
    to: follower.id,
    term: state.term,
    prevVersion: from - 1,
    prevTerm: log.termOf(from - 1),
    lastVersion: to,
    commit,
    final,
    terms: termRuns(state, from, to),
    configs: state.configs.filter(({ version }) => version >= from && version <= to),
  });
  follower.commitSent = commit;
  follower.finalSent = final;
  follower.recordSent(to, bytes);
  return true;
}

/**
 * Run-length encodes the terms of [from, to]. The usual case of a single term takes two lookups.
 */
function termRuns({ log }: CoreState, from: number, to: number): readonly TermRun[] {
  if (to < from) return [];
  const runs: TermRun[] = [{ version: from, term: log.termOf(from) }];
  if (log.termOf(to) === runs[0]!.term) return runs;
  for (let version = from + 1; version <= to; version++) {
    const term = log.termOf(version);
    if (term !== runs.at(-1)!.term) runs.push({ version, term });
  }
  return runs;
}

/** Sends the heartbeats that renew the lease: to every follower, and to an arbitrator in use. */
export function sendHeartbeats(state: CoreState, leading: LeaderState): void {
  const { elapsedTicks } = leading;
  for (const follower of leading.followers.values())
    sendHeartbeat(state, follower, follower.lease.request(elapsedTicks, state.settings));
  if (!usesArbitrator(currentConfig(state))) return;
  state.draft.messages.push({
    kind: 'heartbeat',
    ...envelope(state, ARBITRATOR),
    commit: state.commit,
    final: state.final,
    wanted: state.wanted,
    sentVersion: 0,
    pledge: leading.arbitratorLease.request(elapsedTicks, state.settings),
  });
}

function sendHeartbeat(state: CoreState, follower: Follower, pledge = EMPTY_PLEDGE): void {
  follower.commitSent = state.commit;
  follower.finalSent = state.final;
  state.draft.messages.push({
    kind: 'heartbeat',
    ...envelope(state, follower.id),
    commit: state.commit,
    final: state.final,
    wanted: state.wanted,
    sentVersion: follower.progress === 'stream' ? follower.next - 1 : follower.matched,
    pledge,
  });
}
