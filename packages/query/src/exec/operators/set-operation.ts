/**
 * `except` and `intersect`: the right rows are counted by value, and the left ones stream through.
 * NULL equals NULL. If the values do not fit in memory, the remaining rows of both sides are sorted
 * by value, and those that pass are sorted back into their order.
 */
import {
  SqlType,
  batchRows,
  type Batch,
  type Claim,
  type F64Vector,
  type Vector,
} from '@tdnode/common';
import { grown, grownInts } from '../../functions/aggregator.ts';
import { takeBatch } from '../../operators/vectors.ts';
import type { SetOperation } from '../../physical/nodes.ts';
import { RowOrder } from '../../sort/row-order.ts';
import { KeyTable } from '../../operators/key-table.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { sortRows } from '../rows/sort-rows.ts';
import { FEW_SET_ROWS, SHARE_OF_SET_VALUES } from '../../tuning/thresholds.ts';

/** The left rows that the operation keeps. */
export async function* compareSets(
  node: SetOperation,
  left: AsyncGenerator<Batch>,
  right: AsyncGenerator<Batch>,
  host: RunningHost,
): AsyncGenerator<Batch> {
  const values = new CountedValues(node, host);
  for await (const batch of right) {
    values.add(batch);
    if (values.mustSpill()) return yield* compareSorted(node, marked(values, right, left), host);
  }
  // The first result ties a plan to its thread, which may have no disk. So if left rows add values,
  // results wait until it is clear whether these are many.
  const waiting: Batch[] = [];
  let mayWait = host.expect !== undefined && countAfter(node, 0) > 0;
  let rows = 0;
  for await (const batch of left) {
    const passed = values.select(batch);
    if (passed.length > 0) waiting.push(takeBatch(batch, passed));
    const mustSpill = values.mustSpill();
    if (mayWait && !mustSpill && (rows += batch.rows) < FEW_SET_ROWS.value) continue;
    if (mayWait) host.expect!(Infinity);
    mayWait = false;
    yield* waiting.splice(0);
    if (mustSpill) return yield* compareSorted(node, marked(values, [], left), host);
  }
  values.clear();
  yield* waiting;
}

/** Whether a left row passes if its value has this count. */
function passes({ operator }: SetOperation, count: number): boolean {
  return count > 0 === (operator === 'intersect');
}

/** The count after a left row. With `all`, each right row pairs with one left row. Without, a value passes once. */
function countAfter({ operator, all }: SetOperation, count: number): number {
  if (all) return Math.max(0, count - 1);
  return operator === 'intersect' ? 0 : 1;
}

class CountedValues {
  readonly #node: SetOperation;
  readonly #host: RunningHost;
  readonly #claim: Claim;
  #values: KeyTable;
  #counts: Float64Array = new Float64Array(0);
  #rowValues: Int32Array = new Int32Array(0);

  constructor(node: SetOperation, host: RunningHost) {
    this.#node = node;
    this.#host = host;
    this.#claim = host.memory.claim();
    this.#values = new KeyTable(node.columns.length);
  }

  /** Counts right rows. */
  add(batch: Batch): void {
    const values = this.#lookUp(batch, true);
    for (let row = 0; row < batch.rows; row++) this.#counts[values[row]!]!++;
  }

  /** Returns the left rows that pass. */
  select(batch: Batch): Uint32Array {
    const node = this.#node;
    const values = this.#lookUp(batch, countAfter(node, 0) > 0);
    const selection = new Uint32Array(batch.rows);
    let passed = 0;
    for (let row = 0; row < batch.rows; row++) {
      const value = values[row]!;
      const count = value < 0 ? 0 : this.#counts[value]!;
      if (passes(node, count)) selection[passed++] = row;
      if (value >= 0) this.#counts[value] = countAfter(node, count);
    }
    return selection.subarray(0, passed);
  }

  /** Claims memory. Throws TaosError if that is refused and nothing can spill. */
  mustSpill(): boolean {
    const { memory, newFile, expect } = this.#host;
    const bytes = this.#values.byteSize + this.#counts.byteLength;
    if (
      2 * bytes <= memory.budgetBytes * SHARE_OF_SET_VALUES.value &&
      this.#claim.trySet(2 * bytes)
    )
      return false;
    expect?.(Infinity);
    if (newFile === undefined) this.#claim.set(bytes);
    return newFile !== undefined;
  }

  /** The values, with their counts as a last column. */
  *batches(): Generator<Batch> {
    const { columns } = this.#node;
    const size = batchRows(columns.length, this.#values.textBytes / this.#values.count);
    for (let from = 0; from < this.#values.count; from += size) {
      const rows = Math.min(size, this.#values.count - from);
      const values = new Int32Array(rows).map((_, row) => from + row);
      const keys = columns.map(({ type }, k) => this.#values.keyVector(values, k, type));
      yield { rows, columns: [...keys, numbers(this.#counts.slice(from, from + rows))] };
    }
  }

  clear(): void {
    this.#values = new KeyTable(this.#node.columns.length);
    this.#counts = new Float64Array(0);
    this.#claim.set(0);
  }

  #lookUp({ rows, columns }: Batch, adds: boolean): Int32Array {
    const values = (this.#rowValues = grownInts(this.#rowValues, rows));
    if (adds) this.#values.groupAll(columns, 0, rows, values);
    else this.#values.findAll(columns, 0, rows, values);
    this.#counts = grown(this.#counts, this.#values.count, 0);
    return values;
  }
}

/** All remaining rows with a mark: first the right ones with their counts, then the left ones with -1, -2 and so on. */
async function* marked(
  values: CountedValues,
  right: AsyncIterable<Batch> | Iterable<Batch>,
  left: AsyncIterable<Batch>,
): AsyncGenerator<Batch> {
  yield* values.batches();
  values.clear();
  for await (const { rows, columns } of right)
    yield { rows, columns: [...columns, numbers(new Float64Array(rows).fill(1))] };
  let mark = 0;
  for await (const { rows, columns } of left)
    yield { rows, columns: [...columns, numbers(new Float64Array(rows).map(() => --mark))] };
}

function compareSorted(
  node: SetOperation,
  rows: AsyncIterable<Batch>,
  host: RunningHost,
): AsyncGenerator<Batch> {
  const shown = node.columns.map((_, column) => column);
  const keys = shown.map((column) => ({ column, descending: false }));
  const mark = { column: shown.length, descending: true };
  const common = {
    types: [...node.columns.map(({ type }) => type), SqlType.DOUBLE],
    limit: undefined,
  };
  const byValue = sortRows(rows, { ...common, keys, shown: [...shown, mark.column] }, host);
  return sortRows(
    passing(node, byValue, new RowOrder(keys)),
    { ...common, keys: [mark], shown },
    host,
  );
}

async function* passing(
  node: SetOperation,
  byValue: AsyncIterable<Batch>,
  order: RowOrder,
): AsyncGenerator<Batch> {
  let last: Batch | undefined;
  let count = 0;
  for await (const batch of byValue) {
    const marks = (batch.columns.at(-1) as F64Vector).data;
    const selection = new Uint32Array(batch.rows);
    let passed = 0;
    for (let row = 0; row < batch.rows; row++) {
      if (order.startsRun(last, batch, row)) count = 0;
      const mark = marks[row]!;
      if (mark < 0 && passes(node, count)) selection[passed++] = row;
      count = mark < 0 ? countAfter(node, count) : count + mark;
    }
    last = batch;
    if (passed > 0) yield takeBatch(batch, selection.subarray(0, passed));
  }
}

function numbers(data: Float64Array): Vector {
  return { kind: 'f64', data, nullCount: 0 };
}
