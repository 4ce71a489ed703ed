/**
 * The checksum of a table's rows: a CRC-32 of each column's cells in time order, then a CRC-32 of
 * those. It is independent of batch and row group boundaries, and of where the table is stored.
 * docs/internals/formats/dump.md defines the encoding of a cell.
 */
import { crc32 } from 'node:zlib';
import type { Cell, Cells } from '@tdnode/parquet';

const CHUNK_BYTES = 16_384;
/** Longer strings are checksummed in place instead of copied into the chunk. */
const SHORT_STRING_BYTES = 64;
/** Maximum bytes of one cell in the chunk. */
const CELL_BYTES = 5 + SHORT_STRING_BYTES;

/** The type byte that precedes each cell. */
const Tag = { null: 0, number: 1, integer: 2, boolean: 3, bytes: 4 } as const;

/** Shared by all digests, and empty between calls. */
const chunk = new Uint8Array(CHUNK_BYTES);
const view = new DataView(chunk.buffer);

/** The row count and checksum of one table, built up from consecutive ranges of its rows. */
export class TableDigest {
  readonly #columns: number[];
  #rows = 0;

  constructor(columns: number) {
    this.#columns = new Array<number>(columns).fill(0); // oxlint-disable-line unicorn/no-new-array
  }

  /** Rows so far. */
  get rows(): number {
    return this.#rows;
  }

  /** Adds rows `[from, to)` of columns of cells. */
  add(columns: readonly Cells[], from: number, to: number): void {
    const sums = this.#columns;
    for (let c = 0; c < sums.length; c++) {
      const cells = columns[c]!;
      if (cells instanceof BigInt64Array)
        sums[c] = sumWords(sums[c]!, Tag.integer, cells, from, to);
      else if (cells instanceof Float64Array)
        sums[c] = sumWords(sums[c]!, Tag.number, cells, from, to);
      else sums[c] = sumCells(sums[c]!, cells, from, to);
    }
    this.#rows += to - from;
  }

  /** Returns the checksum as eight hex digits. */
  hex(): string {
    this.#columns.forEach((sum, c) => view.setUint32(4 * c, sum, true));
    return sumChunk(0, 4 * this.#columns.length)
      .toString(16)
      .padStart(8, '0');
  }
}

function sumWords(
  start: number,
  tag: number,
  cells: BigInt64Array | Float64Array,
  from: number,
  to: number,
): number {
  const halves = new Int32Array(cells.buffer, cells.byteOffset, cells.length * 2);
  let crc = start;
  let at = 0;
  for (let i = from; i < to; i++) {
    if (at + CELL_BYTES > CHUNK_BYTES) {
      crc = sumChunk(crc, at);
      at = 0;
    }
    chunk[at] = tag;
    view.setInt32(at + 1, halves[2 * i]!, true);
    view.setInt32(at + 5, halves[2 * i + 1]!, true);
    at += 9;
  }
  return sumChunk(crc, at);
}

function sumCells(start: number, cells: readonly Cell[], from: number, to: number): number {
  let crc = start;
  let at = 0;
  for (let i = from; i < to; i++) {
    if (at + CELL_BYTES > CHUNK_BYTES) {
      crc = sumChunk(crc, at);
      at = 0;
    }
    const cell = cells[i] as Cell;
    if (typeof cell === 'number') {
      chunk[at] = Tag.number;
      view.setFloat64(at + 1, cell, true);
      at += 9;
    } else if (cell === null) chunk[at++] = Tag.null;
    else if (typeof cell === 'bigint') {
      chunk[at] = Tag.integer;
      view.setBigInt64(at + 1, cell, true);
      at += 9;
    } else if (typeof cell === 'boolean') {
      chunk[at++] = Tag.boolean;
      chunk[at++] = cell ? 1 : 0;
    } else {
      chunk[at] = Tag.bytes;
      view.setUint32(at + 1, cell.length, true);
      at += 5;
      if (cell.length > SHORT_STRING_BYTES) {
        crc = crc32(cell, sumChunk(crc, at));
        at = 0;
      } else for (let k = 0; k < cell.length; k++) chunk[at++] = cell[k]!;
    }
  }
  return sumChunk(crc, at);
}

function sumChunk(crc: number, length: number): number {
  return length === 0 ? crc : crc32(chunk.subarray(0, length), crc);
}
