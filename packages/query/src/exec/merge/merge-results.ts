/** Turns the output of fragments into result rows. */
import { decodeOwnBatch } from '@tdnode/common';
import type { Batch } from '@tdnode/common';
import type { Gather } from '../../physical/nodes.ts';
import { interleaved, mergeOrdered } from './merge-ordered.ts';
import { mergePartials, mergeStates } from './merge-partials.ts';
import type { RunningHost } from '../host/plan-host.ts';

/** The services that a merge needs from its host. */
type MergeHost = Omit<RunningHost, 'open'>;
type Stream = AsyncIterator<Uint8Array>;

/**
 * Merges the fragments' streams. Timestamps stay in their stored form. Ending the iteration early
 * closes all streams.
 */
export async function* mergeResults(
  { merge, columns, sortedBy }: Pick<Gather, 'merge' | 'columns' | 'sortedBy'>,
  streams: readonly AsyncIterable<Uint8Array>[],
  host: MergeHost,
): AsyncGenerator<Batch> {
  const iterators = streams.map((stream) => stream[Symbol.asyncIterator]());
  try {
    if (sortedBy !== undefined) {
      const rows = interleaved(iterators, { merge, columns }, sortedBy, host);
      yield* merge.kind === 'aggregate' ? mergeStates(merge, columns, rows, host) : rows;
    } else if (merge.kind === 'ordered') yield* mergeOrdered(iterators, merge, columns, host);
    else if (merge.kind === 'aggregate')
      yield* mergePartials(merge, columns, iterators, start(iterators), host);
    else {
      const started = start(iterators);
      for (const [i, iterator] of iterators.entries())
        for (let step = await started[i]!; !step.done; step = await iterator.next())
          yield decodeOwnBatch(step.value);
    }
  } finally {
    for (const iterator of iterators) void iterator.return?.();
  }
}

/**
 * Starts all fragments concurrently. They are read in a fixed order, so that ties are broken
 * deterministically.
 */
function start(streams: readonly Stream[]): Promise<IteratorResult<Uint8Array>>[] {
  const started = streams.map((stream) => stream.next());
  // A later stream's failure is reported when it is read, not as an unhandled rejection.
  for (const first of started) first.catch(() => undefined);
  return started;
}
