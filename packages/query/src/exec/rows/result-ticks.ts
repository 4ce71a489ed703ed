/**
 * Converts the stored times of an 'ns' database to ticks, as 64-bit integers, when rows leave a
 * merge.
 */
import { NULL_BIGINT, SqlType, ticksOfStored } from '@tdnode/common';
import type { Batch, I64Vector, Vector } from '@tdnode/common';
import type { PlanColumn } from '../../types/metadata.ts';

/**
 * The batch with its timestamps as ticks. Columns that are already 64-bit integers are unchanged.
 */
export function withTicks(batch: Batch, columns: readonly PlanColumn[]): Batch {
  const vectors = batch.columns.map((vector, i) =>
    columns[i]!.type === SqlType.TIMESTAMP ? ticksOf(vector, batch.rows) : vector,
  );
  return { rows: batch.rows, columns: vectors };
}

/** Converts a vector of stored times to ticks. Any vector but `f64` is returned unchanged. */
export function ticksOf(vector: Vector, rows: number): I64Vector | Vector {
  if (vector.kind !== 'f64') return vector;
  const data = new BigInt64Array(rows);
  for (let i = 0; i < rows; i++) {
    const time = vector.data[i]!;
    data[i] = time === time ? ticksOfStored(time) : NULL_BIGINT;
  }
  return { kind: 'i64', data, unsigned: false, nullCount: vector.nullCount };
}
