/**
 * Types of the Raft core: membership, persistent state, the log and options. See
 * docs/internals/protocols/sync.md.
 *
 * A version is a Raft log index. Versions and terms are non-negative integers; version 0 and term 0
 * precede the first entry.
 */

/**
 * Identifies one incarnation of a dnode's replica (see `replicaIdOf` in `common`). At least 1, and
 * opaque to the core.
 */
export type ReplicaId = number;

/** The arbitrator's id in messages and votes. No dnode has this id. */
export const ARBITRATOR: ReplicaId = 0;

/** Stands for no vote or no known leader. */
export const NO_REPLICA: ReplicaId = -1;

/**
 * A replica's role within the core; `master` is the leader. A learner replicates the log but is not
 * a voter; a standby is a permanent learner.
 */
export type CoreRole = 'follower' | 'learner' | 'preCandidate' | 'candidate' | 'master';

/**
 * A replica's role as `show vgroups` prints it: `master` is the leader, `slave` a voter or standby
 * that has caught up, `syncing` any other replica with a leader, and `unsynced` one that knows no
 * leader. `offline` appears only in the view that others have of an unresponsive replica.
 */
export type Role = 'master' | 'slave' | 'syncing' | 'unsynced' | 'offline';

/** A Raft configuration: the members of a vgroup. */
export interface Config {
  /** In ascending order. */
  readonly voters: readonly ReplicaId[];
  /**
   * The second of two replicas without an arbitrator, present only with a sole voter. It replicates
   * the log and counts towards `quorum`, but the voter can continue without it.
   */
  readonly standby?: ReplicaId;
  /** Replicas that are catching up before they become voters or the standby, in ascending order. */
  readonly learners: readonly ReplicaId[];
  /** Whether the arbitrator takes part while there are exactly two voters. */
  readonly arbitrator: boolean;
}

/** A config and the version of its log entry, which is 0 for the vgroup's initial config. */
export interface ConfigAt {
  readonly version: number;
  readonly config: Config;
}

/**
 * A membership change. Callers request `addLearner` and `remove`, and `moveVote` is part of a
 * leadership transfer. The leader starts the other kinds automatically, as soon as they are
 * allowed.
 */
export type ConfigChange =
  | { readonly kind: 'addLearner'; readonly id: ReplicaId }
  /** Makes a caught-up learner a voter, or the standby of a sole voter. */
  | { readonly kind: 'promote'; readonly id: ReplicaId }
  | { readonly kind: 'remove'; readonly id: ReplicaId }
  | { readonly kind: 'setArbitrator'; readonly isUsed: boolean }
  /** Makes one of two voters without an arbitrator the standby of the other. */
  | { readonly kind: 'demote'; readonly id: ReplicaId }
  /** Swaps the standby and the sole voter. */
  | { readonly kind: 'moveVote'; readonly id: ReplicaId };

/** Raft's persistent state besides the log. It is synced before any other action of a step. */
export interface HardState {
  readonly term: number;
  /** The candidate that received this replica's vote in `term`, or NO_REPLICA. */
  readonly votedFor: ReplicaId;
}

/**
 * The core's read-only view of the log, implemented by the driver. By the next step it must reflect
 * every `appended` event, and every append and truncation of earlier outputs.
 */
export interface LogView {
  /** The oldest readable version, or lastVersion + 1 if the log is empty. */
  readonly firstVersion: number;
  /** The latest version, whether or not it is persisted. */
  readonly lastVersion: number;
  /**
   * The term of `version`, which must be in [firstVersion - 1, lastVersion]. Version 0 has term 0.
   */
  termOf(version: number): number;
  /**
   * Returns the last version and size of a run of entries that starts at `from` (≤ lastVersion) and
   * fits in `maxBytes`. The run has at least one entry, however large. Called for every append, so
   * it must be cheap.
   */
  take(from: number, maxBytes: number): { readonly to: number; readonly bytes: number };
  /**
   * Whether the driver can send a run from `take` to a follower without waiting for its disk. If
   * not, it loads the run and then steps `loaded`. If omitted, it always can.
   */
  maySend?(follower: ReplicaId, from: number, to: number): boolean;
}

export const DEFAULT_TICK_MS = 100;

