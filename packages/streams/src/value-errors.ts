/** Errors that the values of some rows cause, such as an overflow. They must not stop the other partitions. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { WHOLE_SOURCE } from '@tdnode/contracts';
import type { SourcePartitions } from './source-partitions.ts';
import { readBatches, type TimeSlice } from './stream-reads.ts';

/** After this many failed selects, the windows of a failing partition are not bisected further. */
export const WINDOW_SEARCH_ERRORS = 200;

/** Returns an error of the query's select if rows have caused it, and throws any other. */
export async function asValueError(
  error: unknown,
  { parts }: SourcePartitions,
  slice: TimeSlice,
): Promise<TaosError> {
  if (!(error instanceof TaosError) || error.code !== ErrorCode.TSC_INVALID_OPERATION) throw error;
  // Run the select over an empty range. An error that does not depend on rows, such as a missing
  // column, is then thrown again.
  for await (const _ of readBatches(parts.plan.selectOf(0, 0), parts.reader, slice.signal))
    slice.onProgress();
  return error;
}

/** The text for the status. `windows` says which have failed. */
export function describeValueError(
  { message, detail }: TaosError,
  partition: string,
  windows: string,
): string {
  const table = partition === WHOLE_SOURCE ? '' : ` of table ${partition}`;
  return `cannot compute ${windows}${table}: ${detail ?? message}`;
}

/** Splits a list for one step of a bisection. */
export function halves<T>(items: readonly T[]): T[][] {
  const middle = Math.ceil(items.length / 2);
  return [items.slice(0, middle), items.slice(middle)];
}
