import type { FileSystem } from '@tdnode/common';
import { readCheckpoint, type Checkpoint } from './checkpoint.ts';

/**
 * Preloads the checkpoint while the engine threads open the vnodes that the mnode needs. It is
 * valid only for the first open; later opens read the disk again.
 */
export class EarlyCheckpoint {
  #read: Checkpoint | undefined;

  /** Reads the checkpoint in the mnode's folder, if there is one. */
  constructor(fs: FileSystem, dir: string) {
    try {
      this.#read = readCheckpoint(fs, dir);
    } catch {
      // Opening the mnode reads the file again and reports the error.
    }
  }

  /** Returns the checkpoint on the first call, and undefined afterwards. */
  take(): Checkpoint | undefined {
    const read = this.#read;
    this.#read = undefined;
    return read;
  }
}
