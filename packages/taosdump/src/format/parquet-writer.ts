import * as fs from 'node:fs';
import { gzipSync } from 'node:zlib';
import type { Precision } from '@tdnode/common';
import { ByteWriter, ParquetWriter } from 'hyparquet-writer';
import type { Cell, ColumnDef } from './cell.ts';
import { TABLE_COLUMN, parquetSchema } from './parquet-schema.ts';

/** A row group is written once it has this many rows. */
export const ROWS_PER_GROUP = 65_536;
/**
 * A row group is also written once its strings reach this size, since the writer and readers hold a
 * whole group in memory.
 */
const STRING_BYTES_PER_GROUP = 32 << 20;
/** Higher levels cost much time for little gain. */
const GZIP_LEVEL = 3;

/** The path, schema and metadata of a data file. */
export interface FileOptions {
  readonly path: string;
  readonly columns: readonly ColumnDef[];
  readonly precision: Precision;
  /** Index of the timestamp column, which is never NULL; -1 if there is none. */
  readonly requiredAt: number;
  /** Key-value metadata for the file's footer. */
  readonly notes: Readonly<Record<string, string>>;
}

/**
 * Writes one Parquet file, table after table, in row groups of about 64k rows or 32 MiB of strings.
 * It is written as `.part`, then synced and renamed, so a file with its final name is complete.
 */
export class DataFile {
  readonly #options: FileOptions;
  readonly #fd: number;
  readonly #bytes: ByteWriter & { index: number };
  readonly #writer: ParquetWriter;
  #names: string[] = [];
  #cells: Cell[][];
  #stringBytes = 0;

  constructor(options: FileOptions) {
    const { path, columns, precision, requiredAt, notes } = options;
    this.#options = options;
    this.#fd = fs.openSync(partOf(path), 'w');
    this.#bytes = new ByteWriter() as ByteWriter & { index: number };
    this.#writer = new ParquetWriter({
      writer: this.#bytes,
      schema: parquetSchema(columns, precision, requiredAt),
      codec: 'GZIP',
      compressors: { GZIP: (input) => gzipSync(input, { level: GZIP_LEVEL }) },
      createdBy: 'taosdump of TDnode',
      kvMetadata: Object.entries(notes).map(([key, value]) => ({ key, value })),
    });
    this.#cells = columns.map(() => []);
  }

  /** Adds rows of `table`. The caller may reuse the arrays. */
  add(table: string, columns: readonly (readonly Cell[])[], rows: number): void {
    for (let i = 0; i < rows; i++) this.#names.push(table);
    this.#cells.forEach((into, c) => {
      const from = columns[c]!;
      for (let i = 0; i < rows; i++) {
        const cell = from[i]!;
        if (cell instanceof Uint8Array) this.#stringBytes += cell.length;
        into.push(cell);
      }
    });
    const isFull =
      this.#names.length >= ROWS_PER_GROUP || this.#stringBytes >= STRING_BYTES_PER_GROUP;
    if (isFull) this.#writeGroup();
  }

  /** Writes the remaining rows, then syncs and renames the file. Returns its size. */
  finish(): number {
    if (this.#names.length > 0) this.#writeGroup();
    void this.#writer.finish();
    this.#writeOut();
    const size = fs.fstatSync(this.#fd).size;
    fs.fsyncSync(this.#fd);
    fs.renameSync(partOf(this.#options.path), this.#options.path);
    // Close last: after an error the caller calls `abandon`, which must find the descriptor open.
    fs.closeSync(this.#fd);
    return size;
  }

  /** Closes and deletes the partial file. */
  abandon(): void {
    fs.closeSync(this.#fd);
    fs.rmSync(partOf(this.#options.path), { force: true });
  }

  #writeGroup(): void {
    const { columns, requiredAt } = this.#options;
    void this.#writer.write({
      columnData: [
        { name: TABLE_COLUMN, data: this.#names },
        ...columns.map(({ name }, c) => ({
          name,
          data: this.#cells[c]!,
          ...(c === requiredAt ? { encoding: 'DELTA_BINARY_PACKED' as const } : {}),
          // A dictionary would hold one entry for both zeros.
          ...(this.#cells[c]!.some((cell) => Object.is(cell, -0)) && {
            encoding: 'PLAIN' as const,
          }),
        })),
      ],
      rowGroupSize: this.#names.length,
    });
    this.#writeOut();
    this.#names = [];
    this.#cells = columns.map(() => []);
    this.#stringBytes = 0;
  }

  #writeOut(): void {
    const bytes = this.#bytes.getBytes();
    for (let done = 0; done < bytes.length;) {
      done += fs.writeSync(this.#fd, bytes, done, bytes.length - done);
    }
    this.#bytes.index = 0;
  }
}

function partOf(path: string): string {
  return `${path}.part`;
}
