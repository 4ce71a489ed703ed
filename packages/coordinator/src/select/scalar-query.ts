/** Reads the single value of a query such as `select f(column) from t where …`. */
import { ErrorCode, TaosError, storedNanoseconds, vectorValue } from '@tdnode/common';
import type { Batch, Vector } from '@tdnode/common';

type ResultBatches = AsyncIterable<Batch> | Iterable<Batch>;

/**
 * The timestamp in the first column of the first row, converted by `storedTime`. Undefined if there
 * is no row or it is NULL.
 */
export async function readScalarTime(batches: ResultBatches): Promise<number | undefined> {
  for await (const { rows, columns } of batches) if (rows > 0) return storedTime(columns[0]!, 0);
  return undefined;
}

/**
 * Converts a result's timestamp to the double that vnodes store. The two differ only for
 * nanoseconds (docs/internals/decisions/0003-nanoseconds.md). Returns undefined for NULL.
 */
export function storedTime(vector: Vector, row: number): number | undefined {
  const value = vectorValue(vector, row);
  return typeof value === 'bigint'
    ? storedNanoseconds(value)
    : ((value as number | null) ?? undefined);
}

/** The number in the first column of the first row. Undefined if there is no row or it is NULL. */
export async function readScalarNumber(batches: ResultBatches): Promise<number | undefined> {
  for await (const { rows, columns } of batches) {
    const [column] = columns;
    if (rows === 0) continue;
    if (column?.kind !== 'f64') throw new TaosError(ErrorCode.TSC_APP_ERROR);
    const value = column.data[0]!;
    return Number.isNaN(value) ? undefined : value;
  }
  return undefined;
}
