/**
 * Copies the rows of submit groups into a memtable's own memory, in one of two ways:
 *
 * - A group with long segments (a segment is one table's rows in it), or with strings, is copied whole.
 * - A short segment goes into a chunk: some consecutive rows of a chunk group that are set aside
 *   for one table. A chunk group has chunks of any tables whose rows have its columns, whichever
 *   supertables they belong to.
 */
import { isStringType, typeWidth, type PayloadGroup } from '@tdnode/common';
import { align8 } from '../codec/aligned-bytes.ts';
import { BufferViews } from './buffer-views.ts';
import { GroupPool, arrayType } from './group-pool.ts';
import type { RunList } from './run-list.ts';
import { Slabs } from './slabs.ts';

/** Groups with fewer rows per segment, on average, go into chunks. */
const SHORT_ROWS = 4;
/** The size at which the chunk groups of a layout stop growing. */
const CHUNK_GROUP_BYTES = 64 * 1024;

/** The group of a segment that is not stored. */
export const NO_GROUP = -1;

/** Where the next chunk for rows of one layout (a set of columns) is taken from. */
export interface ChunkSource {
  readonly layoutId: number;
  /** The bytes of a value in each column, and their sum. */
  readonly widths: Uint8Array;
  readonly rowBytes: number;
  /** The chunk group of the last chunk, its first free row and its size. */
  group: number;
  nextRow: number;
  rows: number;
}

/** The buffer that rows were last copied from. The groups of a batch of writes share one. */
let sent = new BufferViews(new ArrayBuffer(0));

/** Whether a group's rows go into chunks. */
export function fitsChunks({ rows, segments, columns }: PayloadGroup): boolean {
  if (rows >= segments * SHORT_ROWS) return false;
  for (let i = 1; i < columns.length; i++) if (isStringType(columns[i]!.type)) return false;
  return true;
}

/** Owns a memtable's groups. */
export class RowMemory {
  readonly pool = new GroupPool();
  readonly #slabs = new Slabs();
  /** By layout id. */
  readonly #sources = new Map<number, ChunkSource>();
  #dataBytes = 0;

  /** The bytes that groups take, with the rows that chunks have yet to fill. */
  get bytes(): number {
    return this.#dataBytes + this.pool.recordBytes;
  }

  /** The bytes that are allocated beyond `bytes`. */
  get spareBytes(): number {
    return this.#slabs.byteSize - this.#dataBytes;
  }

  /** Hands the memory over to other memtables. */
  recycle(): void {
    // A late reader must fail, instead of reading the rows of another memtable.
    this.pool.forgetBuffers();
    this.#slabs.recycle();
  }

  /** Copies a group whole, and returns its number in the pool. */
  copyGroup(group: PayloadGroup): number {
    const { columns } = group;
    const last = columns[columns.length - 1]!;
    const from = columns[0]!.byteOffset;
    const bytes = last.byteOffset + last.byteLength - from;
    const at = this.#allocate(align8(bytes));
    const views = this.#slabs.latest;
    views.u8.set(new Uint8Array(group.buffer, from, bytes), at);
    return this.pool.addCopy(group, views, at - from);
  }

  /** The source of chunks for a group that `fitsChunks`. */
  chunksFor(group: PayloadGroup): ChunkSource {
    const layoutId = this.pool.layoutIdOf(group);
    let source = this.#sources.get(layoutId);
    if (source === undefined) this.#sources.set(layoutId, (source = this.#newSource(layoutId)));
    return source;
  }

  /**
   * Reserves `rows` rows in `source.group` and returns the first. If they do not fit, a new chunk
   * group first replaces `source.group`.
   */
  takeChunk(source: ChunkSource, rows: number): number {
    if (source.nextRow + rows > source.rows) this.#addChunkGroup(source, rows);
    const first = source.nextRow;
    source.nextRow += rows;
    return first;
  }

  /** Copies each segment of a group to its run of `targets`, in chunks of the source. */
  copySegments(group: PayloadGroup, { widths }: ChunkSource, targets: RunList): void {
    if (sent.buffer !== group.buffer) sent = new BufferViews(group.buffer);
    for (let first = 0, end = 1; first < targets.count; first = end++) {
      const target = targets.group[first]!;
      if (target === NO_GROUP) continue;
      while (end < targets.count && targets.group[end] === target) end++;
      const views = this.pool.views(target);
      const segments = { rowFrom: group.rowFrom, targetRows: targets.from, first, end };
      for (let column = 0; column < widths.length; column++) {
        const width = widths[column]!;
        const from = group.columns[column]!.byteOffset;
        const to = this.pool.columnAt(target, column);
        if (width < 4) copyBytes(segments, sent.u8, from, views.u8, to, width);
        else copyWords(segments, sent.i32, from >> 2, views.i32, to >> 2, width >> 2);
      }
    }
  }

  #newSource(layoutId: number): ChunkSource {
    const layout = this.pool.layout(layoutId);
    const widths = Uint8Array.from(layout.types, (_, i) => typeWidth(arrayType(layout, i)));
    const rowBytes = widths.reduce((sum, width) => sum + width, 0);
    return { layoutId, widths, rowBytes, group: 0, nextRow: 0, rows: 0 };
  }

  /**
   * A layout's chunk groups start small and double in size, because writers may send thousands of
   * layouts with a few rows each.
   */
  #addChunkGroup(source: ChunkSource, minRows: number): void {
    const fullRows = Math.floor(CHUNK_GROUP_BYTES / source.rowBytes);
    const rows = Math.max(minRows, Math.min(source.rows * 2, fullRows));
    const offsets: number[] = [];
    let bytes = 0;
    for (const width of source.widths) {
      offsets.push(bytes);
      bytes += align8(rows * width);
    }
    const at = this.#allocate(bytes);
    const columnAt = offsets.map((offset) => at + offset);
    source.group = this.pool.addEmpty(this.#slabs.latest, source.layoutId, rows, columnAt);
    source.nextRow = 0;
    source.rows = rows;
  }

  #allocate(bytes: number): number {
    this.#dataBytes += bytes;
    return this.#slabs.allocate(bytes);
  }
}

/** The segments `[first, end)` of a group, and the rows of one chunk group that they go to. */
interface Segments {
  readonly rowFrom: Uint32Array;
  readonly targetRows: Int32Array;
  readonly first: number;
  readonly end: number;
}

// Values are copied by width, not by type, which keeps each loop to one kind of array.

function copyWords(
  { rowFrom, targetRows, first, end }: Segments,
  source: Int32Array,
  from: number,
  target: Int32Array,
  to: number,
  width: number,
): void {
  let at = from + rowFrom[first]! * width;
  for (let i = first; i < end; i++) {
    const stop = from + rowFrom[i + 1]! * width;
    for (let into = to + targetRows[i]! * width; at < stop;) target[into++] = source[at++]!;
  }
}

function copyBytes(
  { rowFrom, targetRows, first, end }: Segments,
  source: Uint8Array,
  from: number,
  target: Uint8Array,
  to: number,
  width: number,
): void {
  let at = from + rowFrom[first]! * width;
  for (let i = first; i < end; i++) {
    const stop = from + rowFrom[i + 1]! * width;
    for (let into = to + targetRows[i]! * width; at < stop;) target[into++] = source[at++]!;
  }
}
