/**
 * The merge join of two streams that are sorted by time. It buffers only the current batch of each,
 * and all rows of one timestamp, which are joined through a hash of the other keys. Pairs are
 * recorded by row number, and copied when a batch is used up.
 */
import {
  MAX_BATCH_ROWS,
  batchBytes,
  batchRows,
  type Batch,
  type Claim,
  type Precision,
} from '@tdnode/common';
import { grownInts } from '../../functions/aggregator.ts';
import { isNull } from '../../functions/cells.ts';
import { NO_ROW, concatBatches, sliceBatch, takeRows } from '../../operators/vectors.ts';
import type { MergeJoin } from '../../physical/nodes.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import { Groups } from '../rows/groups.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { timesOf } from '../rows/time-order.ts';

/** The joined rows, in time order. */
export async function* mergeJoin(
  node: MergeJoin,
  inputs: readonly AsyncIterator<Batch>[],
  precision: Precision,
  host: RunningHost,
): AsyncGenerator<Batch> {
  const sides = [node.left, node.right].map(
    ({ columns }, i) =>
      new Side(
        inputs[i]!,
        { columns, precision, isUnique: node.areUnique[i]!, descending: node.descending },
        host.memory.claim(),
      ),
  );
  const pairs = new Pairs(node, sides[0]!, sides[1]!, host.memory.claim());
  try {
    for (
      let short = sides;
      (await Promise.all(short.map((side) => side.refill()))).every(Boolean);
    ) {
      for (const batch of pairs.join()) {
        host.expect?.(pairs.count);
        yield batch;
      }
      short = sides.filter((side) => side.isShort);
    }
  } finally {
    for (const input of inputs) void input.return?.();
  }
}

interface SideShape {
  readonly columns: readonly PlanColumn[];
  readonly precision: Precision;
  readonly isUnique: boolean;
  readonly descending: boolean;
}

/** One input: its current rows, and the first of them that is not joined yet. */
class Side {
  batch: Batch = { rows: 0, columns: [] };
  /** Ascending, whatever the direction of the join. */
  times: Float64Array = new Float64Array(0);
  row = 0;
  /** Every timestamp before this row has all of its rows buffered. */
  end = 0;
  readonly #input: AsyncIterator<Batch>;
  readonly #shape: SideShape;
  readonly #claim: Claim;
  #isAtEnd = false;

  constructor(input: AsyncIterator<Batch>, shape: SideShape, claim: Claim) {
    this.#input = input;
    this.#shape = shape;
    this.#claim = claim;
  }

  get rowBytes(): number {
    return batchBytes(this.batch) / this.batch.rows;
  }

  get isShort(): boolean {
    return this.row >= this.end;
  }

  /**
   * Reads until all rows of at least one timestamp are buffered. Returns false if no rows are left.
   */
  async refill(): Promise<boolean> {
    const { columns, precision, isUnique, descending } = this.#shape;
    const parts =
      this.row < this.batch.rows ? [sliceBatch(this.batch, this.row, this.batch.rows)] : [];
    const timeAt = (batch: Batch, row: number): number =>
      timesOf(takeRows(batch.columns[0]!, Int32Array.of(row)), 1, precision)[0]!;
    for (let bytes = 0; !this.#isAtEnd;) {
      const step = await this.#input.next();
      if (step.done === true) this.#isAtEnd = true;
      else {
        parts.push(step.value);
        if (isUnique || timeAt(parts[0]!, 0) !== timeAt(step.value, step.value.rows - 1)) break;
        this.#claim.set((bytes += 2 * batchBytes(step.value)));
      }
    }
    if (parts.length === 0) return false;
    this.batch = concatBatches(parts, columns);
    const times = timesOf(this.batch.columns[0]!, this.batch.rows, precision);
    this.times = descending ? times.map((time) => -time) : times;
    this.row = 0;
    this.end = this.batch.rows;
    if (!isUnique && !this.#isAtEnd)
      while (this.times[this.end - 1] === this.times.at(-1)) this.end--;
    return true;
  }

  /** The end of the rows that have the current time. */
  runEnd(): number {
    const { times, row } = this;
    let end = row + 1;
    while (end < this.end && times[end] === times[row]) end++;
    return end;
  }
}

/** Finds the matching pairs among the buffered rows. */
class Pairs {
  /** The number of pairs emitted. */
  count = 0;
  readonly #node: MergeJoin;
  readonly #left: Side;
  readonly #right: Side;
  readonly #claim: Claim;
  readonly #leftRows = new Int32Array(MAX_BATCH_ROWS);
  readonly #rightRows = new Int32Array(MAX_BATCH_ROWS);
  #noted = 0;
  /** The most pairs per batch, which is less for long strings. */
  #size = 0;
  /** A key keeps its number from one time to the next, so nothing is cleared in between. */
  readonly #keys: Groups;
  /** By key: its first right row of the current time, and the round in which that was set. */
  #heads: Int32Array = new Int32Array(0);
  #rounds: Int32Array = new Int32Array(0);
  #round = 0;
  /** By right row: the next one of the same time and key. */
  #next: Int32Array = new Int32Array(0);

