import { SqlType, batchRows, decodeBatch } from '@tdnode/common';
import type { Batch } from '@tdnode/common';
import type { Gather, OrderedMerge, SortColumn } from '../../physical/nodes.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import { mergeInOrder } from '../../sort/merge-in-order.ts';
import { RowOrder } from '../../sort/row-order.ts';
import { sortRows } from '../rows/sort-rows.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { isUnorderedMarker } from '../rows/unordered.ts';
import { partialTypes } from './sort-partials.ts';

type Stream = AsyncIterator<Uint8Array>;

/**
 * Merges streams that are each sorted by their last column, and drops that column. If any fragment
 * lacked the memory to sort its rows, all rows are sorted here.
 */
export async function* mergeOrdered(
  streams: readonly Stream[],
  merge: OrderedMerge,
  columns: readonly PlanColumn[],
  host: Pick<RunningHost, 'pause' | 'memory' | 'newFile'>,
): AsyncGenerator<Batch> {
  const types = columns.map(({ type }) => type);
  const keys = [{ column: types.length, descending: merge.descending }];
  const started = streams.map((stream) => new StartedStream(stream));
  const areOrdered = await Promise.all(started.map((stream) => stream.start()));
  if (!areOrdered.every(Boolean)) {
    const shown = types.map((_, i) => i);
    const sorting = { keys, types: [...types, SqlType.TIMESTAMP], shown, limit: merge.limit };
    yield* sortRows(concatenated(started), sorting, host);
    return;
  }
  const size = Math.min(batchRows(types.length), Math.max(1, merge.limit ?? Infinity));
  const { pause } = host;
  yield* mergeInOrder(started, new RowOrder(keys), { types, size, pause });
}

/** Merges the sorted rows or partial states of parts, and drops the columns that only order them. */
export async function* interleaved(
  streams: readonly Stream[],
  { merge, columns }: Pick<Gather, 'merge' | 'columns'>,
  keys: readonly SortColumn[],
  { pause }: Pick<RunningHost, 'pause'>,
): AsyncGenerator<Batch> {
  const started = streams.map((stream) => new StartedStream(stream));
  await Promise.all(started.map((stream) => stream.start()));
  const sample = started.find(({ first }) => first !== undefined)?.first;
  if (sample === undefined) return;
  const types =
    merge.kind === 'aggregate'
      ? partialTypes(merge.shape, decodeBatch(sample))
      : columns.map(({ type }) => type);
  yield* mergeInOrder(started, new RowOrder(keys), { types, size: batchRows(types.length), pause });
}

/** A stream whose first batch is read ahead, to learn whether it is sorted. */
class StartedStream implements AsyncIterator<Batch> {
  readonly #stream: Stream;
  #first: IteratorResult<Uint8Array> | undefined;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  /** The batch that has been read ahead. */
  get first(): Uint8Array | undefined {
    return this.#first?.done === true ? undefined : this.#first?.value;
  }

  /** Reads the first batch. Returns false if the stream is unsorted. */
  async start(): Promise<boolean> {
    this.#first = await this.#stream.next();
    return this.#first.done === true || !isUnorderedMarker(this.#first.value);
  }

  async next(): Promise<IteratorResult<Batch>> {
    const step = this.#first ?? (await this.#stream.next());
    this.#first = undefined;
    return step.done === true ? step : { done: false, value: decodeBatch(step.value) };
  }
}

async function* concatenated(streams: readonly StartedStream[]): AsyncGenerator<Batch> {
  for (const stream of streams)
    for (let step = await stream.next(); step.done !== true; step = await stream.next())
      if (step.value.rows > 0) yield step.value;
}
