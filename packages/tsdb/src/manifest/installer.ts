import type { FileSystem } from '@tdnode/common';
import type { Manifest } from './manifest.ts';
import { prepareManifest, replaceManifest } from './manifest-file.ts';

/**
 * Replaces the manifest in two stages, each of which may fail and be retried:
 *
 * 1. `begin` syncs the folder (for the new segments' names), writes and syncs a temporary manifest,
 *    and renames it.
 * 2. `finish` syncs the folder (for the rename).
 *
 * Between the stages a crash may leave either manifest, so the files of both must be kept, and
 * readers use the old one until `finish`. A rename that reports an error (EIO) may still have taken
 * effect, so the new files are kept then too, at worst as orphans.
 */
export class ManifestInstaller {
  readonly #fs: FileSystem;
  readonly #dir: string;
  #pending: Manifest | undefined;
  #mayBeInstalled = false;

  constructor(fs: FileSystem, dir: string) {
    this.#fs = fs;
    this.#dir = dir;
  }

  /** Whether stage 1 is done and stage 2 is not. */
  get isPending(): boolean {
    return this.#pending !== undefined;
  }

  /** Whether the manifest on disk may refer to the new files although `begin` failed. */
  get mayBeInstalled(): boolean {
    return this.#mayBeInstalled;
  }

  begin(manifest: Manifest): void {
    this.#mayBeInstalled = false;
    this.#fs.syncFolder(this.#dir);
    prepareManifest(this.#fs, this.#dir, manifest);
    this.#mayBeInstalled = true;
    replaceManifest(this.#fs, this.#dir);
    this.#pending = manifest;
  }

  /**
   * Makes the rename durable and returns the installed manifest, or undefined if none is pending.
   */
  finish(): Manifest | undefined {
    if (this.#pending === undefined) return undefined;
    this.#fs.syncFolder(this.#dir);
    const manifest = this.#pending;
    this.#pending = undefined;
    return manifest;
  }
}
