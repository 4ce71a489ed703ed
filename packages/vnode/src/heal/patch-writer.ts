import { crc32 } from 'node:zlib';
import type { FileSystem } from '@tdnode/common';
import type { SnapshotSource } from '@tdnode/sync';
import {
  encodeManifest,
  segmentName,
  type BackgroundSteps,
  type Hole,
  type Manifest,
  type Store,
} from '@tdnode/tsdb';

/**
 * Writes a patch for another replica to a temporary folder, in background steps. A patch is a set
 * of segment files, with a manifest, that holds this replica's rows in the other's holes: the
 * ranges of tables and times that it lost with corrupt segments. The folder is removed after the
 * patch has been served.
 */
export class PatchWriter {
  readonly #fs: FileSystem;
  readonly #dir: string;
  readonly #steps: BackgroundSteps<void, Manifest>;
  #manifest: Manifest | undefined;

  constructor(fs: FileSystem, dir: string, store: Store, holes: readonly Hole[]) {
    this.#fs = fs;
    this.#dir = dir;
    this.#steps = store.inBackground(this.#write(store, holes));
  }

  *#write(store: Store, holes: readonly Hole[]): Generator<void, Manifest> {
    this.#fs.makeFolder(this.#dir);
    return yield* store.healer.writePatch(holes, this.#dir);
  }

  get isWritten(): boolean {
    return this.#manifest !== undefined;
  }

  get isParked(): boolean {
    return this.#steps.isParked;
  }

  /**
   * Writes the next part of the patch. Throws CorruptionError or an I/O error, after which the
   * caller must `cancel`.
   */
  step(): void {
    this.#manifest ??= this.#steps.next().value ?? undefined;
  }

  /** Stops the work and removes the files. */
  cancel(): void {
    this.#steps.close();
    this.#fs.removeFolder(this.#dir);
  }

  /** Opens the finished patch. Releasing it removes the files. */
  open(): SnapshotSource {
    const { flushedVersion, segments } = this.#manifest!;
    const manifest = encodeManifest(this.#manifest!);
    const files = [
      ...segments.map(({ partition, seq, info }) => ({
        name: segmentName(partition, seq),
        size: info.sizeBytes,
        crc: info.crc,
      })),
      { name: 'manifest', size: manifest.length, crc: crc32(manifest) },
    ];
    return {
      version: flushedVersion,
      files,
      read: (file, offset, length) =>
        file === segments.length
          ? manifest.subarray(offset, offset + length)
          : this.#read(files[file]!.name, offset, length),
      pathOf: (file) =>
        file === segments.length ? undefined : `${this.#dir}/${files[file]!.name}`,
      release: () => this.cancel(),
    };
  }

  #read(name: string, offset: number, length: number): Uint8Array {
    using handle = this.#fs.open(`${this.#dir}/${name}`, 'read');
    const bytes = new Uint8Array(length);
    return bytes.subarray(0, handle.read(bytes, offset));
  }
}
