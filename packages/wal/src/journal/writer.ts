import {
  errorMessageOf,
  isSystemError,
  type Clock,
  type FileHandle,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import {
  blockOf,
  blockSignature,
  journalFileName,
  journalFolder,
  newJournalId,
  type Block,
} from './format.ts';
import type { JournalMemory } from './memory.ts';
import type { Ring } from './ring.ts';

const FILES = 2;

/** After a failed write, entries are refused for this long. */
const RETRY_MS = 1000;

/**
 * A lap ends after this time at the latest. A block is gone two laps after its own, so rows that a
 * user has erased do not linger in a quiet journal.
 */
const MAX_LAP_MS = 15_000;

/** What a `JournalWriter` needs from its thread. */
export interface WriterHost {
  readonly fs: FileSystem;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly logger: Logger;
}

/** The entries of one ring that go into a block. */
export interface Taken {
  readonly ring: Ring;
  readonly end: number;
}

/**
 * Stores the entries of all rings in the journal's two files, which it fills in turns. It never
 * waits for another thread, and never touches a WAL. If it cannot store a block, it refuses the
 * entries, and their WALs sync themselves.
 */
export class JournalWriter implements Disposable {
  readonly #memory: JournalMemory;
  readonly #host: WriterHost;
  readonly #id = newJournalId();
  readonly #signature = blockSignature(journalFileName(this.#id, 0));
  /** By the lap's parity. Each is created when its first lap begins. */
  readonly #files = new Map<number, FileHandle>();
  /** The last lap with entries of each ring. */
  readonly #lastLaps = new Map<Ring, number>();
  #position = 0;
  #lapEndsAt: number;
  /** The last lap in which a block was written, or an attempt was made. */
  #lastUsedLap = -Infinity;
  /** Set from a failed write until one succeeds. */
  #retryAt: number | undefined;

  constructor(memory: JournalMemory, host: WriterHost) {
    this.#memory = memory;
    this.#host = host;
    this.#lapEndsAt = host.clock.monotonic() + MAX_LAP_MS;
    memory.lap = 1;
    memory.changeState('wanted', 'running');
  }

  /** Whether the files may hold a block. While they do, `tick` must be called every second or so. */
  get hasBlocks(): boolean {
    return this.#memory.lap <= this.#lastUsedLap + FILES;
  }

  /** Lets laps end and be released while no entries arrive. */
  tick(): void {
    this.#makeRoom(0);
    this.#signal([]);
  }

  /** Chooses the entries of the next block: all that the rings have now. */
  take(): Taken[] {
    const all = this.#memory.rings.map((ring) => ({ ring, end: ring.get('head') }));
    return all.filter(({ ring, end }) => end !== ring.get('tail'));
  }

  /** Writes and syncs a block, or refuses it, and tells the threads. */
  store(taken: readonly Taken[]): void {
    const entries = taken.flatMap(({ ring, end }) => ring.partsUpTo(end));
    const block = blockOf(this.#signature, entries);
    const isStored = this.#makeRoom(block.bytes) && this.#write(block);
    for (const { ring, end } of taken) {
      // A thread reads these in the opposite order, so it never takes a refused entry for stored.
      if (isStored) this.#lastLaps.set(ring, this.#memory.lap);
      else ring.set('refusals', ring.get('refusals') + 1);
      ring.set('tail', end);
    }
    this.#signal(taken);
  }

  [Symbol.dispose](): void {
    for (const file of this.#files.values()) file.close();
  }

  /** Wakes the threads with entries in `taken`, and those that have a lap to release. */
  #signal(taken: readonly Taken[]): void {
    for (const ring of this.#memory.rings)
      if (this.#holdsOtherFile(ring) || taken.some((one) => one.ring === ring)) ring.signal();
  }

  /** Begins the next lap if that is due and its file is released. Returns whether `bytes` fit then. */
  #makeRoom(bytes: number): boolean {
    const memory = this.#memory;
    const now = this.#host.clock.monotonic();
    const fits = this.#position + bytes <= memory.shared.fileBytes;
    if (fits && now < this.#lapEndsAt) return true;
    if (memory.rings.some((ring) => this.#holdsOtherFile(ring))) return fits;
    this.#cutEarlierLaps();
    memory.lap++;
    this.#position = 0;
    this.#lapEndsAt = now + MAX_LAP_MS;
    return true;
  }

  /** Removes what this lap has not overwritten. All of that has been released. */
  #cutEarlierLaps(): void {
    try {
      this.#files.get(this.#memory.lap % FILES)?.truncate(this.#position);
    } catch (error) {
      this.#noteFailure(error);
    }
  }

  /** Whether the ring's thread may still need the lap before the current one. */
  #holdsOtherFile(ring: Ring): boolean {
    const lapBefore = this.#memory.lap - 1;
    return ring.get('releasedLap') < lapBefore && (this.#lastLaps.get(ring) ?? 0) >= lapBefore;
  }

  /** After a failure, the next block overwrites this one, so the failed sync endangers nothing. */
  #write(block: Block): boolean {
    const { lap } = this.#memory;
    if (this.#retryAt !== undefined && this.#host.clock.monotonic() < this.#retryAt) return false;
    this.#lastUsedLap = lap;
    try {
      const file = this.#files.getOrInsertComputed(lap % FILES, (parity) => this.#create(parity));
      file.writev(block.parts, this.#position);
      file.sync();
    } catch (error) {
      this.#noteFailure(error);
      return false;
    }
    this.#retryAt = undefined;
    this.#position += block.bytes;
    return true;
  }

  #noteFailure(error: unknown): void {
    if (!isSystemError(error)) throw error;
    const { clock, logger } = this.#host;
    const what = `the journal of dataDir ${this.#memory.shared.dataDir} cannot be written`;
    if (this.#retryAt === undefined)
      logger.warn('WAL', `${what}, so each WAL is synced by itself: ${errorMessageOf(error)}`);
    this.#retryAt = clock.monotonic() + RETRY_MS;
  }

  #create(parity: number): FileHandle {
    const { fs } = this.#host;
    const { dataDir } = this.#memory.shared;
    const folder = journalFolder(dataDir);
    fs.makeFolder(folder);
    const file = fs.open(`${folder}/${journalFileName(this.#id, parity)}`, 'create');
    try {
      fs.syncFolder(folder);
      fs.syncFolder(dataDir);
    } catch (error) {
      file.close();
      throw error;
    }
    return file;
  }
}
