/**
 * The open side of one manifest: its files, in the shape that readers want. Readers hold the set they
 * started with; a file goes when the last set that names it is let go.
 */
import { CorruptionError, type FileSystem } from '@tdnode/common';
import type { PageCache } from '../segment/page-cache.ts';
import { TableRuns } from '../segment/table-runs.ts';
import { segmentName, type Manifest, type SegmentEntry, type TimeRange } from './manifest.ts';
import type { OpenFiles } from './open-files.ts';
import { SegmentFile } from './segment-file.ts';

/** Where a store's files are, and what bounds how many are open. */
export interface FilePlace {
  readonly fs: FileSystem;
  readonly dir: string;
  readonly openFiles: OpenFiles;
  readonly cache: PageCache;
}

/** The index of a file that nobody has read for so long leaves the memory, after twice as long at the latest. */
const INDEX_IDLE_MS = 60_000;

/** See the head of this file. */
export class FileSet {
  readonly manifest: Manifest;
  /** Those that are read, in the manifest's order. */
  readonly files: readonly SegmentFile[];
  /** All that the manifest names. */
  readonly named: readonly SegmentFile[];
  /** Lane k: the k-th oldest file of each partition that has so many, ascending by partition. */
  readonly lanes: readonly (readonly SegmentFile[])[];
  #owners = 1;
  #idleAt = -Infinity;

  private constructor(
    manifest: Manifest,
    named: readonly SegmentFile[],
    isRead: (entry: SegmentEntry) => boolean,
  ) {
    this.manifest = manifest;
    this.named = named;
    const files = named.filter(({ entry }) => isRead(entry));
    this.files = files;
    const lanes: SegmentFile[][] = [];
    let depth = 0;
    for (let i = 0; i < files.length; i++) {
      const isSamePartition = i > 0 && files[i - 1]!.entry.partition === files[i]!.entry.partition;
      depth = isSamePartition ? depth + 1 : 0;
      (lanes[depth] ??= []).push(files[i]!);
    }
    this.lanes = lanes;
    for (const file of named) file.retain();
  }

  /**
   * The files of a manifest; those that `before` has too are shared. The caller owns the set. `isRead`: whether readers
   * are to see a file.
   */
  static of(
    place: FilePlace,
    manifest: Manifest,
    isRead: (entry: SegmentEntry) => boolean,
    before?: FileSet,
  ): FileSet {
    const known = new Map(before?.named.map((file) => [file.entry.seq, file]));
    const files = manifest.segments.map((entry) => {
      const path = `${place.dir}/${segmentName(entry.partition, entry.seq)}`;
      return known.get(entry.seq) ?? new SegmentFile(place, path, entry);
    });
    return new FileSet(manifest, files, isRead);
  }

  /** The lanes that may have rows of a table: where many tables came one after the other, most files have none. */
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

  /** Rows of a table, those of deleted stretches and of equal times included. */
  rowsOf(tid: number): number {
    let rows = 0;
    for (const file of this.files) {
      if (!file.mayHold(tid, -Infinity, Infinity)) continue;
      const runs = new TableRuns(file.reader(), tid, { from: -Infinity, to: Infinity });
      for (let run = runs.next(); run !== undefined; run = runs.next()) rows += run.rows;
    }
    return rows;
  }

  /** Whether a file has rows of a table near a stretch of time, by its index; one that cannot be read may have them. */
  mayHave(tid: number, range: TimeRange): boolean {
    return this.named.some((file) => mayHaveRun(file, tid, range));
  }

  /** Gives back indexes that only scans needed which are over. To be called often, with the monotonic time. */
  forgetIdle(now: number): void {
    if (now < this.#idleAt) return;
    this.#idleAt = now + INDEX_IDLE_MS;
    for (const file of this.named) file.forgetIfIdle();
  }

  retain(): void {
    this.#owners++;
  }

  /** One owner less; the last one closes files. Returns what failed to be removed from disk. */
  release(): Error[] {
    this.#owners--;
    if (this.#owners > 0) return [];
    const failed: Error[] = [];
    for (const file of this.named) {
      try {
        file.release();
      } catch (error) {
        if (!isIoError(error)) throw error;
        failed.push(error);
      }
    }
    return failed;
  }
}

/** Whether a run of the table overlaps the range, or the index cannot be read. */
export function mayHaveRun(file: SegmentFile, tid: number, range: TimeRange): boolean {
  if (!file.mayHold(tid, range.from, range.to)) return false;
  try {
    return new TableRuns(file.reader(), tid, range).next() !== undefined;
  } catch (error) {
    if (error instanceof CorruptionError || isIoError(error)) return true;
    throw error;
  }
}

/** Whether an error is the disk's (ENOSPC, EIO, …) and not ours. */
export function isIoError(error: unknown): error is Error & { readonly code: string } {
  return (
    error instanceof Error &&
    'code' in error &&
    typeof error.code === 'string' &&
    error.code.startsWith('E')
  );
}
