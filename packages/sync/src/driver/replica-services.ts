/** The dependencies and options that a replica's owner provides. */
import type { SendLane } from '../transport/send-queue.ts';
import type { Clock, FileSystem, Logger, Random } from '@tdnode/common';
import type { ReplicaCore } from '../core/core.ts';
import type { Config, CoreOptions, CoreStart, ReplicaId } from '../core/types.ts';
import type { Bandwidth } from '../snapshot/bandwidth.ts';
import type { StateMachine } from './state-machine.ts';

/** The part of the core's API that the driver uses. */
export type Core = Pick<
  ReplicaCore,
  | 'step'
  | 'start'
  | 'idle'
  | 'refusal'
  | 'role'
  | 'term'
  | 'leader'
  | 'commit'
  | 'final'
  | 'synced'
  | 'wanted'
  | 'config'
  | 'configAt'
  | 'needsSnapshot'
  | 'isAlone'
  | 'isReadable'
  | 'leaseTicks'
  | 'hasOutlastedPledges'
  | 'blockingFullFollowers'
  | 'keepLogFrom'
  | 'peers'
>;

/** The dependencies of a `Replica`. */
export interface ReplicaServices {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly machine: StateMachine;
  /**
   * Sends a frame to this vgroup's replica on a dnode, or to the arbitrator (0). `parts` include
   * the log's buffers, so they must be copied or passed to the OS before the call returns. It may
   * drop the frame, and must not call back into the replica.
   */
  readonly send: (dnodeId: number, parts: readonly Uint8Array[], lane: SendLane) => void;
  /**
   * Called when a background sync or a load of `fs.loads` completes; the owner must then schedule
   * `Replica.persist`. If omitted, syncs and reads block the thread.
   */
  readonly onSynced?: () => void;
  /** Limits the total snapshot rate of the replicas that share it. Default: unlimited. */
  readonly bandwidth?: Bandwidth;
  /**
   * Returns the first version that readers outside the group, such as a WAL archive, still need,
   * given the log's size in bytes, or Infinity if they need none. It is called with 0 on opening,
   * to decide whether flushed segments are kept. Omitted if there are no such readers.
   */
  readonly heldFrom?: (logBytes: number) => number;
  /** Creates the core. The simulation uses this to observe it. */
  readonly createCore?: (start: CoreStart, options: CoreOptions) => Core;
}

/** The options of a `Replica`. */
export interface ReplicaOptions extends CoreOptions {
  /** The replica's id. Once there is a state file, the id in it takes precedence. */
  readonly id: ReplicaId;
  readonly vgId: number;
  /** The interval at which `Replica.tick` is called. Pauses are measured against it. */
  readonly tickMs: number;
  /** The replica's folder. It must exist and contain `wal/`. */
  readonly folder: string;
  /** The initial membership, used only if there is no state file. */
  readonly config: Config;
  /**
   * When a record counts as persisted, on the leader and on followers:
   * - `synced`: once it is on disk (walLevel 2 with fsync 0, and the mnode).
   * - `written`: once the OS has it (walLevel 1, or fsync above 0). A process crash loses nothing,
   *   but a simultaneous power failure on `quorum` hosts may.
   */
  readonly durability: 'written' | 'synced';
  /**
   * Whether the owner calls `Replica.requestNotice` for the reads that wait on a follower. If so,
   * a group that syncs every entry defers them; see `CoreOptions.defersNotices`.
   */
  readonly requestsNotices?: boolean;
  /** The size of a WAL segment. Defaults to that of `Log`. */
  readonly segmentBytes?: number;
}
