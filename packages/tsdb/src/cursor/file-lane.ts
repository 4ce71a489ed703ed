import type { SegmentEntry, TimeRange } from '../manifest/manifest.ts';
import { SegmentFile, type IndexedFile } from '../manifest/segment-file.ts';
import { LanePrefetch } from '../prefetch/lane-prefetch.ts';
import { coldQuery } from '../prefetch/region-scout.ts';
import { TableRuns, type StoredRun } from '../segment/table-runs.ts';
import { BlockPiece, SharedRunPiece } from './file-pieces.ts';
import type { Lane, Piece } from './piece.ts';
import type { CursorSpec } from './scan.ts';

/** Returns the ranges of a cursor's time range in which a file's rows are not deleted. */
type VisibleRanges = (file: SegmentEntry) => readonly TimeRange[];

/**
 * Iterates over one table's rows in segment files, as one input (lane) of a merge. It returns one
 * piece per run, which is the table's rows in one block. The files belong to different partitions,
 * so their runs do not overlap.
 */
export class FileLane implements Lane {
  readonly #files: readonly IndexedFile[];
  readonly #tid: number;
  readonly #spec: CursorSpec;
  /** The index of the next file in scan direction. */
  #file: number;
  #runs: TableRuns | undefined;
  #prefetch: LanePrefetch | undefined;
  readonly #visibleIn: VisibleRanges | undefined;
  visible: readonly TimeRange[] | undefined;

  /** `files` must ascend by partition. */
  constructor(
    files: readonly IndexedFile[],
    tid: number,
    spec: CursorSpec,
    visibleIn?: VisibleRanges,
  ) {
    this.#visibleIn = visibleIn;
    this.#files = files;
    this.#tid = tid;
    this.#spec = spec;
    this.#file = spec.descending ? files.length - 1 : 0;
  }

  next(): Piece | undefined {
    const spec = this.#spec;
    for (;;) {
      const run = this.#runs?.next();
      if (run !== undefined) {
        if (coldQuery() !== undefined) this.#prefetchAfter(run);
        return run.block.isShared ? new SharedRunPiece(run, spec) : new BlockPiece(run.block, spec);
      }
      const file = this.#files[this.#file];
      if (file === undefined) return undefined;
      this.#file += spec.descending ? -1 : 1;
      this.#runs = this.#open(file);
    }
  }

  #prefetchAfter(run: StoredRun): void {
    const files = this.#files;
    const spec = this.#spec;
    if (this.#prefetch === undefined && files.every((file) => file instanceof SegmentFile))
      this.#prefetch = new LanePrefetch(coldQuery()!, files, this.#tid, spec);
    const file = this.#file + (spec.descending ? 1 : -1);
    this.#prefetch?.reach(run, file, this.#runs!.pageNumber);
  }

  #open(file: IndexedFile): TableRuns | undefined {
    const spec = this.#spec;
    if (!file.mayHold(this.#tid, spec.from, spec.to)) return undefined;
    if (this.#visibleIn === undefined) return new TableRuns(file.reader(), this.#tid, spec);
    const visible = this.#visibleIn(file.entry);
    this.visible = visible;
    if (visible.length === 0) return undefined;
    const span = { ...spec, from: visible[0]!.from, to: visible.at(-1)!.to };
    return new TableRuns(file.reader(), this.#tid, span);
  }
}
