/**
 * The latest values of a store's tables. A table and a column are loaded when a query first asks for
 * them. From then on writes keep them current, so flushes and compactions do not matter.
 */
import { isDiskWaitDue, type PayloadGroup } from '@tdnode/common';
import type { BlockCursor, CursorSpec, LatestRows, LatestSpec } from '../cursor/scan.ts';
import { lastValueRow } from '../cursor/vectors.ts';
import type { FileSet } from '../manifest/file-set.ts';
import type { GroupPool } from '../memtable/group-pool.ts';
import type { RunList } from '../memtable/run-list.ts';
import { prefetchLatest } from '../prefetch/latest-prefetch.ts';
import { coldQuery } from '../prefetch/region-scout.ts';
import { CacheEntry, type PageCache } from '../segment/page-cache.ts';
import { LatestArrays } from './latest-arrays.ts';
import type { LatestColumn } from './latest-column.ts';
import { NO_ROW, type NewestRow } from './newest-row.ts';

/** One store's values may take this share of the page cache's limit. Beyond it, they are all given up. */
const CACHE_SHARE = 3 / 4;
/** The tables that are loaded, or the blocks that are searched, between two yields. */
const STEP_READS = 16;

/** The store, as far as values are loaded from it. */
export interface LatestSource {
  /**
   * Whether some of a table's rows are lost (a hole). Such a table is left to a cursor, which can
   * tell whether the query needs those rows.
   */
  hasHole(tid: number): boolean;
  /** Undefined if the row can only be found with a cursor. */
  newestRow(tid: number): NewestRow | undefined;
  cursor(tid: number, spec: CursorSpec): BlockCursor;
  files(): FileSet;
}

/** The state of one call of `LatestValues.read`. */
interface Reading {
  readonly arrays: LatestArrays;
  readonly columns: readonly (LatestColumn | undefined)[];
  readonly tids: Uint32Array;
  readonly spec: LatestSpec;
}

/** Loads latest values, and charges them to the page cache, which may evict them at any time. */
export class LatestValues {
  readonly #cache: PageCache;
  readonly #source: LatestSource;
  #arrays: LatestArrays | undefined;
  readonly #entry = new CacheEntry(() => (this.#arrays = undefined));

  constructor(cache: PageCache, source: LatestSource) {
    this.#cache = cache;
    this.#source = source;
  }

  /** Updates the loaded values after a write. See `LatestArrays.append` for the parameters. */
  append(group: PayloadGroup, tids: Uint32Array, pool: GroupPool, copies: RunList): void {
    if (this.#arrays === undefined) return;
    this.#arrays.append(group, tids, pool, copies);
    this.#charge();
  }

  /** Called when a table loses rows. */
  forget(tid: number): void {
    this.#arrays?.forget(tid);
  }

  /** Called when any table may have lost or regained rows. */
  clear(): void {
    this.#cache.evict(this.#entry);
    this.#arrays = undefined;
  }

  /** Yields where other work may run. Throws CorruptionError. */
  *read(tids: Uint32Array, spec: LatestSpec): Generator<undefined, LatestRows> {
    const arrays = (this.#arrays ??= new LatestArrays());
    const reading = { arrays, columns: arrays.columnsOf(spec), tids, spec };
    this.#entry.isUsed = true;
    let isPrefetched = false;
    for (let at = 0; at < tids.length;) {
      if (!isPrefetched && coldQuery() !== undefined) {
        isPrefetched = true;
        const isKnown = (tid: number): boolean => isLoaded(arrays, reading.columns, tid);
        prefetchLatest(coldQuery()!, this.#source.files(), { tids, spec, isKnown });
      } else at = this.#loadSome(reading, at);
      if (at < tids.length) yield undefined;
    }
    if (spec.skipsNulls.includes(true)) yield* this.#searchAll(reading);
    // If the arrays were evicted or cleared during a yield, they have missed writes. Empty arrays
    // then report every table as unknown, so that the caller reads it with a cursor.
    const rows = (arrays === this.#arrays ? arrays : new LatestArrays()).read(tids, spec);
    this.#charge();
    return rows;
  }

  /** Loads the newest rows of a few unknown tables from position `from` on. Returns the position after them. */
  #loadSome({ arrays, columns, tids, spec }: Reading, from: number): number {
    let at = from;
    for (let reads = 0; at < tids.length && reads < STEP_READS; at++) {
      const tid = tids[at]!;
      if (this.#source.hasHole(tid)) arrays.forget(tid);
      else if (!isLoaded(arrays, columns, tid)) {
        // Reading the row may add index pages to the cache. Mark these values as used, so that they
        // are not evicted to make room.
        this.#entry.isUsed = true;
        const newest = this.#source.newestRow(tid);
        if (newest === undefined) this.#loadByCursor(tid, { arrays, columns, tids, spec });
        else arrays.load(tid, newest, spec, columns);
        reads = isDiskWaitDue() ? STEP_READS : reads + 1;
      }
    }
    return at;
  }

  #loadByCursor(tid: number, { arrays, columns, spec }: Reading): void {
    const { colIds, types } = spec;
    const cursor = this.#source.cursor(tid, {
      colIds,
      types,
      from: -Infinity,
      to: Infinity,
      descending: true,
    });
    try {
      const block = cursor.next();
      const newest: NewestRow | undefined = block && {
        ts: block.tsLast,
        value: (colId) => ({ vector: block.column(colIds.indexOf(colId)), row: block.rows - 1 }),
      };
      arrays.load(tid, newest ?? NO_ROW, spec, columns);
    } finally {
      cursor.close();
    }
  }

  *#searchAll(reading: Reading): Generator<undefined, void> {
    const { columns, tids, spec } = reading;
    for (const [i, column] of columns.entries()) {
      if (column === undefined || !spec.skipsNulls[i]!) continue;
      for (
        let at = nextToSearch(reading, column, 0);
        at < tids.length;
        at = nextToSearch(reading, column, at + 1)
      ) {
        yield* this.#search(reading, i, tids[at]!);
        yield undefined;
      }
    }
  }

