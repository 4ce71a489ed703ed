/**
 * Converts small results to rows of JavaScript values, for the tools' metadata queries. Not meant
 * for bulk data.
 */
import { isStringType, vectorValue } from '@tdnode/common';
import type { ResultColumn, SqlCallResult } from '@tdnode/contracts';

/**
 * One cell: a string for the string types, a bigint for integers beyond ±2⁵³, and an integer for
 * timestamps. Byte values of other types become null.
 */
export type CellValue = null | number | bigint | string;

/**
 * A complete result in memory. A statement that returns only a count has no columns and no rows.
 */
export interface CollectedRows {
  readonly columns: readonly ResultColumn[];
  readonly rows: readonly (readonly CellValue[])[];
}

const decoder = new TextDecoder();

/** Reads a result to its end. */
export async function collectRows(result: SqlCallResult): Promise<CollectedRows> {
  if (result.kind === 'affected') return { columns: [], rows: [] };
  const { columns } = result;
  const rows: CellValue[][] = [];
  for await (const batch of result.batches) {
    for (let i = 0; i < batch.rows; i++) {
      rows.push(
        batch.columns.map((vector, c) => {
          const value = vectorValue(vector, i);
          if (!(value instanceof Uint8Array)) return value;
          return isStringType(columns[c]!.type) ? decoder.decode(value) : null;
        }),
      );
    }
  }
  return { columns, rows };
}
