import { assert, type Batch } from '@tdnode/common';
import { storedTime } from '@tdnode/coordinator';
import type { SelectStatement } from '@tdnode/sql';
import type { BoundQuery } from './bound-query.ts';
import type { RowWindow } from './partition-cut.ts';
import { windowOf, type WindowRange } from './result-batch.ts';
import type { Members } from './source-partitions.ts';
import { readBatches, type TimeSlice } from './stream-reads.ts';
import { WINDOW_SEARCH_ERRORS, asValueError, describeValueError, halves } from './value-errors.ts';

/**
 * Computes the session, state or event windows of a partition in which a value makes the select
 * fail. It reads the windows' bounds first, and then bisects the list of windows, so that only the
 * failing ones are left without a result. The others are the *sound* windows.
 */
export class SoundWindows {
  /** The starts of the windows without a result. */
  readonly failed = new Set<number>();
  /** Describes the first of them. */
  reason: string | undefined;
  readonly #query: BoundQuery;
  readonly #slice: TimeSlice;
  readonly #partition: string;
  readonly #members: Members;
  #errors = 0;

  constructor(query: BoundQuery, slice: TimeSlice, partition: string, members: Members) {
    this.#query = query;
    this.#slice = slice;
    this.#partition = partition;
    this.#members = members;
  }

  /** Like `BoundQuery.read`. Throws TaosError if even the bounds fail. */
  async *read({ from, end }: WindowRange): AsyncGenerator<Batch> {
    const { plan, reader } = this.#query.parts;
    const select = this.#restricted(plan.rowWindows!.boundsOf(from, end));
    for await (const batch of readBatches(select, reader, this.#slice.signal))
      if (batch.rows > 0)
        yield* this.#attempt(Array.from({ length: batch.rows }, (_, row) => boundsAt(batch, row)));
  }

  async *#attempt(windows: readonly RowWindow[]): AsyncGenerator<Batch> {
    const { partitions, parts } = this.#query;
    const [from, to] = [windows[0]!.start, windows.at(-1)!.end];
    const select = this.#restricted(parts.plan.selectOf(from, parts.plan.windows.next(to)));
    // The batches are held back until the select has ended, since it may fail after some results,
    // and the retries would yield those again.
    const batches: Batch[] = [];
    try {
      for await (const batch of this.#query.read(select, this.#slice)) batches.push(batch);
    } catch (error) {
      const cause = await asValueError(error, partitions, this.#slice);
      if (windows.length > 1 && ++this.#errors < WINDOW_SEARCH_ERRORS) {
        for (const half of halves(windows)) yield* this.#attempt(half);
        return;
      }
      for (const { start } of windows) this.failed.add(start);
      const times = `${partitions.printTime(from)} to ${partitions.printTime(to)}`;
      this.reason ??= describeValueError(cause, this.#partition, times);
      return;
    }
    yield* batches;
  }

  #restricted(select: SelectStatement): SelectStatement {
    return this.#query.partitions.restricted(select, [this.#partition], this.#members);
  }
}

function boundsAt(batch: Batch, row: number): RowWindow {
  const end = storedTime(batch.columns[1]!, row);
  assert(end !== undefined, 'a window has an end');
  return { start: windowOf(batch, row), end };
}
