import type { Random } from '@tdnode/common';
import type { Bandwidth, ReplicaServices, SendLane } from '@tdnode/sync';

/** The id of the vgroup that replicates the metadata. */
export const MNODE_VGID = 1;

/** The interval at which `Mnode.tickReplica` must be called on a replicated mnode. */
export const MNODE_TICK_MS = 50;

/** Ticks between the leader's heartbeats. */
export const HEARTBEAT_TICKS = 2;

/** How an mnode joins an existing group. It has no vote until it is promoted. */
export interface JoinMnodes {
  /** The id that the mnode leader assigned to it. */
  readonly replicaId: number;
  /** Dnodes that have an mnode. */
  readonly dnodeIds: readonly number[];
}

/** The transport and settings for replicating the mnode. */
export interface MnodeReplication {
  readonly random: Random;
  /**
   * Sends one frame, made of `parts`, to another dnode's mnode, which gets it through
   * `receiveFrame`. The parts are copied or transferred before it returns. It may drop the frame,
   * and must not call back.
   */
  readonly send: (dnodeId: number, parts: readonly Uint8Array[], lane: SendLane) => void;
  /** Used only if the folder has no mnode yet. If omitted, this dnode creates the cluster. */
  readonly join?: JoinMnodes;
  /** Whether the cluster has an arbitrator, which votes while there are two mnodes. */
  readonly hasArbitrator?: () => boolean;
  /** taos.cfg `electionTimeout`; its default if omitted. */
  readonly electionTimeoutMs?: number | undefined;
  /** The shared rate limit for outgoing checkpoints. */
  readonly bandwidth?: Bandwidth;
  /**
   * Called when this mnode gains or loses leadership, but not for the initial value of
   * `Mnode.isLeader`.
   */
  readonly onLeader?: (isLeader: boolean) => void;
  /** Called when the replica's role changes, and with it the result of `Mnode.report`. */
  readonly onRole?: () => void;
  /** Size of a WAL segment; the WAL's default if omitted. */
  readonly segmentBytes?: number;
  /** WAL bytes since the last checkpoint that trigger a new one. Defaults to 4 MiB. */
  readonly checkpointAfterWalBytes?: number;
  /** Changed pages of fewer bytes than this stay in the checkpoint's own file. */
  readonly inlinePageBytes?: number;
  /**
   * Schedules the end of the current batch; all writes until then share one fsync. Defaults to
   * `setImmediate`.
   */
  readonly soon?: (task: () => void) => void;
  /** Length of a tick. Simulations use shorter ones. */
  readonly tickMs?: number;
  /** Creates the replica's Raft core, so that simulations can observe it. */
  readonly createCore?: NonNullable<ReplicaServices['createCore']>;
}
