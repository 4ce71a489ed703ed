/**
 * Detects corruption of the checkpoint on disk. The state in memory is intact, so the remedy is to
 * write a new one.
 */
import {
  CorruptionError,
  isMissingFile,
  isUnreadable,
  type Clock,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { CHECKPOINT_FILE, verifiedBody } from './checkpoint.ts';

/** Minimum interval between background checks. */
const CHECK_INTERVAL_MS = 30_000;
/**
 * Average scrub rate in bytes per ms. A check reads the whole file at once, so a large file is
 * checked less often.
 */
const SCRUB_RATE = 20;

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
  #isCorrupt = false;
  #dueAt: number;

  constructor(services: HealthServices) {
    this.#services = services;
    this.#dueAt = services.clock.monotonic() + CHECK_INTERVAL_MS;
  }

  get isCorrupt(): boolean {
    return this.#isCorrupt;
  }

  /** Whether a background check is due. */
  get isDue(): boolean {
    return this.#services.clock.monotonic() >= this.#dueAt;
  }

  /** Called when a new checkpoint is in place. Clears `isCorrupt`. */
  replaced(): void {
    this.#isCorrupt = false;
  }

  /** The bytes of the checkpoint, which must exist; undefined, and logged once, if it is corrupt or unreadable. */
  read(): Uint8Array | undefined {
    if (this.#isCorrupt) return undefined;
    const { fs, dir, clock, logger } = this.#services;
    const path = `${dir}/${CHECKPOINT_FILE}`;
    this.#dueAt = clock.monotonic() + CHECK_INTERVAL_MS;
    try {
      const bytes = fs.readFile(path);
      verifiedBody(bytes, path);
      this.#dueAt += bytes.length / SCRUB_RATE;
      return bytes;
    } catch (error) {
      const isLost = isUnreadable(error) || isMissingFile(error);
      if (!(error instanceof CorruptionError) && !isLost) throw error;
      this.#isCorrupt = true;
      logger.error('SDB', `corrupt checkpoint ${path}, rewriting it from memory: ${String(error)}`);
      return undefined;
    }
  }
}
