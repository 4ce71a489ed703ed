import { SqlType } from '@tdnode/common';
import { ByteWriter, ParquetWriter as GroupWriter, type ColumnSource } from 'hyparquet-writer';
import type { Cell } from './cell.ts';
import { parquetSchema, type WrittenColumn } from './schema.ts';

/** A row group is written once it has this many rows. */
export const ROWS_PER_GROUP = 65_536;
/**
 * A row group is also written once its strings reach this size, since the writer and readers hold a
 * whole group in memory.
 */
const STRING_BYTES_PER_GROUP = 32 << 20;
/** Higher levels cost much time for little gain. */
const GZIP_LEVEL = 3;

/** The schema and metadata of a file, and where its bytes go. */
export interface WriterOptions {
  readonly columns: readonly WrittenColumn[];
  readonly createdBy: string;
  /** Key-value metadata for the file's footer. */
  readonly notes?: Readonly<Record<string, string>>;
  readonly gzip: (input: Uint8Array, options: { level: number }) => Uint8Array;
  /** Takes the file's next bytes, which are overwritten after the call. */
  readonly write: (bytes: Uint8Array) => void;
}

/** Writes one Parquet file, and holds one row group at a time. */
export class ParquetWriter {
  readonly #options: WriterOptions;
  readonly #bytes: ByteWriter;
  readonly #groups: GroupWriter;
  #cells: (Cell | string)[][];
  #rows = 0;
  #stringBytes = 0;

  constructor(options: WriterOptions) {
    const { columns, createdBy, notes = {}, gzip } = options;
    this.#options = options;
    this.#bytes = new ByteWriter();
    this.#groups = new GroupWriter({
      writer: this.#bytes,
      schema: parquetSchema(columns),
      codec: 'GZIP',
      compressors: { GZIP: (input) => gzip(input, { level: GZIP_LEVEL }) },
      createdBy,
      kvMetadata: Object.entries(notes).map(([key, value]) => ({ key, value })),
    });
    this.#cells = columns.map(() => []);
  }

  /** Adds rows. NCHAR values may be strings. The caller may reuse the arrays. */
  add(columns: readonly (readonly (Cell | string)[])[], rows: number): void {
    this.#cells.forEach((into, c) => {
      const from = columns[c]!;
      for (let i = 0; i < rows; i++) {
        const cell = from[i]!;
        if (cell instanceof Uint8Array) this.#stringBytes += cell.length;
        into.push(cell);
      }
    });
    this.#rows += rows;
    if (this.#rows >= ROWS_PER_GROUP || this.#stringBytes >= STRING_BYTES_PER_GROUP)
      this.#writeGroup();
  }

  /** Writes the remaining rows and the footer, which declares the BINARY columns at `textColumns` to be UTF-8. */
  finish(textColumns: ReadonlySet<number> = new Set()): void {
    if (this.#rows > 0) this.#writeGroup();
    const columns = this.#options.columns.map((column, c) =>
      textColumns.has(c) ? { ...column, type: SqlType.NCHAR } : column,
    );
    this.#groups.schema = parquetSchema(columns);
    void this.#groups.finish();
    this.#writeOut();
  }

  #writeGroup(): void {
    const { columns } = this.#options;
    void this.#groups.write({
      columnData: columns.map((column, c) => sourceOf(column, this.#cells[c]!)),
      rowGroupSize: this.#rows,
    });
    this.#writeOut();
    this.#cells = columns.map(() => []);
    this.#rows = 0;
    this.#stringBytes = 0;
  }

  #writeOut(): void {
    this.#options.write(this.#bytes.getBytes());
    this.#bytes.index = 0;
  }
}

function sourceOf(
  { name, type, isRequired = false }: WrittenColumn,
  data: (Cell | string)[],
): ColumnSource {
  if (type === SqlType.TIMESTAMP && isRequired)
    return { name, data, encoding: 'DELTA_BINARY_PACKED' };
  // A dictionary would hold one entry for both zeros.
  if (data.some((cell) => Object.is(cell, -0))) return { name, data, encoding: 'PLAIN' };
  return { name, data };
}
