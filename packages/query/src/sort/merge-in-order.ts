import { BATCH_BYTES, isStringType } from '@tdnode/common';
import type { Batch, SqlType } from '@tdnode/common';
import { ColumnBuilder } from '../column-builder.ts';
import { Heap } from '../operators/heap.ts';
import type { RowOrder } from './row-order.ts';
import { SHORT_RUN_ROWS } from '../tuning/thresholds.ts';

/** The output options of `mergeInOrder`. */
export interface MergedRows {
  /** The types of the leading columns, which are the ones to output. */
  readonly types: readonly SqlType[];
  /** The most rows per batch; a batch with long strings has fewer. */
  readonly size: number;
  /** Called between batches. */
  readonly pause: () => Promise<void>;
}

/**
 * A k-way merge of sorted sources: a heap picks the next source, and runs of its rows are copied
 * together. Ties go to the earlier source.
 */
export async function* mergeInOrder(
  sources: readonly AsyncIterator<Batch>[],
  order: RowOrder,
  { types, size, pause }: MergedRows,
): AsyncGenerator<Batch> {
  const heap = new Heap<Head>(
    (a, b) => order.compare(a.batch, a.row, b.batch, b.row) || a.sourceIndex - b.sourceIndex,
  );
  const heads = sources.map((source, i) => new Head(source, i));
  const loaded = await Promise.all(heads.map((head) => head.load()));
  for (const [i, head] of heads.entries()) if (loaded[i]) heap.push(head);
  const texts = types.flatMap((type, i) => (isStringType(type) ? [i] : []));
  let builders = types.map((type) => new ColumnBuilder(size, type));
  let rows = 0;
  for (let head = heap.pop(); head !== undefined; head = heap.pop()) {
    const next = heap.peek();
    const from = head.row;
    const to = Math.min(head.batch.rows, from + size - rows);
    head.row = next === undefined ? to : head.runEnd(order, to, next);
    append(builders, head.batch, from, head.row);
    rows += head.row - from;
    if (rows === size || texts.some((i) => builders[i]!.byteSize >= BATCH_BYTES)) {
      yield { rows, columns: builders.map((builder) => builder.finish()) };
      builders = types.map((type) => new ColumnBuilder(size, type));
      rows = 0;
      await pause();
    }
    if (head.row < head.batch.rows || (await head.load())) heap.push(head);
  }
  if (rows > 0) yield { rows, columns: builders.map((builder) => builder.finish()) };
}

function append(builders: readonly ColumnBuilder[], batch: Batch, from: number, to: number): void {
  for (let i = 0; i < builders.length; i++) {
    const builder = builders[i]!;
    const vector = batch.columns[i]!;
    if (to - from > SHORT_RUN_ROWS.value) builder.appendRange(vector, from, to);
    else for (let row = from; row < to; row++) builder.appendRow(vector, row);
  }
}

/** The current batch and row of one source. */
class Head {
  readonly #source: AsyncIterator<Batch>;
  readonly sourceIndex: number;
  batch: Batch = { rows: 0, columns: [] };
  row = 0;

  constructor(source: AsyncIterator<Batch>, sourceIndex: number) {
    this.#source = source;
    this.sourceIndex = sourceIndex;
  }

  /**
   * The end of the run of rows that precede `other`'s current row. The run has at least the current
   * row.
   */
  runEnd(order: RowOrder, to: number, other: Head): number {
    const isFirst = this.sourceIndex < other.sourceIndex;
    return order.runEnd(this.batch, [this.row + 1, to], { b: other.batch, j: other.row, isFirst });
  }

  /** Advances to the next non-empty batch. Returns false at the end. */
  async load(): Promise<boolean> {
    for (;;) {
      const step = await this.#source.next();
      if (step.done === true) return false;
      this.batch = step.value;
      this.row = 0;
      if (step.value.rows > 0) return true;
    }
  }
}
