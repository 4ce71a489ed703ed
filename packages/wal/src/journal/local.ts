import { Journal } from './journal.ts';
import { JournalMemory, allocateJournal } from './memory.ts';
import { recoverJournal, removeJournal } from './replay.ts';
import { JournalWriter, type WriterHost } from './writer.ts';

/** The dependencies and settings of a `LocalJournal`. */
export interface LocalJournalOptions extends WriterHost {
  readonly dataDir: string;
  /** See `allocateJournal`. */
  readonly fileBytes: number;
  /** Runs a task after the current one. */
  readonly soon: (task: () => void) => void;
  /** Runs a task after the time that a sync takes. */
  readonly afterSync: (task: () => void) => void;
}

/** A journal whose writer shares the thread of its WALs, for simulations. It recovers the last one. */
export class LocalJournal {
  readonly journal: Journal;
  readonly #options: LocalJournalOptions;
  readonly #memory: JournalMemory;
  readonly #writer: JournalWriter;
  #isWriting = false;

  constructor(options: LocalJournalOptions) {
    const { fs, dataDir, fileBytes } = options;
    recoverJournal(fs, dataDir);
    this.#options = options;
    this.#memory = new JournalMemory(allocateJournal(dataDir, 1, fileBytes));
    this.#memory.changeState('dormant', 'wanted');
    this.#writer = new JournalWriter(this.#memory, options);
    this.journal = new Journal(this.#memory, {
      ...options,
      thread: 0,
      mayStart: () => true,
      onAdded: () => this.#onAdded(),
    });
  }

  /** All WALs must be closed. */
  close(): void {
    this.#memory.stop();
    this.#writer[Symbol.dispose]();
    if (!this.#memory.isNeeded) removeJournal(this.#options.fs, this.#options.dataDir);
  }

  #onAdded(): void {
    this.journal.publish();
    this.#writeSoon();
  }

  #writeSoon(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#options.soon(() => this.#write());
  }

  #write(): void {
    const taken = this.#writer.take();
    this.#options.afterSync(() => {
      if (this.#memory.state === 'stopping') return;
      this.#writer.store(taken);
      this.#isWriting = false;
      this.journal.onSignal();
      if (this.#memory.hasEntries) this.#writeSoon();
    });
  }
}
