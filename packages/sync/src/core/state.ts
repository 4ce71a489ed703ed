/**
 * The state of one replica's core, and the output of the current step. The other files in this
 * folder operate on it; role transitions are in `roles.ts`.
 *
 * Invariants: final ≤ commit ≤ persisted ≤ log.lastVersion on a voter whose log has ever matched a
 * leader's. `final` and `term` never decrease. `configs` is sorted by version, and its first
 * element is in effect at the start of the log.
 */
import type { Message } from '../messages/message.ts';
import { replicas } from './config.ts';
import type { Follower, Window } from './follower.ts';
import type { LogEnd } from './log-end.ts';
import type { PeerLease } from './peer-lease.ts';
import type { AppendRange, InternalEntry } from './step-types.ts';
import {
  DEFAULT_TICK_MS,
  NO_REPLICA,
  type Config,
  type ConfigAt,
  type ConfigChange,
  type CoreOptions,
  type CoreRole,
  type CoreStart,
  type InSyncSet,
  type LogView,
  type Refusal,
  type RefusalReason,
  type ReplicaId,
} from './types.ts';

/** `CoreOptions` with defaults applied. */
export interface Settings extends Window {
  readonly id: ReplicaId;
  /** Changed by `alter database`. */
  quorum: number | 'majority';
  readonly applyOn: 'persisted' | 'committed';
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  readonly electionTicks: number;
  readonly appendBytesMax: number;
  readonly uncommittedBytesMax: number;
  readonly hasArbitrator: (() => boolean) | undefined;
  readonly defersNotices: () => boolean;
}

/** The `Output` under construction. */
export interface Draft {
  messages: Message[];
  superseded?: string;
  truncateAfter?: number;
  append?: AppendRange;
  write?: InternalEntry[];
  files?: ReplicaId[];
  refused?: Refusal;
  endsCutTail?: true;
}

/** What a replica knows while its log may lack entries that it has acknowledged. See `cut-tail.ts`. */
export interface CutTail {
  /** A log that ends here or later has every committed entry that the cut has removed. */
  formerEnd: LogEnd;
  /**
   * For each replica that has shown it: an upper bound on the end of its log, and `leaderlessTicks`
   * at that time.
   */
  readonly peers: Map<ReplicaId, { readonly end: LogEnd; readonly seenAtTick: number }>;
  /** Ticks since this replica started, or last had a leader. */
  leaderlessTicks: number;
}

/** Raft's volatile leader state, created anew for each term in which the replica leads. */
export interface LeaderState {
  readonly followers: Map<ReplicaId, Follower>;
  /**
   * The version of this term's first entry. Earlier entries are committed only together with it.
   */
  readonly termStart: number;
  /** Ticks since the election: the clock of the lease. */
  elapsedTicks: number;
  heartbeatElapsed: number;
  readonly arbitratorLease: PeerLease;
  /** Ticks since the arbitrator's last response. */
  arbitratorSilentTicks: number;
  acknowledged: number;
  /**
   * Whether an entry requested through `Output.write` has not been appended yet. This may last, as
   * when the disk is full.
   */
  isWriting: boolean;
  /** The config being written, if any. Its preconditions must hold until it is appended. */
  writingConfig: Config | undefined;
  /**
   * The version of the latest config entry that this leader has appended, or 0. That entry must not
   * be sent before it is persisted locally.
   */
  lastConfigVersion: number;
  transferTo: ReplicaId;
  transferElapsed: number;
  /**
   * Whether `timeoutNow` was sent in this term. The target may then be elected at any time, because
   * voters ignore a live leader during a transfer.
   */
  hasSentTimeoutNow: boolean;
  /**
   * Whether this leader was elected by a leadership transfer, in which voters ignore their pledges
   * to the previous leader.
   */
  readonly isByTransfer: boolean;
  /**
   * A change that is accepted but not yet written. It may have to wait until the in-sync set
   * contains only the leader.
   */
  waitingChange: ConfigChange | undefined;
  waitingElapsed: number;
  /**
   * The replicas that must persist a version before it is committed, while the arbitrator is in
   * use.
   */
  required: readonly ReplicaId[];
  /** The in-sync set that the arbitrator last reported in this term. */
  registered: InSyncSet | undefined;
  /** The in-sync set that was sent to the arbitrator and is not confirmed yet. */
  requested: InSyncSet | undefined;
  /** The last version and size of each uncommitted batch. */
  uncommitted: { readonly version: number; readonly bytes: number }[];
  uncommittedBytes: number;
}

