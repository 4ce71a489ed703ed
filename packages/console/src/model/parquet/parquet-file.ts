import { ParquetWriter, distinctNames } from '@tdnode/parquet';
import { gzipSync, type GzipOptions } from 'fflate';
import type { TypedResult } from './cell-batch.ts';

/** Writes a result with the shell's writer. `afterBatch` gets the rows so far, and may throw to stop. */
export async function parquetFile(
  { columns, batches }: TypedResult,
  afterBatch: (rows: number) => Promise<void>,
): Promise<Blob> {
  const names = distinctNames(columns);
  // A blob copies the writer's buffer, and browsers keep large blobs on disk.
  const parts: Blob[] = [];
  const writer = new ParquetWriter({
    columns: columns.map((column, c) => ({ ...column, name: names[c]! })),
    createdBy: 'console of TDnode',
    gzip: (input, options) => gzipSync(input, options as GzipOptions),
    write: (bytes) => parts.push(new Blob([bytes as Uint8Array<ArrayBuffer>])),
  });
  let total = 0;
  for await (const { cells, rows } of batches) {
    writer.add(cells, rows);
    total += rows;
    await afterBatch(total);
  }
  writer.finish();
  return new Blob(parts, { type: 'application/vnd.apache.parquet' });
}
