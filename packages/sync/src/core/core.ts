import { assert } from '@tdnode/common';
import type { Message } from '../messages/message.ts';
import { EMPTY_PLEDGE } from '../messages/pledge.ts';
import { onChange, onTransfer, advanceTransfer } from './change.ts';
import { isResponsive } from './commit.ts';
import { arbitratorEra, votersAndStandby } from './config.ts';
import { endCutTail, endCutTailIfRestored } from './cut-tail.ts';
import {
  sendVoteAck,
  hasLiveLeader,
  onTimeoutNow,
  onVote,
  onVoteAck,
  preCampaign,
  tickElection,
} from './election.ts';
import { epochOf } from './epoch.ts';
import type { Follower } from './follower.ts';
import { idleCore, type IdleCore } from './idle.ts';
import { onInSyncReported } from './in-sync.ts';
import { expediteElection, leaseTicks } from './lease.ts';
import { wantFinal } from './replicate.ts';
import { becomeLeader, becomeFollower, becomeLeaderless, mayCampaign, takeOver } from './roles.ts';
import {
  createState,
  currentConfig,
  envelope,
  isAlone,
  refusalOf,
  type CoreState,
  type Draft,
} from './state.ts';
import {
  beginLeadership,
  blockingFullFollowers,
  hasQuorum,
  onAppendAck,
  onAppended,
  onSnapshotSent,
  onFollowerLost,
  onHeartbeatAck,
  onLeaderPersisted,
  reconcile,
  tickLeader,
} from './step-leader.ts';
import {
  onAppend,
  onAppendFailed,
  onSnapshotInstalled,
  onHeartbeat,
  onFinalWanted,
  onFollowerPersisted,
} from './step-follower.ts';
import type { Input, Output } from './step-types.ts';
import {
  NO_REPLICA,
  NO_IN_SYNC,
  type ConfigAt,
  type CoreOptions,
  type CoreStart,
  type Refusal,
  type ReplicaId,
  type Role,
} from './types.ts';

/** The leader's view of one follower, for `show vgroups` and tests. */
export interface PeerView {
  readonly id: ReplicaId;
  readonly role: Role;
  /** The match index: the follower has persisted the leader's log up to this version. */
  readonly matched: number;
  /** The replication state (see `Follower`); `files` means that a snapshot is being sent. */
  readonly progress: 'probe' | 'stream' | 'files';
  /** Payload bytes sent and not yet acknowledged. */
  readonly inFlightBytes: number;
}

/**
 * The Raft state machine of one replica, with pre-vote, learners and leadership transfer from
 * Ongaro's thesis. It has no sockets, files, timers or randomness: the driver passes each event to
 * `step` and executes the returned `Output`. Its observable state changes only in `start` and
 * `step`, and through the shortcut that `idle` returns.
 *
 * See docs/internals/protocols/sync.md for the state table and the safety argument.
 */
export class ReplicaCore {
  readonly #state: CoreState;
  readonly #takesOver: boolean;

  constructor(start: CoreStart, options: CoreOptions) {
    assert(start.configs.length > 0, 'a replica must start with a config');
    assert(
      start.commit <= start.log.lastVersion,
      'the flushed version must not exceed the last log version',
    );
    this.#state = createState(start, options);
    this.#takesOver = start.takesOver === true;
  }

  /**
   * Must be called once, before any `step`. Its output is executed like that of `step`. A
   * single-replica group, or a replica that was ordered to take over, becomes leader immediately.
   */
  start(): Output {
    const state = this.#state;
    state.draft = { messages: [] };
    if (this.#takesOver) {
      takeOver(state);
    } else if (isAlone(state)) {
      state.term++;
      state.votedFor = state.settings.id;
      becomeLeader(state);
    } else if (currentConfig(state).voters.length === 1 && mayCampaign(state)) {
      preCampaign(state);
    }
    // No other replica can return what the only member has lost.
    if (isAlone(state)) endCutTail(state);
    return this.#finish(undefined);
  }

  /**
   * Processes one event and returns the resulting actions. In the names of events and actions,
   * `files` means a snapshot. Throws only on a broken invariant, after which the replica must stop.
   */
  step(input: Input): Output {
    const state = this.#state;
    state.draft = { messages: [] };
    const leadingBefore = state.leading;
    if (input.kind === 'message') this.#onMessage(input.message);
    else if (input.kind === 'space') state.isFull = input.isFull;
    else if (leadingBefore === undefined) this.#stepFollowing(input);
    else this.#stepLeading(input);
    return this.#finish(leadingBefore);
  }

