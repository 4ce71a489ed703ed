/**
 * The interface of what runs on a simulated host: one replica and its state machine. The
 * implementations are `list-process`, `vnode-process` and `mnode-process`.
 */
import type { Clock, FileSystem, Random } from '@tdnode/common';
import type {
  ConfigChange,
  Core,
  CoreOptions,
  CoreStart,
  InitialState,
  Replica,
} from '@tdnode/sync';
import type { ReplicaId } from '@tdnode/sync';
import type { Operation } from './history.ts';

/** The kinds of state machine. */
export const MACHINES = ['list', 'vnode', 'mnode'] as const;

export type MachineKind = (typeof MACHINES)[number];

/** The options that all replicas of a group share. */
export interface ReplicaStyle {
  readonly quorum: number | 'majority';
  readonly applyOn: 'persisted' | 'committed';
  readonly durability: 'written' | 'synced';
  /** As in `CoreOptions`. Used only by the list machine. */
  readonly heartbeatTicks: number;
  readonly electionTicks: number;
  readonly appendBytesMax: number;
}

/** The dependencies of a process. */
export interface ProcessServices {
  readonly id: ReplicaId;
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly random: Random;
  readonly style: ReplicaStyle;
  /** Whether this host has an arbitrator configured. */
  readonly hasArbitrator: () => boolean;
  readonly send: (to: ReplicaId, parts: readonly Uint8Array[]) => void;
  readonly createCore: (start: CoreStart, options: CoreOptions) => Core;
  /** Records an acknowledgement. Ignored once the process is dead. */
  readonly acknowledged: (operation: Operation) => void;
}

/** The contents of a state machine, as a reader sees them. */
export interface Contents {
  /** The clients' values and their places, in the same order on all replicas. */
  readonly entries: readonly (readonly [value: number, place: number])[];
  /** Any other state that must be equal on all replicas. */
  readonly rest: string;
}

/** The health of a machine's files. */
export interface MachineFiles {
  /** Whether the machine knows of damage. */
  isDamaged(): boolean;
  /** Reads the table metadata, without the machine learning the result. */
  isMetadataSound?(): boolean;
  /** Whether the files list a hole whose rows have all been deleted since. */
  hasDeletedHole?(): boolean;
  /** Starts verifying all files. */
  scrub(): void;
  /** On a leader, reacts to a report that another replica is damaged. */
  helpOthers?(): void;
}

/** A running process. It writes, acknowledges and sends only during calls to it. */
export interface SimProcess {
  /** For inspection only. */
  readonly replica: Replica;
  /** The flushed version. */
  readonly filesVersion: number;
  /** Whether the process serves reads as leader. */
  readonly isServing: boolean;
  /** Whether the process serves a follower read to a client that has seen version `atLeast`. */
  isReadable(atLeast: number): boolean;
  receive(frame: Uint8Array<ArrayBuffer>): void;
  tick(): void;
  peerLost(peer: ReplicaId): void;
  change(change: ConfigChange): void;
  transfer(to: ReplicaId): void;
  /** Ends the event loop iteration: persists and acknowledges its writes. */
  endIteration(): void;
  /**
   * Submits client writes. Each gets its `place` and `version`, and becomes `unknown` if it may be
   * in the log or `refused` if it certainly is not.
   */
  write(operations: readonly Operation[]): void;
  /** Flushes the state machine. */
  flush(): void;
  /** Undefined if damaged files prevent the read. */
  contents(): Contents | undefined;
  /** Omitted if the machine's files are never damaged. */
  readonly files?: MachineFiles;
  /** The number of writes that have no response yet. */
  readonly unanswered: number;
  /** Closes all files. */
  close(): void;
}

/** Initializes the disk of a new member. */
export type BootstrapMember = (fs: FileSystem, first: InitialState) => void;

/** Creates and opens one kind of state machine. */
export interface Machine {
  readonly bootstrap: BootstrapMember;
  readonly open: (services: ProcessServices) => SimProcess;
}

/** The replica that may be designated as a new group's first leader. */
export const FIRST_LEADER = 1;

/** The length of a core's tick. */
export const TICK_MS = 20;
/** With `written` durability, the WAL is synced at most this long after an acknowledgement. */
export const SYNC_BEHIND_MS = 100;
/** Small, so that segments are rolled and dropped often. */
export const SEGMENT_BYTES = 1024;
