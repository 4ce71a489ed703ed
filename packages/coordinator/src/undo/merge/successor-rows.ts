/** Copies the rows of successors into the ranges of their dropped predecessors, where no select sees them. */
import type { Batch, F64Vector } from '@tdnode/common';
import { MAX_TIME, MIN_TIME, sliceBatch } from '@tdnode/query';
import { RowsHash } from '../../tables/rows-hash.ts';
import {
  groupOf,
  type CopiedRows,
  type MergeAttempt,
  type Pair,
  type Shape,
} from './merge-attempt.ts';
import { MergeWriter } from './merge-writer.ts';

/**
 * Copies what the successors have got since the last copy. Returns false if there was nothing: each
 * range then holds exactly the rows that were read. Throws TaosError.
 */
export async function copyRows(
  attempt: MergeAttempt,
  shape: Shape,
  pairs: readonly Pair[],
): Promise<boolean> {
  await attempt.clear(pairs);
  const readings = new Map(pairs.map((pair) => [pair.successor.name, new Reading(pair)]));
  const successors = pairs.map(({ successor }) => successor);
  const { layout } = shape;
  const batches = attempt.reader.rows(groupOf(shape, successors), layout.columns, {
    from: MIN_TIME,
    to: MAX_TIME,
  });
  const writer = new MergeWriter(attempt, { mergeTarget: 'dropped' });
  let hasWritten = false;
  for await (const { table, batch } of batches) {
    const reading = readings.get(table)!;
    const added = reading.take(batch);
    if (added.rows > 0) await writer.add(reading.pair.predecessor, layout, added);
    hasWritten ||= added.rows > 0;
    await attempt.onProgress();
  }
  await writer.send();
  for (const reading of readings.values()) reading.pair.copied = reading.end();
  return hasWritten || pairs.some(({ copied }) => copied === undefined);
}

/** One successor during one read. */
class Reading {
  readonly pair: Pair;
  readonly #before: CopiedRows;
  /** The hash of the rows up to the last time that was copied before. */
  readonly #earlier = new RowsHash();
  readonly #all = new RowsHash();
  #rows = 0;
  #from = Infinity;
  #to = -Infinity;

  constructor(pair: Pair) {
    this.pair = pair;
    this.#before = pair.copied!;
  }

  /** Notes the next rows, and returns those that have yet to be copied. */
  take(batch: Batch): Batch {
    const times = (batch.columns[0] as F64Vector).data.subarray(0, batch.rows);
    // A row before the range has arrived since the range was chosen. The next pass extends it.
    const first = times.findLastIndex((time) => time < this.pair.range.from) + 1;
    const known = Math.max(first, times.findLastIndex((time) => time <= this.#before.to) + 1);
    if (first < batch.rows) {
      this.#earlier.add(sliceBatch(batch, first, known));
      this.#all.add(sliceBatch(batch, first, batch.rows));
      this.#rows += batch.rows - first;
      this.#from = Math.min(this.#from, times[first]!);
      this.#to = times.at(-1)!;
    }
    return sliceBatch(batch, known, batch.rows);
  }

  /** Undefined if rows were added, changed or deleted among those that had been copied. */
  end(): CopiedRows | undefined {
    if (this.#earlier.take() !== this.#before.hash) return undefined;
    return { rows: this.#rows, from: this.#from, to: this.#to, hash: this.#all.take() };
  }
}
