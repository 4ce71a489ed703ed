/** The CSV file of a result. A result that the page may not have in full is fetched again. */
import { csvOf, spreadsheetCsv } from '../model/csv.ts';
import { isRead } from '../model/first-tokens.ts';
import type { Table } from '../model/table.ts';
import { postSql, type RowsResult } from './sql.ts';

/** Tells spreadsheets that the file is UTF-8, and the importer that formulas are escaped. */
const BOM = '\uFEFF';

/** How an export is cancelled and watched. */
export interface ExportOptions {
  readonly signal: AbortSignal;
  /** Called with the number of rows written so far. */
  readonly onRows: (rows: number) => void;
}

/** Throws ServerError, or an AbortError if `signal` is aborted. */
export async function exportCsv(
  { session, table, truncatedBy, sql, dialect }: RowsResult,
  { signal, onRows }: ExportOptions,
): Promise<Blob> {
  const mayLackBytes = isRead(sql) && hasReplacementCharacter(table);
  if (truncatedBy === undefined && !mayLackBytes)
    return new Blob([BOM, ...csvOf(table, session.serverZone)], { type: 'text/csv' });
  const body = await postSql(session, sql, { dialect, signal, accept: 'text/csv' });
  // Browsers keep large blobs on disk.
  const parts = [new Blob([BOM])];
  for await (const piece of spreadsheetCsv(body, table.columns, session.serverZone, onRows))
    parts.push(new Blob([piece]));
  return new Blob(parts, { type: 'text/csv' });
}

/** JSON has U+FFFD for bytes that are not UTF-8. Only the server can tell those from the character itself. */
function hasReplacementCharacter({ columns, rows }: Table): boolean {
  for (const column of columns.filter(({ kind }) => kind === 'text'))
    for (let row = 0; row < rows; row++)
      if (!column.isNull(row) && column.textAt(row).includes('\uFFFD')) return true;
  return false;
}
