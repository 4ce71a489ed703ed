import * as fs from 'node:fs';
import { gzipSync } from 'node:zlib';
import { SqlType, type Precision } from '@tdnode/common';
import { ParquetWriter, type Cell, type ColumnDef } from '@tdnode/parquet';

/** The first column of every data file. It cannot collide, since no table column can have this name. */
export const TABLE_COLUMN = 'tbname';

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
 * Writes one Parquet file, table after table.
 * It is written as `.part`, then synced and renamed, so a file with its final name is complete.
 */
export class DataFile {
  readonly #options: FileOptions;
  readonly #fd: number;
  readonly #writer: ParquetWriter;

  constructor(options: FileOptions) {
    const { path, columns, precision, requiredAt, notes } = options;
    this.#options = options;
    this.#fd = fs.openSync(partOf(path), 'w');
    this.#writer = new ParquetWriter({
      columns: [
        { name: TABLE_COLUMN, type: SqlType.NCHAR, precision, isRequired: true },
        ...columns.map(({ name, type }, c) => ({
          name,
          type,
          precision,
          isRequired: c === requiredAt,
        })),
      ],
      createdBy: 'taosdump of TDnode',
      notes,
      gzip: gzipSync,
      write: (bytes) => fs.writeFileSync(this.#fd, bytes),
    });
  }

  /** Adds rows of `table`. The caller may reuse the arrays. */
  add(table: string, columns: readonly (readonly Cell[])[], rows: number): void {
    const names: string[] = [];
    for (let i = 0; i < rows; i++) names.push(table);
    this.#writer.add([names, ...columns], rows);
  }

  /** Writes the remaining rows, then syncs and renames the file. Returns its size. */
  finish(): number {
    this.#writer.finish();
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
}

function partOf(path: string): string {
  return `${path}.part`;
}
