/**
 * Finds a table's newest row without a scan: in the memtables, or in its newest block on disk,
 * whose statistics usually include the last values. Rows from files are cached until the files
 * change.
 */
import {
  f64Vector,
  isNullString,
  SqlType,
  type Column,
  type F64Vector,
  type Vector,
} from '@tdnode/common';
import { TIME_COL_ID } from '../cursor/blocks.ts';
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import type { LastRow } from '../cursor/scan.ts';
import type { BlockScratch } from '../cursor/scratch.ts';
import { nullVector } from '../cursor/vectors.ts';
import type { FileSet } from '../manifest/file-set.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { gatherColumn, numberAt } from '../memtable/gather.ts';
import type { MemTable, RowLocation } from '../memtable/memtable.ts';
import type { RunRange } from '../memtable/run-list.ts';
import { CacheEntry, type PageCache } from '../segment/page-cache.ts';
import type { BlockStats } from '../segment/segment-types.ts';
import { TableRuns, type StoredRun } from '../segment/table-runs.ts';

/** The heap bytes of a cached row, and of each of its values. */
const ROW_BYTES = 300;
const VALUE_BYTES = 300;
/**
 * One store's rows may use this share of the page cache's limit. Beyond it, all of that store's
 * rows are evicted.
 */
const CACHE_SHARE = 1 / 2;

/** The newest row of a table in files. */
interface FileRow {
  readonly ts: number;
  readonly file: SegmentFile;
  readonly tid: number;
  readonly columns: Map<number, Vector>;
  /** Whether another file has a row with the same timestamp. */
  readonly isDuplicate: boolean;
}

/**
 * The types and one-row output vectors of the requested columns. They are reused from table to
 * table, so each lookup overwrites the previous values.
 */
class LastRowColumns {
  #colIds: readonly number[] = [];
  #columns: readonly Column[] = [];
  types: readonly SqlType[] = [];
  numbers: readonly F64Vector[] = [];

  /** Rebuilds the arrays, unless the columns are the same as for the previous table. */
  prepare(colIds: readonly number[], columns: readonly Column[]): void {
    if (colIds === this.#colIds && columns === this.#columns) return;
    this.#colIds = colIds;
    this.#columns = columns;
    this.types = colIds.map(
      (id) => columns.find(({ colId }) => colId === id)?.type ?? SqlType.DOUBLE,
    );
    this.numbers = colIds.map(() => f64Vector(new Float64Array(1)));
  }
}

/** Caches each table's newest row in the segment files, by tid. */
export class LastRowCache {
  readonly #rows = new Map<number, FileRow | null>();
  readonly #requested = new LastRowColumns();
  readonly #cache: PageCache;
  readonly #entry = new CacheEntry(() => this.#rows.clear());

  constructor(cache: PageCache) {
    this.#cache = cache;
  }

  /** Called when the files change. */
  clear(): void {
    this.#cache.evict(this.#entry);
  }

