import { Worker } from 'node:worker_threads';
import {
  errorMessageOf,
  isSystemError,
  nodeFileSystem,
  relayLogEntry,
  threadEntry,
  type DiskHealth,
  type LogEntry,
  type Logger,
  type SharedDisk,
} from '@tdnode/common';
import {
  JournalMemory,
  allocateJournal,
  journalFileBytes,
  removeJournal,
  type SharedJournal,
} from '@tdnode/wal';

/** The `workerData` of a journal's thread. */
export interface JournalThreadData {
  readonly journal: SharedJournal;
  readonly disk: SharedDisk;
  /** Its number in the disk's `DiskHealth`. */
  readonly thread: number;
}

/** The dependencies and settings of a `DiskJournal`. */
export interface DiskJournalOptions {
  /** The number of threads that have WALs. The journal's own thread has the next number. */
  readonly walThreads: number;
  readonly logger: Logger;
  /** Called if the journal's thread dies, after which writes would wait for ever. */
  readonly onLost: (error: Error) => void;
}

/** The pause after a thread that could not start. */
const RESTART_MS = 10_000;

/** The journal of one data folder, whose thread starts when a vnode first wants it. */
export class DiskJournal {
  readonly shared: SharedJournal;
  readonly #memory: JournalMemory;
  readonly #disk: SharedDisk;
  readonly #options: DiskJournalOptions;
  /** Resolves when the last thread has ended. */
  #ended: Promise<unknown> = Promise.resolve();

  constructor(disk: DiskHealth, options: DiskJournalOptions) {
    const fileBytes = journalFileBytes(disk.totalBytes);
    this.shared = allocateJournal(disk.shared.folder, options.walThreads, fileBytes);
    this.#memory = new JournalMemory(this.shared);
    this.#disk = disk.shared;
    this.#options = options;
    void this.#startWhenWanted();
  }

  /** Must be called after all WALs are closed. The files stay if one of those still needs them. */
  async close(): Promise<void> {
    this.#memory.stop();
    await this.#ended;
    if (this.#memory.isNeeded) return;
    try {
      removeJournal(nodeFileSystem, this.shared.dataDir);
    } catch (error) {
      if (!isSystemError(error)) throw error;
      // Replaying it once more does no harm.
      this.#warn('is left to the next start', error);
    }
  }

  async #startWhenWanted(): Promise<void> {
    await this.#memory.untilAwake();
    if (this.#memory.state === 'stopping') return;
    try {
      this.#startThread();
    } catch (error) {
      this.#onThreadError(error as Error);
    }
  }

  #startThread(): void {
    const { walThreads, logger } = this.#options;
    const workerData: JournalThreadData = {
      journal: this.shared,
      disk: this.#disk,
      thread: walThreads,
    };
    const worker = new Worker(threadEntry(new URL('./journal-thread.js', import.meta.url)), {
      workerData,
      execArgv: [],
      resourceLimits: { maxYoungGenerationSizeMb: 1 },
    });
    worker.on('message', (entry: LogEntry) => relayLogEntry(logger, entry));
    worker.on('error', (error: Error) => this.#onThreadError(error));
    this.#ended = new Promise((resolve) => worker.once('exit', resolve));
  }

  #onThreadError(error: Error): void {
    if (this.#memory.state === 'running') return this.#options.onLost(error);
    // No write waits for it. It may have lacked a file descriptor, so a later write wakes it again.
    this.#warn('is not running, so each WAL is synced by itself', error);
    const restart = (): void => {
      this.#memory.changeState('wanted', 'dormant');
      void this.#startWhenWanted();
    };
    setTimeout(restart, RESTART_MS).unref();
  }

  #warn(what: string, error: unknown): void {
    const journal = `the journal of dataDir ${this.shared.dataDir}`;
    this.#options.logger.warn('WAL', `${journal} ${what}: ${errorMessageOf(error)}`);
  }
}
