/** The CSV file of a result. A result that was truncated for display is fetched again in full. */
import { csvOf, spreadsheetCsv } from '../model/csv.ts';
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
  if (truncatedBy === undefined)
    return new Blob([BOM, ...csvOf(table, session.serverZone)], { type: 'text/csv' });
  const body = await postSql(session, sql, { dialect, signal, accept: 'text/csv' });
  // Browsers keep large blobs on disk.
  const parts = [new Blob([BOM])];
  for await (const piece of spreadsheetCsv(body, table.columns, session.serverZone, onRows))
    parts.push(new Blob([piece]));
  return new Blob(parts, { type: 'text/csv' });
}