/** Options of one replica's core. Times are in ticks, whose length the driver chooses. */
export interface CoreOptions {
  readonly id: ReplicaId;
  /**
   * The number of replicas, including the leader, that must persist a version before it is
   * acknowledged.
   */
  readonly quorum: number | 'majority';
  /**
   * When the leader applies an entry: once it is persisted locally (data), or once it is committed
   * (metadata).
   */
  readonly applyOn: 'persisted' | 'committed';
  /** The length of a tick, which only pledges need. Default: `DEFAULT_TICK_MS`. */
  readonly tickMs?: number;
  /** The heartbeat interval. Default: 2. */
  readonly heartbeatTicks?: number;
  /**
   * The election timeout, at least 3 × `heartbeatTicks`. A follower campaigns after a random one to
   * two timeouts without a leader, and a leader steps down after one without a majority. Default:
   * 10, or that minimum if it is larger.
   */
  readonly electionTicks?: number;
  /** The payload limit of one append; a larger entry is sent alone. Default: 1 MiB. */
  readonly appendBytesMax?: number;
  /**
   * The limit on payload in flight to one follower, which bounds the leader memory that a slow
   * follower uses. Default: 16 MiB.
   */
  readonly inFlightBytesMax?: number;
  /** The limit on appends in flight to one follower. Default: 256. */
  readonly inFlightMessagesMax?: number;
  /**
   * Proposals are refused above this much uncommitted payload, because it cannot be flushed.
   * Default: 256 MiB.
   */
  readonly uncommittedBytesMax?: number;
  /**
   * Whether this host has an arbitrator configured. A leader of two replicas changes
   * `Config.arbitrator` to match. If omitted, that flag is left unchanged.
   */
  readonly hasArbitrator?: () => boolean;
  /**
   * Whether followers learn of a commit only with the next append or tick, unless one of them asks
   * with `wantFinal`. It suits a group that syncs every entry, where asking causes no further sync.
   * Default: they learn at once.
   */
  readonly defersNotices?: () => boolean;
  /**
   * Whether this replica should be the first leader of a new group. If its term is 0 and its log is
   * empty, it then campaigns after two ticks.
   */
  readonly leadsFirst?: boolean;
}

/** The replicas of a pair that have every committed entry, as stored by the arbitrator. */
export interface InSyncSet {
  readonly members: readonly ReplicaId[];
  /**
   * Incremented by the leader for each change of the set. Unrelated to the takeover epochs of
   * `epoch.ts`.
   */
  readonly epoch: number;
  /**
   * The version of the config with which this pair began to use the arbitrator. It exposes a set
   * that is left over from an earlier pair. See `arbitratorEra`.
   */
  readonly era: number;
}

/** The placeholder for the in-sync set in responses that are not from the arbitrator. */
export const NO_IN_SYNC: InSyncSet = { members: [], epoch: 0, era: 0 };

/** The recovered or initial state from which a core starts. */
export interface CoreStart {
  /** The whole log counts as persisted and synced, so the driver must sync it first. */
  readonly log: LogView;
  /** As last saved; initially term 0 and NO_REPLICA. */
  readonly hardState: HardState;
  /**
   * The config in effect at the start of the log, followed by the log's config entries in order.
   * Never empty.
   */
  readonly configs: readonly ConfigAt[];
  /**
   * A version known to be final: the flushed version. The log contains that version or starts
   * directly after it.
   */
  readonly commit: number;
  /**
   * Whether an operator has ordered a forced takeover, which makes this replica authoritative. See
   * `epoch.ts`.
   */
  readonly takesOver?: boolean;
  /** Whether the log has lost its end, and no output has had `endsCutTail` since. See `cut-tail.ts`. */
  readonly hasCutTail?: boolean;
}

/** Why a proposal, a membership change or a leadership transfer is refused. */
export type RefusalReason =
  /** This replica is not the leader. Retry at `leader`, if it is known. */
  | 'notMaster'
  /**
   * Fewer replicas are responsive than `quorum` requires. Writes are refused until one returns;
   * reads continue. A change is refused for this reason if too few of the resulting voters follow
   * the leader.
   */
  | 'noQuorum'
  /** Too much is uncommitted. Retry shortly. */
  | 'flowControl'
  /** A leadership transfer is in progress. Retry shortly at the new leader. */
  | 'transferring'
  /**
   * The previous change or this term's first entry is not final yet, or the new voter has not
   * caught up.
   */
  | 'changePending'
  /**
   * The change adds an existing member, names an unknown one, or removes the last voter or the
   * leader; or the target of a transfer is not a responsive voter or standby.
   */
  | 'invalidChange';

/** A refusal, with the known leader as a hint. */
export interface Refusal {
  readonly reason: RefusalReason;
  readonly leader: ReplicaId;
}
