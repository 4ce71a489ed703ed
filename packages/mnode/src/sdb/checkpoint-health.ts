/**
 * Detects corruption of the checkpoint on disk. The state in memory is intact, so the remedy is to
 * write a new one.
 */
import { crc32 } from 'node:zlib';
import {
  CorruptionError,
  isMissingFile,
  isUnreadable,
  runSteps,
  type Clock,
  type FileSystem,
  type Logger,
  type Steps,
} from '@tdnode/common';
import { CHECKPOINT_FILE, verifiedBody } from './checkpoint-format.ts';
import { readPart, type PageFile } from './page-files.ts';

/** Minimum interval between background checks. */
const CHECK_INTERVAL_MS = 30_000;
/** Average scrub rate in bytes per ms. So a large checkpoint is checked less often. */
const SCRUB_RATE = 20;
/** The bytes of a file of pages that one background check reads. */
const PART_BYTES = 1024 * 1024;

/** The dependencies of `CheckpointHealth`. */
export interface HealthServices {
  readonly fs: FileSystem;
  readonly dir: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Verifies an mnode's checkpoint and remembers the result until it is replaced. */
export class CheckpointHealth {
  readonly #services: HealthServices;
  #files: readonly PageFile[] = [];
  #isCorrupt = false;
  #dueAt: number;
  /**
   * The check of all files that is in progress. It continues when a new checkpoint is written,
   * because that keeps most of the files.
   */
  #round: Steps<void> | undefined;

  constructor(services: HealthServices) {
    this.#services = services;
    this.#dueAt = services.clock.monotonic() + CHECK_INTERVAL_MS;
  }

  get isCorrupt(): boolean {
    return this.#isCorrupt;
  }

  /**
   * Called when a new checkpoint is in place. Clears `isCorrupt`, unless the new checkpoint shares
   * a file of pages with the corrupt one.
   */
  replaced(files: readonly PageFile[]): void {
    this.#isCorrupt &&= files.some((file) => this.#files.includes(file));
    this.#files = files;
  }

  /** Reads the next part of the checkpoint, which must exist, if that is due. */
  checkIfDue(): void {
    if (this.#isCorrupt || this.#services.clock.monotonic() < this.#dueAt) return;
    const round = this.#round ?? this.#check();
    this.#round = round.next().done === true ? undefined : round;
  }

  /** Reads all of the checkpoint, which must exist. */
  checkAll(): void {
    runSteps(this.#check());
  }

  /** The bytes of the checkpoint's own file; undefined, and logged once, if the checkpoint is corrupt or unreadable. */
  read(): Uint8Array | undefined {
    return this.#guarded(CHECKPOINT_FILE, (path) => {
      const bytes = this.#services.fs.readFile(path);
      verifiedBody(bytes, path);
      return bytes;
    });
  }

  /** Like `read`, for a part of a file of pages. The caller checks it. */
  readPart({ name }: PageFile, offset: number, length: number): Uint8Array | undefined {
    return this.#guarded(name, (path) => readPart(this.#services.fs, path, offset, length));
  }

  /** Reports a file whose checksum has not matched. */
  noteCorrupt(name: string, cause = 'checksum does not match'): void {
    if (this.#isCorrupt) return;
    this.#isCorrupt = true;
    const { dir, logger } = this.#services;
    logger.error('SDB', `corrupt checkpoint ${dir}/${name}, rewriting it from memory: ${cause}`);
  }

  *#check(): Steps<void> {
    this.read();
    for (const file of this.#files) {
      let crc = 0;
      let offset = 0;
      for (; offset < file.size; offset += PART_BYTES) {
        yield;
        // A later checkpoint may have removed the file.
        if (!this.#files.includes(file)) break;
        const part = this.readPart(file, offset, Math.min(PART_BYTES, file.size - offset));
        if (part === undefined) return;
        crc = crc32(part, crc);
      }
      if (offset >= file.size && crc !== file.crc) this.noteCorrupt(file.name);
    }
  }

  #guarded(name: string, read: (path: string) => Uint8Array): Uint8Array | undefined {
    if (this.#isCorrupt) return undefined;
    const { dir, clock } = this.#services;
    this.#dueAt = clock.monotonic() + CHECK_INTERVAL_MS;
    try {
      const bytes = read(`${dir}/${name}`);
      this.#dueAt += bytes.length / SCRUB_RATE;
      return bytes;
    } catch (error) {
      const isLost = isUnreadable(error) || isMissingFile(error);
      if (!(error instanceof CorruptionError) && !isLost) throw error;
      this.noteCorrupt(name, String(error));
      return undefined;
    }
  }
}
