/** A file that can be closed at any time, and reopens itself when it is read. */
export interface ReopenableFile {
  /** The CLOCK reference bit: set by each read, cleared by `OpenFiles`. */
  wasRead: boolean;
  /** Closes the file and frees its read buffers. */
  closeHandle(): void;
}

/**
 * The default limit on open files. Opening one costs tens of microseconds, about as much as reading
 * its first block, so there is no gain in keeping more than a scan merges at once.
 */
const MAX_OPEN_FILES = 64;

/**
 * Limits the number of open segment files, because a scan may read thousands and file descriptors
 * are limited. All stores of a thread share one instance.
 *
 * Eviction uses second chance (CLOCK): a read only sets a flag, and opening a file beyond the limit
 * closes the next file whose flag is clear.
 */
export class OpenFiles {
  readonly #max: number;
  readonly #files: ReopenableFile[] = [];
  #hand = 0;

  constructor(max = MAX_OPEN_FILES) {
    this.#max = max;
  }

  /** Registers a newly opened file, and closes another if the limit is reached. */
  add(file: ReopenableFile): void {
    if (this.#files.length < this.#max) {
      this.#files.push(file);
      return;
    }
    while (this.#files[this.#hand]!.wasRead) {
      this.#files[this.#hand]!.wasRead = false;
      this.#step();
    }
    const old = this.#files[this.#hand]!;
    this.#files[this.#hand] = file;
    this.#step();
    old.closeHandle();
  }

  /** Unregisters a file that its owner is closing. */
  remove(file: ReopenableFile): void {
    const at = this.#files.indexOf(file);
    const last = this.#files.pop()!;
    if (last !== file) this.#files[at] = last;
    if (this.#hand >= this.#files.length) this.#hand = 0;
  }

  #step(): void {
    this.#hand = (this.#hand + 1) % this.#files.length;
  }
}
