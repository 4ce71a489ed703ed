/** Reads the names that a statement such as `show databases` lists. */
import { vectorValue } from '@tdnode/common';
import type { QueryResult } from '../data-service.ts';

/** The strings in the first column of a result, without NULLs. */
export async function firstColumnStrings({
  batches,
}: Pick<QueryResult, 'batches'>): Promise<string[]> {
  const strings: string[] = [];
  for await (const { rows, columns } of batches)
    for (let row = 0; row < rows; row++) {
      const value = vectorValue(columns[0]!, row);
      if (value instanceof Uint8Array) strings.push(Buffer.from(value).toString());
    }
  return strings;
}
