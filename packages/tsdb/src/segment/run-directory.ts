/**
 * The runs of an index page. A run is the rows of one table in one block. In the file the directory
 * is five encoded columns, each preceded by its size as a double: tid, block, rows, first time and
 * last time. A page whose blocks have one run each has no directory.
 */
import { SqlType, f64Vector } from '@tdnode/common';
import type { AlignedBytes } from '../codec/aligned-bytes.ts';
import { decodeColumn } from '../codec/column-decoder.ts';
import type { ColumnEncoder } from '../codec/column-encoder.ts';
import { ColumnScratch } from '../codec/column-scratch.ts';
import { hasTicks, timesType, type PageParts } from './segment-format.ts';
import type { PageEntry } from './segment-index.ts';
import type { SegmentFormat } from './segment-types.ts';

/** Decoded bytes of a run's table, of its two times, and of its place in its block. */
const TID_BYTES = 4;
const TIME_BYTES = 16;
const PLACE_BYTES = 10;
/** A run is short if it has fewer rows. */
const SHORT_ROWS = 512;
const FIELDS = ['tid', 'block', 'rows', 'tsFirst', 'tsLast'] as const;
type Field = (typeof FIELDS)[number];

/** The runs of a page that is being written, ascending by table and time. */
export type RunColumns = { readonly [Name in Field]: number[] };

/** Used within one call only. */
const scratch = new ColumnScratch();

function typeOf(field: Field, page: Pick<PageEntry, 'tsFirst' | 'tsLast'>): SqlType {
  return field === 'tsFirst' || field === 'tsLast'
    ? timesType(page.tsFirst, page.tsLast)
    : SqlType.UINT;
}

/** Appends the encoded directory. */
export function appendRunDirectory(
  out: AlignedBytes,
  runs: RunColumns,
  page: Pick<PageEntry, 'tsFirst' | 'tsLast'>,
  format: SegmentFormat,
  encoder: ColumnEncoder,
): void {
  const rows = runs.tid.length;
  for (const field of FIELDS) {
    const values = scratch.f64(rows);
    values.set(runs[field]);
    out.reserve(8);
    const start = (out.size += 8);
    const type = typeOf(field, page);
    const mayUseTicks = hasTicks(format, type);
    encoder.encode(out, f64Vector(values, 0), { type, rows, comp: 1, mayUseTicks });
    out.doubles[(start >> 3) - 1] = out.size - start;
  }
}

/** Where each encoded column begins, with its size, and where the last one ends. */
function fieldOffsets({ doubles }: AlignedBytes, start: number): number[] {
  const offsets = [start];
  for (let field = 0, at = start; field < FIELDS.length; field++) {
    at += 8 + doubles[at >> 3]!;
    offsets.push(at);
  }
  return offsets;
}

/**
 * The runs of a page in memory, ascending by table and time. Tables that report at the same rate
 * give page after page the same places, and often the same times. Such pages share those arrays,
 * and only the first is charged for them.
 */
export class RunDirectory {
  readonly count: number;
  readonly tsFirst: Float64Array;
  readonly tsLast: Float64Array;
  readonly tid: Uint32Array;
  readonly block: Uint16Array;
  /** The run's first row in its block. */
  readonly begin: Uint16Array;
  readonly rows: Uint16Array;
  /** Run numbers, block by block: those of block b are `byBlock[blockStart[b], blockStart[b + 1])`. */
  readonly byBlock: Uint16Array;
  readonly blockStart: Uint16Array;
  /** `rows` in the order of `byBlock`. */
  readonly rowsByBlock: Uint16Array;
  /** Whether all runs are short and fill shared blocks one after another, so `byBlock[i]` is i. */
  readonly isPlain: boolean;
  /** The memory of the arrays that are its own. */
  readonly bytes: number;
  readonly #source: AlignedBytes;
  readonly #page: PageEntry;
  /** Undefined if the page has no directory. */
  readonly #offsets: readonly number[] | undefined;

