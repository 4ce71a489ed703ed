import type { Batch } from '@tdnode/common';
import { requireUtf8 } from '../require-utf8.ts';
import type { RowFormat, RowsResult } from '../row-format.ts';
import { columnBytes } from './column-bytes.ts';
import { batchMessage, schemaMessage, type ArrowColumn } from './metadata.ts';

/** The end-of-stream marker. */
const END = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0);

/**
 * Encodes a result as an Arrow IPC stream, one record batch per query batch, which pandas, Polars
 * and DuckDB read without parsing. A batch is written atomically, so `RowStream` treats it as a
 * single row.
 */
export class ArrowRows implements RowFormat {
  readonly contentType = 'application/vnd.apache.arrow.stream';
  readonly prefix: Uint8Array;
  readonly #columns: readonly ArrowColumn[];
  #parts: readonly Uint8Array[] = [];
  #bytes = 0;

  constructor({ columns, precision }: RowsResult) {
    this.#columns = columns.map((column) => ({
      name: column.name,
      type: column.type,
      precision: column.precision ?? precision,
    }));
    this.prefix = schemaMessage(this.#columns);
  }

  begin(batch: Batch): void {
    const { rows, columns } = batch;
    this.#parts = [];
    this.#bytes = 0;
    if (rows === 0) return;
    requireUtf8(this.#columns, batch);
    const data = this.#columns.map(({ type }, i) => columnBytes(columns[i]!, rows, type));
    const body = data.flatMap(({ buffers }) => buffers);
    let offset = 0;
    const buffers = body.map(({ length }) => {
      const buffer = { offset, length };
      offset += padded(length);
      return buffer;
    });
    const nullCounts = data.map(({ nullCount }) => nullCount);
    const head = batchMessage({ rows, nullCounts, buffers, bodyBytes: offset });
    this.#parts = [head, ...body];
    this.#bytes = head.length + offset;
  }

  hasMore(): boolean {
    return this.#bytes > 0;
  }

  nextRowBytes(): number {
    return this.#bytes;
  }

  encode(out: Uint8Array, p: number): number {
    if (out.length - p < this.#bytes) return p;
    let at = p;
    for (const part of this.#parts) {
      out.set(part, at);
      const end = at + padded(part.length);
      out.fill(0, at + part.length, end);
      at = end;
    }
    this.#bytes = 0;
    return at;
  }

  suffix(): Uint8Array {
    return END;
  }
}

function padded(length: number): number {
  return (length + 7) & ~7;
}
