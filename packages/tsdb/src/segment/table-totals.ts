import { CacheEntry, type PageCache } from './page-cache.ts';
import type { SegmentReader } from './segment-reader.ts';
import { TableRuns, type RunSearch } from './table-runs.ts';

/** Totals are cached in chunks of this many tids, so that a miss allocates little. */
const CHUNK_TIDS = 256;
/** Heap bytes of a chunk's objects. */
const CHUNK_BYTES = 200;
/** A file with more tids per block has a small index, which needs no summary. */
const MAX_TIDS_PER_BLOCK = 4;
/** A cached total is the row count (NaN until it is known), the first time and the last time. */
const FIELDS = 3;

/** The sum of some runs of a table. A run is its rows in one block. Without rows, the times are meaningless. */
export interface RunTotal {
  rows: number;
  tsFirst: number;
  tsLast: number;
}

/**
 * Adds up the runs of a table in one file. Totals over the whole file are cached, so that counting
 * a long history does not read its index again.
 */
export class TableTotals {
  readonly #reader: SegmentReader;
  readonly #cache: PageCache;
  readonly #chunks = new Map<number, Float64Array>();
  readonly #entry = new CacheEntry(() => this.#chunks.clear());

  constructor(reader: SegmentReader, cache: PageCache) {
    this.#reader = reader;
    this.#cache = cache;
  }

  /** Adds up the runs that overlap a range. `tid` must be within the file's tids. Throws CorruptionError. */
  read(tid: number, range: RunSearch, into: RunTotal): void {
    const { tidFirst, tidLast, tsFirst, tsLast, blocks } = this.#reader.info;
    const tids = tidLast - tidFirst + 1;
    if (range.from > tsFirst || range.to < tsLast || tids > blocks * MAX_TIDS_PER_BLOCK)
      return this.#addUp(tid, range, into);
    const chunk = Math.floor((tid - tidFirst) / CHUNK_TIDS);
    const known = this.#chunks.get(chunk) ?? this.#allocate(chunk, Math.min(tids, CHUNK_TIDS));
    const at = ((tid - tidFirst) % CHUNK_TIDS) * FIELDS;
    this.#entry.isUsed = true;
    if (Number.isNaN(known[at])) {
      this.#addUp(tid, range, into);
      known[at] = into.rows;
      known[at + 1] = into.tsFirst;
      known[at + 2] = into.tsLast;
    }
    into.rows = known[at]!;
    into.tsFirst = known[at + 1]!;
    into.tsLast = known[at + 2]!;
  }

  /** Takes the totals out of the cache. */
  close(): void {
    this.#cache.evict(this.#entry);
  }

  #allocate(chunk: number, tids: number): Float64Array {
    const known = new Float64Array(tids * FIELDS).fill(NaN);
    this.#chunks.set(chunk, known);
    this.#cache.charge(this.#entry, known.byteLength + CHUNK_BYTES);
    return known;
  }

  #addUp(tid: number, { from, to }: RunSearch, into: RunTotal): void {
    const runs = new TableRuns(this.#reader, tid, { from, to });
    into.rows = 0;
    for (let run = runs.next(); run !== undefined; run = runs.next()) {
      if (into.rows === 0) into.tsFirst = run.tsFirst;
      into.rows += run.rows;
      into.tsLast = run.tsLast;
    }
  }
}
