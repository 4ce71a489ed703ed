import {
  acknowledgesUncommitted,
  electionTicksOf,
  syncsEachWrite,
  systemRandom,
  type Clock,
  type DbOptions,
  type FileSystem,
  type Logger,
  type Random,
} from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import {
  Replica,
  type ReplicaOptions,
  type ReplicaServices,
  type Role,
  type SendLane,
} from '@tdnode/sync';
import { VnodeMachine, type MachineHost } from './vnode-machine.ts';

/** Interval between the ticks of a replica. */
export const REPLICA_TICK_MS = 100;
/** Ticks between a leader's heartbeats. */
const HEARTBEAT_TICKS = 2;

/** Connects a vnode to the other replicas of its vgroup. */
export interface ReplicationServices {
  /** This dnode. */
  readonly dnodeId: number;
  readonly random: Random;
  /** Whether the cluster has an arbitrator. */
  readonly hasArbitrator: () => boolean;
  /** `electionTimeout` of taos.cfg, if it is set. */
  readonly electionTimeoutMs?: number | undefined;
  /** Sends a frame, which may be lost. `parts` are copied before it returns. */
  readonly send: (
    vgId: number,
    dnodeId: number,
    parts: readonly Uint8Array[],
    lane: SendLane,
  ) => void;
  readonly onRole: (vgId: number, role: Role, term: number) => void;
  /** Called before the in-memory state is rebuilt. All reads of it must stop. */
  readonly onRebuilt: (vgId: number) => void;
  /**
   * Called when a background WAL sync or a load has completed that the replica waits for; the caller
   * of `openReplica` must then call `Replica.persist`. If omitted, syncs and reads block the thread.
   */
  readonly onSynced?: (vgId: number) => void;
  /** Overrides `REPLICA_TICK_MS`, for simulations. */
  readonly tickMs?: number;
  /** Creates the replica's Raft state machine, so that simulations can observe it. */
  readonly createCore?: NonNullable<ReplicaServices['createCore']>;
}

/** Returns services without a transport, for a vnode outside an engine in tools and tests. */
export function replicationWithoutTransport(dnodeId: number): ReplicationServices {
  return {
    dnodeId,
    random: systemRandom,
    hasArbitrator: () => false,
    send: () => {},
    onRole: () => {},
    onRebuilt: () => {},
  };
}

/** What a write of a database waits for before it is acknowledged. */
export function guaranteesOf(options: DbOptions): Pick<ReplicaOptions, 'quorum' | 'durability'> {
  // `majority` waits for the commit, and unlike `quorum 2` lets one of two replicas go on alone.
  const needsMajority = options.quorum === 1 && !acknowledgesUncommitted(options);
  return {
    quorum: needsMajority ? 'majority' : options.quorum,
    durability: syncsEachWrite(options) ? 'synced' : 'written',
  };
}

/** The parts of a vnode that its replica uses. */
export interface ReplicaHost extends MachineHost {
  readonly config: VnodeConfig;
  readonly log: { heldFrom(isOpening: boolean): number };
}

/** Opens a vnode's replica, with the vnode as its state machine. The caller starts it. */
export function openReplica(
  services: {
    readonly fs: FileSystem;
    readonly clock: Clock;
    readonly logger: Logger;
    readonly segmentBytes?: number;
    readonly replication: ReplicationServices;
  },
  folder: string,
  host: ReplicaHost,
): Replica {
  const { fs, clock, logger, replication, segmentBytes } = services;
  const { vgId, options, replicas } = host.config;
  const { createCore, onSynced } = replication;
  return Replica.open(
    {
      fs,
      clock,
      logger,
      random: replication.random,
      machine: new VnodeMachine(fs, folder, host),
      heldFrom: (logBytes) => host.log.heldFrom(logBytes === 0),
      send: (to, parts, lane) => replication.send(vgId, to, parts, lane),
      ...(createCore === undefined ? {} : { createCore }),
      ...(onSynced === undefined ? {} : { onSynced: () => onSynced(vgId) }),
    },
    {
      vgId,
      tickMs: replication.tickMs ?? REPLICA_TICK_MS,
      id: replication.dnodeId,
      folder,
      // Used only if the folder has no replica state file, which means that the vnode never had
      // other replicas.
      config: { voters: [replication.dnodeId], learners: [], arbitrator: false },
      ...guaranteesOf(options),
      applyOn: 'persisted',
      requestsNotices: true,
      electionTicks: electionTicksOf(REPLICA_TICK_MS, replication.electionTimeoutMs),
      heartbeatTicks: HEARTBEAT_TICKS,
      hasArbitrator: replication.hasArbitrator,
      leadsFirst: replicas[0]?.dnodeId === replication.dnodeId,
      ...(segmentBytes === undefined ? {} : { segmentBytes }),
    },
  );
}