  constructor(node: MergeJoin, left: Side, right: Side, claim: Claim) {
    this.#node = node;
    this.#left = left;
    this.#right = right;
    this.#claim = claim;
    this.#keys = new Groups(node.leftKeys.length);
  }

  /** Joins until one side needs more rows. */
  *join(): Generator<Batch> {
    const [left, right] = [this.#left, this.#right];
    const { areUnique, leftKeys, outputs } = this.#node;
    this.#size = batchRows(outputs.length, left.rowBytes + right.rowBytes);
    const isOneToOne = areUnique[0] && areUnique[1] && leftKeys.length === 0;
    while (!left.isShort && !right.isShort) {
      const [a, b] = [left.times[left.row]!, right.times[right.row]!];
      if (isOneToOne) this.#pairUp();
      else if (a < b) left.row++;
      else if (a > b) right.row++;
      else yield* this.#joinRuns();
      if (this.#noted === this.#size) yield this.#take();
    }
    if (this.#noted > 0) yield this.#take();
  }

  #pairUp(): void {
    const [left, right] = [this.#left, this.#right];
    const [a, b, leftRows, rightRows] = [left.times, right.times, this.#leftRows, this.#rightRows];
    let [i, j, noted] = [left.row, right.row, this.#noted];
    while (i < left.end && j < right.end && noted < this.#size) {
      if (a[i]! < b[j]!) i++;
      else if (a[i]! > b[j]!) j++;
      else {
        leftRows[noted] = i++;
        rightRows[noted++] = j++;
      }
    }
    [left.row, right.row, this.#noted] = [i, j, noted];
  }

  /** Records all pairs of the current timestamp whose keys are equal. */
  *#joinRuns(): Generator<Batch> {
    const [left, right] = [this.#left, this.#right];
    this.#index(right.runEnd());
    const keys = this.#node.leftKeys.map((at) => left.batch.columns[at]!);
    for (const end = left.runEnd(); left.row < end; left.row++) {
      const key = this.#keys.find(keys, left.row);
      if (key < 0 || this.#rounds[key] !== this.#round) continue;
      for (let match = this.#heads[key]!; match !== NO_ROW; match = this.#next[match]!) {
        this.#leftRows[this.#noted] = left.row;
        this.#rightRows[this.#noted++] = match;
        if (this.#noted === this.#size) yield this.#take();
      }
    }
  }

  /**
   * Indexes the right rows up to `end` by key, and advances past them. Rows with a NULL key match
   * nothing and are skipped.
   */
  #index(end: number): void {
    const right = this.#right;
    const keys = this.#node.rightKeys.map((at) => right.batch.columns[at]!);
    const known = this.#keys.count;
    this.#round++;
    this.#next = grownInts(this.#next, end);
    for (let row = end - 1; row >= right.row; row--) {
      if (keys.some((key) => isNull(key, row))) continue;
      const key = this.#keys.groupAt(keys, row);
      this.#heads = grownInts(this.#heads, key + 1);
      this.#rounds = grownInts(this.#rounds, key + 1);
      this.#next[row] = this.#rounds[key] === this.#round ? this.#heads[key]! : NO_ROW;
      this.#heads[key] = row;
      this.#rounds[key] = this.#round;
    }
    right.row = end;
    if (this.#keys.count > known)
      this.#claim.set(this.#keys.byteSize + this.#heads.length * 8 + this.#next.length * 4);
  }

  #take(): Batch {
    const rows = this.#noted;
    const [left, right] = [this.#left.batch.columns, this.#right.batch.columns];
    const columns = this.#node.outputs.map((at) =>
      at < left.length
        ? takeRows(left[at]!, this.#leftRows.subarray(0, rows))
        : takeRows(right[at - left.length]!, this.#rightRows.subarray(0, rows)),
    );
    this.#noted = 0;
    this.count += rows;
    return { rows, columns };
  }
}
