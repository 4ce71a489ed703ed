import {
  CorruptionError,
  isMissingFile,
  isUnreadable,
  observedRead,
  systemCodeOf,
  type FileHandle,
  type FileSystem,
} from '@tdnode/common';
import type { PageCache } from '../segment/page-cache.ts';
import { SegmentReader, type PagedIndex } from '../segment/segment-reader.ts';
import type { SegmentBytes } from '../segment/segment-types.ts';
import { TableTotals } from '../segment/table-totals.ts';
import type { SegmentEntry } from './manifest.ts';
import type { OpenFiles, ReopenableFile } from './open-files.ts';

/** A file as cursors and compactions read it. */
export interface IndexedFile {
  readonly entry: SegmentEntry;
  mayHold(tid: number, from: number, to: number): boolean;
  reader(): PagedIndex;
}

/**
 * A segment file, shared by all file sets that list it. Once superseded, it is removed from disk
 * when the last of them is released.
 *
 * The descriptor is opened on demand and may be closed by `OpenFiles`, and the index root is
 * dropped when idle. An existing reader keeps working in both cases.
 */
export class SegmentFile implements IndexedFile, SegmentBytes, ReopenableFile {
  readonly entry: SegmentEntry;
  readonly path: string;
  wasRead = false;
  readonly #fs: FileSystem;
  readonly #openFiles: OpenFiles;
  readonly #cache: PageCache;
  #handle: FileHandle | undefined;
  #reader: SegmentReader | undefined;
  #totals: TableTotals | undefined;
  #isIndexUsed = false;
  #refCount = 0;
  #dispose: ((path: string) => void) | undefined;

  constructor(
    place: { readonly fs: FileSystem; readonly openFiles: OpenFiles; readonly cache: PageCache },
    path: string,
    entry: SegmentEntry,
  ) {
    this.#fs = place.fs;
    this.#openFiles = place.openFiles;
    this.#cache = place.cache;
    this.path = path;
    this.entry = entry;
  }

  /** Whether the file may have rows of a table in [from, to]. Does no I/O. */
  mayHold(tid: number, from: number, to: number): boolean {
    const { info } = this.entry;
    return tid >= info.tidFirst && tid <= info.tidLast && info.tsFirst <= to && info.tsLast >= from;
  }

  /** Whether the root of the index is in memory. */
  get isIndexed(): boolean {
    return this.#reader !== undefined;
  }

  /** The reader, with the root of the index in memory. Throws CorruptionError. */
  reader(): SegmentReader {
    this.#isIndexUsed = true;
    return (this.#reader ??= SegmentReader.over(this, this.#cache));
  }

  /** The row count and time span of each table. Throws CorruptionError. */
  totals(): TableTotals {
    const reader = this.reader();
    return (this.#totals ??= new TableTotals(reader, this.#cache));
  }

  /** Throws CorruptionError for a missing file or an unreadable sector. */
  read(into: Uint8Array, position: number): number {
    try {
      const handle = this.#open();
      const { loads } = this.#fs;
      if (loads === undefined) return handle.read(into, position);
      return observedRead({ path: this.path, handle, loads }, into, position);
    } catch (error) {
      throw asCorruption(error, this.path, position);
    }
  }

  size(): number {
    try {
      return this.#open().size();
    } catch (error) {
      throw asCorruption(error, this.path, 0);
    }
  }

  isCached(position: number, length: number): boolean {
    const inFile = Math.min(length, this.entry.info.sizeBytes - position);
    return this.#fs.loads?.isCached({ path: this.path, position, length: inFile }) === true;
  }

  #open(): FileHandle {
    this.wasRead = true;
    if (this.#handle !== undefined) return this.#handle;
    const handle = this.#fs.open(this.path, 'read');
    this.#handle = handle;
    this.#openFiles.add(this);
    return handle;
  }

  closeHandle(): void {
    this.#handle?.close();
    this.#handle = undefined;
    this.#reader?.release();
  }

  /** Drops the index from memory if it has not been used since the last call. */
  evictIndexIfIdle(): void {
    if (!this.#isIndexUsed) this.#evictIndex();
    this.#isIndexUsed = false;
  }

  #evictIndex(): void {
    this.#reader?.close();
    this.#totals?.close();
    this.#reader = this.#totals = undefined;
  }

  get isReleased(): boolean {
    return this.#refCount === 0;
  }

  retain(): void {
    this.#refCount++;
  }

  /**
   * Marks the file as absent from the durable manifest. `dispose` is called once it has no readers.
   */
  markObsolete(dispose: (path: string) => void): void {
    this.#dispose = dispose;
  }

  /** Drops a reference. Throws an I/O error if an obsolete file cannot be removed. */
  release(): void {
    this.#refCount--;
    if (this.#refCount > 0) return;
    if (this.#handle !== undefined) this.#openFiles.remove(this);
    this.closeHandle();
    this.#evictIndex();
    this.#dispose?.(this.path);
  }
}

function asCorruption(error: unknown, path: string, position: number): unknown {
  if (isMissingFile(error)) return new CorruptionError(path, 0, 'segment file is missing');
  if (!isUnreadable(error)) return error;
  return new CorruptionError(path, position, `read failed with ${systemCodeOf(error)}`);
}
