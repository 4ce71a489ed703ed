import { CorruptionError, isSystemError, type FileSystem } from '@tdnode/common';
import type { PageCache } from '../segment/page-cache.ts';
import { TableRuns } from '../segment/table-runs.ts';
import { segmentName, type Manifest, type SegmentEntry, type TimeRange } from './manifest.ts';
import type { OpenFiles } from './open-files.ts';
import { SegmentFile } from './segment-file.ts';
import { FlushedTombstones } from './tombstones.ts';

/** A store's folder, and the shared limits on open files and cached pages. */
export interface FileEnvironment {
  readonly fs: FileSystem;
  readonly dir: string;
  readonly openFiles: OpenFiles;
  readonly cache: PageCache;
  /** The name of a segment's file. Default: `segmentName`. */
  readonly nameOf?: (entry: SegmentEntry) => string;
}

/** A set of files that is retained until this is disposed of. */
export interface PinnedFiles extends Disposable {
  readonly files: FileSet;
}

/** A file's index is dropped from memory once it has been unused for one to two times this long. */
const INDEX_IDLE_MS = 60_000;

/**
 * The segment files of one manifest, arranged for readers. It is reference counted: a reader
 * retains the set that it started with, and a file is closed when the last set that lists it is
 * released.
 */
export class FileSet {
  readonly manifest: Manifest;
  readonly tombstones: FlushedTombstones;
  /** The files that are visible to readers, in manifest order. */
  readonly files: readonly SegmentFile[];
  /** All files in the manifest, including those of expired partitions. */
  readonly allFiles: readonly SegmentFile[];
  /**
   * The files as inputs (lanes) of a merge. Lane k holds the k-th oldest file of each partition
   * that has one, ascending by partition, so its files do not overlap in time.
   */
  readonly lanes: readonly (readonly SegmentFile[])[];
  #refCount = 1;
  #idleAt = -Infinity;

  private constructor(
    manifest: Manifest,
    allFiles: readonly SegmentFile[],
    isVisible: (entry: SegmentEntry) => boolean,
  ) {
    this.manifest = manifest;
    this.tombstones = new FlushedTombstones(manifest.tombstones);
    this.allFiles = allFiles;
    const files = allFiles.filter(({ entry }) => isVisible(entry));
    this.files = files;
    const lanes: SegmentFile[][] = [];
    let depth = 0;
    for (let i = 0; i < files.length; i++) {
      const isSamePartition = i > 0 && files[i - 1]!.entry.partition === files[i]!.entry.partition;
      depth = isSamePartition ? depth + 1 : 0;
      (lanes[depth] ??= []).push(files[i]!);
    }
    this.lanes = lanes;
    for (const file of allFiles) file.retain();
  }

  /**
   * Creates the set for a manifest, sharing the files that `before` also has. The caller owns one
   * reference. `isVisible` selects the files that readers see.
   */
  static of(
    place: FileEnvironment,
    manifest: Manifest,
    isVisible: (entry: SegmentEntry) => boolean,
    before?: FileSet,
  ): FileSet {
    const known = new Map(before?.allFiles.map((file) => [file.entry.seq, file]));
    const files = manifest.segments.map((entry) => {
      const name = place.nameOf?.(entry) ?? segmentName(entry.partition, entry.seq);
      const path = `${place.dir}/${name}`;
      return known.get(entry.seq) ?? new SegmentFile(place, path, entry);
    });
    return new FileSet(manifest, files, isVisible);
  }

  /**
   * The lanes that may have rows of a table in the range. If tables were written one after another,
   * most files have no rows of a given table.
   */
  lanesOf(tid: number, { from, to }: TimeRange): (readonly SegmentFile[])[] {
    const found: (readonly SegmentFile[])[] = [];
    for (const lane of this.lanes)
      for (const file of lane)
        if (file.mayHold(tid, from, to)) {
          found.push(lane);
          break;
        }
    return found;
  }

  /** The number of a table's rows in the files, including deleted rows and duplicates. */
  rowsOf(tid: number): number {
    let rows = 0;
    for (const file of this.files) {
      if (!file.mayHold(tid, -Infinity, Infinity)) continue;
      const runs = new TableRuns(file.reader(), tid, { from: -Infinity, to: Infinity });
      for (let run = runs.next(); run !== undefined; run = runs.next()) rows += run.rows;
    }
    return rows;
  }

  /**
   * Whether, in any file, the time span of the table's rows in some block overlaps the range. An
   * unreadable index counts as a match.
   */
  mayHave(tid: number, range: TimeRange): boolean {
    return this.allFiles.some((file) => mayHaveRun(file, tid, range));
  }

  /** Drops the indexes of idle files from memory. Call it regularly with the monotonic time. */
  evictIdleIndexes(now: number): void {
    if (now < this.#idleAt) return;
    this.#idleAt = now + INDEX_IDLE_MS;
    for (const file of this.allFiles) file.evictIndexIfIdle();
  }

  retain(): void {
    this.#refCount++;
  }

  /**
   * Drops a reference; the last one releases the files. Returns the errors from removing obsolete
   * files.
   */
  release(): Error[] {
    this.#refCount--;
    if (this.#refCount > 0) return [];
    const failed: Error[] = [];
    for (const file of this.allFiles) {
      try {
        file.release();
      } catch (error) {
        if (!isSystemError(error)) throw error;
        failed.push(error);
      }
    }
    return failed;
  }
}

/**
 * Whether the time span of the table's rows in some block overlaps the range, or the index cannot
 * be read.
 */
export function mayHaveRun(file: SegmentFile, tid: number, range: TimeRange): boolean {
  if (!file.mayHold(tid, range.from, range.to)) return false;
  try {
    return new TableRuns(file.reader(), tid, range).next() !== undefined;
  } catch (error) {
    if (error instanceof CorruptionError || isSystemError(error)) return true;
    throw error;
  }
}
