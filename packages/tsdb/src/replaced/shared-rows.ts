/**
 * Finds the rows that two files of a partition share: those of the same table and time. A flush
 * never rewrites a file, so a row that is sent again is stored twice until one copy is removed.
 */
import { lowerBound } from '../cursor/search.ts';
import type { TimeRange } from '../manifest/manifest.ts';
import type { FlushedTombstones } from '../manifest/tombstones.ts';
import type { LoadingReader } from '../prefetch/loading-reader.ts';
import { MAX_BLOCK_ROWS } from '../segment/segment-types.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import type { StoredRun } from '../segment/table-runs.ts';
import { intersects } from '../time-ranges.ts';

/** For each `i` below `count`, row `rows[i]` of one block has the time of row `otherRows[i]` of `other`. */
export interface Matches {
  readonly other: StoredBlock;
  readonly rows: Uint16Array;
  readonly otherRows: Uint16Array;
  readonly count: number;
}

/** Compares runs of one file with the rows of other files. */
export class RowMatcher {
  readonly #own: LoadingReader;
  readonly #tombstones: FlushedTombstones;
  readonly #rows = new Uint16Array(MAX_BLOCK_ROWS);
  readonly #otherRows = new Uint16Array(MAX_BLOCK_ROWS);

  constructor(own: LoadingReader, tombstones: FlushedTombstones) {
    this.#own = own;
    this.#tombstones = tombstones;
  }

  /** The runs of another file that a run overlaps. */
  *overlapping(run: StoredRun, other: LoadingReader): Generator<undefined, StoredRun[]> {
    const { tid, tsFirst: from, tsLast: to } = run;
    return other.file.mayHold(tid, from, to) ? yield* other.runsOf(tid, { from, to }) : [];
  }

  /** Leaves out the other file's deleted rows. The result is valid until the next call. */
  *match(run: StoredRun, other: LoadingReader, otherRun: StoredRun): Generator<undefined, Matches> {
    const matches = { other: otherRun.block, rows: this.#rows, otherRows: this.#otherRows };
    const times = yield* this.#own.timesOf(run.block);
    const end = run.begin + run.rows;
    const first = lowerBound(times, otherRun.tsFirst, run.begin, end);
    // One late row makes a run span many others, whose times need not be read.
    if (first === end || times[first]! > otherRun.tsLast) return { ...matches, count: 0 };
    const otherTimes = yield* other.timesOf(otherRun.block);
    const whole = [{ from: otherRun.tsFirst, to: otherRun.tsLast }];
    const visible = this.#tombstones.visible(other.file.entry, run.tid, whole);
    const own = { times, begin: first, end };
    const theirs = {
      times: otherTimes,
      begin: otherRun.begin,
      end: otherRun.begin + otherRun.rows,
    };
    return { ...matches, count: this.#pairUp(own, theirs, visible) };
  }

  #pairUp(own: TimeList, other: TimeList, visible: readonly TimeRange[]): number {
    let count = 0;
    for (let row = own.begin, otherRow = other.begin; row < own.end && otherRow < other.end;) {
      const time = own.times[row]!;
      const otherTime = other.times[otherRow]!;
      if (time === otherTime && intersects(visible, time, time)) {
        this.#rows[count] = row;
        this.#otherRows[count] = otherRow;
        count++;
      }
      if (time <= otherTime) row++;
      if (otherTime <= time) otherRow++;
    }
    return count;
  }
}

/** The ascending times of rows `[begin, end)`. */
interface TimeList {
  readonly times: Float64Array;
  readonly begin: number;
  readonly end: number;
}
