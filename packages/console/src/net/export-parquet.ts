/** The Parquet file of a result. The page imports this module dynamically, on first use. */
import { isRead } from '../model/first-tokens.ts';
import { readArrow } from '../model/parquet/arrow-stream.ts';
import type { TypedResult } from '../model/parquet/cell-batch.ts';
import { parquetFile } from '../model/parquet/parquet-file.ts';
import { typedTable } from '../model/parquet/table-cells.ts';
import type { ExportOptions } from './export.ts';
import { postForBytes, type RowsResult } from './sql.ts';

/** Unlike CSV, Arrow names each column's type and precision before the first row. */
const ARROW = 'application/vnd.apache.arrow.stream';

/** The page handles clicks and shows the progress at least this often. */
const SLICE_MS = 100;

/**
 * Runs a reading statement again to get exact values, because the result on the page has computed
 * numbers only to nine decimals.
 */
async function rowsToExport(result: RowsResult, signal: AbortSignal): Promise<TypedResult> {
  const { session, sql, dialect, table } = result;
  // Nothing else may run again: a subscription never ends, and a change would be repeated.
  if (!isRead(sql)) return typedTable(table);
  return readArrow(await postForBytes(session, sql, { dialect, signal, accept: ARROW }));
}

/** Throws ServerError, or an AbortError if `signal` is aborted. */
export async function exportParquet(
  result: RowsResult,
  { signal, onRows }: ExportOptions,
): Promise<Blob> {
  let sliceStart = performance.now();
  const afterBatch = async (rows: number): Promise<void> => {
    if (performance.now() - sliceStart < SLICE_MS) return;
    onRows(rows);
    await nextTask();
    signal.throwIfAborted();
    sliceStart = performance.now();
  };
  return parquetFile(await rowsToExport(result, signal), afterBatch);
}

/**
 * Yields to the browser without a timer, since timers in a background tab are delayed by a second
 * or more.
 */
function nextTask(): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.addEventListener('message', () => {
      port1.close();
      resolve();
    });
    port1.start();
    port2.postMessage(undefined);
  });
}
