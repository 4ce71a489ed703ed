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

/** The journal of one data folder, whose thread starts when a vnode first wants it. */
export class DiskJournal {
  readonly shared: SharedJournal;
  readonly #memory: JournalMemory;
  readonly #logger: Logger;
  /** Resolves when the thread has ended, or will never start. */
  readonly #ended: Promise<void>;

  constructor(disk: DiskHealth, options: DiskJournalOptions) {
    const fileBytes = journalFileBytes(disk.totalBytes);
    this.shared = allocateJournal(disk.shared.folder, options.walThreads, fileBytes);
    this.#memory = new JournalMemory(this.shared);
    this.#logger = options.logger;
    this.#ended = this.#run(disk.shared, options).catch(options.onLost);
  }

  /** Must be called after all WALs are closed. The files stay if one of those still needs them. */
  async close(): Promise<void> {
    const wasDormant = this.#memory.state === 'dormant';
    this.#memory.stop();
    if (wasDormant) return;
    await this.#ended;
    if (this.#memory.isNeeded) return;
    try {
      removeJournal(nodeFileSystem, this.shared.dataDir);
    } catch (error) {
      if (!isSystemError(error)) throw error;
      // Replaying it once more does no harm.
      const what = `the journal of dataDir ${this.shared.dataDir} is left to the next start`;
      this.#logger.warn('WAL', `${what}: ${errorMessageOf(error)}`);
    }
  }

  async #run(disk: SharedDisk, { walThreads, logger, onLost }: DiskJournalOptions): Promise<void> {
    await this.#memory.untilAwake();
    if (this.#memory.state === 'stopping') return;
    const workerData: JournalThreadData = { journal: this.shared, disk, thread: walThreads };
    const worker = new Worker(threadEntry(new URL('./journal-thread.js', import.meta.url)), {
      workerData,
      execArgv: [],
      resourceLimits: { maxYoungGenerationSizeMb: 1 },
    });
    worker.on('message', (entry: LogEntry) => relayLogEntry(logger, entry));
    worker.on('error', onLost);
    await new Promise((resolve) => worker.once('exit', resolve));
  }
}
