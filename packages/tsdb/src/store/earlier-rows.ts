/**
 * Rows as they were before a delete or a correction. Their owner copies them out, or, if they are
 * many, links their segment files and reads those later with `Store.openLinked`.
 */
import { MAX_BATCH_ROWS } from '@tdnode/common';
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import { MergeCursor } from '../cursor/merge-cursor.ts';
import type { Lane } from '../cursor/piece.ts';
import type { BlockCursor, CursorSpec } from '../cursor/scan.ts';
import type { ScratchPool } from '../cursor/scratch.ts';
import {
  EMPTY_MANIFEST,
  type Manifest,
  type SegmentEntry,
  type TimeRange,
} from '../manifest/manifest.ts';
import { neededTombstones } from '../manifest/tombstones.ts';
import { subtractRanges } from '../time-ranges.ts';
import { coveringRanges } from './covering-ranges.ts';
import { memtableLanes, type CursorSources } from './lanes.ts';

/** What `EarlierRows` needs of its store. */
export interface EarlierRowsHost {
  readonly duplicates: DuplicatePolicy;
  readonly scratches: ScratchPool;
  /** Opens a cursor over all sources. Throws CorruptionError if the range touches a hole. */
  cursor(tid: number, spec: CursorSpec): BlockCursor;
  release(): void;
}

/** A table's time range, divided by where its rows are. */
export interface DividedRange {
  /** The rows in these ranges depend on a memtable. */
  readonly unflushed: readonly TimeRange[];
  /** The rows in these are exactly those that the segment files have. */
  readonly flushed: readonly TimeRange[];
}

/** Some segment files of a store. */
export interface SegmentSelection {
  /** Lists them with their tombstones. */
  readonly manifest: Manifest;
  readonly files: readonly { readonly entry: SegmentEntry; readonly path: string }[];
}

/** Some tables' rows in a time range, at one moment. It pins files and memtables until it is closed. */
export class EarlierRows {
  readonly #sources: CursorSources;
  readonly #host: EarlierRowsHost;

  constructor(sources: CursorSources, host: EarlierRowsHost) {
    this.#sources = sources;
    this.#host = host;
  }

  /** As `Store.cursor`. */
  cursor(tid: number, spec: CursorSpec): BlockCursor {
    return this.#host.cursor(tid, spec);
  }

  /**
   * Divides a table's range into the parts that depend on memtables and those that lie only in
   * files. It reads only timestamps, and reads files only where a memtable overlaps them. Throws
   * like `cursor`.
   */
  divide(tid: number, range: TimeRange): DividedRange {
    const { files, memtables } = this.#sources;
    const { duplicates, scratches } = this.#host;
    const spec = { colIds: [], types: [], ...range, descending: false };
    this.cursor(tid, spec).close(); // the files lack the rows of a hole
    const lanes = memtableLanes(this.#sources, tid, spec, { duplicates, rows: MAX_BATCH_ROWS });
    const cursor = plainCursor(lanes, spec, { duplicates, scratches });
    const unflushed: TimeRange[] = [];
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      const times = block.ts().subarray(0, block.rows);
      unflushed.push(...coveringRanges(times, (part) => this.cursor(tid, part)));
    }
    let flushed = subtractRanges(files.mayHave(tid, range) ? [range] : [], unflushed);
    for (const { tombstones } of memtables) flushed = subtractRanges(flushed, tombstones.of(tid));
    return { unflushed, flushed };
  }

  /** The files that may have rows in a time range of the tables from `firstTid` to `lastTid`. */
  segments(firstTid: number, lastTid: number, { from, to }: TimeRange): SegmentSelection {
    const { manifest: all, files: visible } = this.#sources.files;
    const visibleBySeq = new Map(visible.map(({ entry, path }) => [entry.seq, path]));
    // The manifest's entries may have checksums that those of the open files lack.
    const segments = all.segments.filter(({ seq, info }) => {
      const hasTables = info.tidFirst <= lastTid && info.tidLast >= firstTid;
      return visibleBySeq.has(seq) && hasTables && info.tsFirst <= to && info.tsLast >= from;
    });
    const tombstones = neededTombstones(all.tombstones, segments);
    return {
      manifest: { ...EMPTY_MANIFEST, nextSeq: all.nextSeq, segments, tombstones },
      files: segments.map((entry) => ({ entry, path: visibleBySeq.get(entry.seq)! })),
    };
  }

  close(): void {
    this.#host.release();
  }
}

function plainCursor(
  lanes: readonly Lane[],
  spec: CursorSpec,
  options: Pick<EarlierRowsHost, 'duplicates' | 'scratches'>,
): BlockCursor {
  const sizes = { blockRows: MAX_BATCH_ROWS, coalesceBelow: 0 };
  return new MergeCursor(lanes, spec, { ...options, ...sizes, onClose: () => {} });
}
