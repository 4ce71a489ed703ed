import { crc32 } from 'node:zlib';
import { assert } from '@tdnode/common';
import type { SnapshotSource, StagedFile } from '@tdnode/sync';
import { CheckpointFile } from './checkpoint-file.ts';
import { CHECKPOINT_FILE } from './checkpoint-format.ts';
import { CheckpointHealth, type HealthServices } from './checkpoint-health.ts';
import type { CheckpointImage } from './checkpoint.ts';
import {
  noStoredPages,
  removeUnusedPageFiles,
  type PageFile,
  type StoredPages,
} from './page-files.ts';

/** The files of an mnode's checkpoint: which are in use, and how they travel to and from other mnodes. */
export class CheckpointFolder {
  readonly health: CheckpointHealth;
  readonly #services: HealthServices;
  readonly #inlineBytes: number;
  #stored = noStoredPages();
  /** The files of the snapshots that are being sent. */
  readonly #pinned = new Set<readonly PageFile[]>();
  /** The files of checkpoints that have failed so late that they may be in place after all. */
  #doubtful: PageFile[] = [];

  constructor(services: HealthServices, inlineBytes: number) {
    this.health = new CheckpointHealth(services);
    this.#services = services;
    this.#inlineBytes = inlineBytes;
  }

  /** Called with the pages of a checkpoint that has been read from the disk, or written to it. */
  use(stored: StoredPages): void {
    this.#stored = stored;
    this.health.replaced(stored.files);
  }

  /** Begins a new checkpoint. No other may be in progress. */
  begin(image: CheckpointImage): CheckpointFile {
    const { fs, dir } = this.#services;
    // A failed attempt may have filled the disk with its files.
    this.#removeUnused();
    // After damage, no old file is trusted.
    const stored = this.health.isCorrupt ? noStoredPages() : this.#stored;
    return new CheckpointFile(fs, dir, image, { stored, inlineBytes: this.#inlineBytes });
  }

  abandon(file: CheckpointFile): void {
    file.abandon();
    if (file.mayBeInstalled) this.#doubtful.push(...file.stored.files);
  }

  /**
   * Removes the files that only earlier checkpoints need. The checkpoint that was last passed to
   * `use` must be durable.
   */
  removeOutdated(): void {
    this.#doubtful = [];
    this.#removeUnused();
  }

  /** Pins the checkpoint for another mnode. Returns undefined if it is corrupt. */
  openSnapshot(version: number): SnapshotSource | undefined {
    const own = this.health.read();
    if (own === undefined) return undefined;
    const files = [...this.#stored.files];
    this.#pinned.add(files);
    return {
      version,
      files: [...files, { name: CHECKPOINT_FILE, size: own.length, crc: crc32(own) }],
      read: (at, offset, length) => {
        const file = files[at];
        if (file === undefined) return own.subarray(offset, offset + length);
        // The sender takes a short read for corruption, and ends the transfer.
        return this.health.readPart(file, offset, length) ?? new Uint8Array(0);
      },
      pathOf: (at) => files[at] && `${this.#services.dir}/${files[at].name}`,
      release: () => void this.#pinned.delete(files),
    };
  }

  /** Moves another mnode's checkpoint into place. Its own file goes last, so a crash leaves the old checkpoint whole. */
  install(staged: readonly StagedFile[]): void {
    const { fs, dir } = this.#services;
    const own = staged.find(({ name }) => name === CHECKPOINT_FILE);
    assert(own !== undefined, 'an mnode snapshot must include the checkpoint file');
    const pageFiles = staged.filter((file) => file !== own);
    for (const { name, path } of pageFiles) fs.rename(path, `${dir}/${name}`);
    if (pageFiles.length > 0) fs.syncFolder(dir);
    fs.rename(own.path, `${dir}/${CHECKPOINT_FILE}`);
    fs.syncFolder(dir);
  }

  #removeUnused(): void {
    const { fs, dir } = this.#services;
    const used = [this.#stored.files, this.#doubtful, ...this.#pinned].flat();
    removeUnusedPageFiles(fs, dir, new Set(used.map(({ name }) => name)));
  }
}
