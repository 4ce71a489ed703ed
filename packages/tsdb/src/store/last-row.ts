/**
 * The newest row of a table, without a scan: from the last segment in memory, or from the newest block in
 * files, whose statistics usually know the last values. Rows from files are remembered until the files change.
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
import type { Repeats } from '../cursor/repeats.ts';
import type { LastRow } from '../cursor/scan.ts';
import type { BlockScratch } from '../cursor/scratch.ts';
import { nullVector } from '../cursor/vectors.ts';
import type { FileSet } from '../manifest/file-set.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { gatherColumn, numberAt } from '../memtable/gather.ts';
import type { MemTable, RowPlace } from '../memtable/memtable.ts';
import type { RunRange } from '../memtable/run-list.ts';
import { CacheEntry, type PageCache } from '../segment/page-cache.ts';
import type { BlockStats } from '../segment/segment-types.ts';
import { TableRuns, type StoredRun } from '../segment/table-runs.ts';

/** Heap bytes of a remembered row, and of each of its values. */
const ROW_BYTES = 300;
const VALUE_BYTES = 300;
/** One store's rows may take this share of the cache's limit; beyond it, all are forgotten. */
const CACHE_SHARE = 1 / 2;

/** The newest row of a table in files. */
interface FileRow {
  readonly ts: number;
  readonly file: SegmentFile;
  readonly tid: number;
  readonly columns: Map<number, Vector>;
  /** Another file has a row under the same time. */
  readonly isRepeated: boolean;
}

/**
 * The columns that are asked for of table after table: their types, and the numbers of the row at hand, which the next one
 * overwrites.
 */
class LastRowColumns {
  #colIds: readonly number[] = [];
  #columns: readonly Column[] = [];
  types: readonly SqlType[] = [];
  numbers: readonly F64Vector[] = [];

  /** Prepares them, unless they are those of the table before. */
  turnTo(colIds: readonly number[], columns: readonly Column[]): void {
    if (colIds === this.#colIds && columns === this.#columns) return;
    this.#colIds = colIds;
    this.#columns = columns;
    this.types = colIds.map(
      (id) => columns.find(({ colId }) => colId === id)?.type ?? SqlType.DOUBLE,
    );
    this.numbers = colIds.map(() => f64Vector(new Float64Array(1)));
  }
}

/** Newest rows in files, by tid. */
export class LastRowCache {
  readonly #rows = new Map<number, FileRow | null>();
  readonly #asked = new LastRowColumns();
  readonly #cache: PageCache;
  readonly #entry = new CacheEntry(() => this.#rows.clear());

  constructor(cache: PageCache) {
    this.#cache = cache;
  }

  /** The files changed. */
  clear(): void {
    this.#cache.evict(this.#entry);
  }

  /** Counts memory that the rows hold, without pushing index pages out. */
  charge(bytes: number): void {
    if (this.#entry.bytes > this.#cache.limitBytes * CACHE_SHARE) this.clear();
    this.#cache.makeRoom(bytes);
    this.#cache.charge(this.#entry, bytes);
  }

  /** The columns that are asked for, `columns` being those of the table. */
  columns(colIds: readonly number[], columns: readonly Column[]): LastRowColumns {
    this.#asked.turnTo(colIds, columns);
    return this.#asked;
  }

  /** The newest row of a table in files; of several under one time the oldest file's, or the newest one's. */
  find(files: FileSet, tid: number, repeats: Repeats): FileRow | null {
    const known = this.#rows.get(tid);
    this.#entry.isUsed = true;
    if (known !== undefined) return known;
    const found = newestInFiles(files, tid, repeats);
    this.charge(ROW_BYTES);
    this.#rows.set(tid, found);
    return found;
  }
}

function newestInFiles(set: FileSet, tid: number, repeats: Repeats): FileRow | null {
  let best: FileRow | null = null;
  let bestPartition = 0;
  for (let i = set.files.length - 1; i >= 0; i--) {
    const file = set.files[i]!;
    if (best !== null && file.entry.partition !== bestPartition) break;
    if (!file.mayHold(tid, -Infinity, Infinity)) continue;
    const ts = newestRun(file, tid)?.tsLast;
    if (ts === undefined) continue;
    // Files come newest first here.
    const isRepeated: boolean = best !== null && ts === best.ts;
    if (best !== null && (ts < best.ts || (isRepeated && repeats === 'last'))) continue;
    best = { ts, file, tid, columns: new Map(), isRepeated };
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

/** One row of a vector in memory of its own. */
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

/** Where newest rows are looked for. */
export interface LastRowSources {
  readonly files: FileSet;
  /** Memory tables, oldest first. */
  readonly tables: readonly MemTable[];
  readonly cache: LastRowCache;
  readonly repeats: Repeats;
  readonly scratch: BlockScratch;
}

/**
 * The newest row over all sources; of rows under one time the one that a scan would give, and undefined where a scan would
 * merge them. Its vectors hold until the next one is looked for.
 */
export function findLastRow(
  sources: LastRowSources,
  tid: number,
  colIds: readonly number[],
  columns: readonly Column[],
): LastRow | null | undefined {
  const { files, cache, repeats, scratch } = sources;
  const { types, numbers } = cache.columns(colIds, columns);
  const inFiles = cache.find(files, tid, repeats);
  let best: { readonly table: MemTable; readonly place: RowPlace } | undefined;
  let ts = inFiles?.ts ?? -Infinity;
  let isRepeated = inFiles?.isRepeated === true;
  for (const table of sources.tables) {
    const place = table.newest(tid, repeats);
    if (place === undefined || place.ts < ts) continue;
    isRepeated = place.isRepeated || place.ts === ts;
    if (repeats === 'first' && place.ts === ts) continue;
    best = { table, place };
    ts = place.ts;
  }
  if (isRepeated && repeats === 'merged') return undefined;
  if (best !== undefined) {
    const { place } = best;
    const { pool } = best.table;
    const found = colIds.map((colId, i): Vector => {
      const column = { type: types[i]!, indexOf: pool.locate(colId) };
      const number = numberAt(pool, place, column);
      if (number === undefined)
        return ownedRow(gatherColumn(pool, oneRow(place), column, 1, scratch.column(0)), 0);
      const vector = numbers[i]!;
      vector.data[0] = number;
      return vector;
    });
    return { ts, columns: found };
  }
  if (inFiles === null) return null;
  return { ts, columns: colIds.map((colId, i) => fileValue(inFiles, colId, types[i]!, sources)) };
}

function oneRow({ group, row }: RowPlace): RunRange {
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
