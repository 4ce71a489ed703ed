import fs from 'node:fs';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { minimalFreeBytesOn, type FreeMinimum } from '../config/free-minimum.ts';
import { readVolumeSpaceSync } from '../fs/volume-space.ts';
import type { Clock } from '../clock/clock.ts';

/** The location, rotation and buffering of the log files. */
export interface LogFilesOptions {
  readonly folder: string;
  /** Stem of the file names: `taosdlog`. */
  readonly name: string;
  readonly maxLines: number;
  readonly keepDays: number;
  readonly isAsync: boolean;
  /** `minimalLogDirGB`. */
  readonly minimum: FreeMinimum;
  readonly clock: Clock;
  /** The first text of each new file; may be empty. */
  readonly banner: string;
  /** Formats the line that reports dropped lines. */
  readonly notice: (text: string) => string;
}

/** The maximum number of expired files that one rotation removes. */
const MAX_REMOVED_PER_ROTATION = 2;
const FLUSH_MS = 50;
const FLUSH_BYTES = 64 * 1024;
/** Interval between checks of the free space. */
const SPACE_CHECK_MS = 5000;
/** Used to estimate the line count of a file from an earlier run. */
const TYPICAL_LINE_BYTES = 100;
const DAY_MS = 86_400_000;

/**
 * Writes the log alternately to `<name>.0` and `<name>.1`.
 * - After `maxLines` lines, the other file is truncated and becomes the current one.
 * - With `keepDays` n > 0, the full file is kept as `<name>.<seconds>` and removed after n days.
 *   With n < 0 it is also compressed to `.gz`. With 0 the next rotation overwrites it.
 * - A restart continues in the file that was written last.
 * - Lines are buffered for at most `FLUSH_MS`, unless `isAsync` is false.
 * - Below the `minimum` of free space, or when a write fails, lines are dropped and the server
 *   keeps running. The next successful write reports how many.
 */
export class LogFiles {
  readonly #options: LogFilesOptions;
  #index: 0 | 1;
  #fd: number;
  #lines: number;
  #waiting: string[] = [];
  #waitingBytes = 0;
  #timer: NodeJS.Timeout | undefined;
  #spaceCheckedAt = Number.NEGATIVE_INFINITY;
  #hasSpace = true;
  /** Lines dropped since the last one that was written. */
  #lost = 0;
  #compressing: Promise<void> = Promise.resolve();
  /** Prevents any use of `#fd` after `close`, when the number may belong to another file. */
  #isClosed = false;

  /** Opens the most recently written file; throws if the folder is not writable. */
  constructor(options: LogFilesOptions) {
    this.#options = options;
    fs.mkdirSync(options.folder, { recursive: true });
    this.#index = this.#modifiedAt(1) > this.#modifiedAt(0) ? 1 : 0;
    this.#fd = fs.openSync(this.#file(this.#index), 'a');
    this.#lines = Math.floor(fs.fstatSync(this.#fd).size / TYPICAL_LINE_BYTES);
    if (this.#lines === 0) this.#addBanner();
  }

  /** Adds one line; `line` ends with its line feed. Lines that come after `close` are lost. */
  write(line: string): void {
    if (this.#isClosed) return;
    this.#waiting.push(line);
    this.#waitingBytes += line.length;
    this.#lines++;
    const { isAsync, maxLines } = this.#options;
    if (this.#lines >= maxLines) this.#switchFile();
    else if (!isAsync || this.#waitingBytes >= FLUSH_BYTES) this.flush();
    else this.#timer ??= setTimeout(() => this.flush(), FLUSH_MS).unref();
  }

  /** Writes all buffered lines to the operating system. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#waiting.length === 0) return;
    const lines = this.#waiting;
    this.#waiting = [];
    this.#waitingBytes = 0;
    if (this.#tryWrite(lines.join(''))) this.#lost = 0;
    else this.#lost += lines.length;
  }

  /** Switches to the other file, as if the current one were full. */
  rotate(): void {
    if (!this.#isClosed) this.#switchFile();
  }

  /** Flushes and closes; waits for a full file that is being compressed. */
  async close(): Promise<void> {
    this.flush();
    if (!this.#isClosed) fs.closeSync(this.#fd);
    this.#isClosed = true;
    await this.#compressing;
  }

  #file(index: 0 | 1): string {
    return path.join(this.#options.folder, `${this.#options.name}.${index}`);
  }

  #modifiedAt(index: 0 | 1): number {
    return fs.statSync(this.#file(index), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  }

  #switchFile(): void {
    this.flush();
    const full = this.#file(this.#index);
    const next = this.#index === 0 ? 1 : 0;
    try {
      const fd = fs.openSync(this.#file(next), 'w');
      fs.closeSync(this.#fd);
      this.#fd = fd;
      this.#index = next;
      this.#archive(full);
    } catch {
      // The other file cannot be opened, or the full one cannot be archived. Logging continues in
      // whichever file is open.
    }
    this.#lines = 0;
    this.#addBanner();
  }

  #addBanner(): void {
    if (this.#options.banner !== '') this.#waiting.push(this.#options.banner);
  }

  #archive(full: string): void {
    const { keepDays, clock, folder, name } = this.#options;
    if (keepDays === 0) return;
    const kept = path.join(folder, `${name}.${Math.floor(clock.now() / 1000)}`);
    fs.renameSync(full, kept);
    this.#removeOld(Math.abs(keepDays) * DAY_MS);
    if (keepDays < 0)
      this.#compressing = this.#compressing.then(() => compress(kept)).catch(() => undefined); // stays uncompressed
  }

  /**
   * Removes the oldest expired files, a few at a time, so that a briefly wrong clock cannot delete
   * them all.
   */
  #removeOld(ageMs: number): void {
    const { folder, name, clock } = this.#options;
    // Backtracking: `name` is a constant word, and the text is a file name.
    const pattern = new RegExp(`^${name}\\.(\\d{2,})(\\.gz)?$`, 'u');
    const kept = fs
      .readdirSync(folder)
      .map((entry) => ({ entry, at: Number(pattern.exec(entry)?.[1] ?? NaN) * 1000 }))
      .filter(({ at }) => clock.now() - at > ageMs)
      .sort((a, b) => a.at - b.at);
    for (const { entry } of kept.slice(0, MAX_REMOVED_PER_ROTATION))
      fs.unlinkSync(path.join(folder, entry));
  }

  #tryWrite(text: string): boolean {
    try {
      if (!this.#checkSpace()) return false;
      const droppedNotice =
        this.#lost === 0
          ? ''
          : this.#options.notice(`${this.#lost} lines could not be written here`);
      fs.writeSync(this.#fd, droppedNotice + text);
      return true;
    } catch {
      this.#hasSpace = false; // retried at the next space check
      return false;
    }
  }

  #checkSpace(): boolean {
    const now = this.#options.clock.monotonic();
    if (now - this.#spaceCheckedAt < SPACE_CHECK_MS) return this.#hasSpace;
    this.#spaceCheckedAt = now;
    const { freeBytes, totalBytes } = readVolumeSpaceSync(this.#options.folder);
    this.#hasSpace = freeBytes >= minimalFreeBytesOn(this.#options.minimum, totalBytes);
    return this.#hasSpace;
  }
}

async function compress(file: string): Promise<void> {
  await pipeline(fs.createReadStream(file), createGzip(), fs.createWriteStream(`${file}.gz`));
  fs.unlinkSync(file);
}
