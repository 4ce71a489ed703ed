/** The window function operator: reads partitions, and appends one column per call. */
import { batchBytes, batchRows, type Batch, type Claim, type Precision } from '@tdnode/common';
import { sliceBatch } from '../../operators/vectors.ts';
import type { WindowFunctions } from '../../physical/nodes.ts';
import { WindowRows } from '../../window/frames.ts';
import { overlappingPieces, reachOf } from './overlapping-pieces.ts';
import { partitionsOf, type Partitions } from '../rows/partitions.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { claimOrSpill } from '../rows/row-store.ts';
import { StoredPartition, storingLargePartitions } from './stored-partition.ts';
import { WindowCall } from './window-call.ts';
import {
  MAX_WHOLE_PARTITION_ROWS,
  PIECE_ROWS,
  SHARE_OF_PARTITION,
  SHARE_OF_SMALL_PARTITION,
} from '../../tuning/thresholds.ts';

type Piece = Partitions | StoredPartition;

interface WindowRun {
  readonly node: WindowFunctions;
  readonly calls: readonly WindowCall[];
  readonly host: RunningHost;
  /** Pays for results in memory. */
  readonly claim: Claim;
}

export function runWindowFunctions(
  node: WindowFunctions,
  input: AsyncIterable<Batch>,
  precision: Precision,
  host: RunningHost,
): AsyncGenerator<Batch> {
  const calls = node.calls.map((_, index) => new WindowCall(node, index, precision));
  const canBePaged = calls.every((call) => call.canBePaged);
  const reach = reachOf(node);
  const split = (sorted: AsyncIterable<Batch>): AsyncIterable<Piece> =>
    reach === undefined
      ? storingLargePartitions(
          sorted,
          node,
          host.memory.budgetBytes * SHARE_OF_PARTITION.value,
          host,
        )
      : overlappingPieces(sorted, node, reach, host);
  const canSplit = canBePaged || reach !== undefined;
  const streams = reach !== undefined && node.partitioning.isArranged;
  const pieces = partitionsOf(
    input,
    node.input.columns,
    node.partitioning,
    host,
    canSplit ? { split, maxRows: streams ? MAX_WHOLE_PARTITION_ROWS.value : Infinity } : undefined,
  );
  return resultsOf(pieces, { node, calls, host, claim: host.memory.claim() }, canBePaged);
}

/** With `maySpill`, partitions whose results do not fit in memory are taken again in smaller pieces. */
async function* resultsOf(
  pieces: AsyncIterable<Piece>,
  run: WindowRun,
  maySpill: boolean,
): AsyncGenerator<Batch> {
  const { node, host, claim } = run;
  for await (const piece of pieces) {
    if (piece instanceof StoredPartition) {
      yield* pagedResults(piece, run);
      continue;
    }
    const all = await withResults(piece, run, maySpill && piece.complete === undefined);
    if (all !== undefined) yield* batchesOf(all, piece.complete);
    claim.set(0);
    if (all !== undefined) continue;
    const maxBytes = host.memory.budgetBytes * SHARE_OF_SMALL_PARTITION.value;
    yield* resultsOf(
      storingLargePartitions(batchesOf(piece.rows), node, maxBytes, host),
      run,
      false,
    );
  }
}

/** The rows with a column for each call, or undefined if they should spill. */
async function withResults(
  { rows, bounds }: Partitions,
  { node, calls, host, claim }: WindowRun,
  maySpill: boolean,
): Promise<Batch | undefined> {
  const fits = (bytes: number): boolean => {
    if (maySpill) return claimOrSpill(claim, bytes, host);
    claim.set(bytes);
    return true;
  };
  const windowRows = new WindowRows(rows, bounds, node.partitioning.order);
  const columns = [...rows.columns];
  let bytes = 0;
  for (const call of calls) {
    if (!fits(bytes + rows.rows * 8)) return undefined;
    const steps = call.evaluate(rows, windowRows);
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) {
      if (!fits(bytes + step.value)) return undefined;
      await host.pause();
    }
    columns.push(step.value);
    bytes += batchBytes({ rows: rows.rows, columns: [step.value] });
    if (!fits(bytes)) return undefined;
    if (rows.rows > PIECE_ROWS.value) await host.pause();
  }
  return { rows: rows.rows, columns };
}

async function* pagedResults(
  partition: StoredPartition,
  { calls, host }: WindowRun,
): AsyncGenerator<Batch> {
  const claims = calls.map(() => host.memory.claim());
  const paged = calls.map((call, i) => call.paged(partition, claims[i]!));
  for (let row = 0; row < partition.count;) {
    const page = partition.pageAt(row);
    const results = paged.map((evaluate) => evaluate(page));
    yield* batchesOf({ rows: page.rows, columns: [...page.columns, ...results] });
    await host.pause();
    row = page.end;
  }
  for (const claim of claims) claim.set(0);
}

function* batchesOf(
  all: Batch,
  [first, end]: readonly [number, number] = [0, all.rows],
): Generator<Batch> {
  const size = batchRows(0, batchBytes(all) / all.rows);
  for (let from = first; from < end; from += size)
    yield sliceBatch(all, from, Math.min(end, from + size));
}
