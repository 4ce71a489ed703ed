import {
  batchBytes,
  SqlType,
  vectorValue,
  type Account,
  type Batch,
  type TagValue,
} from '@tdnode/common';
import { thresholds, type QueryPlan, type ResultRows } from '@tdnode/query';

/** The most bytes of a subquery's result that become constants of a plan. */
const MAX_REQUIRED_BYTES = 4 * 1024 * 1024;
/** The memory that a value takes in a row, besides its bytes. */
const VALUE_BYTES = 48;

/**
 * Reads a result that the planner has asked for; undefined if it is too large. The account pays for
 * it until it closes.
 */
export async function readForPlanner(
  batches: AsyncIterable<Batch> | Iterable<Batch>,
  { columns, precision, isRequired }: QueryPlan,
  account: Account,
): Promise<ResultRows | undefined> {
  const claim = account.claim();
  const rows: TagValue[][] = [];
  const maxBytes = isRequired ? MAX_REQUIRED_BYTES : thresholds.MAX_PLANNER_RESULT_BYTES.value;
  let bytes = 0;
  // As in the planner's constants, only nanoseconds and integers beyond 2⁵³ are bigints.
  const areWide = columns.map(({ type }) => type === SqlType.TIMESTAMP && precision === 'ns');
  for await (const batch of batches) {
    bytes += batchBytes(batch);
    if (bytes > maxBytes) {
      claim.set(0);
      return undefined;
    }
    claim.set(bytes + (rows.length + batch.rows) * columns.length * VALUE_BYTES);
    for (let row = 0; row < batch.rows; row++)
      rows.push(
        batch.columns.map((vector, i) => {
          const value = vectorValue(vector, row);
          const isSafe = typeof value === 'bigint' && Number.isSafeInteger(Number(value));
          return isSafe && !areWide[i]! ? Number(value) : value;
        }),
      );
  }
  return rows;
}
