/** Query results as CSV for spreadsheets, in which text is never evaluated as a formula. The importer reads it back unchanged. */
import type { TimeZone } from '@tdnode/common';
import { RFC_4180, RecordReader, spreadsheetField, zoneInHeading } from '@tdnode/importer';
import { readTime } from './result-reader.ts';
import { BOOL, type Column, type Table } from './table.ts';
import { timeText } from './time-text.ts';

const ROWS_PER_PIECE = 5000;

/**
 * A result in memory, as pieces of text. NULL is an empty field. Times are in the result's zone,
 * with their offset where an import in `serverZone` would misread them.
 */
export function* csvOf(
  { columns, rows }: Table,
  serverZone: TimeZone | undefined,
  separator = ',',
): Generator<string> {
  const zones = importZones(columns, serverZone);
  yield headerOf(columns, separator);
  for (let from = 0; from < rows; from += ROWS_PER_PIECE) {
    let piece = '';
    for (let row = from; row < Math.min(rows, from + ROWS_PER_PIECE); row++)
      piece += `${columns.map((column, i) => fieldAt(column, row, zones[i], separator)).join(separator)}\r\n`;
    yield piece;
  }
}

/** An import takes the zone from a name such as `time_utc`, so the times of such a column always need their offset. */
function importZones(
  columns: readonly Column[],
  serverZone: TimeZone | undefined,
): (TimeZone | undefined)[] {
  return columns.map(({ name }) => (zoneInHeading(name) === undefined ? serverZone : undefined));
}

function headerOf(columns: readonly Column[], separator: string): string {
  return `${columns.map(({ name }) => spreadsheetField(name, separator)).join(separator)}\r\n`;
}

function fieldAt(
  column: Column,
  row: number,
  serverZone: TimeZone | undefined,
  separator: string,
): string {
  if (column.isNull(row)) return '';
  if (column.kind === 'text') return spreadsheetField(column.textAt(row), separator);
  const value = column.numbers[row]!;
  if (column.kind === 'number') return Object.is(value, -0) ? '-0' : column.textAt(row);
  // Tab-separated text goes to the clipboard and is not re-imported, so it matches the grid.
  return column.textAt(row, separator === ',' && differsAt(value, column.zone, serverZone));
}

function differsAt(ms: number, zone: TimeZone, other: TimeZone | undefined): boolean {
  return zone.offsetMs(ms) !== other?.offsetMs(ms);
}

/** Rewrites the server's CSV of a result with these columns as `csvOf` would write it. */
export async function* spreadsheetCsv(
  text: AsyncIterable<string>,
  columns: readonly Column[],
  serverZone: TimeZone | undefined,
  onRows: (rows: number) => void,
): AsyncGenerator<string> {
  const reader = new RecordReader(RFC_4180, { keepsBlankLines: true });
  const zones = importZones(columns, serverZone);
  let rows = 0;
  yield headerOf(columns, ',');
  for await (const piece of text) {
    let lines = '';
    for (const { fields, line } of reader.push(piece)) {
      if (line === 1) continue;
      if (fields.length !== columns.length)
        throw new Error('the columns of the result have changed; run the query again');
      lines += `${fields.map((field, i) => convertedField(field, columns[i]!, zones[i])).join(',')}\r\n`;
      rows++;
    }
    onRows(rows);
    yield lines;
  }
}

function convertedField(
  field: string | null,
  { kind, type, zone }: Column,
  serverZone: TimeZone | undefined,
): string {
  if (field === null || kind === 'text') return spreadsheetField(field);
  if (kind === 'number') return type === BOOL ? String(Number(field === 'true')) : field;
  const { ms, nanos, digits, isForeign } = readTime(field, zone);
  return timeText(ms, zone, {
    digits,
    nanos,
    withOffset: isForeign || differsAt(ms, zone, serverZone),
  });
}
