import { errorMessageOf, isSystemError, type FileSystem, type Logger } from '@tdnode/common';
import type { SyncQueue } from '../sync-queue.ts';
import type { EntryHeader } from './format.ts';
import type { Journal, JournalMember } from './journal.ts';
import { ensureKey, removeKey } from './keys.ts';
import { distance } from './ring.ts';

/** The WAL whose batches go to the journal. */
export interface JournaledLog {
  readonly fs: FileSystem;
  readonly folder: string;
  readonly logger: Logger;
  /** The syncs of its own files. */
  readonly syncs: SyncQueue;
  /** Starts to sync all records in its own files. */
  readonly syncFilesLater: () => void;
}

/** A batch that was just written to a segment: the versions in (`after`, `last`]. */
export interface WrittenBatch {
  readonly after: number;
  readonly last: number;
  /** The segment's first version. */
  readonly segment: number;
  readonly position: number;
  readonly parts: readonly Uint8Array[];
  readonly bytes: number;
}

interface QueuedBatch {
  readonly after: number;
  readonly last: number;
  /** The end of its entry in the ring. */
  readonly end: number;
  isStored: boolean;
}

/**
 * One WAL's batches in the journal. A version is durable if it and all before it are synced, each
 * in the journal or in the WAL's own files.
 */
export class JournaledBatches implements JournalMember {
  readonly folder: string;
  readonly #journal: Journal;
  readonly #log: JournaledLog;
  /** Set while the WAL is a member. */
  #header: EntryHeader | undefined;
  /** The path of its key, once that is durable. */
  #key: string | undefined;
  /** Set if its key could not be created. */
  #isExcluded = false;
  /** The batches above `#durableVersion`, in order. */
  #queued: QueuedBatch[] = [];
  #durableVersion = 0;
  /** The last version that went to the journal. */
  #addedVersion = 0;
  /** The version that its own files must have for the lap that is being released. */
  #releasingVersion = 0;

  constructor(journal: Journal, log: JournaledLog) {
    this.folder = log.folder;
    this.#journal = journal;
    this.#log = log;
  }

  get durableVersion(): number {
    const queued = this.#queued;
    let version = Math.max(this.#durableVersion, this.#log.syncs.syncedVersion);
    for (let first = queued[0]; first !== undefined; first = queued[0]) {
      const isDurable = first.last <= version || (first.isStored && first.after <= version);
      if (!isDurable) break;
      version = Math.max(version, first.last);
      queued.shift();
    }
    this.#durableVersion = version;
    return version;
  }

  /** Whether the journal may have valid entries of this WAL. */
  get isMember(): boolean {
    return this.#header !== undefined;
  }

  /** Whether a batch waits for the journal's writer. */
  get isWaiting(): boolean {
    return this.#queued.at(-1)?.isStored === false;
  }

  /** Finds or creates the WAL's key. That blocks for a sync, so it is not left to the first batch. */
  prepareKey(): void {
    if (this.#key !== undefined || this.#isExcluded) return;
    try {
      this.#key = ensureKey(this.#log.fs, this.folder);
    } catch (error) {
      if (!isSystemError(error)) throw error;
      // A key that was created but not synced must not be found and trusted by a second attempt.
      this.#isExcluded = true;
      const what = `${this.folder} is synced without the journal until it is reopened`;
      this.#log.logger.warn('WAL', `${what}: ${errorMessageOf(error)}`);
    }
  }

  /** Copies a batch to the journal, if that takes it. Otherwise the WAL must sync itself. */
  offer({ after, last, segment, position, parts, bytes }: WrittenBatch): void {
    if (this.#key === undefined || !this.#journal.takes(bytes)) return;
    // Earlier records still need a sync of the WAL's own, which will cover this batch too.
    if (this.#requestedVersion() < after) return;
    const header = (this.#header ??= this.#journal.join(this, this.#key));
    header.fill(segment, position, bytes);
    const end = this.#journal.add(this, header, parts, bytes);
    if (end === undefined) return;
    this.#queued.push({ after, last, end, isStored: false });
    this.#addedVersion = last;
  }

  /**
   * Makes its entries invalid, before the WAL is truncated. The WAL's own files must be synced.
   * Throws I/O errors, after which the WAL must be reopened.
   */
  revoke(): void {
    removeKey(this.#log.fs, this.folder);
    this.leave();
    this.#key = undefined;
    this.#queued = [];
    this.#durableVersion = 0;
    this.#addedVersion = 0;
    this.#releasingVersion = 0;
  }

  /** Called when the WAL is closed. */
  leave(): void {
    if (this.#header === undefined) return;
    this.#header = undefined;
    this.#journal.leave(this, this.#log.syncs.syncedVersion >= this.#addedVersion);
  }

  onStored(position: number): boolean {
    const before = this.durableVersion;
    for (const batch of this.#queued) batch.isStored ||= distance(batch.end, position) >= 0;
    const { isWaiting } = this;
    if (!isWaiting || this.durableVersion > before) this.#log.syncs.onEnded();
    return isWaiting;
  }

  onRefused(): void {
    this.#queued = this.#queued.filter(({ isStored }) => isStored);
    this.#log.syncs.onEnded();
  }

  beginRelease(): void {
    this.#releasingVersion = this.#addedVersion;
  }

  continueRelease(): boolean {
    const { syncs, syncFilesLater } = this.#log;
    if (syncs.failure === undefined && syncs.requestedVersion < this.#releasingVersion)
      syncFilesLater();
    return syncs.syncedVersion >= this.#releasingVersion;
  }

  /** The version that will be durable once all that has begun is done. */
  #requestedVersion(): number {
    let version = Math.max(this.durableVersion, this.#log.syncs.requestedVersion);
    for (const { after, last } of this.#queued)
      if (after <= version) version = Math.max(version, last);
    return version;
  }
}
