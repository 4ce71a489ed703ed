/** Writes random readings as a file of a random format, for a new or an existing table. */
import { gzipSync } from 'node:zlib';
import { SqlType } from '@tdnode/common';
import { ParquetWriter } from '@tdnode/parquet';
import { Dice } from '@tdnode/testkit';
import { randomReadings, type Cell, type Column, type Readings } from './random-readings.ts';
import { randomSheet, type Sheet } from './random-sheets.ts';
import { row, styled, workbookOf } from './workbooks.ts';

/** A file, and what is true of it. */
export interface RandomFile {
  readonly format: 'CSV' | 'xlsx' | 'JSON' | 'Parquet';
  readonly data: string | Uint8Array;
  readonly readings: Readings;
  readonly sheet: Sheet;
  /** As in `Setup`. */
  readonly schema: string | null;
}

const FORMATS = [
  { format: 'CSV', weight: 14 },
  { format: 'xlsx', weight: 2 },
  { format: 'JSON', weight: 2 },
  { format: 'Parquet', weight: 2 },
] as const;
const DAY_MS = 86_400_000;
/** Excel's day number of 1970-01-01. */
const EXCEL_1970 = 25_569;

/** The same seed gives the same file. */
export async function randomFile(seed: number): Promise<RandomFile> {
  const dice = new Dice(seed);
  const { format } = dice.weighted(FORMATS);
  const readings = randomReadings(dice);
  const sheet =
    format === 'CSV' || format === 'xlsx' ? randomSheet(dice, readings) : bareSheet(readings);
  const schema = dice.oneIn(2) ? null : schemaOf(dice, readings, sheet);
  const file = { format, readings, sheet, schema };
  switch (format) {
    case 'CSV':
      return { ...file, data: csvOf(dice, sheet) };
    case 'xlsx':
      return { ...file, data: await xlsxOf(sheet) };
    case 'JSON':
      return { ...file, data: jsonOf(readings) };
    case 'Parquet':
      return { ...file, data: parquetOf(readings) };
  }
}

/** The name of a column in a table. */
export function tableNameOf({ heading }: Column): string {
  return heading.toLowerCase();
}

function bareSheet({ columns, times }: Readings): Sheet {
  const rows = times.map((_, at) => columns.map(({ cells }) => cells[at]!));
  const lines = [columns.map(({ heading }) => heading), ...rows];
  return { lines, hasHeader: true, hasRemarks: false, footers: 0 };
}

/** With a header, the table has its columns in another order than the file. */
function schemaOf(dice: Dice, { columns }: Readings, { hasHeader, hasRemarks }: Sheet): string {
  const definitions = columns
    .filter(({ type }) => type !== undefined)
    .map((column) => `${tableNameOf(column)} ${column.type}`);
  if (hasRemarks) definitions.push('remark binary 16');
  return ['ts timestamp', ...(hasHeader ? dice.shuffled(definitions) : definitions)].join();
}

function textOf(cell: Cell): string {
  if (cell instanceof Date) return cell.toISOString().slice(0, 19).replace('T', ' ');
  return String(cell ?? '');
}

function csvOf(dice: Dice, { lines }: Sheet): string {
  const separator = dice.pick([',', ',', ';', '\t'])!;
  const hasDecimalComma = separator === ';' && dice.oneIn(2);
  // A spreadsheet gives all lines the same number of fields.
  const width = dice.oneIn(2) ? Math.max(...lines.map((line) => line.length)) : 0;
  const fieldOf = (cell: Cell): string =>
    typeof cell === 'number' && hasDecimalComma ? String(cell).replace('.', ',') : textOf(cell);
  const texts = lines.map((line) =>
    Array.from({ length: Math.max(width, line.length) }, (_, at) => fieldOf(line[at] ?? null)).join(
      separator,
    ),
  );
  return texts.join(dice.oneIn(2) ? '\n' : '\r\n');
}

function xlsxOf({ lines }: Sheet): Promise<Uint8Array> {
  const cellOf = (cell: Cell): string | number => {
    if (cell === null) return '<c/>';
    if (cell instanceof Date) return styled(cell.getTime() / DAY_MS + EXCEL_1970);
    return typeof cell === 'string' ? cell.replaceAll('<', '&lt;') : cell;
  };
  return workbookOf({ data: lines.map((line) => row(...line.map(cellOf))).join('') });
}

function jsonOf({ columns, times }: Readings): string {
  const objectOf = (at: number): object =>
    Object.fromEntries(columns.map(({ heading, cells }) => [heading, cells[at]]));
  return times.map((_, at) => JSON.stringify(objectOf(at))).join('\n');
}

function parquetOf({ columns, times }: Readings): Uint8Array {
  const isText = ({ cells }: Column): boolean =>
    cells.some((cell) => typeof cell === 'string' || cell instanceof Date);
  const parts: Uint8Array[] = [];
  const writer = new ParquetWriter({
    columns: columns.map((column) => ({
      name: column.heading,
      type: isText(column) ? SqlType.NCHAR : SqlType.DOUBLE,
      precision: 'ms',
    })),
    createdBy: 'a test',
    gzip: gzipSync,
    write: (bytes) => parts.push(bytes.slice()),
  });
  const cells = columns.map((column) =>
    column.cells.map((cell) => (cell instanceof Date ? textOf(cell) : cell)),
  );
  writer.add(cells, times.length);
  writer.finish();
  return Buffer.concat(parts);
}