  /** `other` is a directory of the same file, whose arrays are used if they are equal. */
  constructor(source: AlignedBytes, page: PageEntry, parts: PageParts, other?: RunDirectory) {
    const { runs: count, blocks } = page;
    this.count = count;
    this.#source = source;
    this.#page = page;
    this.#offsets = count === blocks ? undefined : fieldOffsets(source, parts.directory);
    const times = this.#ifEqual(other, 'tsFirst', 'tsLast');
    const places = this.#ifEqual(other, 'block', 'rows');
    const tidsAt = times === undefined ? count * TIME_BYTES : 0;
    const placesAt = tidsAt + count * TID_BYTES;
    this.bytes = placesAt + (places === undefined ? count * PLACE_BYTES + 2 * (blocks + 1) : 0);
    const memory = new ArrayBuffer(this.bytes);
    const placeArray = (number: number, length = count): Uint16Array =>
      new Uint16Array(memory, placesAt + 2 * number * count, length);
    this.tsFirst = times?.tsFirst ?? new Float64Array(memory, 0, count);
    this.tsLast = times?.tsLast ?? new Float64Array(memory, 8 * count, count);
    this.tid = new Uint32Array(memory, tidsAt, count);
    this.block = places?.block ?? placeArray(0);
    this.begin = places?.begin ?? placeArray(1);
    this.rows = places?.rows ?? placeArray(2);
    this.byBlock = places?.byBlock ?? placeArray(3);
    this.rowsByBlock = places?.rowsByBlock ?? placeArray(4);
    this.blockStart = places?.blockStart ?? placeArray(5, blocks + 1);
    if (this.#offsets === undefined) this.#copyBlocks(source.bytes.buffer, parts);
    else {
      this.#decode(['tid']);
      if (times === undefined) this.#decode(['tsFirst', 'tsLast']);
      if (places === undefined) this.#decode(['block', 'rows']);
    }
    if (places === undefined) this.#groupByBlock(blocks);
    this.isPlain = places?.isPlain ?? this.#checkPlain(blocks);
  }

  /** The first run whose tid is at least `tid`, or `count`. */
  firstOf(tid: number): number {
    // Usually each table has one run.
    const guess = tid - this.tid[0]!;
    if (guess <= 0) return 0;
    if (guess < this.count && this.tid[guess] === tid && this.tid[guess - 1] !== tid) return guess;
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.tid[middle]! < tid) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The first position in `byBlock[from, last]` whose run has at least this tid, or `last`. */
  firstInBlock(tid: number, from: number, last: number): number {
    // Usually the tables are consecutive.
    const guess = from + tid - this.tid[this.byBlock[from]!]!;
    if (guess <= from) return from;
    if (guess <= last && this.tid[this.byBlock[guess]!] === tid) return guess;
    let low = from;
    let high = last;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.tid[this.byBlock[middle]!]! < tid) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The position of a table's run among those of its block. */
  numberInBlock(block: number, tid: number): number {
    const first = this.blockStart[block]!;
    return this.firstInBlock(tid, first, this.blockStart[block + 1]! - 1) - first;
  }

  #copyBlocks(page: ArrayBuffer, parts: PageParts): void {
    const { count } = this;
    this.tsFirst.set(new Float64Array(page, parts.tsFirst, count));
    this.tsLast.set(new Float64Array(page, parts.tsLast, count));
    this.tid.set(new Uint32Array(page, parts.tid, count));
    this.rows.set(new Uint16Array(page, parts.rows, count));
    for (let run = 0; run < count; run++) this.block[run] = run;
  }

  /** Returns `other` if the fields from `first` to `last` are encoded alike in both. */
  #ifEqual(other: RunDirectory | undefined, first: Field, last: Field): RunDirectory | undefined {
    if (other?.count !== this.count || typeOf(first, other.#page) !== typeOf(first, this.#page))
      return undefined;
    const own = this.#encoded(first, last);
    const theirs = other.#encoded(first, last);
    return own !== undefined && theirs !== undefined && Buffer.compare(own, theirs) === 0
      ? other
      : undefined;
  }

  #encoded(first: Field, last: Field): Uint8Array | undefined {
    const offsets = this.#offsets;
    return (
      offsets &&
      this.#source.bytes.subarray(offsets[FIELDS.indexOf(first)], offsets[FIELDS.indexOf(last) + 1])
    );
  }

  #decode(fields: readonly Field[]): void {
    for (const field of fields) {
      const shape = { type: typeOf(field, this.#page), rows: this.count, nullCount: 0 };
      const at = this.#offsets![FIELDS.indexOf(field)]! + 8;
      const vector = decodeColumn(this.#source, at, shape, scratch);
      if (vector.kind === 'f64') this[field].set(vector.data.subarray(0, this.count));
    }
  }

  #checkPlain(blocks: number): boolean {
    const { count, rows, byBlock, blockStart } = this;
    // The end of the page may leave the last block with one run.
    for (let b = 1; b < blocks; b++) if (blockStart[b]! - blockStart[b - 1]! < 2) return false;
    for (let run = 0; run < count; run++)
      if (byBlock[run] !== run || rows[run]! >= SHORT_ROWS) return false;
    return count > blocks;
  }

  #groupByBlock(blocks: number): void {
    const { count, block, begin, rows, byBlock, blockStart, rowsByBlock } = this;
    for (let run = 0; run < count; run++) blockStart[block[run]! + 1]!++;
    for (let b = 0; b < blocks; b++) blockStart[b + 1]! += blockStart[b]!;
    const next = blockStart.slice();
    const filled = new Uint16Array(blocks);
    for (let run = 0; run < count; run++) {
      const b = block[run]!;
      const at = next[b]!++;
      byBlock[at] = run;
      rowsByBlock[at] = rows[run]!;
      begin[run] = filled[b]!;
      filled[b]! += rows[run]!;
    }
  }
}
