import { isUtf8 } from 'node:buffer';
import { gzipSync } from 'node:zlib';
import { SqlType, TaosError, type Batch } from '@tdnode/common';
import type { SqlCallResult } from '@tdnode/contracts';
import { ParquetWriter, cellsOf, distinctNames } from '@tdnode/parquet';

/**
 * Writes a result as `>> file.parquet` does, and passes its batches on. If the result fails, the file
 * gets no footer, so that no program takes it for complete. A live result always ends that way, and gets one.
 */
export async function* writtenAsParquet(
  { columns, precision, batches }: Extract<SqlCallResult, { readonly kind: 'rows' }>,
  isLive: boolean,
  write: (bytes: Uint8Array) => void,
): AsyncGenerator<Batch> {
  const names = distinctNames(columns);
  const writer = new ParquetWriter({
    columns: columns.map((column, c) => ({
      name: names[c]!,
      type: column.type,
      precision: column.precision ?? precision,
    })),
    createdBy: 'taos of TDnode',
    gzip: gzipSync,
    write,
  });
  // Other tools show a BINARY column as text only if it is declared to be UTF-8, and fail if it is not.
  const textColumns = new Set(
    columns.flatMap(({ type }, c) => (type === SqlType.BINARY ? [c] : [])),
  );
  try {
    for await (const batch of batches) {
      const cells = cellsOf(batch, columns);
      for (const c of textColumns)
        if (cells[c]!.some((cell) => cell instanceof Uint8Array && !isUtf8(cell)))
          textColumns.delete(c);
      writer.add(cells, batch.rows);
      yield batch;
    }
  } catch (error) {
    if (isLive && error instanceof TaosError) writer.finish(textColumns);
    throw error;
  }
  writer.finish(textColumns);
}
