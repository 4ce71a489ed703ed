import type { TaosError } from '@tdnode/common';
import type { LogRecord } from '@tdnode/wal';
import type { ReplicaId, Role } from '../core/types.ts';

/**
 * The replicated state machine that a `Replica` drives: a vnode or the mnode's store. Its *files*
 * are immutable and contain everything up to some version; they serve as the Raft snapshot.
 *
 * Every call is made synchronously from a `Replica` method and must not call back into the replica.
 * `apply` and `install` may be slow.
 */
export interface StateMachine {
  /**
   * Applies records in order, after which everything up to `upTo` counts as applied; missing
   * versions are Raft's internal entries. Payloads are 8-byte aligned and may be retained. With
   * `applyOn: 'persisted'`, the leader's machine applies its own proposals itself, directly after
   * `Replica.writeBatch`.
   */
  apply(records: readonly LogRecord[], upTo: number): void;
  /**
   * Undoes everything above `toVersion`, where the truncated log ends. Rebuilds memory from the
   * files and `records`, which are all remaining records above `filesVersion`.
   */
  rollback(toVersion: number, records: Iterable<LogRecord>): void;
  /**
   * Called when the log may have unsynced records, on the leader or a follower. The machine must
   * schedule `Replica.syncLater`. Omit this method if the log is always synced.
   */
  unsynced?(): void;
  /** Whether applying the record may remove files, so that a follower takes it on a full disk. */
  freesSpace?(record: LogRecord): boolean;
  /** Called when the role, as `show vgroups` prints it, or the term changes. */
  onRole(role: Role, term: number): void;
  /**
   * Called when proposals up to this version are as durable as the database requires, so their
   * clients can get a response.
   */
  acknowledge(upTo: number): void;
  /**
   * Called on the leader with the highest final version. Omit this method if the machine never
   * waits for versions to become final.
   */
  finalize?(upTo: number): void;
  /**
   * Called when leadership is lost. Unacknowledged proposals may or may not survive, and must fail
   * with `error`.
   */
  reject(error: TaosError): void;
  /** The flushed version: the highest one that the files contain. */
  readonly filesVersion: number;
  /**
   * Pins the current files for another replica to copy. Returns undefined if one is corrupt, or must
   * be loaded first; the call is then repeated on every tick.
   */
  openSnapshot(): SnapshotSource | undefined;
  /**
   * Called when a file of a snapshot that this machine opened for sending turns out to be corrupt.
   */
  noteCorrupt?(name: string): void;
  /**
   * Omitted if the machine takes no part in refills, which restore damaged files from another
   * replica.
   */
  readonly refill?: RefillMachine;
  /**
   * A dedicated folder in which incoming files are staged until all have arrived. It is created if
   * missing.
   */
  readonly stagingFolder: string;
  /**
   * The machine's current immutable files. Files of an incoming snapshot that are among them need
   * not be transferred. If omitted, all are transferred.
   */
  keptFiles?(): readonly KeptFile[];
  /**
   * Atomically replaces the machine's files and memory with a snapshot: after a crash it has either
   * the old files or the new ones. `filesVersion` is `version` afterwards.
   */
  install(files: readonly StagedFile[], version: number): void;
  /**
   * Begins to read a staged snapshot, and changes nothing yet. A machine whose `install` would block
   * the event loop for long has this method. The result's `install` is then called instead.
   */
  prepareInstall?(files: readonly StagedFile[], version: number): PreparedInstall;
}

/** A snapshot that the machine reads over several iterations of the event loop. */
export interface PreparedInstall {
  /** Whether the reading has ended. It is polled on every tick. */
  readonly isReady: boolean;
  /** Like `StateMachine.install`. Throws the error of the reading, if there was one. */
  install(): void;
  /** Stops the reading, unless it has ended. */
  cancel(): void;
}

/** An immutable file as the snapshot's sender describes it. */
export interface SnapshotFile {
  /**
   * The path relative to the machine's folder: components of letters, digits, `_`, `-` and `.`,
   * separated by `/`.
   */
  readonly name: string;
  readonly size: number;
  /** CRC-32 of all its bytes. */
  readonly crc: number;
}

/** A local file that can be reused instead of being transferred. */
export interface KeptFile extends SnapshotFile {
  readonly path: string;
}

/** A snapshot whose files are pinned for sending. */
export interface SnapshotSource {
  /** The last version that the files contain. It must have been passed to `Replica.prepareFlush`. */
  readonly version: number;
  readonly files: readonly SnapshotFile[];
  /** Reads part of a file. Returns fewer than `length` bytes only at its end. */
  read(file: number, offset: number, length: number): Uint8Array;
  /** The path from which a file can be loaded before it is read. Undefined for one in memory. */
  pathOf?(file: number): string | undefined;
  /** Unpins the files. */
  release(): void;
}

/** A received file that is verified and synced. */
export interface StagedFile {
  readonly name: string;
  /** Its path in the staging folder, from which the machine moves or copies it. */
  readonly path: string;
}

/**
 * The response to another replica's refill request (see `RefillMachine`), while it is being
 * prepared.
 */
export interface Supply {
  /**
   * Returns the files, once; the caller then releases them. Otherwise returns a status:
   * - `working`: the files are being written.
   * - `waiting`: this replica cannot start yet, so the requester should try another.
   * - `behind`: it lacks the necessary log entries.
   * - `declined`: its own copy is unusable too.
   */
  poll(): SnapshotSource | 'working' | 'waiting' | 'behind' | 'declined';
  /** Abandons the response. Called instead of taking the files from `poll`. */
  cancel(): void;
}

/**
 * The state machine's part, as requester and as supplier, in a refill, which restores damaged files
 * from another replica and keeps the local log. Requests are opaque to the replica. Unlike those of
 * `StateMachine`, these methods may call the `Replica`.
 */
export interface RefillMachine {
  /** Where incoming files are gathered; not the folder that snapshots use. */
  readonly stagingFolder: string;
  /**
   * Describes what is missing locally, or returns undefined if nothing is. It returns the same
   * array for as long as the request is valid.
   */
  request(): Uint8Array | undefined;
  /**
   * A variant of the current request, for a peer that is too far behind to satisfy it and whose
   * files are about to be replaced by this replica's snapshot. It asks for as much as that peer
   * has. Omitted or undefined if a partial result is useless.
   */
  partialRequest?(): Uint8Array | undefined;
  /** Whether an operator has accepted the loss of data that no replica supplies. */
  readonly isLossAccepted?: boolean;
  /** Called when a replica has the files and starts sending them. */
  offered(from: ReplicaId): void;
  /**
   * Installs the files received for the current request. Returns:
   * - `later`: nothing was installed; call again when more of the log is applied.
   * - `merged`: the next request, if any, asks for what is still missing of this one.
   * - `replaced`: the next request, if any, is a new one, so the refill starts afresh.
   */
  install(
    files: readonly StagedFile[],
    version: number,
    from: ReplicaId,
  ): 'later' | 'merged' | 'replaced';
  /** Called when every other replica has responded and something is still missing. */
  exhausted(): void;
  /** Starts preparing the response to another replica's request. */
  supply(request: Uint8Array, to: ReplicaId): Supply;
}
