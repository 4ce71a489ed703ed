/**
 * Finds a table's newest row without a cursor: in the memtables, or in its newest block on disk,
 * whose statistics usually include the last values.
 */
import { f64Vector, type SqlType, type Vector } from '@tdnode/common';
import { ColumnScratch } from '../codec/column-scratch.ts';
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import { nullVector } from '../cursor/vectors.ts';
import type { FileSet } from '../manifest/file-set.ts';
import { gatherColumn } from '../memtable/gather.ts';
import type { MemTable, RowLocation } from '../memtable/memtable.ts';
import type { RunRange } from '../memtable/run-list.ts';
import type { BlockStats } from '../segment/segment-types.ts';
import { lonePart, newestRun, type StoredRun } from '../segment/table-runs.ts';

/** A table's newest row. */
export interface NewestRow {
  /** -Infinity if the table has no rows. */
  readonly ts: number;
  /** A column's value, as a row of a vector that is valid until the next call. */
  value(colId: number, type: SqlType): { readonly vector: Vector; readonly row: number };
}

/** The sources that `findNewestRow` searches. */
export interface RowSources {
  readonly files: FileSet;
  /** Oldest first. */
  readonly memtables: readonly MemTable[];
  readonly duplicates: DuplicatePolicy;
}

/** Used within one call only. */
const scratch = new ColumnScratch();
const oneNumber = f64Vector(new Float64Array(1));
const stats: BlockStats = { nullCount: 0, sum: 0, min: 0, max: 0, first: 0, last: 0 };

/** The newest row of a table without rows. */
export const NO_ROW: NewestRow = {
  ts: -Infinity,
  value: (_, type) => ({ vector: nullVector(type, 1, scratch), row: 0 }),
};

/** Resolves duplicates as a cursor would. Returns undefined if they must be merged, which takes a cursor. */
export function findNewestRow(
  { files, memtables, duplicates }: RowSources,
  tid: number,
): NewestRow | undefined {
  const inFiles = newestInFiles(files, tid, duplicates);
  let best = inFiles === undefined ? NO_ROW : new FileRow(inFiles.run);
  let isDuplicate = inFiles?.isDuplicate === true;
  for (const memtable of memtables) {
    const location = memtable.newest(tid, duplicates);
    if (location === undefined || location.ts < best.ts) continue;
    isDuplicate = location.isDuplicate || location.ts === best.ts;
    if (duplicates === 'first' && location.ts === best.ts) continue;
    best = new MemoryRow(memtable, location);
  }
  return isDuplicate && duplicates === 'merged' ? undefined : best;
}

/** Among duplicates it picks the newest file for 'last', and otherwise the oldest. */
function newestInFiles(
  { files }: FileSet,
  tid: number,
  duplicates: DuplicatePolicy,
): { readonly run: StoredRun; readonly isDuplicate: boolean } | undefined {
  let best: StoredRun | undefined;
  let partition = 0;
  let isDuplicate = false;
  // The files ascend by partition, and within each by age.
  for (let i = files.length - 1; i >= 0; i--) {
    const file = files[i]!;
    if (best !== undefined && file.entry.partition !== partition) break;
    const from: number = best?.tsLast ?? -Infinity;
    const run = file.mayHold(tid, from, Infinity) ? newestRun(file.reader(), tid, from) : undefined;
    if (run === undefined) continue;
    isDuplicate = run.tsLast === from;
    if (isDuplicate && duplicates === 'last') continue;
    best = run;
    ({ partition } = file.entry);
  }
  return best && { run: best, isDuplicate };
}

class FileRow implements NewestRow {
  readonly ts: number;
  readonly #run: StoredRun;

  constructor(run: StoredRun) {
    this.ts = run.tsLast;
    this.#run = run;
  }

  value(colId: number, type: SqlType): ReturnType<NewestRow['value']> {
    const { block, begin, rows } = this.#run;
    const row = begin + rows - 1;
    const index = block.columnIndex(colId);
    if (index < 0) return NO_ROW.value(colId, type);
    block.expectColumns(1);
    if (block.isShared) {
      const part = lonePart(this.#run, rows - 1);
      const reader = part && block.runReader(index);
      if (reader === undefined) return { vector: block.cachedColumn(index), row };
      reader.read(part!, oneNumber.data, 0);
    } else if (block.stats(index, stats) && stats.nullCount === 0) oneNumber.data[0] = stats.last;
    else return { vector: block.readColumn(index, scratch, row, rows), row };
    return { vector: oneNumber, row: 0 };
  }
}

class MemoryRow implements NewestRow {
  readonly ts: number;
  readonly #memtable: MemTable;
  readonly #location: RowLocation;

  constructor(memtable: MemTable, location: RowLocation) {
    this.ts = location.ts;
    this.#memtable = memtable;
    this.#location = location;
  }

  value(colId: number, type: SqlType): ReturnType<NewestRow['value']> {
    const { pool } = this.#memtable;
    const { group, row } = this.#location;
    const column = { type, indexOf: pool.locate(colId) };
    return {
      vector: gatherColumn(pool, rowsOfGroup(group, row, row + 1), column, 1, scratch),
      row: 0,
    };
  }
}

/**
 * Serves as all three arrays of the result. Only `group` matters, because a range of one run takes
 * its rows from `rowBegin` and `rowEnd`.
 */
const oneGroup = new Int32Array(1);

/** Rows `[from, to)` of a memtable's group, valid until the next call. */
export function rowsOfGroup(group: number, from: number, to: number): RunRange {
  oneGroup[0] = group;
  return {
    group: oneGroup,
    from: oneGroup,
    to: oneGroup,
    runBegin: 0,
    rowBegin: from,
    runLast: 0,
    rowEnd: to,
  };
}
