import { assert, freeBuffers, nextTime, outgrow, type PayloadGroup } from '@tdnode/common';
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import type { TimeRange } from '../manifest/manifest.ts';
import { PendingTombstones } from '../manifest/tombstones.ts';
import type { PartitionSpan } from '../partition.ts';
import { NO_SLOT, TidSlots } from '../tid-slots.ts';
import { firstReaching } from '../time-ranges.ts';
import { Holds } from './holds.ts';
import { NO_GROUP, RowMemory, fitsChunks, type ChunkSource } from './row-memory.ts';
import { RunList, clipRuns } from './run-list.ts';
import { sortRuns } from './sort-runs.ts';
import { SegmentSpans } from './segment-spans.ts';

/** Bytes of one segment in the chains' arrays. */
const SEGMENT_BYTES = 16;
/** The bytes per slot in the arrays of the tables. */
const TABLE_BYTES = 44;
/**
 * Bounds the size of a table's next chunk, as multiples of the rows that the table already has in
 * this memtable. `MAX_CHUNK_ROWS` caps the result.
 */
const CHUNK_GROWTH = { min: 1 / 8, max: 3 };
const MAX_CHUNK_ROWS = 64;
/**
 * Once a table has abandoned a chunk with this many rows unused, its later chunks have no spare
 * rows.
 */
const WASTED_ROWS = 4;
/**
 * Chains of at least this many segments cache their run list. Shorter ordered ones are walked for
 * each reader.
 */
const MIN_CACHED_RUNS = 64;

/** The location of one row. */
export interface RowLocation {
  readonly ts: number;
  readonly group: number;
  readonly row: number;
  /** Whether another row has the same timestamp. */
  readonly isDuplicate: boolean;
}

/** What a cursor reads of a memtable. */
export type MemTableView = Pick<MemTable, 'holds' | 'pool' | 'tombstones' | 'mayHave' | 'runs'>;

/** Some rows of one table. */
export interface NarrowedView extends MemTableView {
  /** The row ranges that hold them, before duplicates are resolved. */
  readonly runCount: number;
}

/** The result of `append`. */
const appended = new RunList(64);
/** Reused for the chains that are too short to cache. */
const shortSpans = new SegmentSpans();

interface CachedRuns {
  readonly list: RunList;
  /** The chain's last segment that is in the list. */
  lastSegment: number;
}

/**
 * Holds the rows of submit groups (the parts of writes, docs/internals/formats/submit.md), and for
 * each table a linked list (chain) of segments. Here a segment is one table's row range in a group,
 * not a file. An append allocates no object per table or segment. Readers get a table's rows as a
 * run list: row ranges of groups, in time order.
 *
 * Segment 0 does not exist, so 0 ends a chain. A chain is in write order. A table is ordered as
 * long as each segment starts after all earlier rows. Deletes change the chains, never the groups.
 *
 * If a table's last segment lies in a chunk (`row-memory.ts`), later rows extend that segment in
 * place. A reader that needs the segment's end to stay fixed *seals* it, after which new rows begin
 * a new segment. All other segments never change.
 */
