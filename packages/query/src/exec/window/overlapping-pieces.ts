/**
 * Window functions over a partition that does not fit in memory. Its sorted rows are taken in pieces
 * that overlap by as many rows as the frames reach.
 */
import type { Batch } from '@tdnode/common';
import { findFunction } from '../../functions/table.ts';
import { sliceBatch } from '../../operators/vectors.ts';
import type { WindowFunctions } from '../../physical/nodes.ts';
import type { Frame } from '../../types/metadata.ts';
import { WindowRows } from '../../window/frames.ts';
import { findWindowFunction } from '../../window/functions.ts';
import { arrange, bytesToArrange, type Partitions } from '../rows/partitions.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { PIECE_ROWS, SHARE_OF_WINDOW_PIECE } from '../../tuning/thresholds.ts';

/** The rows that each call reads around the current one; undefined if one may need its whole partition. */
export function reachOf({ calls }: WindowFunctions): Frame[] | undefined {
  const frames = calls.flatMap(({ name, parameters, frame }) => {
    const own = findWindowFunction(name);
    if (own !== undefined) return own.reach?.(frame, parameters) ?? [];
    return findFunction(name)!.family === 'series' ? [] : frame;
  });
  const areBounded = frames.every(({ from, to }) => Number.isFinite(to - from));
  return areBounded && frames.length === calls.length ? frames : undefined;
}

/** Each row is among the `complete` rows of exactly one piece. */
export async function* overlappingPieces(
  sorted: AsyncIterable<Batch>,
  { input, partitioning }: WindowFunctions,
  reach: readonly Frame[],
  host: RunningHost,
): AsyncGenerator<Partitions> {
  using claim = host.memory.claim();
  const held: Batch[] = [];
  // Of the rows held, `kept` come from the last piece, which has completed the first `done`.
  let [rows, kept, done] = [0, 0, 0];
  for await (const batch of sorted) {
    held.push(batch);
    rows += batch.rows;
    claim.set(claim.bytes + bytesToArrange(batch));
    const isFull =
      rows >= PIECE_ROWS.value ||
      claim.bytes > host.memory.budgetBytes * SHARE_OF_WINDOW_PIECE.value;
    if (!isFull || rows < 2 * kept) continue;
    const piece = await arrange(held, input.columns, partitioning, host);
    const windowRows = new WindowRows(piece.rows, piece.bounds, partitioning.order);
    const frames = reach.map((frame) => windowRows.frames(frame));
    // A frame that ends with the piece may go on in the next.
    let end = rows - 1;
    for (const { to } of frames) while (end > done && to[end - 1] === rows) end--;
    yield { ...piece, complete: [done, end] };
    const start = Math.min(end, ...frames.map(({ from }) => from[end]!));
    held.push(sliceBatch(piece.rows, start, rows));
    claim.set(bytesToArrange(held[0]!));
    [rows, kept, done] = [rows - start, rows - start, end - start];
  }
  yield { ...(await arrange(held, input.columns, partitioning, host)), complete: [done, rows] };
}
