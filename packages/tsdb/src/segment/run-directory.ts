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
import { timesType, type PageParts } from './segment-format.ts';
import type { PageEntry } from './segment-index.ts';

/** Bytes of a decoded run. */
export const RUN_BYTES = 30;
const FIELDS = ['tid', 'block', 'rows', 'tsFirst', 'tsLast'] as const;

/** The runs of a page that is being written, ascending by table and time. */
export type RunColumns = { readonly [Field in (typeof FIELDS)[number]]: number[] };

/** Used within one call only. */
const scratch = new ColumnScratch();

function typeOf(
  field: (typeof FIELDS)[number],
  page: Pick<PageEntry, 'tsFirst' | 'tsLast'>,
): SqlType {
  return field === 'tsFirst' || field === 'tsLast'
    ? timesType(page.tsFirst, page.tsLast)
    : SqlType.UINT;
}

/** Appends the encoded directory. */
export function appendRunDirectory(
  out: AlignedBytes,
  runs: RunColumns,
  page: Pick<PageEntry, 'tsFirst' | 'tsLast'>,
  encoder: ColumnEncoder,
): void {
  const rows = runs.tid.length;
  for (const field of FIELDS) {
    const values = scratch.f64(rows);
    values.set(runs[field]);
    out.reserve(8);
    const start = (out.size += 8);
    encoder.encode(out, f64Vector(values, 0), { type: typeOf(field, page), rows, comp: 1 });
    out.doubles[(start >> 3) - 1] = out.size - start;
  }
}

/** The runs of a page in memory, ascending by table and time. */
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

  constructor(source: AlignedBytes, page: PageEntry, parts: PageParts) {
    const count = page.runs;
    const memory = new ArrayBuffer(count * RUN_BYTES + 2 * (page.blocks + 1));
    this.count = count;
    this.tsFirst = new Float64Array(memory, 0, count);
    this.tsLast = new Float64Array(memory, 8 * count, count);
    this.tid = new Uint32Array(memory, 16 * count, count);
    this.block = new Uint16Array(memory, 20 * count, count);
    this.begin = new Uint16Array(memory, 22 * count, count);
    this.rows = new Uint16Array(memory, 24 * count, count);
    this.byBlock = new Uint16Array(memory, 26 * count, count);
    this.rowsByBlock = new Uint16Array(memory, 28 * count, count);
    this.blockStart = new Uint16Array(memory, 30 * count, page.blocks + 1);
    if (count === page.blocks) this.#copyBlocks(source.bytes.buffer, parts);
    else this.#decode(source, page, parts.directory);
    this.#groupByBlock(page.blocks);
  }

  /** The first run whose tid is at least `tid`, or `count`. */
  firstOf(tid: number): number {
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
    let low = from;
    let high = last;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.tid[this.byBlock[middle]!]! < tid) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #copyBlocks(page: ArrayBuffer, parts: PageParts): void {
    const { count } = this;
    this.tsFirst.set(new Float64Array(page, parts.tsFirst, count));
    this.tsLast.set(new Float64Array(page, parts.tsLast, count));
    this.tid.set(new Uint32Array(page, parts.tid, count));
    this.rows.set(new Uint16Array(page, parts.rows, count));
    for (let run = 0; run < count; run++) this.block[run] = run;
  }

  #decode(source: AlignedBytes, page: PageEntry, start: number): void {
    let at = start;
    for (const field of FIELDS) {
      const shape = { type: typeOf(field, page), rows: this.count, nullCount: 0 };
      const vector = decodeColumn(source, at + 8, shape, scratch);
      if (vector.kind === 'f64') this[field].set(vector.data.subarray(0, this.count));
      at += 8 + source.doubles[at >> 3]!;
    }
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
