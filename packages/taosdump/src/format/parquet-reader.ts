/** Reads a data file one row group at a time, as table names and columns of cells. */
import * as fs from 'node:fs';
import {
  parquetMetadataAsync,
  parquetSchema,
  type RowGroup as StoredGroup,
  type SchemaTree,
} from 'hyparquet';
import { DumpError } from '../dump-error.ts';
import { isSameCell, type Cells, type ColumnDef } from './cell.ts';
import { decodeColumn } from './parquet-column.ts';
import { TABLE_COLUMN } from './parquet-schema.ts';

/** The rows `[from, to)` of a row group, which belong to one table. */
export interface TableRun {
  readonly name: string;
  readonly from: number;
  readonly to: number;
  /** Rows of the table in earlier row groups. */
  readonly before: number;
}

/** The rows of one row group. */
export interface RowGroup {
  readonly rows: number;
  readonly runs: readonly TableRun[];
  /** In the requested column order. */
  readonly columns: readonly Cells[];
}

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Yields the row groups of `path`. Throws DumpError if the file is missing or corrupt. */
export async function* readDataFile(
  path: string,
  columns: readonly ColumnDef[],
): AsyncGenerator<RowGroup> {
  const fd = openFile(path);
  try {
    const file = byteSource(fd);
    const metadata = await parquetMetadataAsync(file).catch((error: unknown) => {
      throw new DumpError(`${path} is not a Parquet file: ${String(error)}`);
    });
    const schema = parquetSchema(metadata);
    const names = [TABLE_COLUMN, ...columns.map(({ name }) => name)];
    let last: TableRun | undefined;
    for (const group of metadata.row_groups) {
      const [tables, ...cells] = readGroup({ path, file, schema }, group, names);
      const runs = runsOf(tables as readonly Uint8Array[], last);
      yield { rows: tables!.length, runs, columns: cells };
      last = runs.at(-1);
    }
  } finally {
    fs.closeSync(fd);
  }
}

interface ByteSource {
  readonly byteLength: number;
  slice(start: number, end?: number): ArrayBuffer;
}

interface OpenFile {
  readonly path: string;
  readonly file: ByteSource;
  readonly schema: SchemaTree;
}

function readGroup(
  { path, file, schema }: OpenFile,
  group: StoredGroup,
  names: readonly string[],
): Cells[] {
  const positions = new Map(schema.children.map(({ element }, i) => [element.name, i]));
  return names.map((name) => {
    const at = positions.get(name) ?? -1;
    const chunk = group.columns[at]?.meta_data;
    if (chunk === undefined) throw new DumpError(`${path} lacks rows of column ${name}`);
    const start = Number(chunk.dictionary_page_offset ?? 0) || Number(chunk.data_page_offset);
    try {
      const bytes = file.slice(start, start + Number(chunk.total_compressed_size));
      return decodeColumn(bytes, chunk, [schema, schema.children[at]!], Number(group.num_rows));
    } catch (error) {
      throw new DumpError(`${path} cannot be read: ${String(error)}`);
    }
  });
}

function runsOf(names: readonly Uint8Array[], previous: TableRun | undefined): TableRun[] {
  const runs: TableRun[] = [];
  for (let from = 0, to = 1; to <= names.length; to++) {
    const bytes = names[from]!;
    // Values from a dictionary are the same object.
    if (to < names.length && (names[to] === bytes || isSameCell(names[to]!, bytes))) continue;
    const name = decoder.decode(bytes);
    const isContinued = from === 0 && previous?.name === name;
    const before = isContinued ? previous.before + previous.to - previous.from : 0;
    runs.push({ name, from, to, before });
    from = to;
  }
  return runs;
}

function openFile(path: string): number {
  try {
    return fs.openSync(path, 'r');
  } catch (error) {
    throw new DumpError(`${path} cannot be read: ${(error as Error).message}`);
  }
}

function byteSource(fd: number): ByteSource {
  const byteLength = fs.fstatSync(fd).size;
  return {
    byteLength,
    slice(start, end = byteLength) {
      if (end > byteLength) throw new Error('the file ends too early');
      const bytes = new Uint8Array(end - start);
      for (let done = 0; done < bytes.length;) {
        const count = fs.readSync(fd, bytes, done, bytes.length - done, start + done);
        if (count === 0) throw new Error('the file ends too early');
        done += count;
      }
      return bytes.buffer;
    },
  };
}
