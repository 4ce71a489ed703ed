/**
 * What was removed and may be wanted back: kept in a folder for some time, less when the disk needs the space.
 *
 * The time is uptime, summed over restarts, so that no wall clock can shorten it; it stands in the file `ages`, and what
 * that file does not know has just come. The oldest goes first when less than `reserveBytes` are free.
 */
import type { Clock } from '../clock/clock.ts';
import type { Logger } from '../log/logger.ts';
import type { FileSystem } from './file-system.ts';

const AGES = 'ages';
const LOOK_MS = 60_000;
/** The ages are written this often: a restart forgets no more of them. */
const SAVE_MS = 600_000;

/** How things are kept. */
export interface TrashOptions {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Made when something comes. */
  readonly folder: string;
  readonly keepMs: number;
  readonly reserveBytes: number;
  /** What stays until somebody removes it by hand, by its name here; nothing. */
  readonly isPrecious?: (name: string) => boolean;
}

/** See the head of this file. One owner looks after a folder; anybody may put things there. */
export class Trash {
  readonly #options: TrashOptions;
  readonly #ages = new Map<string, number>();
  #lookedAt: number | undefined;
  #savedAt = -Infinity;

  constructor(options: TrashOptions) {
    this.#options = options;
  }

  /** Moves a file or folder here, in the place of one of its name; removes it at once when the disk is short of space. */
  put(path: string): void {
    const { fs, folder } = this.#options;
    const from = path.slice(0, path.lastIndexOf('/'));
    const name = path.slice(from.length + 1);
    if (this.#isShort(from)) {
      fs.removeFolder(path);
    } else {
      fs.makeFolder(folder);
      fs.removeFolder(`${folder}/${name}`);
      fs.rename(path, `${folder}/${name}`);
      fs.syncFolder(folder);
      this.#ages.delete(name);
    }
    fs.syncFolder(from);
  }

  /** Removes what was here for long enough, or is in the way. To be called often; what the disk refuses is tried again. */
  tick(): void {
    const { clock, folder, logger } = this.#options;
    const now = clock.monotonic();
    const passed = now - (this.#lookedAt ?? now);
    if (this.#lookedAt !== undefined && passed < LOOK_MS) return;
    try {
      if (this.#lookedAt === undefined) this.#load();
      this.#lookedAt = now;
      this.#look(now, passed);
    } catch (error) {
      if (!(error instanceof Error) || !('code' in error)) throw error;
      this.#lookedAt = now;
      logger.warn('TDB', `cleanup of ${folder} failed, retrying in a minute: ${error.message}`);
    }
  }

  #look(now: number, passed: number): void {
    const { fs, folder, keepMs, isPrecious = () => false } = this.#options;
    if (!fs.exists(folder)) return;
    const names = fs.list(folder).filter((name) => !name.startsWith(AGES) && !isPrecious(name));
    for (const name of this.#ages.keys()) if (!names.includes(name)) this.#ages.delete(name);
    for (const name of names) this.#ages.set(name, (this.#ages.get(name) ?? 0) + passed);
    const oldestFirst = [...this.#ages].sort(([, a], [, b]) => b - a);
    for (const [name, age] of oldestFirst) {
      if (age >= keepMs) this.#remove(name, 'its retention period has expired');
      else if (this.#isShort(folder)) this.#remove(name, 'the disk needs the space');
    }
    if (this.#ages.size > 0 && now - this.#savedAt >= SAVE_MS) this.#save(now);
  }

  #isShort(folder: string): boolean {
    const { fs, reserveBytes } = this.#options;
    return (fs.freeBytes?.(folder) ?? Infinity) < reserveBytes;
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
