import { loadMissing, type EvictLoaded, type FileSystem } from '@tdnode/common';
import { metaLogRanges } from './snapshot.ts';

/**
 * Loads the meta log into the system's cache before a snapshot is opened, since opening reads all
 * of it. The caller retries on every tick until the load has ended.
 */
export class MetaLoad {
  readonly #fs: FileSystem;
  readonly #folder: string;
  #isLoading = false;
  /** Set from the end of a load until its use. */
  #evict: EvictLoaded | undefined;

  constructor(fs: FileSystem, folder: string) {
    this.#fs = fs;
    this.#folder = folder;
  }

  /** Returns the result of `open`, or undefined without calling it while the meta log is being loaded. */
  whenLoaded<T>(open: () => T): T | undefined {
    if (!this.#isLoading && this.#evict === undefined) this.#start();
    if (this.#isLoading) return undefined;
    try {
      return open();
    } finally {
      this.#evict?.();
      this.#evict = undefined;
    }
  }

  #start(): void {
    const { loads } = this.#fs;
    const loading = loads && loadMissing(loads, metaLogRanges(this.#fs, this.#folder));
    if (loading !== undefined) void this.#await(loading);
  }

  async #await(loading: Promise<EvictLoaded>): Promise<void> {
    this.#isLoading = true;
    this.#evict = await loading;
    this.#isLoading = false;
  }
}