export interface CoreState {
  readonly settings: Settings;
  readonly log: LogView;
  role: CoreRole;
  term: number;
  votedFor: ReplicaId;
  savedTerm: number;
  savedVote: ReplicaId;
  leader: ReplicaId;
  configs: ConfigAt[];
  /**
   * Versions up to this one are persisted on a majority, possibly only in page caches, so a power
   * failure on several hosts can still lose them.
   */
  commit: number;
  /**
   * Versions up to this one are synced locally and on a majority, and therefore never truncated.
   */
  final: number;
  persisted: number;
  /** The local log is synced up to this version. */
  synced: number;
  /**
   * Some replica is waiting for this version to become final, so every replica syncs up to it
   * without waiting for its timer.
   */
  wanted: number;
  appliable: number;
  /** On a follower: the log is known to match the current leader's up to this version. */
  matched: number;
  /** On a follower: the highest commit index received from the current leader. */
  knownCommit: number;
  /** On a follower: the highest final version received. */
  knownFinal: number;
  /**
   * On a follower: whether it has reached the leader's commit index at least once since it began to
   * follow that leader.
   */
  isCaughtUp: boolean;
  /** See the input `space`. */
  isFull: boolean;
  /** Ticks since the last message from the leader, or since the campaign began. */
  electionElapsed: number;
  /** On a follower: the ticks until all its pledges have ended; negative after that. */
  pledgedTicks: number;
  /**
   * Ticks spent as pre-candidate since this replica last knew a leader. Limits how long a sole
   * voter waits for its standby.
   */
  preCandidateTicks: number;
  /** The randomized election timeout in ticks, or 0 if the next tick must choose one. */
  electionTimeout: number;
  /** The next timeout is `electionBaseTicks` plus a jitter of up to `electionJitterTicks`. */
  electionBaseTicks: number;
  electionJitterTicks: number;
  votes: Map<ReplicaId, boolean>;
  isTransferCampaign: boolean;
  /**
   * Whether this replica has abandoned a campaign in favour of one with a newer log since it last
   * followed a leader.
   */
  hasDeferred: boolean;
  /** The in-sync set that came with the arbitrator's vote. */
  voteInSync: InSyncSet | undefined;
  cutTail: CutTail | undefined;
  leading: LeaderState | undefined;
  /**
   * Peers that have sent nothing since their connection broke. A new leader does not wait for them.
   */
  readonly lostPeers: Set<ReplicaId>;
  draft: Draft;
}

const MIB = 1024 * 1024;
/**
 * The designated first leader of a new group campaigns after this many ticks, plus one, which
 * leaves time for the other replicas to be created.
 */
const FIRST_LEADER_TICKS = 1;

/** Returns the initial state: a follower or learner without a leader. */
export function createState(start: CoreStart, options: CoreOptions): CoreState {
  const heartbeatTicks = options.heartbeatTicks ?? 2;
  const electionTicks = options.electionTicks ?? Math.max(10, 3 * heartbeatTicks);
  const { term, votedFor } = start.hardState;
  const leadsNow =
    options.leadsFirst === true && term === 0 && start.log.lastVersion < start.log.firstVersion;
  const currentTerm = Math.max(term, start.log.termOf(start.log.lastVersion));
  // The lost entries can have been any number, but none was of a later term than the saved one.
  const formerEnd = { lastTerm: currentTerm, lastVersion: Infinity };
  return {
    settings: {
      id: options.id,
      quorum: options.quorum,
      applyOn: options.applyOn,
      tickMs: options.tickMs ?? DEFAULT_TICK_MS,
      heartbeatTicks,
      electionTicks,
      appendBytesMax: options.appendBytesMax ?? MIB,
      bytesMax: options.inFlightBytesMax ?? 16 * MIB,
      messagesMax: options.inFlightMessagesMax ?? 256,
      uncommittedBytesMax: options.uncommittedBytesMax ?? 256 * MIB,
      hasArbitrator: options.hasArbitrator,
      defersNotices: options.defersNotices ?? (() => false),
    },
    log: start.log,
    role: start.configs.at(-1)!.config.voters.includes(options.id) ? 'follower' : 'learner',
    term: currentTerm,
    votedFor: start.log.termOf(start.log.lastVersion) > term ? NO_REPLICA : votedFor,
    savedTerm: term,
    savedVote: votedFor,
    leader: NO_REPLICA,
    configs: [...start.configs],
    commit: start.commit,
    final: start.commit,
    persisted: start.log.lastVersion,
    synced: start.log.lastVersion,
    wanted: 0,
    appliable: start.commit,
    matched: 0,
    knownCommit: start.commit,
    knownFinal: start.commit,
    isCaughtUp: false,
    isFull: false,
    electionElapsed: 0,
    pledgedTicks: 0,
    preCandidateTicks: 0,
    electionTimeout: 0,
    electionBaseTicks: leadsNow ? FIRST_LEADER_TICKS : electionTicks,
    electionJitterTicks: leadsNow ? 0 : electionTicks,
    votes: new Map(),
    isTransferCampaign: false,
    hasDeferred: false,
    voteInSync: undefined,
    cutTail:
      start.hasCutTail === true ? { formerEnd, peers: new Map(), leaderlessTicks: 0 } : undefined,
    leading: undefined,
    lostPeers: new Set(),
    draft: { messages: [] },
  };
}

/** The config in effect, which is the latest one in the log. */
export function currentConfig(state: CoreState): Config {
  return state.configs.at(-1)!.config;
}

/** Whether this replica is the group's only member, so that it needs no messages or elections. */
export function isAlone(state: CoreState): boolean {
  const { learners, standby } = currentConfig(state);
  return isOnlyVoter(state) && learners.length === 0 && standby === undefined;
}

/** Whether this replica is the sole voter. There may also be learners or a standby. */
export function isOnlyVoter(state: CoreState): boolean {
  const { voters } = currentConfig(state);
  return voters.length === 1 && voters[0] === state.settings.id;
}

/** The other replicas that receive the log. */
export function otherReplicas(state: CoreState): readonly ReplicaId[] {
  return replicas(currentConfig(state)).filter((id) => id !== state.settings.id);
}

/** Builds a refusal that names the known leader. */
export function refusalOf(state: CoreState, reason: RefusalReason): Refusal {
  return { reason, leader: state.leader };
}

/**
 * Builds the envelope of an outgoing message. Appends and their acknowledgements list its fields
 * instead, because V8 builds an object with a spread several times more slowly.
 */
export function envelope(
  state: CoreState,
  to: ReplicaId,
): { readonly from: ReplicaId; readonly to: ReplicaId; readonly term: number } {
  return { from: state.settings.id, to, term: state.term };
}
