/**
 * Tells which values of a file a query can still return. The others are deleted, or another file
 * has *replaced* them with a row of the same table and time.
 *
 * For example, a file has the row (12:00, 1, 2), and a newer one (12:00, 5, NULL). Under `update 1`
 * the older row is replaced. Under `update 2` only its 1 is, and under `update 0` the newer row.
 */
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import { lastValueRow } from '../cursor/vectors.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { FlushedTombstones } from '../manifest/tombstones.ts';
import { LoadingReader } from '../prefetch/loading-reader.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { runsOfBlock, type StoredRun } from '../segment/table-runs.ts';
import { intersects } from '../time-ranges.ts';
import { RowMatcher, type Matches } from './shared-rows.ts';

/** The runs to compare between two yields. */
const STEP_RUNS = 64;

/** What may hide the rows of one file. */
export interface Hiders {
  readonly tombstones: FlushedTombstones;
  /** See `Rivals.winnersOver`. */
  readonly winners: readonly SegmentFile[];
  readonly policy: DuplicatePolicy;
}

/** Some values of a block. */
export interface BlockSelection {
  /** 1 for each selected row. */
  readonly rows: Uint8Array;
  /** By column, 1 for each row whose value is left out, as if it were NULL. Undefined if none is. */
  readonly nulled: readonly (Uint8Array | undefined)[];
}

/** Selects every value of a block. */
export function allOf({ rows }: StoredBlock): BlockSelection {
  return { rows: new Uint8Array(rows).fill(1), nulled: [] };
}

/** Narrows a selection to some of the block's tables. */
export function onlyTables(
  block: StoredBlock,
  { rows, nulled }: BlockSelection,
  isWanted: (tid: number) => boolean,
): BlockSelection {
  const wanted = rows.slice();
  for (const run of runsOfBlock(block))
    if (!isWanted(run.tid)) wanted.fill(0, run.begin, run.begin + run.rows);
  return { rows: wanted, nulled };
}

/** The values of a block that are still needed. */
export interface NeededValues extends BlockSelection {
  /** Whether another file has replaced any. */
  readonly hasReplaced: boolean;
}

/** Examines the blocks of one file. The caller retains it and its winners. Throws CorruptionError. */
export class NeededValueFinder implements Disposable {
  readonly reader: LoadingReader;
  readonly #hiders: Hiders;
  readonly #winners: readonly LoadingReader[];
  readonly #matcher: RowMatcher;
  #compared = 0;

  constructor(file: SegmentFile, hiders: Hiders) {
    this.reader = new LoadingReader(file);
    this.#hiders = hiders;
    this.#winners = hiders.winners.map((winner) => new LoadingReader(winner));
    this.#matcher = new RowMatcher(this.reader, hiders.tombstones);
  }

  /** Returns undefined if all values of the block are needed. */
  *find(block: StoredBlock): Generator<void, NeededValues | undefined> {
    if (this.#winners.length === 0 && this.#hiders.tombstones.count === 0) return undefined;
    const marks = new Marks(block);
    for (const run of runsOfBlock(block)) {
      yield* this.#markDeleted(run, marks);
      for (const winner of this.#winners) yield* this.#markReplaced(run, winner, marks);
      if (++this.#compared % STEP_RUNS === 0) yield;
    }
    return marks.finish();
  }

  *#markDeleted(run: StoredRun, marks: Marks): Generator<void, void> {
    const { tid, block, begin, rows, tsFirst, tsLast } = run;
    const whole = [{ from: tsFirst, to: tsLast }];
    const visible = this.#hiders.tombstones.visible(this.reader.file.entry, tid, whole);
    if (visible[0]?.from === tsFirst && visible[0].to === tsLast) return;
    // A run that is deleted as a whole is not read.
    const times = visible.length === 0 ? undefined : yield* this.reader.timesOf(block);
    for (let row = begin; row < begin + rows; row++)
      if (times === undefined || !intersects(visible, times[row]!, times[row]!)) marks.delete(row);
  }

  *#markReplaced(run: StoredRun, winner: LoadingReader, marks: Marks): Generator<void, void> {
    for (const otherRun of yield* this.#matcher.overlapping(run, winner)) {
      const matches = yield* this.#matcher.match(run, winner, otherRun);
      if (matches.count === 0) continue;
      if (this.#hiders.policy !== 'merged') {
        marks.replaceRows(matches);
        continue;
      }
      yield* this.reader.load(run.block);
      yield* winner.load(otherRun.block);
      marks.replaceValues(matches);
    }
  }

  [Symbol.dispose](): void {
    for (const reader of [this.reader, ...this.#winners]) reader[Symbol.dispose]();
  }
}

/** What is known so far of the unneeded values of one block. */
class Marks {
  readonly #block: StoredBlock;
  readonly #rows: Uint8Array;
  readonly #nulled: (Uint8Array | undefined)[] = [];
  #hasDeleted = false;
  #hasReplaced = false;

  constructor(block: StoredBlock) {
    this.#block = block;
    this.#rows = new Uint8Array(block.rows).fill(1);
  }

  delete(row: number): void {
    this.#rows[row] = 0;
    this.#hasDeleted = true;
  }

  replaceRows({ rows, count }: Matches): void {
    for (let at = 0; at < count; at++) this.#rows[rows[at]!] = 0;
    this.#hasReplaced = true;
  }

  /** For `update 2`, under which a NULL replaces nothing. A row goes once it has no value left. */
  replaceValues({ other, rows, otherRows, count }: Matches): void {
    const block = this.#block;
    const hasValueLeft = new Uint8Array(count);
    for (const [column, colId] of block.layout.colIds.entries()) {
      const hasValue = valueTestOf(block, column);
      const otherHasValue = valueTestOf(other, other.columnIndex(colId));
      for (let at = 0; at < count; at++) {
        const row = rows[at]!;
        if (!hasValue(row) || this.#nulled[column]?.[row] === 1) continue;
        if (otherHasValue(otherRows[at]!)) this.#replaceValue(column, row);
        else hasValueLeft[at] = 1;
      }
    }
    for (let at = 0; at < count; at++) {
      if (hasValueLeft[at] === 1) continue;
      this.#rows[rows[at]!] = 0;
      this.#hasReplaced = true;
    }
  }

  #replaceValue(column: number, row: number): void {
    (this.#nulled[column] ??= new Uint8Array(this.#block.rows))[row] = 1;
    this.#hasReplaced = true;
  }

  finish(): NeededValues | undefined {
    if (!this.#hasDeleted && !this.#hasReplaced) return undefined;
    return { rows: this.#rows, nulled: this.#nulled, hasReplaced: this.#hasReplaced };
  }
}

/** Tells whether a row's value is not NULL. The column is -1 if the block lacks it. */
function valueTestOf(block: StoredBlock, column: number): (row: number) => boolean {
  const nulls = column < 0 ? block.rows : block.nullCount(column);
  if (nulls === 0 || nulls === block.rows) return () => nulls === 0;
  const vector = block.cachedColumn(column);
  return (row) => lastValueRow(vector, row, row + 1) >= 0;
}
