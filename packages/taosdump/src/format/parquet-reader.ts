/** Reads a data file one row group at a time, as table names and columns of cells. */
import * as fs from 'node:fs';
import { gunzipSync } from 'node:zlib';
import {
  ParquetReader,
  isSameCell,
  type ByteRanges,
  type Cells,
  type ColumnDef,
  type RowGroupInfo,
} from '@tdnode/parquet';
import { DumpError } from '../dump-error.ts';
import { joinPages } from './parquet-column.ts';
import { TABLE_COLUMN } from './parquet-writer.ts';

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

const codecs = {
  // One buffer for a whole page, within limits, since a damaged header may state any size.
  GZIP: (input: Uint8Array, size: number): Uint8Array =>
    gunzipSync(input, { chunkSize: Math.min(Math.max(size + 1, 64), 2 << 20) }),
};

/** Yields the row groups of `path`. Throws DumpError if the file is missing or corrupt. */
export async function* readDataFile(
  path: string,
  columns: readonly ColumnDef[],
): AsyncGenerator<RowGroup> {
  const fd = openFile(path);
  try {
    const file = await ParquetReader.open(rangesOf(fd), { codecs }).catch((error: unknown) => {
      throw new DumpError(`${path} is not a Parquet file: ${String(error)}`);
    });
    const names = [TABLE_COLUMN, ...columns.map(({ name }) => name)];
    let last: TableRun | undefined;
    for (const group of file.groups) {
      const [tables, ...cells] = await readGroup(path, file, group, names);
      const runs = runsOf(tables as readonly Uint8Array[], last);
      yield { rows: tables!.length, runs, columns: cells };
      last = runs.at(-1);
    }
  } finally {
    fs.closeSync(fd);
  }
}

async function readGroup(
  path: string,
  file: ParquetReader,
  group: RowGroupInfo,
  names: readonly string[],
): Promise<Cells[]> {
  const columns = new Map(file.columns.map((column) => [column.name, column]));
  const cells: Cells[] = [];
  for (const name of names) {
    const column = columns.get(name);
    if (column === undefined) throw new DumpError(`${path} lacks rows of column ${name}`);
    try {
      const pages = await file.pages(group, column);
      cells.push(joinPages([...pages], column, group.rows));
    } catch (error) {
      throw new DumpError(`${path} cannot be read: ${String(error)}`);
    }
  }
  return cells;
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

function rangesOf(fd: number): ByteRanges {
  return {
    size: fs.fstatSync(fd).size,
    async read(start, end) {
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