  /**
   * For a table whose newest rows are NULL in column `i`, searches backwards for the last non-NULL
   * value, as far as the start of the query's range.
   */
  *#search({ arrays, columns, spec }: Reading, i: number, tid: number): Generator<undefined, void> {
    const column = columns[i]!;
    const { forgotten } = arrays;
    const { from } = spec;
    const to = column.nullSince(column.valueTimes.slots.of(tid));
    const cursor = this.#source.cursor(tid, {
      colIds: [spec.colIds[i]!],
      types: [spec.types[i]!],
      from,
      to,
      descending: true,
    });
    try {
      for (
        let blocks = 1, block = cursor.next();
        block !== undefined;
        block = cursor.next(), blocks++
      ) {
        const isAllNull = block.stats(0)?.nullCount === block.rows;
        const row = isAllNull ? -1 : lastValueRow(block.column(0), 0, block.rows);
        if (row >= 0) return column.setValue(tid, block.ts()[row]!, block.column(0), row);
        if (blocks % STEP_READS !== 0 && !isDiskWaitDue()) continue;
        yield undefined;
        // The cursor does not see what was written or deleted meanwhile.
        if (arrays.forgotten !== forgotten || !Number.isNaN(column.valueTimes.of(tid))) return;
      }
      column.setNullSince(tid, from);
    } finally {
      cursor.close();
    }
  }

  /** Brings the charge up to date, and grows the cache by as much, so that no index pages are evicted. */
  #charge(): void {
    const bytes = this.#arrays?.byteSize ?? 0;
    const growth = bytes - this.#entry.bytes;
    if (bytes > this.#cache.limitBytes * CACHE_SHARE) return this.clear();
    if (growth > 0) this.#cache.growFor(growth);
    if (growth !== 0) this.#cache.charge(this.#entry, growth);
  }
}

function isLoaded(arrays: LatestArrays, columns: Reading['columns'], tid: number): boolean {
  for (let i = 0; i < columns.length; i++)
    if (columns[i]?.valueTimes.has(tid) === false) return false;
  return arrays.rowTimes.has(tid);
}

/** The next position from `from` on of a table that has NULL in its newest row, and may have a value in the range. */
function nextToSearch({ arrays, tids, spec }: Reading, column: LatestColumn, from: number): number {
  const { valueTimes } = column;
  for (let at = from; at < tids.length; at++) {
    const tid = tids[at]!;
    if (!Number.isNaN(valueTimes.of(tid)) || !valueTimes.has(tid)) continue;
    if (
      column.nullSince(valueTimes.slots.of(tid)) > spec.from &&
      arrays.rowTimes.of(tid) <= spec.to
    )
      return at;
  }
  return tids.length;
}
