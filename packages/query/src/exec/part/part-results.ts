/** Connects the operators of a part to its source, and encodes what they produce. */
import {
  MAX_BATCH_ROWS,
  assert,
  batchBytes,
  decodeBatch,
  encodeBatch,
  type Batch,
} from '@tdnode/common';
import type { PlanPart } from '@tdnode/contracts';
import { concatBatches } from '../../operators/vectors.ts';
import type { Measures } from '../../physical/measures.ts';
import type { PhysicalNode } from '../../physical/nodes.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { mergeResults } from '../merge/merge-results.ts';
import { paced, rowsOf } from '../run-plan.ts';
import { localPartials } from '../merge/local-aggregate.ts';
import { FirstRows } from './first-rows.ts';
import { MIN_SENT_BYTES } from '../../tuning/thresholds.ts';

/** The batches that a part sends. `root` is the tree of its operators. */
export function partResults(
  part: PlanPart,
  root: PhysicalNode,
  source: AsyncIterable<Uint8Array>,
  services: Omit<RunningHost, 'open' | 'source'>,
): AsyncIterable<Uint8Array> {
  const { partial, precision } = part;
  const planHost: RunningHost = {
    ...services,
    open: () => assert(false, 'a part gathers no fragments') as never,
    source: (own) => mergeResults(part, [source], own),
  };
  const { profiler } = services;
  const host = profiler?.hostOf(undefined, planHost) ?? planHost;
  const rows = paced(rowsOf(root, precision, planHost), host);
  if (partial === undefined) return combined(rows, root.columns);
  const aggregate = { input: root, partitioning: undefined, series: [], ...partial };
  const firstRows = partial.firstOf && new FirstRows(partial, root.columns, host);
  const input = firstRows?.watch(rows, precision) ?? rows;
  const states = localPartials(aggregate, input, { precision, ordersGroups: false }, host);
  const sent = firstRows?.inOrder(states) ?? states;
  return profiler === undefined ? sent : counted(sent, profiler.measuresOf(undefined));
}

async function* counted(
  batches: AsyncIterable<Uint8Array>,
  measures: Measures,
): AsyncGenerator<Uint8Array> {
  for await (const bytes of batches) {
    measures.rows += decodeBatch(bytes).rows;
    yield bytes;
  }
}

/**
 * Combines small batches into larger ones. Where they are cut depends only on the rows, so that
 * another replica can continue the stream.
 */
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
