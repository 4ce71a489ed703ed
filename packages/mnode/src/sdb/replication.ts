/** What an mnode needs in order to be one of several. */
import type { Random } from '@tdnode/common';
import type { Bandwidth, ReplicaServices, SendLane } from '@tdnode/sync';

/** The metadata's own vgroup. */
export const MNODE_VGID = 1;

/** How often an mnode that is one of several has to be told that time passes: `Mnode.tickReplica`. */
export const MNODE_TICK_MS = 50;

/** A master's heartbeat goes out every so many ticks. */
export const HEARTBEAT_TICKS = 2;

/** An mnode joins others, and has no vote before they say so. */
export interface JoinMnodes {
  /** Who it is: the id that the master of the metadata gave it. */
  readonly replicaId: number;
  /** Dnodes that have an mnode. */
  readonly dnodeIds: readonly number[];
}

/** See the head of this file. */
export interface MnodeReplication {
  readonly random: Random;
  /**
   * Sends one frame, made of `parts`, to the mnode of another dnode, which takes it with `receiveFrame`. The parts
   * are copied or handed over before it returns; it may lose them, and must not call back.
   */
  readonly send: (dnodeId: number, parts: readonly Uint8Array[], lane: SendLane) => void;
  /** Counts only where the folder holds no mnode yet. Left out: this dnode founds the cluster. */
  readonly join?: JoinMnodes;
  /** Whether taos.cfg names an arbitrator, which votes while there are two mnodes. */
  readonly hasArbitrator?: boolean;
  /** `electionTimeout` of taos.cfg; left out: its default. */
  readonly electionTimeoutMs?: number | undefined;
  /** Bounds checkpoints that go out, together with whatever else shares it. */
  readonly bandwidth?: Bandwidth;
  /** This mnode became master or ceased to be; not called for what `Mnode.isMaster` says when it is opened. */
  readonly onMaster?: (isMaster: boolean) => void;
  /** The replica here plays another role now; what `Mnode.report` says has changed. */
  readonly onRole?: () => void;
  /** Bytes of a log segment; left out: the log's own default. */
  readonly segmentBytes?: number;
  /** Bytes logged since the last checkpoint from which a new one is made; left out: 4 MiB. */
  readonly checkpointBytes?: number;
  /** Has the end of a turn come soon: what comes until then shares its fsync. Left out: setImmediate. */
  readonly soon?: (endTurn: () => void) => void;
  /** Length of a tick, ms; for simulations, whose ticks are shorter. */
  readonly tickMs?: number;
  /** Makes the replica's core; for simulations, which listen to it. */
  readonly createCore?: NonNullable<ReplicaServices['createCore']>;
}
