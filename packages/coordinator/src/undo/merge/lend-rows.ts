/**
 * A predecessor *lends* its successor the rows that lie among the successor's times. From then on the
 * successor has the only true version of those times, and the predecessor's can be replaced whole.
 */
import { timeArithmetic, updateOf, type Batch, type Schema } from '@tdnode/common';
import { MAX_TIME, MIN_TIME } from '@tdnode/query';
import { groupOf, type MergeAttempt, type Pair, type Shape } from './merge-attempt.ts';
import { MergeWriter } from './merge-writer.ts';

/**
 * Extends each pair's range back to its time in `starts`, after lending the rows there. The caller
 * must then clear the ranges. Throws TaosError.
 */
export async function extendRanges(
  attempt: MergeAttempt,
  shape: Shape,
  starts: ReadonlyMap<Pair, number>,
): Promise<void> {
  const growing = [...starts].filter(([{ range }, start]) => start < range.from);
  if (growing.length === 0) return;
  const earliest = Math.max(MIN_TIME, Math.min(...growing.map(([, start]) => start)));
  const predecessors = growing.map(([{ predecessor }]) => predecessor);
  // One query for all tables, since most have no row that late.
  const withRows = await attempt.reader.firstTimes(groupOf(shape, predecessors), {
    from: earliest,
    to: MAX_TIME,
  });
  const lender = new Lender(attempt, shape);
  const lenders = new Set<Pair>();
  for (const [pair, start] of growing)
    if (withRows.has(pair.predecessor.name) && (await lender.lend(pair, start))) lenders.add(pair);
  await lender.send();
  for (const [pair, from] of growing) {
    const { uid, hasLent } = pair.range;
    pair.range = { uid, from, hasLent: hasLent || lenders.has(pair) };
    pair.copied = undefined;
  }
}

/**
 * Where both tables have a time, the successor's row wins. That holds under `update 0` too, because
 * its write was acknowledged. The older row fills in the NULLs under `update 2`, and under
 * `update 0` those of dropped columns, which the successor's sender could not name.
 */
class Lender {
  readonly #attempt: MergeAttempt;
  readonly #shape: Shape;
  readonly #rows: MergeWriter;
  readonly #keptValues: MergeWriter | undefined;

  constructor(attempt: MergeAttempt, shape: Shape) {
    const update = updateOf(shape.database.options);
    this.#attempt = attempt;
    this.#shape = shape;
    const rule = update === 2 ? 'complete' : 'ignore';
    this.#rows = new MergeWriter(attempt, { mergeTarget: 'live', rule });
    if (update === 0 && shape.keptColumns.length > 0)
      this.#keptValues = new MergeWriter(attempt, { mergeTarget: 'live', rule: 'complete' });
  }

  /** Writes the predecessor's own rows from `start` on to the successor. Returns whether it had any. */
  async lend({ predecessor, successor, range }: Pair, start: number): Promise<boolean> {
    const { database, layout } = this.#shape;
    const times = timeArithmetic(database.options.precision);
    const to = range.from === Infinity ? MAX_TIME : times.add(range.from, -1);
    const group = groupOf(this.#shape, [predecessor]);
    const batches = this.#attempt.reader.rows(group, layout.columns, { from: start, to });
    let hasRows = false;
    for await (const { batch } of batches) {
      hasRows = true;
      await this.#rows.add(successor, layout, batch);
      if (this.#keptValues === undefined) continue;
      // If these values came first, they would make rows that the whole ones could not replace.
      await this.#rows.send();
      await this.#keptValues.add(successor, ...this.#onlyKept(batch));
    }
    return hasRows;
  }

  async send(): Promise<void> {
    await this.#rows.send();
    await this.#keptValues?.send();
  }

  /** The timestamp and the dropped columns of some rows. */
  #onlyKept({ rows, columns: vectors }: Batch): [Schema, Batch] {
    const { layout, keptColumns } = this.#shape;
    const isWanted = (_: unknown, at: number): boolean =>
      at === 0 || keptColumns.includes(layout.columns[at]!);
    const schema = { ...layout, columns: layout.columns.filter(isWanted) };
    return [schema, { rows, columns: vectors.filter(isWanted) }];
  }
}