export class MemTable {
  readonly #memory = new RowMemory();
  readonly pool = this.#memory.pool;
  /**
   * Counts the users of the rows' memory, which is reused when none is left. The store is one until
   * the rows are flushed, and a reader that outlasts one call must `retain` it too.
   */
  readonly holds = new Holds(() => this.#free());
  /** What was deleted from older sources while this memtable was active. */
  readonly tombstones = new PendingTombstones();
  readonly #span: PartitionSpan;
  readonly #fullBytes: number;
  readonly #cachedRuns = new Map<number, CachedRuns>();
  /** Reused by `narrowedTo`. */
  readonly #found = new RunList(1);
  readonly #cachedSpans = new Map<number, SegmentSpans>();
  /** Partitions that rows fall into. */
  readonly #partitions = new Set<number>();
  #partitionFrom = Infinity;
  #partitionTo = -Infinity;
  #rowsTotal = 0;
  // The segments.
  #group = new Int32Array(256);
  #from = new Int32Array(256);
  #to = new Int32Array(256);
  #next = new Int32Array(256);
  #segments = 1;
  // The tables, by slot.
  readonly #slots = new TidSlots();
  #first = new Int32Array(64);
  #last = new Int32Array(64);
  #count = new Int32Array(64);
  #rows = new Int32Array(64);
  #tsMin = new Float64Array(64);
  #tsMax = new Float64Array(64);
  #unordered = new Uint8Array(64);
  /**
   * The first and the last written segment that contain the table's newest timestamp, which is
   * always a segment's last row.
   */
  #newestFirst = new Int32Array(64);
  #newestLast = new Int32Array(64);
  /** The free rows of the chunk after the last segment. */
  #room = new Uint8Array(64);
  #sealed = new Uint8Array(64);
  /** See `WASTED_ROWS`. */
  #wasteful = new Uint8Array(64);
  #tables = 0;
  #tidEnd = 0;

  /** `fullBytes` is the size at which it is expected to be flushed. */
  constructor(span: PartitionSpan, fullBytes: number) {
    this.#span = span;
    this.#fullBytes = fullBytes;
  }

  /** Bytes held by groups and segments. */
  get bytes(): number {
    return this.#memory.bytes + (this.#segments - 1) * SEGMENT_BYTES;
  }

  /**
   * `bytes` plus the overhead that the dnode's memory limit also counts: spare capacity and
   * per-table arrays.
   */
  get footprint(): number {
    const { bytes } = this;
    if (bytes === 0) return 0;
    const spare = (this.#group.length - this.#segments) * SEGMENT_BYTES + this.#memory.spareBytes;
    return bytes + spare + this.#first.length * TABLE_BYTES + this.#slots.byteSize;
  }

  /** Rows held, including duplicates and rows that were deleted or dropped. */
  get rows(): number {
    return this.#rowsTotal;
  }

  /** One more than the highest tid in this memtable. */
  get tidEnd(): number {
    return this.#tidEnd;
  }

  /** Removes all rows of a partition, whose time range is `[from, to]`. */
  deletePartition(partition: number, from: number, to: number): void {
    if (!this.#partitions.has(partition)) return;
    this.#slots.forEach((tid) => this.deleteRanges(tid, [{ from, to }]));
    this.#partitions.delete(partition);
  }

  /** Partitions that rows fall into, ascending. */
  partitions(): number[] {
    return [...this.#partitions].sort((a, b) => a - b);
  }

  /**
   * Copies a group's rows. `tids[i]` is the table of segment i, or 0 to skip that segment. Run i of
   * the result, which is valid until any memtable's next append, is the copy of segment i.
   */
  append(group: PayloadGroup, tids: Uint32Array): RunList {
    const { rowFrom, ts, segments } = group;
    const chunks = fitsChunks(group) ? this.#memory.chunksFor(group) : undefined;
    const whole = chunks === undefined ? this.#memory.copyGroup(group) : 0;
    this.#rowsTotal += group.rows;
    this.#reserveSegments(segments);
    appended.count = 0;
    for (let i = 0; i < segments; i++) {
      const from = rowFrom[i]!;
      const to = rowFrom[i + 1]!;
      if (tids[i] === 0) {
        appended.push(NO_GROUP, 0, 0);
        continue;
      }
      const slot = this.#slotOf(tids[i]!);
      if (chunks === undefined) this.#leaveChunk(slot);
      const last =
        chunks === undefined
          ? this.#addSegment(slot, whole, from, to)
          : this.#addToChunk(slot, to - from, ts[from]!, chunks);
      this.#noteRows(slot, to - from, ts[from]!, ts[to - 1]!);
      const end = this.#to[last]!;
      appended.push(this.#group[last]!, end - (to - from), end);
      if (!(ts[from]! >= this.#partitionFrom && ts[to - 1]! < this.#partitionTo))
        this.#recordPartitions(ts, from, to);
    }
    if (chunks !== undefined) this.#memory.copySegments(group, chunks, appended);
    return appended;
  }

  /**
   * Reserves `rows` rows for a table in its current chunk, or in a new one. Returns the table's
   * last segment, which now ends with those rows.
   */
  #addToChunk(slot: number, rows: number, tsFirst: number, chunks: ChunkSource): number {
    let last = this.#last[slot]!;
    let room = this.#room[slot]!;
    const end = this.#to[last]!;
    if (room < rows || this.pool.layoutId(this.#group[last]!) !== chunks.layoutId) {
      this.#leaveChunk(slot);
      room = this.#chunkRows(slot, rows, chunks);
      const first = this.#memory.takeChunk(chunks, room);
      last = this.#addSegment(slot, chunks.group, first, first + rows);
    } else if (this.#sealed[slot] === 0 && tsFirst > this.#tsMax[slot]!)
      this.#to[last] = end + rows;
    else last = this.#addSegment(slot, this.#group[last]!, end, end + rows);
    this.#room[slot] = room - rows;
    return last;
  }

  /** Gives up a table's spare rows, because of a delete or of rows that do not fit them. */
  #leaveChunk(slot: number): void {
    if (this.#room[slot]! >= WASTED_ROWS) this.#wasteful[slot] = 1;
    this.#room[slot] = 0;
  }

  /**
   * The size of a table's next chunk, in rows: a multiple of `rows`, the number being appended now.
   */
  #chunkRows(slot: number, rows: number, { rowBytes }: ChunkSource): number {
    // A new table gets no spare rows, because it may never be written again.
    if (this.#rows[slot] === 0 || this.#wasteful[slot] === 1) return rows;
    // Tables that report at the same rate fill their chunks at the same time. So size the chunk to
    // end where the table has used its even share of the memtable: it is then full at the flush.
    const held = this.#rows[slot]!;
    const usedBytes = held * rowBytes + (this.#count[slot]! + 1) * SEGMENT_BYTES;
    const left = (this.#fullBytes / this.#tables - usedBytes) / rowBytes;
    const bounded = Math.max(held * CHUNK_GROWTH.min, Math.min(left, held * CHUNK_GROWTH.max));
    const wanted = Math.min(bounded, MAX_CHUNK_ROWS);
    return Math.max(1, Math.floor(wanted / rows)) * rows;
  }

  /** Removes a table's rows. Their memory is freed only with the whole memtable. */
  drop(tid: number): void {
    const slot = this.#slots.of(tid);
    this.#first[slot] = 0;
    this.#last[slot] = 0;
    this.#count[slot] = 0;
    this.#rows[slot] = 0;
    this.#unordered[slot] = 0;
    this.#leaveChunk(slot);
    this.#cachedRuns.delete(tid);
    this.#cachedSpans.delete(tid);
  }

  /** Removes a table's rows in some ascending ranges. Existing readers still see them. */
  deleteRanges(tid: number, ranges: readonly TimeRange[]): void {
    if (!ranges.some((range) => this.mayHave(tid, range))) return;
    const slot = this.#slots.of(tid);
    const kept: [group: number, from: number, to: number][] = [];
    for (let segment = this.#first[slot]!; segment !== 0; segment = this.#next[segment]!) {
      const group = this.#group[segment]!;
      const end = this.#to[segment]!;
      for (let begin = this.#from[segment]!; begin < end;) {
        const range = ranges[firstReaching(ranges, this.pool.ts(group, begin))];
        const low = range === undefined ? end : this.#rowAt(group, range.from, begin, end);
        if (low > begin) kept.push([group, begin, low]);
        begin = low === end ? end : this.#rowAt(group, nextTime(range!.to, 1), low, end);
      }
    }
    // The old chain stays in the arrays, for its readers.
    this.drop(tid);
    this.#reserveSegments(kept.length);
    for (const [group, begin, end] of kept) {
      this.#addSegment(slot, group, begin, end);
      this.#noteRows(slot, end - begin, this.pool.ts(group, begin), this.pool.ts(group, end - 1));
    }
  }

  /** The first row of a group's rows `[begin, end)` at or after a time. */
  #rowAt(group: number, ts: number, begin: number, end: number): number {
    let low = begin;
    let high = end;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.pool.ts(group, middle) < ts) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  has(tid: number): boolean {
    return this.#first[this.#slots.of(tid)] !== 0;
  }

  /** Whether the span of the table's timestamps overlaps the range. */
  mayHave(tid: number, { from, to }: TimeRange): boolean {
    const slot = this.#slots.of(tid);
    return this.#first[slot] !== 0 && this.#tsMax[slot]! >= from && this.#tsMin[slot]! <= to;
  }

  /**
   * The first and last timestamp of a table that has rows, or undefined if they arrived out of
   * order.
   */
  orderedSpan(tid: number): TimeRange | undefined {
    const slot = this.#slots.of(tid);
    return this.#unordered[slot] === 1
      ? undefined
      : { from: this.#tsMin[slot]!, to: this.#tsMax[slot]! };
  }

  /** A lower bound of a table's times; Infinity if it has no rows. */
  oldestOf(tid: number): number {
    return this.has(tid) ? this.#tsMin[this.#slots.of(tid)]! : Infinity;
  }

  /** Like `oldestOf`, for all tables. */
  oldest(): number {
    let oldest = Infinity;
    this.#slots.forEach((tid) => (oldest = Math.min(oldest, this.oldestOf(tid))));
    return oldest;
  }

  /** Rows of a table, duplicates included. */
  rowsOf(tid: number): number {
    return this.#rows[this.#slots.of(tid)]!;
  }

  /**
   * A table's rows in time order. Duplicates are resolved, except that the 'merged' policy keeps
   * them for the reader to merge.
   */
  runs(tid: number, duplicates: DuplicatePolicy): RunList {
    if (!this.has(tid)) return new RunList(0);
    const slot = this.#slots.of(tid);
    const isOrdered = this.#unordered[slot] === 0;
    const kept = this.#cachedRuns.get(tid);
    if (kept !== undefined && kept.lastSegment === this.#last[slot]) return kept.list;
    if (kept !== undefined && isOrdered) {
      this.#appendRuns(kept.list, this.#next[kept.lastSegment]!);
      kept.lastSegment = this.#seal(slot);
      return kept.list;
    }
    let list = new RunList(this.#count[slot]!);
    this.#appendRuns(list, this.#first[slot]!);
    if (!isOrdered) list = sortRuns(this.pool, list, duplicates);
    if (!isOrdered || this.#count[slot]! >= MIN_CACHED_RUNS) {
      this.#cachedRuns.set(tid, { list, lastSegment: this.#seal(slot) });
    }
    return list;
  }

  /**
   * Appends a table's rows in a time range to a list, in time order, and returns their number. A
   * result of `limit` or more means that there are too many rows, or duplicates to merge; the list
   * may then hold some of the rows, which the caller must discard.
   */
  appendRuns(
    list: RunList,
    tid: number,
    range: TimeRange,
    duplicates: DuplicatePolicy,
    limit: number,
  ): number {
    if (!this.mayHave(tid, range)) return 0;
    const slot = this.#slots.of(tid);
    const isInside = this.#tsMin[slot]! >= range.from && this.#tsMax[slot]! <= range.to;
    if (isInside && this.#rows[slot]! >= limit) return limit;
    if (this.#unordered[slot] === 1 || (!isInside && this.#count[slot]! >= MIN_CACHED_RUNS)) {
      const runs = this.runs(tid, duplicates);
      return runs.hasDuplicates
        ? limit
        : list.pushRange(clipRuns(this.pool, runs, range.from, range.to), limit);
    }
    if (isInside) {
      this.#appendRuns(list, this.#first[slot]!);
      return this.#rows[slot]!;
    }
    let rows = 0;
    for (let segment = this.#first[slot]!; segment !== 0; segment = this.#next[segment]!) {
      const group = this.#group[segment]!;
      let [from, to] = [this.#from[segment]!, this.#to[segment]!];
      const last = this.pool.ts(group, to - 1);
      if (last < range.from) continue;
      from = this.#rowAt(group, range.from, from, to);
      if (last > range.to) to = this.#rowAt(group, nextTime(range.to, 1), from, to);
      if (from < to) list.push(group, from, to);
      rows += to - from;
      if (last >= range.to || rows >= limit) break;
    }
    return rows;
  }

  /**
   * A snapshot of all tables. Only the ends of the chains are copied, because the segments between
   * them never change.
   */
  view(): MemTableView {
    this.#sealed.fill(1);
    const slots = this.#slots.copy();
    const first = this.#first.slice(0, slots.end);
    const last = this.#last.slice(0, slots.end);
    const unordered = this.#unordered.slice(0, slots.end);
    const runs = (tid: number, duplicates: DuplicatePolicy): RunList => {
      const list = new RunList(1);
      const slot = slots.of(tid);
      this.#appendRuns(list, first[slot]!, last[slot]);
      return unordered[slot] === 1 ? sortRuns(this.pool, list, duplicates) : list;
    };
    return {
      holds: this.holds,
      pool: this.pool,
      tombstones: this.tombstones.copy(),
      mayHave: (tid) => first[slots.of(tid)] !== 0,
      runs,
    };
  }

  /** Like `view`, for some tables' rows in a time range. Its cost does not depend on other tables. */
  viewOf(tids: Iterable<number>, range: TimeRange): MemTableView {
    const chains = new Map<number, { first: number; last: number; isUnordered: boolean }>();
    const tombstones = new PendingTombstones();
    for (const tid of tids) {
      tombstones.share(tid, this.tombstones);
      if (!this.mayHave(tid, range)) continue;
      const slot = this.#slots.of(tid);
      const isUnordered = this.#unordered[slot] === 1;
      chains.set(tid, { first: this.#first[slot]!, last: this.#seal(slot), isUnordered });
    }
    const runs = (tid: number, duplicates: DuplicatePolicy): RunList => {
      const { first, last, isUnordered } = chains.get(tid)!;
      const list = new RunList(1);
      this.#appendRuns(list, first, last);
      return isUnordered ? sortRuns(this.pool, list, duplicates) : list;
    };
    const { holds, pool } = this;
    return { holds, pool, tombstones, mayHave: (tid) => chains.has(tid), runs };
  }

  /** A view of a table's rows with one of the ascending `times`, valid until the next call or write. */
  narrowedTo(tid: number, times: Float64Array): NarrowedView {
    const { holds, pool, tombstones } = this;
    const found = this.#found;
    found.count = 0;
    if (this.mayHave(tid, { from: times[0]!, to: times[times.length - 1]! }))
      this.#spansOf(tid).find(pool, times, found);
    return {
      holds,
      pool,
      tombstones,
      runCount: found.count,
      mayHave: () => found.count > 0,
      runs: (_tid, duplicates) => (found.count > 1 ? sortRuns(pool, found, duplicates) : found),
    };
  }

  #spansOf(tid: number): SegmentSpans {
    const slot = this.#slots.of(tid);
    if (this.#count[slot]! >= MIN_CACHED_RUNS && !this.#cachedSpans.has(tid))
      this.#cachedSpans.set(tid, new SegmentSpans());
    const spans = this.#cachedSpans.get(tid) ?? shortSpans.clear();
    const { lastSegment, segments } = spans;
    this.#appendRuns(segments, lastSegment === 0 ? this.#first[slot]! : this.#next[lastSegment]!);
    if (spans !== shortSpans) spans.lastSegment = this.#seal(slot);
    return spans;
  }

  /** Finds a table's newest row without sorting. Returns undefined if it has no rows. */
  newest(tid: number, duplicates: DuplicatePolicy): RowLocation | undefined {
    const slot = this.#slots.of(tid);
    if (this.#first[slot] === 0) return undefined;
    const ts = this.#tsMax[slot]!;
    const found = (duplicates === 'first' ? this.#newestFirst : this.#newestLast)[slot]!;
    const isDuplicate = this.#newestFirst[slot] !== this.#newestLast[slot];
    assert(found !== 0, 'the newest row is the last of some segment');
    return { ts, group: this.#group[found]!, row: this.#to[found]! - 1, isDuplicate };
  }

  #appendRuns(list: RunList, firstSegment: number, lastSegment = 0): void {
    for (let segment = firstSegment; segment !== 0; segment = this.#next[segment]!) {
      list.push(this.#group[segment]!, this.#from[segment]!, this.#to[segment]!);
      if (segment === lastSegment) break;
    }
  }

  /** Makes the table's next rows begin a new segment, and returns its last one. */
  #seal(slot: number): number {
    this.#sealed[slot] = 1;
    return this.#last[slot]!;
  }

  #slotOf(tid: number): number {
    const known = this.#slots.of(tid);
    if (known !== NO_SLOT) return known;
    const slot = this.#slots.add(tid);
    if (slot >= this.#first.length) this.#growTables(slot + 1);
    if (tid >= this.#tidEnd) this.#tidEnd = tid + 1;
    this.#tables++;
    return slot;
  }

  #addSegment(slot: number, group: number, from: number, to: number): number {
    const segment = this.#segments++;
    const last = this.#last[slot]!;
    this.#group[segment] = group;
    this.#from[segment] = from;
    this.#to[segment] = to;
    if (last === 0) this.#first[slot] = segment;
    else this.#next[last] = segment;
    this.#last[slot] = segment;
    this.#count[slot]!++;
    this.#sealed[slot] = 0;
    return segment;
  }

  /** Updates a table's figures for the rows with which its last segment now ends. */
  #noteRows(slot: number, rows: number, tsFirst: number, tsLast: number): void {
    const segment = this.#last[slot]!;
    if (this.#rows[slot] === 0) {
      this.#tsMin[slot] = Infinity;
      this.#tsMax[slot] = -Infinity;
    }
    const newest = this.#tsMax[slot]!;
    this.#rows[slot]! += rows;
    if (tsLast > newest) this.#newestFirst[slot] = segment;
    if (tsLast >= newest) this.#newestLast[slot] = segment;
    if (tsFirst <= newest) this.#unordered[slot] = 1;
    if (tsFirst < this.#tsMin[slot]!) this.#tsMin[slot] = tsFirst;
    if (tsLast > newest) this.#tsMax[slot] = tsLast;
  }

  /** Records the partitions that a segment touches, with a binary search for each boundary. */
  #recordPartitions(ts: Float64Array, from: number, to: number): void {
    for (let row = from; row < to;) {
      const partition = this.#span.of(ts[row]!);
      this.#partitions.add(partition);
      this.#partitionFrom = this.#span.from(partition);
      this.#partitionTo = this.#span.from(partition + 1);
      let low = row;
      let high = to;
      while (low < high) {
        const middle = (low + high) >> 1;
        if (ts[middle]! >= this.#partitionTo) high = middle;
        else low = middle + 1;
      }
      row = low;
    }
  }

  /**
   * Frees the rows and segments. The per-table arrays, such as row counts and times, stay readable.
   */
  #free(): void {
    this.#memory.recycle();
    freeBuffers([this.#group, this.#from, this.#to, this.#next]);
  }

  #reserveSegments(count: number): void {
    const needed = this.#segments + count;
    if (needed <= this.#group.length) return;
    const length = Math.max(needed, this.#group.length * 2);
    this.#group = outgrow(this.#group, new Int32Array(length));
    this.#from = outgrow(this.#from, new Int32Array(length));
    this.#to = outgrow(this.#to, new Int32Array(length));
    this.#next = outgrow(this.#next, new Int32Array(length));
  }

  #growTables(needed: number): void {
    const length = Math.max(needed, this.#first.length * 2);
    this.#first = outgrow(this.#first, new Int32Array(length));
    this.#last = outgrow(this.#last, new Int32Array(length));
    this.#count = outgrow(this.#count, new Int32Array(length));
    this.#rows = outgrow(this.#rows, new Int32Array(length));
    this.#tsMin = outgrow(this.#tsMin, new Float64Array(length));
    this.#tsMax = outgrow(this.#tsMax, new Float64Array(length));
    this.#unordered = outgrow(this.#unordered, new Uint8Array(length));
    this.#newestFirst = outgrow(this.#newestFirst, new Int32Array(length));
    this.#newestLast = outgrow(this.#newestLast, new Int32Array(length));
    this.#room = outgrow(this.#room, new Uint8Array(length));
    this.#sealed = outgrow(this.#sealed, new Uint8Array(length));
    this.#wasteful = outgrow(this.#wasteful, new Uint8Array(length));
  }
}
