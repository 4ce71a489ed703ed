import {
  errorMessageOf,
  isSystemError,
  type Clock,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { EntryHeader } from './format.ts';
import { folderOfKey, removeKey } from './keys.ts';
import type { JournalMemory } from './memory.ts';
import { readJournal, replayEntries } from './replay.ts';
import type { Ring } from './ring.ts';

/** A file system whose WALs may use the journals of their data folders. */
export interface JournaledFileSystem extends FileSystem {
  /** If absent, each WAL syncs itself. */
  journalOf?(folder: string): Journal | undefined;
}

/** What a `Journal` needs from its thread. */
export interface JournalHost {
  readonly fs: FileSystem;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly logger: Logger;
  readonly thread: number;
  /** Whether this thread may start a dormant journal. */
  readonly mayStart: () => boolean;
  /** Called after each entry. The host must call `publish` once the current task has ended. */
  readonly onAdded: () => void;
}

/** An open WAL, as its journal sees it. */
export interface JournalMember {
  readonly folder: string;
  /** The entries up to this position of the ring are stored. Returns whether later ones wait. */
  onStored(position: number): boolean;
  /** The entries that are not known to be stored may never be. */
  onRefused(): void;
  /** Notes that its entries so far are to be released. */
  beginRelease(): void;
  /** Returns whether its own files have those entries. If not, it sees that they are being synced. */
  continueRelease(): boolean;
}

/** To write a larger batch twice costs more than a sync of its own. */
const MAX_BATCH_BYTES = 64 * 1024;

/** The least time between two attempts to complete WALs that nobody opens. */
const REPLAY_RETRY_MS = 10_000;

/**
 * One thread's side of a data folder's journal. It queues the batches of the thread's WALs, tells
 * them when those are stored, and releases the laps that they no longer need. See
 * docs/internals/formats/journal.md.
 */
export class Journal {
  readonly #memory: JournalMemory;
  readonly #ring: Ring;
  readonly #host: JournalHost;
  readonly #members = new Set<JournalMember>();
  /** The members with entries that the writer has not dealt with. */
  readonly #waiting = new Set<JournalMember>();
  /** The end of the last entry, which may not be published yet. */
  #head: number;
  #seenRefusals: number;
  /** The lap that the members are releasing, or have released. */
  #releasingLap: number;
  /** Whether a WAL that is not open may lack bytes that the journal has. */
  #hasOrphans: boolean;
  #nextReplayAt = 0;

  constructor(memory: JournalMemory, host: JournalHost) {
    const ring = memory.rings[host.thread]!;
    this.#memory = memory;
    this.#ring = ring;
    this.#host = host;
    // An engine that has crashed leaves its ring to the one that replaces it.
    this.#head = ring.get('head');
    this.#seenRefusals = ring.get('refusals');
    this.#releasingLap = ring.get('releasedLap');
    this.#hasOrphans = ring.get('isNeeded') === 1;
  }

  /**
   * Must be called before the WAL in `folder` is opened. Completes it, if it was left without a
   * sync. Throws I/O errors.
   */
  prepare(folder: string): void {
    if (this.#ring.get('wasUsed') === 0) return;
    const failure = this.#replayOrphans().get(folder);
    if (failure !== undefined) throw failure;
    // Recovery or a repair may change the bytes that its earlier entries have.
    removeKey(this.#host.fs, folder);
  }

  /** Whether a batch of `bytes` should be offered now. It also starts a dormant journal. */
  takes(bytes: number): boolean {
    if (bytes > MAX_BATCH_BYTES) return false;
    const { state } = this.#memory;
    if (state === 'dormant' && this.#host.mayStart()) this.#memory.changeState('dormant', 'wanted');
    return state === 'running';
  }

  /** Admits a WAL before its first entry, and returns the header for those. */
  join(member: JournalMember, key: string): EntryHeader {
    this.#members.add(member);
    this.#ring.set('wasUsed', 1);
    this.#noteNeed();
    return new EntryHeader(this.#host.thread, key.slice(this.#memory.shared.dataDir.length + 1));
  }

  /** `isSynced` says whether the WAL's own files have all its entries. */
  leave(member: JournalMember, isSynced: boolean): void {
    this.#members.delete(member);
    this.#waiting.delete(member);
    if (!isSynced) this.#hasOrphans = true;
    this.#noteNeed();
  }

  /** Queues an entry of `bytes` records. Returns its end in the ring, or undefined if that is full. */
  add(
    member: JournalMember,
    header: EntryHeader,
    parts: readonly Uint8Array[],
    bytes: number,
  ): number | undefined {
    const ring = this.#ring;
    if (header.bytes.length + bytes > ring.roomAfter(this.#head)) return undefined;
    this.#head = ring.put(header.bytes, this.#head);
    for (const part of parts) this.#head = ring.put(part, this.#head);
    this.#waiting.add(member);
    this.#host.onAdded();
    return this.#head;
  }

  /** Passes the new entries to the writer. */
  publish(): void {
    this.#ring.set('head', this.#head);
    this.#memory.wakeWriter();
  }

  /** Must be called whenever the writer has signalled this thread's ring. */
  onSignal(): void {
    this.#reportEntries();
    this.#releaseLap();
  }

  #reportEntries(): void {
    const tail = this.#ring.get('tail');
    const refusals = this.#ring.get('refusals');
    // The count does not say which entries were refused, so all that wait are given up.
    const isRefused = refusals !== this.#seenRefusals;
    this.#seenRefusals = refusals;
    for (const member of this.#waiting) {
      if (isRefused) member.onRefused();
      if (isRefused || !member.onStored(tail)) this.#waiting.delete(member);
    }
  }

  /** The writer repeats its signal with each block until the lap is released. */
  #releaseLap(): void {
    const lapBefore = this.#memory.lap - 1;
    if (this.#ring.get('releasedLap') >= lapBefore) return;
    if (this.#releasingLap < lapBefore) {
      this.#releasingLap = lapBefore;
      for (const member of this.#members) member.beginRelease();
    }
    if (this.#hasOrphans) this.#replayIfDue();
    let isReleased = !this.#hasOrphans;
    for (const member of this.#members) if (!member.continueRelease()) isReleased = false;
    if (isReleased) this.#ring.set('releasedLap', lapBefore);
  }

  /** An orphan may never be opened again, for example because its database was dropped. */
  #replayIfDue(): void {
    const { clock, logger } = this.#host;
    if (clock.monotonic() < this.#nextReplayAt) return;
    const warn = (folder: string, error: unknown): void =>
      logger.warn(
        'WAL',
        `${folder} cannot be completed from the journal: ${errorMessageOf(error)}`,
      );
    try {
      for (const [folder, error] of this.#replayOrphans()) warn(folder, error);
    } catch (error) {
      if (!isSystemError(error)) throw error;
      warn(this.#memory.shared.dataDir, error);
    }
    if (this.#hasOrphans) this.#nextReplayAt = clock.monotonic() + REPLAY_RETRY_MS;
  }

  /**
   * Completes this thread's WALs that are not open, if any needs that. Returns the errors by
   * folder, since one bad file must not keep the other WALs closed.
   */
  #replayOrphans(): Map<string, Error> {
    const { fs, thread } = this.#host;
    const failures = new Map<string, Error>();
    if (!this.#hasOrphans) return failures;
    const open = new Set(this.#members.values().map(({ folder }) => folder));
    for (const [key, entries] of readJournal(fs, this.#memory.shared.dataDir)) {
      if (entries[0]!.thread !== thread || open.has(folderOfKey(key))) continue;
      try {
        replayEntries(fs, key, entries);
      } catch (error) {
        if (!isSystemError(error)) throw error;
        failures.set(folderOfKey(key), error);
      }
    }
    this.#hasOrphans = failures.size > 0;
    this.#noteNeed();
    return failures;
  }

  #noteNeed(): void {
    this.#ring.set('isNeeded', this.#hasOrphans || this.#members.size > 0 ? 1 : 0);
  }
}
