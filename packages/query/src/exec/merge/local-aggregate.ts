/**
 * Runs an aggregate's fragment over the rows of another operator. It yields partial states as it
 * would over a scan, so the same merge applies.
 */
import { batchBytes, type Batch, type Precision } from '@tdnode/common';
import { needsWholeSeries } from '../../functions/consecutive.ts';
import { isSameRow } from '../../operators/vectors.ts';
import type { Aggregate } from '../../physical/nodes.ts';
import { PartitionScan } from './partition-scan.ts';
import { arrange, partitionsOf } from '../rows/partitions.ts';
import type { Partitions } from '../rows/partitions.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { runFragment } from '../fragment/run-fragment.ts';
import { rowTimes } from '../rows/time-order.ts';
import { foldRows } from './fold-rows.ts';
import { takesRowsAsGiven } from '../../physical/aggregate-shape.ts';
import { PIECE_ROWS, SHARE_OF_WAITING_ROWS } from '../../tuning/thresholds.ts';

type LocalAggregate = Pick<Aggregate, 'input' | 'fragment' | 'time' | 'partitioning' | 'series'>;

/**
 * The partial states of an aggregate over the rows of its input. With `ordersGroups`, they come in
 * the order in which their groups appear, by time if the aggregate has one.
 */
export async function* localPartials(
  node: LocalAggregate,
  input: AsyncIterable<Batch>,
  { precision, ordersGroups }: { readonly precision: Precision; readonly ordersGroups: boolean },
  host: RunningHost,
): AsyncGenerator<Uint8Array> {
  const { fragment, partitioning, time } = node;
  const needsSort = partitioning !== undefined || (ordersGroups && time !== undefined);
  if (!needsSort && takesRowsAsGiven(fragment))
    return yield* foldRows(node, input, precision, host);
  const timesOfRows = rowTimes(time, precision);
  const pieces =
    partitioning === undefined
      ? piecesOf(node, input, host)
      : partitionsOf(input, node.input.columns, partitioning, host);
  for await (const { rows, bounds } of pieces) {
    if (node.series.length > 0) requireOneSeries(rows, bounds, node.series);
    for (const bytes of runFragment(
      fragment,
      new PartitionScan(rows, bounds, timesOfRows(rows)),
      host.memory.account,
    )) {
      if (bytes === undefined) await host.pause();
      else yield bytes;
    }
  }
}

function requireOneSeries(rows: Batch, bounds: Uint32Array, series: readonly number[]): void {
  const vectors = series.map((at) => rows.columns[at]!);
  for (let partition = 1; partition < bounds.length; partition++)
    for (let row = bounds[partition - 1]! + 1; row < bounds[partition]!; row++)
      if (!isSameRow(vectors, row - 1, row)) throw needsWholeSeries();
}

/**
 * Splits the input into pieces that each act as one table, sorted by time if the aggregate needs
 * it.
 */
async function* piecesOf(
  { input: { columns }, time }: LocalAggregate,
  input: AsyncIterable<Batch>,
  host: RunningHost,
): AsyncGenerator<Partitions> {
  const partitioning = {
    keys: [],
    order: time === undefined ? [] : [{ column: time, descending: false }],
  };
  const claim = host.memory.claim();
  const held: Batch[] = [];
  let [rows, bytes] = [0, 0];
  for await (const batch of input) {
    held.push(batch);
    rows += batch.rows;
    bytes += 2 * batchBytes(batch);
    if (
      rows < PIECE_ROWS.value &&
      bytes <= host.memory.budgetBytes * SHARE_OF_WAITING_ROWS.value &&
      claim.trySet(bytes)
    )
      continue;
    yield await arrange(held, columns, partitioning, host);
    [rows, bytes] = [0, 0];
    claim.set(0);
  }
  if (rows > 0) yield await arrange(held, columns, partitioning, host);
  claim.set(0);
}
