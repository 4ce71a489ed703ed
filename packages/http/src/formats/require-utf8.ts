import { isUtf8 } from 'node:buffer';
import { SqlType, invalidOperation, type Batch, type StrVector } from '@tdnode/common';

/**
 * Throws TaosError if a string of the batch is not UTF-8. BINARY may hold any bytes, but CSV and Arrow
 * could only replace those.
 */
export function requireUtf8(
  columns: readonly { readonly name: string; readonly type: SqlType }[],
  batch: Batch,
): void {
  for (const [at, vector] of batch.columns.entries()) {
    const { name, type } = columns[at]!;
    if (vector.kind !== 'str' || type === SqlType.VARBINARY) continue;
    if (!areUtf8(vector, batch.rows))
      throw invalidOperation(
        `${name} has a value that is not UTF-8, which this format would change: cast it as varbinary`,
      );
  }
}

/** Checks all values at once. None may begin with a continuation byte, which could complete the previous one. */
function areUtf8({ offsets, bytes }: StrVector, rows: number): boolean {
  const end = offsets[rows]!;
  for (let row = 1; row < rows && offsets[row]! < end; row++)
    if ((bytes[offsets[row]!]! & 0xc0) === 0x80) return false;
  return isUtf8(bytes.subarray(offsets[0], end));
}
