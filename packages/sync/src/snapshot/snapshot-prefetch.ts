import { CopyPrefetch, type LoadQueue } from '@tdnode/common';
import type { SnapshotSource } from '../driver/state-machine.ts';

/**
 * The following files are loaded once they begin within `AHEAD_BYTES` of the reader's position, but
 * at most `AHEAD_FILES` of them.
 */
const AHEAD_BYTES = 4 * 1024 * 1024;
const AHEAD_FILES = 8;

/** How a replica's readers wait for the disk. */
export interface LoadServices {
  readonly loads: LoadQueue;
  /** Called from the event loop when a reader that has waited can go on. */
  readonly onLoaded: () => void;
}

/** A `CopyPrefetch` for one reader of a snapshot, which takes its files in their order. */
export class SnapshotPrefetch {
  readonly #snapshot: SnapshotSource;
  readonly #prefetch: CopyPrefetch;

  constructor(snapshot: SnapshotSource, { loads, onLoaded }: LoadServices) {
    this.#snapshot = snapshot;
    this.#prefetch = new CopyPrefetch(loads, onLoaded);
  }

  /** Whether `SnapshotSource.read` would not wait for the disk. If it would, `onLoaded` follows. */
  mayRead(file: number, offset: number, maxLength: number): boolean {
    const fileBytes = this.#snapshot.files[file]?.size ?? 0;
    const length = Math.min(maxLength, fileBytes - offset);
    const path = length > 0 ? this.#snapshot.pathOf?.(file) : undefined;
    if (path === undefined) return true;
    const read = { path, position: offset, length, fileBytes, isUnopened: true };
    const mayRead = this.#prefetch.mayRead(read);
    this.#expectFilesAfter(file, fileBytes - offset - length);
    return mayRead;
  }

  /** Announces that the allowed reads have been made. */
  pass(): void {
    this.#prefetch.pass();
  }

  close(): void {
    this.#prefetch.close();
  }

  /**
   * Starts to load the next files. Otherwise each small file would take a round trip to the disk.
   */
  #expectFilesAfter(file: number, unreadBytes: number): void {
    const { files } = this.#snapshot;
    const end = Math.min(files.length, file + 1 + AHEAD_FILES);
    let distance = unreadBytes;
    for (let next = file + 1; next < end && distance < AHEAD_BYTES; next++) {
      const { size } = files[next]!;
      const path = this.#snapshot.pathOf?.(next);
      if (path !== undefined && size > 0) this.#prefetch.expect(path, size);
      distance += size;
    }
  }
}
