/**
 * What a replica drives: whoever keeps the state that the log's records make (a vnode, the mnode's store).
 *
 * All calls come from within a call to the `Replica`, in its thread; none may call back into it, but `apply`
 * and `install` may take their time. Files here are immutable ones that hold everything up to some version.
 */
import type { TaosError } from '@tdnode/common';
import type { LogRecord } from '@tdnode/wal';
import type { ReplicaId, Role } from '../core/types.ts';

/** See the head of this file. */
export interface StateMachine {
  /**
   * Takes records, ascending, into memory; everything up to `upTo` is applied then (versions that are missing
   * were the group's own). Payloads begin at a multiple of 8 and may be kept. A master that applies what it has
   * written (`applyOn: 'persisted'`) applies its own proposals itself, right after `Replica.writeBatch`.
   */
  apply(records: readonly LogRecord[], upTo: number): void;
  /**
   * The log ends at `toVersion` now: what the machine has of later versions never happened. Rebuilds memory from files and
   * `records`, which are all records above the files' version.
   */
  rollback(toVersion: number, records: Iterable<LogRecord>): void;
  /**
   * The log has records that the disk may not have yet, whoever wrote them: `Replica.syncLater` is to be called before long. Left out:
   * for machines whose log is always synced.
   */
  unsynced?(): void;
  /** The role, as `show vgroups` prints it, or the term changed. */
  onRole(role: Role, term: number): void;
  /** Proposals with versions up to this one are safe as far as the database asks for: answer their clients. */
  acknowledge(upTo: number): void;
  /** A majority has synced versions up to this one. Left out: for machines that never wait for it. */
  finalize?(upTo: number): void;
  /** Proposals that were not acknowledged may or may not survive: tell their clients so. */
  reject(error: TaosError): void;
  /** Highest version that the files on disk hold. */
  readonly filesVersion: number;
  /** Pins the files of now, for another replica to copy. Undefined: one is corrupt; it is asked again at every tick. */
  openSnapshot(): SnapshotSource | undefined;
  /** A file of a snapshot turned out not to match its checksum. */
  noteCorrupt?(name: string): void;
  /** Omitted: the machine takes no part in refills. */
  readonly refill?: RefillMachine;
  /** Where files that come in are kept until they are all there; a folder of its own, made when missing. */
  readonly stagingFolder: string;
  /**
   * Files of now that are never changed: what a source offers and is among them need not be sent. Left out: there are none.
   */
  keptFiles?(): readonly KeptFile[];
  /**
   * Puts these files in the place of all that the machine has, memory included, in one step: after a crash it
   * has either the old files or the new ones. Then `filesVersion` is `version`.
   */
  install(files: readonly StagedFile[], version: number): void;
}

/** An immutable file as its source describes it. */
export interface SnapshotFile {
  /** Path below the machine's folder, with `/`; letters, digits, `_`, `-` and `.` between them. */
  readonly name: string;
  readonly size: number;
  /** CRC-32 of all its bytes. */
  readonly crc: number;
}

/** A file that a machine has, as it knows it, and where it is. */
export interface KeptFile extends SnapshotFile {
  readonly path: string;
}

/** A pinned state of the files. */
export interface SnapshotSource {
  /** Everything up to here is in the files; noted with `Replica.noteFiles` before. */
  readonly version: number;
  readonly files: readonly SnapshotFile[];
  /** Bytes of one file; fewer than `length` only at its end. */
  read(file: number, offset: number, length: number): Uint8Array;
  /** The files may be removed again. */
  release(): void;
}

/** A file that has arrived, sound and on the disk. */
export interface StagedFile {
  readonly name: string;
  /** Where it lies now; to be moved or copied from there. */
  readonly path: string;
}

/** The answer to one request, while it is being prepared. */
export interface Supply {
  /**
   * The files, once; the caller then releases them. `working`: they are being written. `waiting`: this replica cannot begin
   * yet, so the requester had better try another. `behind`: it lacks log entries for it. `declined`: its copy is unusable too.
   */
  poll(): SnapshotSource | 'working' | 'waiting' | 'behind' | 'declined';
  /** Called instead of taking the files. */
  cancel(): void;
}

/** Both ends of a refill, which restores damaged files from another replica while the log stays. Requests are opaque to the replica. These methods may call the `Replica`. */
export interface RefillMachine {
  /** Where incoming files are gathered; not the folder that snapshots use. */
  readonly stagingFolder: string;
  /** What is missing here: the same array as long as the request is valid. Undefined: nothing. */
  request(): Uint8Array | undefined;
  /**
   * The current request for a replica that is too far behind to satisfy it, and whose files a snapshot is about to replace: it asks for
   * as much as that replica has. Omitted or undefined: a part is of no use.
   */
  partialRequest?(): Uint8Array | undefined;
  /** Whether an operator has given up what is missing, should no replica supply it. */
  readonly isLossAccepted?: boolean;
  /** A replica has the files and begins to send them. */
  offered(from: ReplicaId): void;
  /**
   * Takes the files that answer the current request. `later`: call again when more of the log is applied. `merged`: the next request,
   * if any, is the rest of this one. `replaced`: it is a new one.
   */
  install(
    files: readonly StagedFile[],
    version: number,
    from: ReplicaId,
  ): 'later' | 'merged' | 'replaced';
  /** Every other replica has answered, and something is still missing. */
  exhausted(): void;
  /** Begins to answer another replica's request. */
  supply(request: Uint8Array, to: ReplicaId): Supply;
}
