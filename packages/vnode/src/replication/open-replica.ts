/** Opens the replica that a vnode stands on, with the vnode as its state machine. */
import {
  electionTicksOf,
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

/** Length of one tick of a replica, ms. */
export const REPLICA_TICK_MS = 100;
/** A master's heartbeat goes out every so many ticks. */
const HEARTBEAT_TICKS = 2;

/** What ties a vnode to the other replicas of its vgroup. */
export interface ReplicationServices {
  /** This dnode. */
  readonly dnodeId: number;
  readonly random: Random;
  /** Whether taos.cfg names an arbitrator. */
  readonly hasArbitrator: boolean;
  /** `electionTimeout` of taos.cfg; left out: its default. */
  readonly electionTimeoutMs?: number | undefined;
  /** Sends a frame; `parts` are copied before it returns. It may get lost. */
  readonly send: (
    vgId: number,
    dnodeId: number,
    parts: readonly Uint8Array[],
    lane: SendLane,
  ) => void;
  readonly onRole: (vgId: number, role: Role, term: number) => void;
  /** Memory is about to be made anew: nobody may go on reading it. */
  readonly onRebuilt: (vgId: number) => void;
  /** A log that has to be synced before answers is on the disk: `Replica.persist` is to be called. Left out: its thread waits. */
  readonly onSynced?: (vgId: number) => void;
  /** Length of a tick, ms; for simulations, whose ticks are shorter. */
  readonly tickMs?: number;
  /** Makes the replica's core; for simulations, which listen to it. */
  readonly createCore?: NonNullable<ReplicaServices['createCore']>;
}

/** For a vnode outside of an engine, which nobody else can reach: in tools and tests. */
export function unreachable(dnodeId: number): ReplicationServices {
  return {
    dnodeId,
    random: systemRandom,
    hasArbitrator: false,
    send: () => {},
    onRole: () => {},
    onRebuilt: () => {},
  };
}

/** When a record counts as held: at walLevel 2 with fsync 0 on the disk, otherwise with the operating system. */
export function durabilityOf({ walLevel, fsync }: DbOptions): ReplicaOptions['durability'] {
  return walLevel === 2 && fsync === 0 ? 'synced' : 'written';
}

/** The vnode, as far as its replica needs it. */
export interface ReplicaHost extends MachineHost {
  readonly config: VnodeConfig;
  readonly log: { heldFrom(isOpening: boolean): number };
}

/** See the head of this file. The caller starts it. */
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
      // A folder without a state file is of a vnode that never had others.
      config: { voters: [replication.dnodeId], learners: [], arbitrator: false },
      quorum: options.quorum,
      applyOn: 'persisted',
      durability: durabilityOf(options),
      electionTicks: electionTicksOf(REPLICA_TICK_MS, replication.electionTimeoutMs),
      heartbeatTicks: HEARTBEAT_TICKS,
      hasArbitrator: replication.hasArbitrator,
      leadsFirst: replicas[0]?.dnodeId === replication.dnodeId,
      ...(segmentBytes === undefined ? {} : { segmentBytes }),
    },
  );
}
