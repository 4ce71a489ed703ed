/** `except` and `intersect`: the right rows are counted by value, and the left ones stream through. NULL equals NULL. */
import type { Batch } from '@tdnode/common';
import { grown } from '../functions/aggregator.ts';
import { takeBatch } from '../operators/vectors.ts';
import type { SetOperation } from '../physical/nodes.ts';
import { Groups } from './groups.ts';
import type { RunningHost } from './plan-host.ts';

/** The left rows that the operation keeps. */
export async function* compareSets(
  { operator, all, columns }: SetOperation,
  left: AsyncIterable<Batch>,
  right: AsyncIterable<Batch>,
  { memory }: RunningHost,
): AsyncGenerator<Batch> {
  const claim = memory.claim();
  const values = new Groups(columns.length);
  let counts: Float64Array = new Float64Array(0);
  const add = (batch: Batch, row: number): void => {
    const value = values.groupAt(batch.columns, row);
    counts = grown(counts, value + 1, 0);
    counts[value]!++;
  };
  for await (const batch of right) {
    for (let row = 0; row < batch.rows; row++) add(batch, row);
    claim.set(values.byteSize + counts.byteLength);
  }
  const isIntersect = operator === 'intersect';
  for await (const batch of left) {
    const selection = new Uint32Array(batch.rows);
    let count = 0;
    for (let row = 0; row < batch.rows; row++) {
      const value = values.find(batch.columns, row);
      const isInRight = value >= 0 && counts[value]! > 0;
      if (isInRight === isIntersect) selection[count++] = row;
      // With `all`, each right row pairs with one left row. Without, a value passes once.
      if (isInRight && (all || isIntersect)) counts[value] = all ? counts[value]! - 1 : 0;
      else if (!isInRight && !all && !isIntersect) add(batch, row);
    }
    claim.set(values.byteSize + counts.byteLength);
    if (count > 0) yield takeBatch(batch, selection.subarray(0, count));
  }
  claim.set(0);
}
