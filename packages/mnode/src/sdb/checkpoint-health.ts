/** Whether the checkpoint on disk is still what was written. Memory is sound, so the remedy is to write a new one. */
import { CorruptionError, type Clock, type FileSystem, type Logger } from '@tdnode/common';
import { CHECKPOINT_FILE, verifiedBody } from './checkpoint.ts';

/** Shortest pause between two background checks, ms. */
const REST_MS = 30_000;
/** A check reads the whole file at once, so a large one is checked rarely: at this average rate, bytes per ms. */
const SCRUB_RATE = 20;

/** What the checks need. */
export interface HealthServices {
  readonly fs: FileSystem;
  readonly dir: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Verifies an mnode's checkpoint and remembers the result until it is replaced. */
export class CheckpointHealth {
  readonly #services: HealthServices;
  #isCorrupt = false;
  #dueAt: number;

  constructor(services: HealthServices) {
    this.#services = services;
    this.#dueAt = services.clock.monotonic() + REST_MS;
  }

  get isCorrupt(): boolean {
    return this.#isCorrupt;
  }

  /** Whether a background check is due. */
  get isDue(): boolean {
    return this.#services.clock.monotonic() >= this.#dueAt;
  }

  /** A new checkpoint is in place. */
  replaced(): void {
    this.#isCorrupt = false;
  }

  /** The bytes of the checkpoint, which must exist; undefined, and logged once, if it is corrupt or unreadable. */
  read(): Uint8Array | undefined {
    if (this.#isCorrupt) return undefined;
    const { fs, dir, clock, logger } = this.#services;
    const path = `${dir}/${CHECKPOINT_FILE}`;
    this.#dueAt = clock.monotonic() + REST_MS;
    try {
      const bytes = fs.readFile(path);
      verifiedBody(bytes, path);
      this.#dueAt += bytes.length / SCRUB_RATE;
      return bytes;
    } catch (error) {
      const code = error instanceof Error && 'code' in error ? error.code : undefined;
      if (!(error instanceof CorruptionError) && code !== 'EIO' && code !== 'ENOENT') throw error;
      this.#isCorrupt = true;
      logger.error('SDB', `corrupt checkpoint ${path}, rewriting it from memory: ${String(error)}`);
      return undefined;
    }
  }
}
