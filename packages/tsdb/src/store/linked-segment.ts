import { MAX_BATCH_ROWS, diskAccountOf } from '@tdnode/common';
import { runCompaction } from '../compact/run.ts';
import { SegmentOutput, type OutputOptions } from '../flush/output.ts';
import { storedColumns } from '../heal/stored-columns.ts';
import type { FileEnvironment } from '../manifest/file-set.ts';
import type { SegmentEntry, TimeRange, Tombstone } from '../manifest/manifest.ts';
import { SegmentFile } from '../manifest/segment-file.ts';
import { FlushedTombstones } from '../manifest/tombstones.ts';
import { loadedPages } from '../prefetch/loaded-pages.ts';
import type { ColumnKind } from '../segment/layouts.ts';
import { blockRowsFor } from '../segment/segment-writer.ts';
import { runsOfPage, type StoredRun } from '../segment/table-runs.ts';
import { clipRanges, unite } from '../time-ranges.ts';
import type { JobContext } from './jobs.ts';

/** The runs or ranges between two yields. */
const STEP_ITEMS = 1024;

const NO_RANGES: readonly TimeRange[] = [];

/** What a `LinkedSegment` needs of its store. */
export interface LinkedSegmentHost {
  readonly files: FileEnvironment;
  readonly context: JobContext;
  readonly output: OutputOptions;
}

/** The share of a file's bytes that the selected rows take, from 0 to 1. */
export interface SelectedShare {
  /** Counts only the runs that are selected whole. */
  readonly atLeast: number;
  /** Assumes that the rows of a run are evenly spaced. */
  readonly likely: number;
}

/**
 * A hard link to a segment file that has left the store, and that the undo log keeps for some of
 * its rows. This class copies those rows into a smaller file, which `Store.openLinked` can read
 * under the original's manifest entry. The generators yield where other work may run, and throw
 * CorruptionError and I/O errors.
 */
export class LinkedSegment {
  readonly #host: LinkedSegmentHost;
  readonly #file: SegmentFile;
  /** By tid, in any order. */
  readonly #selected = new Map<number, TimeRange[]>();

  constructor(host: LinkedSegmentHost, entry: SegmentEntry, path: string) {
    this.#host = host;
    this.#file = new SegmentFile(host.files, path, entry);
    this.#file.retain();
  }

  /** Adds the rows in these ranges that the tombstones do not hide. */
  *select(
    ranges: readonly (TimeRange & { readonly tid: number })[],
    tombstones: readonly Tombstone[],
  ): Generator<void, void> {
    const hidden = new FlushedTombstones(tombstones);
    for (const [i, range] of ranges.entries()) {
      if (i % STEP_ITEMS === 0) yield;
      const { tid, from, to } = range;
      if (!this.#file.mayHold(tid, from, to)) continue;
      const own = this.#selected.get(tid) ?? [];
      this.#selected.set(tid, own);
      for (const part of hidden.visible(this.#file.entry, tid, [range])) own.push(part);
    }
  }

  /** Reads only the index. */
  *measure(): Generator<void, SelectedShare> {
    const bytes = { all: 0, whole: 0, partial: 0 };
    let table = { tid: 0, ranges: NO_RANGES };
    let runs = 0;
    for (const run of this.#loadedRuns()) {
      if (run === undefined) {
        yield;
        continue;
      }
      const { tid, block, rows, tsFirst, tsLast } = run;
      if (tid !== table.tid) table = { tid, ranges: this.#rangesOf(tid) };
      const runBytes = (block.size * rows) / block.rows;
      bytes.all += runBytes;
      for (const { from, to } of clipRanges(table.ranges, { from: tsFirst, to: tsLast })) {
        if (from === tsFirst && to === tsLast) bytes.whole += runBytes;
        else bytes.partial += runBytes * ((to - from) / (tsLast - tsFirst));
      }
      if (++runs % STEP_ITEMS === 0) yield;
    }
    // Regular timestamps without values take no bytes in their blocks.
    const all = Math.max(1, bytes.all);
    return { atLeast: bytes.whole / all, likely: (bytes.whole + bytes.partial) / all };
  }

  /**
   * Writes the selected rows to a synced file in `dir`, under its `segmentName`. Returns undefined
   * if there are none. Leaves no file unless it runs to its end. Also throws `NoRoomError`.
   */
  *copyTo(dir: string, likelyBytes: number): Generator<void, SegmentEntry | undefined> {
    const { duplicates, scratches } = this.#host.context;
    const output = new SegmentOutput({ ...this.#host.output, dir });
    const input = {
      files: [this.#file],
      seq: this.#file.entry.seq,
      columnsOf: (tid: number, runs: readonly StoredRun[]) => this.#columnsOf(tid, runs),
      visible: (_: SegmentEntry, tid: number) => this.#rangesOf(tid),
      duplicates,
      scratches,
    };
    let isWritten = false;
    try {
      output.reserve(diskAccountOf(this.#host.files.fs, dir), likelyBytes);
      yield* runCompaction(input, output);
      isWritten = true;
      return output.entries[0];
    } finally {
      if (!isWritten) output.abandon();
      output.release();
    }
  }

  close(): void {
    this.#file.release();
  }

  /** All runs, and undefined where the work waits for the disk. */
  *#loadedRuns(): Generator<StoredRun | undefined, void> {
    for (const page of loadedPages(this.#file)) {
      if (page === undefined) yield;
      else yield* runsOfPage(page);
    }
  }

  #rangesOf(tid: number): readonly TimeRange[] {
    const ranges = this.#selected.get(tid) ?? NO_RANGES;
    return ranges.length > 1 ? unite(ranges) : ranges;
  }

  /**
   * The columns to copy: those stored in the file, because the table may have been altered or have
   * left the vnode since. Undefined for a table that is not selected.
   */
  #columnsOf(tid: number, runs: readonly StoredRun[]): readonly ColumnKind[] | undefined {
    if (!this.#selected.has(tid)) return undefined;
    const stored = storedColumns(runs);
    const current = this.#host.context.columnsOf(tid) ?? [];
    if (blockRowsFor(current, MAX_BATCH_ROWS) === MAX_BATCH_ROWS) return stored;
    // The table's rows are wide, so its blocks must be short. The writer derives that from the
    // declared widths of strings, which only the schema has.
    const widths = new Map(current.map(({ colId, bytes }) => [colId, bytes]));
    return stored.map((column) => ({ ...column, bytes: widths.get(column.colId) ?? 0 }));
  }
}
