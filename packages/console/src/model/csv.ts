/** Query results as CSV for spreadsheets, in which text is never evaluated as a formula. The importer reads it back unchanged. */
import { RFC_4180, RecordReader, spreadsheetField } from '@tdnode/csv';
import { isForeignOffset, readTime } from './result-reader.ts';
import { timeText, type Column, type Table } from './table.ts';

const ROWS_PER_PIECE = 5000;
const BOOL = 1;

/** A result in memory, as pieces of text. NULL is an empty field. */
export function* csvOf({ columns, rows }: Table, separator = ','): Generator<string> {
  yield headerOf(columns, separator);
  for (let from = 0; from < rows; from += ROWS_PER_PIECE) {
    let piece = '';
    for (let row = from; row < Math.min(rows, from + ROWS_PER_PIECE); row++)
      piece += `${columns.map((column) => fieldAt(column, row, separator)).join(separator)}\r\n`;
    yield piece;
  }
}

function headerOf(columns: readonly Column[], separator: string): string {
  return `${columns.map(({ name }) => spreadsheetField(name, separator)).join(separator)}\r\n`;
}

function fieldAt(column: Column, row: number, separator: string): string {
  if (column.isNull(row)) return '';
  if (column.kind === 'text') return spreadsheetField(column.textAt(row), separator);
  const value = column.numbers[row]!;
  if (column.kind === 'number') return Object.is(value, -0) ? '-0' : column.textAt(row);
  // Tab-separated text goes to the clipboard and is not re-imported, so it matches the grid.
  return (
    column.textAt(row) + (separator === ',' ? offsetSuffix(value, column.hasForeignOffset) : '')
  );
}

/** Times are in the browser's zone. They get their offset where an import, which assumes the server's zone, would misread them. */
function offsetSuffix(ms: number, isForeign: boolean): string {
  const at = new Date(ms);
  const minutes = -Math.round(at.getTimezoneOffset());
  // Setting the hour again yields the first of two equal local times.
  if (!isForeign && at.setHours(at.getHours()) === ms) return '';
  const two = (n: number): string => String(Math.floor(n)).padStart(2, '0');
  return `${minutes < 0 ? '-' : '+'}${two(Math.abs(minutes) / 60)}:${two(Math.abs(minutes) % 60)}`;
}

/** Rewrites the server's CSV of a result with these columns as `csvOf` would write it. */
export async function* spreadsheetCsv(
  text: AsyncIterable<string>,
  columns: readonly Column[],
  onRows: (rows: number) => void,
): AsyncGenerator<string> {
  const reader = new RecordReader(RFC_4180, { keepsBlankLines: true });
  let rows = 0;
  yield headerOf(columns, ',');
  for await (const piece of text) {
    let lines = '';
    for (const { fields, line } of reader.push(piece)) {
      if (line === 1) continue;
      if (fields.length !== columns.length)
        throw new Error('the columns of the result have changed; run the query again');
      lines += `${fields.map((field, i) => convertedField(field, columns[i]!)).join(',')}\r\n`;
      rows++;
    }
    onRows(rows);
    yield lines;
  }
}

function convertedField(field: string | null, { kind, type }: Column): string {
  if (field === null || kind === 'text') return spreadsheetField(field);
  if (kind === 'number') return type === BOOL ? String(Number(field === 'true')) : field;
  const time = readTime(field);
  return timeText(time.ms, time.nanos, time.digits) + offsetSuffix(time.ms, isForeignOffset(time));
}
