import { isSystemError } from './system-errors.ts';
import type { Clock } from '../clock/clock.ts';
import type { Logger } from '../log/logger.ts';
import type { FileSystem } from './file-system.ts';

const AGES = 'ages';
const SCAN_MS = 60_000;
/** Interval at which a trash with entries asks whether their space is needed. */
const ASK_MS = 1000;
/**
 * Interval at which the entries' ages are saved. A restart loses the age accumulated since the last
 * save.
 */
const SAVE_MS = 600_000;

/** The location and retention of a `Trash`. */
export interface TrashOptions {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Created on demand. */
  readonly folder: string;
  /** Read at each scan, so it may change. */
  readonly keepMs: number;
  /** Whether the disk needs the space of the entries. */
  readonly isSpaceNeeded: () => boolean;
  /** Selects the entries, by name, that `tick` never deletes. By default there are none. */
  readonly isPrecious?: (name: string) => boolean;
}

/**
 * Keeps removed files and folders for `keepMs`, in case they are needed again. When their
 * space is needed, the oldest are deleted early.
 *
 * Age is uptime summed over restarts, so a jump of the wall clock cannot shorten it. Ages are
 * stored in the file `ages`; an entry that is not listed there is new. Any number of instances may
 * `put` into one folder, but only one may call `tick`.
 */
export class Trash {
  readonly #options: TrashOptions;
  readonly #ages = new Map<string, number>();
  #scannedAt: number | undefined;
  #savedAt = -Infinity;
  #askAt = -Infinity;

  constructor(options: TrashOptions) {
    this.#options = options;
  }

  /**
   * Moves a file or folder into the trash, replacing an entry of the same name. Deletes it instead
   * if the disk is low on space.
   */
  put(path: string): void {
    const { fs, folder } = this.#options;
    const from = path.slice(0, path.lastIndexOf('/'));
    const name = path.slice(from.length + 1);
    if (this.#options.isSpaceNeeded()) {
      fs.removeFolder(path);
    } else {
      fs.makeFolder(folder);
      fs.removeFolder(`${folder}/${name}`);
      fs.rename(path, `${folder}/${name}`);
      fs.syncFolder(folder);
      this.#ages.set(name, 0);
    }
    fs.syncFolder(from);
  }

  /**
   * Deletes expired entries, and more if space is low. May be called often, but scans only once a
   * minute, or once a second in a shortage. Disk errors are logged, and the next scan retries.
   */
  tick(): void {
    const { clock, folder, logger } = this.#options;
    const now = clock.monotonic();
    const elapsedMs = now - (this.#scannedAt ?? now);
    try {
      if (this.#scannedAt !== undefined && elapsedMs < SCAN_MS && !this.#isUrgent(now)) return;
      if (this.#scannedAt === undefined) this.#load();
      this.#scannedAt = now;
      this.#scan(now, elapsedMs);
    } catch (error) {
      if (!isSystemError(error)) throw error;
      this.#scannedAt = now;
      this.#askAt = now + SCAN_MS;
      logger.warn('TDB', `cleanup of ${folder} failed, retrying in a minute: ${error.message}`);
    }
  }

  #isUrgent(now: number): boolean {
    if (this.#ages.size === 0 || now < this.#askAt) return false;
    this.#askAt = now + ASK_MS;
    return this.#options.isSpaceNeeded();
  }

  #scan(now: number, elapsedMs: number): void {
    const { fs, folder, keepMs, isPrecious = () => false } = this.#options;
    if (!fs.exists(folder)) return;
    const names = fs.list(folder).filter((name) => !name.startsWith(AGES) && !isPrecious(name));
    for (const name of this.#ages.keys()) if (!names.includes(name)) this.#ages.delete(name);
    for (const name of names) this.#ages.set(name, (this.#ages.get(name) ?? 0) + elapsedMs);
    const oldestFirst = [...this.#ages].sort(([, a], [, b]) => b - a);
    for (const [name, age] of oldestFirst) {
      if (age >= keepMs) this.#remove(name, 'its retention period has expired');
      else if (this.#options.isSpaceNeeded()) this.#remove(name, 'the disk needs the space');
    }
    if (this.#ages.size > 0 && now - this.#savedAt >= SAVE_MS) this.#save(now);
  }

  #remove(name: string, why: string): void {
    const { fs, folder, logger } = this.#options;
    fs.removeFolder(`${folder}/${name}`);
    this.#ages.delete(name);
    logger.info('TDB', `${folder}/${name} is removed: ${why}`);
  }

  #load(): void {
    const { fs, folder } = this.#options;
    const path = `${folder}/${AGES}`;
    if (!fs.exists(path)) return;
    for (const line of new TextDecoder().decode(fs.readFile(path)).split('\n')) {
      const [age = '', name = ''] = line.split(' ');
      if (name !== '' && Number(age) >= 0) this.#ages.set(name, Number(age));
    }
  }

  #save(now: number): void {
    const { fs, folder } = this.#options;
    this.#savedAt = now;
    const text = Array.from(this.#ages, ([name, age]) => `${Math.round(age)} ${name}\n`).join('');
    const file = fs.open(`${folder}/${AGES}.new`, 'create');
    try {
      file.write(new TextEncoder().encode(text), 0);
    } finally {
      file.close();
    }
    fs.rename(`${folder}/${AGES}.new`, `${folder}/${AGES}`);
  }
}