  /** After a tick: returns a cheaper substitute for the next steps, if the replica is idle. */
  idle(): IdleCore | undefined {
    return idleCore(this.#state);
  }

  #stepLeading(input: Exclude<Input, { kind: 'message' | 'space' }>): void {
    const state = this.#state;
    const leading = state.leading!;
    switch (input.kind) {
      case 'tick':
        if (!isAlone(state)) tickLeader(state, leading, input.elapsedTicks);
        break;
      case 'appended':
        onAppended(state, leading, input);
        break;
      case 'persisted':
        if (this.#recordPersisted(input)) onLeaderPersisted(state, leading);
        break;
      case 'wantFinal':
        wantFinal(state, leading, input.version);
        break;
      case 'loaded':
        reconcile(state, leading);
        break;
      case 'peerLost':
        onFollowerLost(state, leading, input.peer);
        break;
      case 'filesSent':
        onSnapshotSent(state, leading, input);
        break;
      case 'change':
        onChange(state, leading, input.change);
        reconcile(state, leading);
        break;
      case 'quorum':
        state.settings.quorum = input.quorum;
        reconcile(state, leading);
        break;
      case 'transfer':
        onTransfer(state, leading, input.to);
        advanceTransfer(state, leading);
        break;
      case 'appendFailed':
      case 'filesInstalled':
        // Stale events from before this replica was elected.
        break;
    }
  }

  #stepFollowing(input: Exclude<Input, { kind: 'message' | 'space' }>): void {
    const state = this.#state;
    switch (input.kind) {
      case 'tick':
        tickElection(state, input);
        break;
      case 'appended':
        assert(state.role === 'master', 'only a leader may receive an appended event');
        break;
      case 'persisted':
        if (this.#recordPersisted(input)) onFollowerPersisted(state);
        break;
      case 'wantFinal':
        onFinalWanted(state, input.version);
        break;
      case 'appendFailed':
        onAppendFailed(state);
        break;
      case 'peerLost':
        if (input.peer === state.leader && !state.lostPeers.has(input.peer))
          expediteElection(state);
        state.lostPeers.add(input.peer);
        break;
      case 'filesInstalled':
        onSnapshotInstalled(state, input);
        break;
      case 'quorum':
        state.settings.quorum = input.quorum;
        break;
      case 'filesSent':
      case 'loaded':
        break;
      case 'change':
      case 'transfer':
        state.draft.refused = refusalOf(state, 'notMaster');
    }
  }

  /**
   * Advances `persisted` and `synced` from a `persisted` event. Returns false, and changes nothing,
   * if the event reports no progress or its entry has since been truncated.
   */
  #recordPersisted(input: Extract<Input, { kind: 'persisted' }>): boolean {
    const state = this.#state;
    const { log } = state;
    const { version, term } = input;
    const synced = Math.min(input.synced ?? version, version);
    if (version <= state.persisted && synced <= state.synced) return false;
    if (version > log.lastVersion || log.termOf(version) !== term) return false;
    state.persisted = Math.max(state.persisted, version);
    state.synced = Math.max(state.synced, synced);
    return true;
  }

