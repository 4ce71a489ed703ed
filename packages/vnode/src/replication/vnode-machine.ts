import type { FileSystem, TaosError } from '@tdnode/common';
import { RecordType } from '@tdnode/contracts';
import type {
  KeptFile,
  RefillMachine,
  Role,
  SnapshotSource,
  StagedFile,
  StateMachine,
} from '@tdnode/sync';
import type { LogRecord } from '@tdnode/wal';
import { installFiles, stagingFolder } from './install.ts';
import { MetaLoad } from './meta-load.ts';
import type { Store } from '@tdnode/tsdb';
import type { VnodeHealer } from '../heal/vnode-healer.ts';
import type { WaitingWrites } from './waiting-writes.ts';

/** The parts of a vnode that `VnodeMachine` uses. */
export interface MachineHost {
  /** Version of the last write that was applied to memory. */
  appliedVersion: number;
  readonly store: Pick<Store, 'flushedVersion' | 'knownSegments'>;
  readonly healer: RefillMachine &
    Pick<VnodeHealer, 'openSnapshot' | 'noteCorrupt' | 'beforeSnapshot'>;
  readonly waiting: WaitingWrites;
  replay(record: LogRecord): void;
  /** Schedules a WAL sync within the database's `fsync` time. */
  syncSoon(): void;
  /**
   * Closes metadata and store, calls `between` to modify their files, and reopens them. Unflushed
   * state is discarded.
   */
  reopenFiles(between: () => void): void;
  /** Called when the role or the term changes. */
  roleChanged(role: Role, term: number): void;
}

/**
 * Adapts a vnode to its replica's `StateMachine`: applies records, rebuilds memory on a rollback,
 * and opens and installs snapshots.
 */
export class VnodeMachine implements StateMachine {
  readonly #fs: FileSystem;
  readonly #folder: string;
  readonly #host: MachineHost;
  readonly #metaLoad: MetaLoad;

  constructor(fs: FileSystem, folder: string, host: MachineHost) {
    this.#fs = fs;
    this.#folder = folder;
    this.#host = host;
    this.#metaLoad = new MetaLoad(fs, folder);
  }

  apply(records: readonly LogRecord[], upTo: number): void {
    for (const record of records) this.#host.replay(record);
    this.#host.appliedVersion = upTo;
  }

  freesSpace({ type }: LogRecord): boolean {
    return type === RecordType.retention;
  }

  unsynced(): void {
    this.#host.syncSoon();
  }

  rollback(toVersion: number, records: Iterable<LogRecord>): void {
    this.#host.reopenFiles(() => {});
    for (const record of records) this.#host.replay(record);
    this.#host.appliedVersion = toVersion;
  }

  onRole(role: Role, term: number): void {
    this.#host.roleChanged(role, term);
  }

  acknowledge(upTo: number): void {
    this.#host.waiting.acknowledge(upTo);
  }

  finalize(upTo: number): void {
    this.#host.waiting.finalize(upTo);
  }

  reject(error: TaosError): void {
    this.#host.waiting.reject(error);
  }

  get filesVersion(): number {
    return this.#host.store.flushedVersion;
  }

  get stagingFolder(): string {
    return stagingFolder(this.#folder);
  }

  get refill(): RefillMachine {
    return this.#host.healer;
  }

  openSnapshot(): SnapshotSource | undefined {
    return this.#metaLoad.whenLoaded(() => this.#host.healer.openSnapshot());
  }

  noteCorrupt(name: string): void {
    this.#host.healer.noteCorrupt(name);
  }

  keptFiles(): KeptFile[] {
    return this.#host.store.knownSegments.map((file) => {
      const name = `tsdb/${file.name}`;
      return { ...file, name, path: `${this.#folder}/${name}` };
    });
  }

  install(files: readonly StagedFile[], version: number): void {
    this.#host.healer.beforeSnapshot(files, version);
    this.#host.reopenFiles(() => installFiles(this.#fs, this.#folder, files));
    this.#host.appliedVersion = version;
  }
}
