import { batchRows, type Batch } from '@tdnode/common';
import { ColumnBuilder } from '../column-builder.ts';
import type { Values } from './nodes.ts';

/** Yields the literal rows of a `Values` node as batches. */
export function* valueBatches({ rows, columns, cells }: Values): Generator<Batch> {
  const size = batchRows(columns.length);
  for (let from = 0; from < rows.length; from += size) {
    const part = rows.slice(from, from + size);
    const vectors = columns.map(({ type }, i) => {
      const builder = new ColumnBuilder(part.length, type);
      for (const { [cells?.[i] ?? i]: value = null } of part)
        builder.appendValue(typeof value === 'string' ? Buffer.from(value) : value, 1);
      return builder.finish();
    });
    yield { rows: part.length, columns: vectors };
  }
}