  /**
   * Applies Raft's term rules to every message before dispatching it. If the message's term shows a
   * forced takeover that this replica missed (see `epoch.ts`), this replica's data is obsolete,
   * unless its log is empty.
   */
  #onMessage(message: Message): void {
    const state = this.#state;
    assert(message.to === state.settings.id, 'the message must be addressed to this replica');
    state.lostPeers.delete(message.from);
    if (epochOf(message.term) > epochOf(state.term) && state.log.lastVersion > 0) {
      state.draft.superseded = `replica ${message.from} took over the vgroup while this replica was offline`;
      return;
    }
    if (message.kind === 'vote') {
      // A replica with a live leader neither adopts the term nor votes, so that a rejoining replica
      // cannot disrupt the group.
      const isDisruptive = hasLiveLeader(state) && !message.isTransfer;
      if (message.term > state.term && isDisruptive) {
        sendVoteAck(state, message, false);
        return;
      }
      if (message.term > state.term && !message.isPreVote) becomeLeaderless(state, message.term);
      onVote(state, message);
      return;
    }
    const isPreVoteGrant = message.kind === 'voteAck' && message.isPreVote && message.isGranted;
    if (isPreVoteGrant) {
      if (message.term === state.term + 1) onVoteAck(state, message);
    } else if (message.term < state.term) {
      this.#onStaleTerm(message);
    } else {
      if (message.term > state.term) this.#onHigherTerm(message);
      this.#onCurrentTerm(message);
    }
  }

  #onHigherTerm(message: Message): void {
    const isFromLeader =
      message.kind === 'append' || message.kind === 'heartbeat' || message.kind === 'timeoutNow';
    if (isFromLeader) becomeFollower(this.#state, message.term, message.from);
    else becomeLeaderless(this.#state, message.term);
  }

  /** Responds to a leader of an older term with the current term, so that it steps down. */
  #onStaleTerm(message: Message): void {
    if (message.kind !== 'append' && message.kind !== 'heartbeat') return;
    const state = this.#state;
    state.draft.messages.push({
      kind: 'heartbeatAck',
      ...envelope(state, message.from),
      lastVersion: 0,
      persistedVersion: 0,
      syncedVersion: 0,
      sentVersion: 0,
      wanted: 0,
      inSync: NO_IN_SYNC,
      pledge: EMPTY_PLEDGE,
    });
  }

  #onCurrentTerm(message: Message): void {
    const state = this.#state;
    const { leading } = state;
    switch (message.kind) {
      case 'append':
        onAppend(state, message);
        break;
      case 'heartbeat':
        onHeartbeat(state, message);
        break;
      case 'timeoutNow':
        onTimeoutNow(state, message.from);
        break;
      case 'appendAck':
        if (leading !== undefined) onAppendAck(state, leading, message);
        break;
      case 'heartbeatAck':
        if (leading !== undefined) onHeartbeatAck(state, leading, message);
        break;
      case 'voteAck':
        if (state.role === 'candidate' || state.role === 'preCandidate') onVoteAck(state, message);
        break;
      case 'inSyncAck':
        if (leading === undefined) break;
        onInSyncReported(leading, message.inSync);
        reconcile(state, leading);
        break;
      case 'vote':
      case 'inSync':
        break;
    }
  }

  #finish(leadingBefore: CoreState['leading']): Output {
    const state = this.#state;
    const { leading } = state;
    if (leading !== undefined && leading !== leadingBefore) beginLeadership(state, leading);
    endCutTailIfRestored(state);
    const { draft, savedTerm, savedVote, term, votedFor } = state;
    const output: Output = {
      messages: draft.messages,
      role: this.role,
      term,
      acknowledged: leading?.acknowledged ?? 0,
      appliable: state.appliable,
      commit: state.commit,
    };
    // Skip the copy on the hot path: most steps produce only messages.
    if (hasActions(draft)) Object.assign(output, draft);
    const isSaved = term === savedTerm && votedFor === savedVote;
    // A single-replica group skips saving the hard state: it can recover its term from the log, and
    // no peer relies on its vote.
    if (isSaved || (isAlone(state) && output.messages.length === 0)) return output;
    state.savedTerm = term;
    state.savedVote = votedFor;
    return { hardState: { term, votedFor }, ...output };
  }

  /**
   * Returns why a proposal would be refused now. If it returns undefined, the driver appends the
   * proposal with the current term and passes an `appended` event to `step`.
   */
  refusal(): Refusal | undefined {
    const state = this.#state;
    const { leading } = state;
    if (leading === undefined) return refusalOf(state, 'notMaster');
    if (leading.transferTo !== NO_REPLICA) return refusalOf(state, 'transferring');
    if (!hasQuorum(state, leading)) return refusalOf(state, 'noQuorum');
    if (leading.uncommittedBytes > state.settings.uncommittedBytesMax)
      return refusalOf(state, 'flowControl');
    return undefined;
  }

  /**
   * The role that is reported to users. `unsynced` means that no leader is known and `syncing` that
   * the replica is a learner, full or catching up; neither refers to syncing the disk.
   */
  get role(): Role {
    const { role, leader, isCaughtUp, isFull, settings } = this.#state;
    if (role === 'master') return 'master';
    if (leader === NO_REPLICA) return 'unsynced';
    const isVoterOrStandby = votersAndStandby(currentConfig(this.#state)).includes(settings.id);
    return isVoterOrStandby && isCaughtUp && !isFull ? 'slave' : 'syncing';
  }

  get term(): number {
    return this.#state.term;
  }

  /** The known leader, or NO_REPLICA. */
  get leader(): ReplicaId {
    return this.#state.leader;
  }

  get commit(): number {
    return this.#state.commit;
  }

  /**
   * Versions up to this one are synced locally and on a majority. They are never truncated and may
   * be flushed.
   */
  get final(): number {
    return this.#state.final;
  }

  /** The highest version that the driver has reported as synced. */
  get synced(): number {
    return this.#state.synced;
  }

  /**
   * The sync target: the highest version that a replica is waiting to become final. The driver must
   * sync the log up to this version as soon as the log has it.
   */
  get wanted(): number {
    return this.#state.wanted;
  }

  /** The latest config in the log. It is in effect whether or not it is committed. */
  get config(): ConfigAt {
    return this.#state.configs.at(-1)!;
  }

  /**
   * Returns the config in effect at `version`, for snapshot metadata. If that config uses the
   * arbitrator, the returned `version` is its era (the version at which its pair of voters began to
   * use the arbitrator; see `arbitratorEra`), so that the era survives log compaction.
   */
  configAt(version: number): ConfigAt {
    const { configs } = this.#state;
    const known = configs.filter((config) => config.version <= version);
    const last = known.at(-1) ?? configs[0]!;
    const era = arbitratorEra(known.length > 0 ? known : [last]);
    return era < 0 ? last : { version: era, config: last.config };
  }

  /**
   * Whether a snapshot that ends at `version` and `term` may replace the log. False in three cases:
   * this replica is the leader; `version` is already final here; or the log contains that entry
   * (discarding the log could then lose later, acknowledged entries). Call this immediately before
   * discarding the log.
   */
  needsSnapshot(version: number, term: number): boolean {
    const { final, log, leading } = this.#state;
    if (leading !== undefined || version <= final) return false;
    return version > log.lastVersion || log.termOf(version) !== term;
  }

  /** Whether this replica is the group's only member. */
  get isAlone(): boolean {
    return isAlone(this.#state);
  }

  /**
   * Whether reads up to `Output.appliable` may be served: on a leader with a lease, or on a
   * caught-up voter or standby with a live leader.
   */
  get isReadable(): boolean {
    const state = this.#state;
    if (state.leading !== undefined) return this.leaseTicks > 0;
    return this.role === 'slave' && hasLiveLeader(state);
  }

  /** The ticks from the last one to the end of this replica's lease; negative if it has none. */
  get leaseTicks(): number {
    const { leading } = this.#state;
    return leading === undefined ? -Infinity : leaseTicks(this.#state, leading);
  }

  /**
   * Whether this replica leads, and was elected only after its voters' pledges to the previous
   * leader had ended. That is not so after a leadership transfer.
   */
  get hasOutlastedPledges(): boolean {
    return this.#state.leading?.isByTransfer === false;
  }

  /** On the leader, the followers whose full disks keep writes from being acknowledged. */
  get blockingFullFollowers(): readonly ReplicaId[] {
    const { leading } = this.#state;
    return leading === undefined ? [] : blockingFullFollowers(this.#state, leading);
  }

  /**
   * The first version that a responsive follower still needs from the log, or lastVersion + 1.
   * Followers that are receiving a snapshot do not count.
   */
  get keepLogFrom(): number {
    const { leading, log } = this.#state;
    let from = log.lastVersion + 1;
    for (const follower of leading?.followers.values() ?? []) {
      if (isResponsive(this.#state, follower) && follower.progress !== 'files')
        from = Math.min(from, follower.matched + 1);
    }
    return from;
  }

  /** The leader's view of its followers. Empty on other replicas. */
  get peers(): readonly PeerView[] {
    const { leading } = this.#state;
    return [...(leading?.followers.values() ?? [])].map((follower) => ({
      id: follower.id,
      role: this.#peerRole(follower),
      matched: follower.matched,
      progress: follower.progress,
      inFlightBytes: follower.inFlightBytes,
    }));
  }

  #peerRole(follower: Follower): Role {
    if (!isResponsive(this.#state, follower)) return 'offline';
    const isVoterOrStandby = votersAndStandby(currentConfig(this.#state)).includes(follower.id);
    const isKeepingUp = follower.progress === 'stream' && !follower.isFull;
    return isVoterOrStandby && isKeepingUp ? 'slave' : 'syncing';
  }
}

function hasActions(draft: Draft): boolean {
  const { truncateAfter, append, write, files, refused, superseded, endsCutTail } = draft;
  const action = truncateAfter ?? append ?? write ?? files ?? refused ?? superseded ?? endsCutTail;
  return action !== undefined;
}
