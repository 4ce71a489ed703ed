/** Connects the operators of a part to its source, and encodes what they produce. */
import { MAX_BATCH_ROWS, assert, batchBytes, encodeBatch, type Batch } from '@tdnode/common';
import type { PlanPart } from '@tdnode/contracts';
import { concatBatches } from '../../operators/vectors.ts';
import { treeOf } from '../../physical/nodes.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { mergeResults } from '../merge/merge-results.ts';
import { paced } from '../run-plan.ts';
import { localPartials } from '../merge/local-aggregate.ts';
import { FirstRows } from './first-rows.ts';
import { MIN_SENT_BYTES } from '../../tuning/thresholds.ts';

/** The batches that a part sends. */
export function partResults(
  part: PlanPart,
  source: AsyncIterable<Uint8Array>,
  services: Omit<RunningHost, 'open' | 'source'>,
): AsyncIterable<Uint8Array> {
  const { partial, precision } = part;
  const host: RunningHost = {
    ...services,
    open: () => assert(false, 'a part gathers no fragments') as never,
    source: () => mergeResults(part, [source], services),
  };
  const root = treeOf(part);
  const rows = paced(root, precision, host);
  if (partial === undefined) return combined(rows, root.columns);
  const aggregate = { input: root, partitioning: undefined, series: [], ...partial };
  const firstRows = partial.firstOf && new FirstRows(partial, root.columns, host);
  const input = firstRows?.watch(rows, precision) ?? rows;
  const states = localPartials(aggregate, input, { precision, ordersGroups: false }, host);
  return firstRows?.inOrder(states) ?? states;
}

/** The cuts depend only on the rows, so that another replica can continue the stream. */
async function* combined(
  batches: AsyncIterable<Batch>,
  columns: readonly PlanColumn[],
): AsyncGenerator<Uint8Array> {
  const held: Batch[] = [];
  let rows = 0;
  let bytes = 0;
  const take = (): Uint8Array => {
    rows = 0;
    bytes = 0;
    return encodeBatch(concatBatches(held.splice(0), columns));
  };
  for await (const batch of batches) {
    if (rows > 0 && rows + batch.rows > MAX_BATCH_ROWS) yield take();
    held.push(batch);
    rows += batch.rows;
    bytes += batchBytes(batch);
    if (bytes >= MIN_SENT_BYTES.value) yield take();
  }
  if (rows > 0) yield take();
}
