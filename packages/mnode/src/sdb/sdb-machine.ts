import {
  assert,
  type Clock,
  type CorruptionError,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { OLDEST_LEVEL, type SdbRecord } from '@tdnode/contracts';
import type {
  PreparedInstall,
  Replica,
  Role,
  SnapshotSource,
  StagedFile,
  StateMachine,
} from '@tdnode/sync';
import type { LogRecord } from '@tdnode/wal';
import { applyRecord } from './apply.ts';
import { BatchReader } from './batch.ts';
import { queueChanges } from './change-queue.ts';
import { INLINE_PAGE_BYTES, type CheckpointFile } from './checkpoint-file.ts';
import { CheckpointFolder } from './checkpoint-folder.ts';
import { CheckpointRefill, openCheckpoint, type OpenedCheckpoint } from './checkpoint-refill.ts';
import {
  checkpointImage,
  readCheckpoint,
  type Checkpoint,
  type CheckpointImage,
} from './checkpoint.ts';
import type { EarlyCheckpoint } from './early-checkpoint.ts';
import type { StoredPages } from './page-files.ts';
import { UndecidedError, deposed, undone } from './refusals.ts';
import { StagedCheckpoint } from './staged-checkpoint.ts';
import type { SdbState } from './state.ts';
import { CommitWaiters } from './commit-waiters.ts';

/** WAL bytes after which a checkpoint is written. Replaying 4 MiB takes well under a second. */
const CHECKPOINT_AFTER_WAL_BYTES = 4 * 1024 * 1024;

/** The dependencies of an `SdbMachine`. */
export interface MachineOptions {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The mnode's folder. */
  readonly dir: string;
  readonly onRole: (role: Role) => void;
  /** The replica that drives the machine; not called before it is open. */
  readonly replica: () => Replica;
  /** The checkpoint, if it has already been read. */
  readonly early?: EarlyCheckpoint | undefined;
  /** WAL bytes since the last checkpoint that trigger a new one. */
  readonly checkpointAfterWalBytes: number | undefined;
  readonly inlinePageBytes?: number | undefined;
  /** Schedules a task for a later event loop iteration. */
  readonly soon: (task: () => void) => void;
}

/**
 * The metadata as a replicated state machine: it applies records, writes checkpoints and installs
 * those of other mnodes. The state always equals the checkpoint plus the records applied after it.
 *
 * Every mnode takes an image, which is an in-memory snapshot of the state, at the same version:
 * when it applies a checkpoint request (a record whose kind is stored as `told`). The image (`due`)
 * is written as the checkpoint once that version is final, a large one over many event loop
 * iterations.
 */
export class SdbMachine implements StateMachine {
  /** Waiters that are rejected when this mnode loses leadership. */
  readonly waiting = new CommitWaiters();
  /** Waiters that need a proposal's outcome even across a leader change. */
  readonly outcomes = new CommitWaiters();
  /** Replaces a corrupt checkpoint with another mnode's, and supplies this one's to others. */
  readonly refill: CheckpointRefill;
  /**
   * The error from reading a corrupt checkpoint. While it is set, the state is an empty placeholder
   * to which nothing is applied.
   */
  openError: CorruptionError | undefined;
  readonly #fs: FileSystem;
  readonly #dir: string;
  readonly #onRole: (role: Role) => void;
  readonly #checkpointAfterWalBytes: number;
  readonly #folder: CheckpointFolder;
  #state!: SdbState;
  #batches = new BatchReader();
  #filesVersion = 0;
  readonly #soon: (task: () => void) => void;
  #due: CheckpointImage | undefined;
  #writing: CheckpointFile | undefined;
  /**
   * WAL bytes applied since the last image was captured or loaded. A failed or discarded checkpoint
   * adds `#checkpointAfterWalBytes`, to bring the next one forward.
   */
  #logBytes = 0;
  /** The WAL bytes that justify the cost of the next checkpoint, judged by the last one. */
  #worthwhileLogBytes = 0;

  /**
   * Reads the checkpoint. If it is corrupt, sets `openError`, or throws CorruptionError if there is
   * no other mnode to restore it from.
   */
  constructor(options: MachineOptions) {
    const { fs, dir, onRole, checkpointAfterWalBytes, soon } = options;
    this.#soon = soon;
    this.#fs = fs;
    this.#dir = dir;
    this.#onRole = onRole;
    this.#checkpointAfterWalBytes = checkpointAfterWalBytes ?? CHECKPOINT_AFTER_WAL_BYTES;
    this.#folder = new CheckpointFolder(options, options.inlinePageBytes ?? INLINE_PAGE_BYTES);
    this.refill = new CheckpointRefill(options, this);
    this.#load(openCheckpoint(fs, dir, () => options.early?.take() ?? readCheckpoint(fs, dir)));
    // A crash may have left the files of a checkpoint that was never installed.
    if (this.openError === undefined) this.#folder.removeOutdated();
    else options.logger.error('SDB', `${this.openError.message}; restoring it from another mnode`);
  }

  get state(): SdbState {
    return this.#state;
  }

  /**
   * The version of the checkpoint on disk; 0 if there is none. While `openError` is set, the
   * version at which the WAL starts.
   */
  get filesVersion(): number {
    return this.#filesVersion;
  }

  /** The image to write once its version is final. Undefined while another is being written. */
  get due(): CheckpointImage | undefined {
    return this.#writing === undefined ? this.#due : undefined;
  }

  /** Whether the WAL has records that no checkpoint, written or pending, covers. */
  get hasUncheckpointedRecords(): boolean {
    return this.#logBytes > 0;
  }

  /** Whether a checkpoint is due or being written. */
  get isCheckpointing(): boolean {
    return this.#due !== undefined || this.#writing !== undefined;
  }

  /** Whether the WAL has grown enough since the last checkpoint to warrant a new one. */
  get wantsCheckpoint(): boolean {
    const limit = Math.max(this.#checkpointAfterWalBytes, this.#worthwhileLogBytes);
    return !this.isCheckpointing && this.#logBytes > limit;
  }

  get stagingFolder(): string {
    return `${this.#dir}/restore`;
  }

  /** Applies one batch, whose size in the WAL is `bytes`. */
  applyBatch(version: number, bytes: number, records: readonly SdbRecord[]): void {
    this.#logBytes += bytes;
    for (const record of records) {
      applyRecord(this.#state, record);
      queueChanges(this.#state, record);
      if (record.kind === 'told') this.#captureImage(version);
    }
  }

  apply(records: readonly LogRecord[]): void {
    if (this.openError !== undefined) return;
    for (const { version, payload } of records)
      this.applyBatch(version, payload.length, this.#batches.read(payload));
  }

  rollback(toVersion: number, records: Iterable<LogRecord>): void {
    if (this.openError === undefined) this.#load(readCheckpoint(this.#fs, this.#dir));
    for (const record of records) this.apply([record]);
    this.outcomes.reject(undone(), toVersion);
  }

  onRole(role: Role): void {
    this.#onRole(role);
  }

  acknowledge(upTo: number): void {
    this.waiting.acknowledge(upTo);
    this.outcomes.acknowledge(upTo);
  }

  /**
   * Called when leadership ends. Ignores the replica's error, which is worded for row writes, and
   * rejects `waiting` with the mnode's own.
   */
  reject(): void {
    this.waiting.reject(deposed());
  }

  /**
   * Writes the due checkpoint, for whose version `Replica.prepareFlush` must already have been
   * called. `done` is called when the file is in place, or with the I/O error; for a small
   * checkpoint, synchronously. It is not called if the state is reloaded meanwhile, or if
   * `finishWriting` completes the file.
   */
  writeDue(done: (error?: unknown) => void): void {
    const image = this.#due!;
    this.#due = undefined;
    const runOrFail = (work: () => void): void => {
      try {
        work();
      } catch (error) {
        this.#abandon();
        this.#logBytes += this.#checkpointAfterWalBytes;
        done(error);
      }
    };
    const writeNext = (file: CheckpointFile, hasPaused: boolean): void => {
      if (this.#writing !== file) return;
      const goOn = (error?: Error): void =>
        runOrFail(() => {
          if (error !== undefined) throw error;
          writeNext(file, true);
        });
      const step = file.writeSome();
      if (step === 'installed') {
        this.#written(file);
        done();
      } else if (step === 'paused') {
        this.#soon(goOn);
      } else if (hasPaused && step.syncLater !== undefined) {
        step.syncLater(goOn);
      } else {
        step.sync();
        writeNext(file, hasPaused);
      }
    };
    runOrFail(() => {
      this.#writing = this.#folder.begin(image);
      writeNext(this.#writing, false);
    });
  }

  /** Discards a due checkpoint that cannot be written. The next one covers its records. */
  dropDue(): void {
    this.#due = undefined;
    this.#logBytes += this.#checkpointAfterWalBytes;
  }

  /**
   * For shutdown: finishes a checkpoint in progress synchronously, without calling the `done` of
   * `writeDue`. Throws on I/O errors.
   */
  finishWriting(): void {
    const file = this.#writing;
    if (file === undefined) return;
    file.finish();
    this.#written(file);
  }

  #written({ version, fileBytes, pageBytes, stored }: CheckpointFile): void {
    this.#writing = undefined;
    this.#filesVersion = version;
    this.#worthwhileLogBytes = worthwhileLogBytes(fileBytes, pageBytes, stored);
    this.#folder.use(stored);
    this.#folder.removeOutdated();
  }

  #abandon(): void {
    if (this.#writing !== undefined) this.#folder.abandon(this.#writing);
    this.#writing = undefined;
  }

  /** Frees some of the memory of tables that were purged or discarded. Call it at short intervals. */
  tidy(): void {
    const { dbs, droppedContents } = this.#state;
    for (const { tables } of dbs.values()) tables.tidy();
    for (const { tables } of droppedContents.values()) tables.tidy();
  }

  /** Whether the checkpoint on disk is known to be corrupt. */
  get isCorrupt(): boolean {
    return this.openError !== undefined || this.#folder.health.isCorrupt;
  }

  /** Checks the checkpoint for corruption, either now or only if the background check is due. */
  verify(when: 'now' | 'if due'): void {
    if (this.#filesVersion === 0 || this.openError !== undefined) return;
    if (when === 'now') this.#folder.health.checkAll();
    else this.#folder.health.checkIfDue();
  }

  noteCorrupt(name: string): void {
    this.#folder.health.noteCorrupt(name);
  }

  openSnapshot(): SnapshotSource | undefined {
    if (this.openError !== undefined) return undefined;
    const version = this.#filesVersion;
    if (version === 0) return { version, files: [], read: () => new Uint8Array(0), release() {} };
    return this.#folder.openSnapshot(version);
  }

  prepareInstall(files: readonly StagedFile[], version: number): PreparedInstall {
    const staged = new StagedCheckpoint(this.#fs, files, this.#soon);
    return {
      get isReady() {
        return staged.isReady;
      },
      install: () => this.#install(files, version, staged.finish()),
      cancel: () => staged.cancel(),
    };
  }

  install(files: readonly StagedFile[], version: number): void {
    this.prepareInstall(files, version).install();
  }

  #install(files: readonly StagedFile[], version: number, checkpoint: Checkpoint): void {
    assert(checkpoint.version === version, 'the checkpoint must have the snapshot version');
    this.#folder.install(files);
    this.#load(checkpoint);
    this.#folder.removeOutdated();
    this.outcomes.reject(new UndecidedError()); // A checkpoint does not show which proposals it includes, so their outcome is unknown.
  }

  #load({ state, version, bytes, stored, openError }: OpenedCheckpoint): void {
    this.#abandon();
    this.openError = openError;
    this.#state = state;
    this.#batches = new BatchReader();
    this.#filesVersion = version;
    this.#worthwhileLogBytes = worthwhileLogBytes(bytes, 0, stored);
    this.#folder.use(stored);
    this.#logBytes = 0;
    this.#due = undefined;
  }

  #captureImage(version: number): void {
    // Until the state is migrated, the release that wrote it must be able to open this folder again,
    // and it cannot read a checkpoint with pages. The WAL keeps the records meanwhile.
    if (this.#state.featureLevel < OLDEST_LEVEL) return;
    this.#due = checkpointImage(this.#state, version);
    this.#logBytes = 0;
  }
}

/**
 * Returns the WAL bytes after which the next checkpoint is worthwhile. It is as much as the last
 * checkpoint has written, which bounds the cost of checkpoints. But it is at most a quarter of the
 * checkpoint's whole size, which bounds the cost of a replay.
 */
function worthwhileLogBytes(
  fileBytes: number,
  newPageBytes: number,
  { files }: StoredPages,
): number {
  const wholeBytes = files.reduce((sum, { size }) => sum + size, fileBytes);
  return Math.min(fileBytes + newPageBytes, wholeBytes / 4);
}