  /** Charges memory to the page cache, growing it so that index pages are not evicted. */
  charge(bytes: number): void {
    if (this.#entry.bytes > this.#cache.limitBytes * CACHE_SHARE) this.clear();
    this.#cache.growFor(bytes);
    this.#cache.charge(this.#entry, bytes);
  }

  /** Prepares the requested `colIds` for a table with these `columns`. */
  columns(colIds: readonly number[], columns: readonly Column[]): LastRowColumns {
    this.#requested.prepare(colIds, columns);
    return this.#requested;
  }

  /**
   * Returns a table's newest row in the files. Among duplicates it picks the newest file for
   * 'last', and the oldest otherwise.
   */
  find(files: FileSet, tid: number, duplicates: DuplicatePolicy): FileRow | null {
    const known = this.#rows.get(tid);
    this.#entry.isUsed = true;
    if (known !== undefined) return known;
    const found = newestInFiles(files, tid, duplicates);
    this.charge(ROW_BYTES);
    this.#rows.set(tid, found);
    return found;
  }
}

function newestInFiles(set: FileSet, tid: number, duplicates: DuplicatePolicy): FileRow | null {
  let best: FileRow | null = null;
  let bestPartition = 0;
  for (let i = set.files.length - 1; i >= 0; i--) {
    const file = set.files[i]!;
    if (best !== null && file.entry.partition !== bestPartition) break;
    if (!file.mayHold(tid, -Infinity, Infinity)) continue;
    const ts = newestRun(file, tid)?.tsLast;
    if (ts === undefined) continue;
    // The loop visits files newest first.
    const isDuplicate: boolean = best !== null && ts === best.ts;
    if (best !== null && (ts < best.ts || (isDuplicate && duplicates === 'last'))) continue;
    best = { ts, file, tid, columns: new Map(), isDuplicate };
    bestPartition = file.entry.partition;
  }
  return best;
}

function newestRun(file: SegmentFile, tid: number): StoredRun | undefined {
  const search = { from: -Infinity, to: Infinity, descending: true };
  return new TableRuns(file.reader(), tid, search).next();
}

/** One value of the newest row in files, as a one-row vector. */
function fileValue(
  row: FileRow,
  colId: number,
  type: SqlType,
  { scratch, cache }: LastRowSources,
): Vector {
  const known = row.columns.get(colId);
  if (known !== undefined) return known;
  const value =
    colId === TIME_COL_ID
      ? f64Vector(Float64Array.of(row.ts), 0)
      : readValue(row, colId, type, scratch);
  row.columns.set(colId, value);
  cache.charge(VALUE_BYTES + (value.kind === 'str' ? value.bytes.length : 0));
  return value;
}

function readValue(row: FileRow, colId: number, type: SqlType, scratch: BlockScratch): Vector {
  const { block, begin, rows } = newestRun(row.file, row.tid)!;
  const index = block.columnIndex(colId);
  if (index < 0) return ownedRow(nullVector(type, 1, scratch.column(0)), 0);
  block.expectColumns(1);
  if (block.isShared) return ownedRow(block.cachedColumn(index), begin + rows - 1);
  const stats: BlockStats = { nullCount: 0, sum: 0, min: 0, max: 0, first: 0, last: 0 };
  if (block.stats(index, stats) && stats.nullCount === 0)
    return f64Vector(Float64Array.of(stats.last), 0);
  return ownedRow(block.readColumn(index, scratch.column(0)), rows - 1);
}

/** Copies one row of a vector into new memory. */
function ownedRow(vector: Vector, row: number): Vector {
  switch (vector.kind) {
    case 'f64':
      return f64Vector(vector.data.slice(row, row + 1));
    case 'i64':
      return { ...vector, data: vector.data.slice(row, row + 1), nullCount: -1 };
    case 'str': {
      const isNull = isNullString(vector, row);
      const bytes = isNull
        ? new Uint8Array(0)
        : vector.bytes.slice(vector.offsets[row], vector.offsets[row + 1]);
      return {
        kind: 'str',
        offsets: Uint32Array.of(0, bytes.length),
        bytes,
        nulls: isNull ? Uint8Array.of(1) : undefined,
        nullCount: isNull ? 1 : 0,
      };
    }
  }
}

/** The sources that `findLastRow` searches. */
export interface LastRowSources {
  readonly files: FileSet;
  /** The memtables, oldest first. */
  readonly memtables: readonly MemTable[];
  readonly cache: LastRowCache;
  readonly duplicates: DuplicatePolicy;
  readonly scratch: BlockScratch;
}

/**
 * Returns the newest row across all sources, resolving duplicates as a scan would. Returns null if
 * there is none, and undefined if duplicates must be merged. The vectors are valid until the next
 * call.
 */
export function findLastRow(
  sources: LastRowSources,
  tid: number,
  colIds: readonly number[],
  columns: readonly Column[],
): LastRow | null | undefined {
  const { files, cache, duplicates, scratch } = sources;
  const { types, numbers } = cache.columns(colIds, columns);
  const inFiles = cache.find(files, tid, duplicates);
  let best: { readonly memtable: MemTable; readonly location: RowLocation } | undefined;
  let ts = inFiles?.ts ?? -Infinity;
  let isDuplicate = inFiles?.isDuplicate === true;
  for (const memtable of sources.memtables) {
    const location = memtable.newest(tid, duplicates);
    if (location === undefined || location.ts < ts) continue;
    isDuplicate = location.isDuplicate || location.ts === ts;
    if (duplicates === 'first' && location.ts === ts) continue;
    best = { memtable, location };
    ts = location.ts;
  }
  if (isDuplicate && duplicates === 'merged') return undefined;
  if (best !== undefined) {
    const { location } = best;
    const { pool } = best.memtable;
    const found = colIds.map((colId, i): Vector => {
      const column = { type: types[i]!, indexOf: pool.locate(colId) };
      const number = numberAt(pool, location, column);
      if (number === undefined)
        return ownedRow(gatherColumn(pool, oneRow(location), column, 1, scratch.column(0)), 0);
      const vector = numbers[i]!;
      vector.data[0] = number;
      return vector;
    });
    return { ts, columns: found };
  }
  if (inFiles === null) return null;
  return { ts, columns: colIds.map((colId, i) => fileValue(inFiles, colId, types[i]!, sources)) };
}

function oneRow({ group, row }: RowLocation): RunRange {
  return {
    group: Int32Array.of(group),
    from: Int32Array.of(row),
    to: Int32Array.of(row + 1),
    runBegin: 0,
    rowBegin: row,
    runLast: 0,
    rowEnd: row + 1,
  };
}
