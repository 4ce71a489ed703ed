import { batchBytes, type Batch } from '@tdnode/common';
import { maxNumber } from '@tdnode/kernels';
import { sliceBatch } from '../../operators/vectors.ts';
import type { Fill } from '../../physical/nodes.ts';
import { RowOrder } from '../../sort/row-order.ts';
import { fillRows } from './fill.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { RowStore } from '../rows/row-store.ts';
import { timesOf } from '../rows/time-order.ts';
import { MAX_FILL_PIECE_BYTES, SHARE_OF_FILL_PIECE } from '../../tuning/thresholds.ts';

/** Fills some whole groups at a time. */
export async function* runFill(
  node: Fill,
  input: AsyncIterable<Batch>,
  host: RunningHost,
): AsyncGenerator<Batch> {
  const { roles, range, window } = node;
  const { memory, expect } = host;
  const pieceBytes = memory.budgetBytes * SHARE_OF_FILL_PIECE.value;
  const keys = roles.flatMap(({ kind }, column) =>
    kind === 'key' ? [{ column, descending: false }] : [],
  );
  if (range.isOpen && keys.length > 0) {
    // All groups end with the last row of any, which must be found first.
    const store = new RowStore(pieceBytes, host);
    const start = roles.findIndex(({ kind }) => kind === 'start');
    try {
      let { to } = range;
      for await (const batch of input) {
        store.add(batch);
        to = Math.max(
          to,
          maxNumber(timesOf(batch.columns[start]!, batch.rows, window.precision), 0, batch.rows),
        );
      }
      return yield* runFill(
        { ...node, range: { ...range, to, isOpen: false } },
        store.read(),
        host,
      );
    } finally {
      store.close();
    }
  }
  const groups = new RowOrder(keys);
  const claim = memory.claim();
  const held: Batch[] = [];
  for await (let batch of input) {
    const last = held.at(-1);
    const isFull = claim.bytes >= Math.min(pieceBytes, MAX_FILL_PIECE_BYTES.value);
    const endsGroup =
      last !== undefined && groups.compare(last, last.rows - 1, batch, batch.rows - 1) !== 0;
    let cut = isFull && endsGroup ? 0 : batch.rows;
    while (cut < batch.rows && !groups.startsRun(last, batch, cut)) cut++;
    if (cut < batch.rows) {
      yield* fillRows(node, [...held.splice(0), sliceBatch(batch, 0, cut)], memory, expect);
      claim.set(0);
      batch = sliceBatch(batch, cut, batch.rows);
    }
    held.push(batch);
    claim.set(claim.bytes + 2 * batchBytes(batch));
  }
  yield* fillRows(node, held, memory, expect);
  claim.set(0);
}
