/** One random table is written in each format, as several files with shuffled columns. All must give its rows. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { row, styled, workbookOf } from '../src/testing/workbooks.ts';
import { openSite } from './import-site.ts';

type Cell = string | number | boolean | null;

/** A heading, and its value in each row. */
interface Column {
  readonly heading: string;
  readonly duckType: string;
  readonly cells: readonly Cell[];
}

const { run, load } = await openSite();
const duckdb = await (await DuckDBInstance.create()).connect();
const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-formats-'));
afterAll(() => rmSync(folder, { recursive: true }));

const START = Date.UTC(2024, 2, 1);
const FILES = 3;
const ROWS_PER_FILE = 12;
const HEADINGS = ['A+', 'A-', '-Q (kvar)', 'P (%)', 'P ($)', 'Temp', 'temp', '电压', 'a.b', 'a_b'];
const WORDS = ['on', 'a,b', 'x;y', '"q"', "it's", 'é😀', 'two\nlines', '<&>', 'c:\\t', '1.10 V2'];

const anyCells = (value: fc.Arbitrary<Cell>, first: fc.Arbitrary<Cell> = value) =>
  fc
    .tuple(
      // The first file decides the types, so it has a value in its first row.
      first,
      fc.array(fc.option(first), { minLength: ROWS_PER_FILE - 1, maxLength: ROWS_PER_FILE - 1 }),
      fc.array(fc.option(value), {
        minLength: (FILES - 1) * ROWS_PER_FILE,
        maxLength: (FILES - 1) * ROWS_PER_FILE,
      }),
    )
    .map(([head, early, late]) => [head, ...early, ...late]);
const anyDecimal = fc.integer({ min: -1e8, max: 1e8 }).map((hundredths) => hundredths / 100);
const anyKind = fc.oneof(
  fc.record({
    duckType: fc.constant('bigint'),
    cells: anyCells(fc.integer({ min: -1e8, max: 1e8 })),
  }),
  fc.record({ duckType: fc.constant('double'), cells: anyCells(anyDecimal) }),
  // Whole numbers at first, as on a day without rain.
  fc.record({ duckType: fc.constant('double'), cells: anyCells(anyDecimal, fc.nat(3)) }),
  fc.record({ duckType: fc.constant('boolean'), cells: anyCells(fc.boolean()) }),
  fc.record({ duckType: fc.constant('text'), cells: anyCells(fc.constantFrom(...WORDS)) }),
);
const anyTable = fc
  .tuple(
    fc.shuffledSubarray(HEADINGS, { minLength: 5 }),
    fc.array(anyKind, { minLength: 10, maxLength: 10 }),
  )
  .map(([headings, kinds]): Column[] => headings.map((heading, i) => ({ heading, ...kinds[i]! })));

const timeAt = (at: number): number => START + at * 3_600_000;
const TIME: Column = {
  heading: 'time',
  duckType: 'timestamp',
  cells: Array.from({ length: FILES * ROWS_PER_FILE }, (_, at) =>
    new Date(timeAt(at)).toISOString().slice(0, 19).replace('T', ' '),
  ),
};

function rowsOf(columns: readonly Column[]): Cell[][] {
  return columns[0]!.cells.map((_, at) => columns.map(({ cells }) => cells[at]!));
}

function csvOf(columns: readonly Column[]): string {
  const field = (cell: Cell): string =>
    typeof cell === 'string' ? `"${cell.replaceAll('"', '""')}"` : String(cell ?? '');
  const lines = [columns.map(({ heading }) => heading), ...rowsOf(columns)];
  return lines.map((cells) => cells.map(field).join()).join('\r\n');
}

function jsonOf(columns: readonly Column[]): string {
  const objectOf = (cells: readonly Cell[]) =>
    Object.fromEntries(
      cells.flatMap((cell, i) => (cell === null ? [] : [[columns[i]!.heading, cell]])),
    );
  return rowsOf(columns)
    .map((cells) => JSON.stringify(objectOf(cells)))
    .join('\n');
}

function xlsxOf(columns: readonly Column[]): Promise<Uint8Array> {
  const text = (cell: string): string => cell.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  const cellOf = (cell: Cell, i: number): string | number => {
    if (cell === null) return '<c/>';
    // Seven decimal places of a day are a few milliseconds off.
    if (columns[i]!.heading === 'time')
      return styled(Number((Date.parse(`${cell}Z`) / 86_400_000 + 25_569).toFixed(7)));
    if (typeof cell === 'boolean') return `<c t="b"><v>${Number(cell)}</v></c>`;
    return typeof cell === 'string' ? text(cell) : cell;
  };
  const header = row(...columns.map(({ heading }) => text(heading)));
  return workbookOf({
    a:
      header +
      rowsOf(columns)
        .map((cells) => row(...cells.map(cellOf)))
        .join(''),
  });
}

/** DuckDB's names ignore case, so it writes others of the same length, which are then replaced. */
async function parquetOf(columns: readonly Column[]): Promise<Uint8Array> {
  const [csv, parquet] = [path.join(folder, 'rows.csv'), path.join(folder, 'rows.parquet')];
  const named = columns.map((column) => ({
    ...column,
    heading: column.heading.replace('Temp', 'Tqmp'),
  }));
  writeFileSync(csv, csvOf(named));
  const types = named.map(({ heading, duckType }) => `'${heading}': '${duckType}'`);
  await duckdb.run(
    `copy (from read_csv('${csv}', auto_detect = false, header = true, columns = {${types.join()}})) to '${parquet}'`,
  );
  return Buffer.from(readFileSync(parquet, 'latin1').replaceAll('Tqmp', 'Temp'), 'latin1');
}

const WRITERS = { csv: csvOf, json: jsonOf, xlsx: xlsxOf, parquet: parquetOf };

test.each([1, 2, 3, 4])('seed %i', async (seed) => {
  const [table] = (await fc.sample(anyTable, { seed, numRuns: 1 })) as [Column[]];
  const all = [TIME, ...table];
  const orders = await fc.sample(fc.shuffledSubarray(all, { minLength: all.length }), {
    seed,
    numRuns: FILES,
  });
  // A new table has the first file's order.
  const values = orders[0]!.filter((column) => column !== TIME);
  const expected = rowsOf(values).map((cells, at) => [
    timeAt(at),
    ...cells.map((cell) => (typeof cell === 'boolean' ? Number(cell) : cell)),
  ]);
  for (const [format, write] of Object.entries(WRITERS)) {
    const name = `${format}${seed}`;
    // The first object of JSON has every key, and so gives their order.
    for (const [file, columns] of orders.entries()) {
      const from = file * ROWS_PER_FILE;
      const part = columns.map((column) => ({
        ...column,
        cells: column.cells.slice(from, from + ROWS_PER_FILE),
      }));
      expect(
        await load(name, await write(part), { create: 'yes' }),
        `${name}, file ${file}`,
      ).toMatchObject({
        written: ROWS_PER_FILE,
        refusedRows: [],
      });
    }
    expect(await run(`select * from ${name}`), name).toEqual(expected);
  }
});

test.each(Object.entries(WRITERS))(
  'in %s, a column that the table lacks does not take the place of another',
  async (format, write) => {
    const name = `weather_${format}`;
    await run(`create table ${name} (time timestamp, temp double, humidity double)`);
    const values = ['temp', 'pressure'].map((heading) => ({
      heading,
      duckType: 'double',
      cells: TIME.cells.map(() => 20.5),
    }));
    await expect(load(name, await write([TIME, ...values]))).rejects.toThrow("ignore='pressure'");
    expect(await run(`select * from ${name}`)).toEqual([]);
  },
);
