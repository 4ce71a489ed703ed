/** Pairs left rows with right rows that are in memory, and applies the rules of the join's type. */
import {
  batchBytes,
  batchRows,
  boundedStep,
  invalidOperation,
  workDone,
  type Batch,
  type Precision,
  type Vector,
} from '@tdnode/common';
import type { Program } from '@tdnode/contracts';
import { asNumbers } from '../../functions/ranges.ts';
import { NO_ROW, concatBatches, takeRows } from '../../operators/vectors.ts';
import type { HashJoin } from '../../physical/nodes.ts';
import { RowCost, rowsPerPart } from '../../scalar/cost.ts';
import { keepsRightRows } from '../../types/metadata.ts';
import { JoinCandidates, type Runs } from './join-candidates.ts';
import { narrowToMatches } from './nearest-matches.ts';
import { arrange, type Partitions } from '../rows/partitions.ts';
import { UNITS_PER_ROW, type RunningHost } from '../host/plan-host.ts';
import { evaluateOver } from '../rows/row-steps.ts';

/** The options of a `Probe`. */
interface ProbeOptions {
  /** Whether to record in `used` which right rows matter. */
  readonly tracksUse?: boolean;
  /** The number of the first left row. */
  readonly firstRow?: number;
}

/** Joins left batches to the buffered right rows, a bounded number of pairs at a time. */
export class Probe {
  readonly right: Batch;
  readonly byteSize: number;
  /** For each right row, whether the result would differ without it. For a full join, whether it has matched. */
  readonly used: Uint8Array | undefined;
  /** The number of pairs examined. */
  #pairs = 0;
  /** The work that the condition has counted. */
  #units = 0;
  readonly #node: HashJoin;
  readonly #candidates: JoinCandidates;
  /** The number of matches after which a left row needs no further tests. */
  readonly #enough: number;
  readonly #rightRowBytes: number;
  /** The cost of the condition for one pair. */
  readonly #cost = new RowCost();
  #leftRows: number;
  /**
   * The state of the current left row: its number of matches, and whether the condition has been
   * NULL for any of its pairs.
   */
  #matches = 0;
  #sawNull = false;

  /** Arranges the right rows by key and time. Empties `batches`. */
  static async over(
    node: HashJoin,
    batches: Batch[],
    precision: Precision,
    host: RunningHost,
    options: ProbeOptions = {},
  ): Promise<Probe> {
    const { rightKeys: keys, near, periods } = node;
    const column = near?.right ?? periods?.right.start;
    const order = column === undefined ? [] : [{ column, descending: false }];
    const held = await arrange(batches, node.right.columns, { keys, order }, host);
    return new Probe(node, held, precision, options);
  }

  private constructor(
    node: HashJoin,
    held: Partitions,
    precision: Precision,
    options: ProbeOptions,
  ) {
    const { type, limit = Infinity } = node;
    const { tracksUse = keepsRightRows(type), firstRow = 0 } = options;
    this.#node = node;
    this.right = held.rows;
    if (node.condition !== undefined) this.#cost.addProgram(node.condition);
    this.#candidates = new JoinCandidates(node, held, precision);
    this.used = tracksUse ? new Uint8Array(this.right.rows) : undefined;
    this.#enough = type === 'mark' || type === 'anti' ? 1 : limit;
    this.#rightRowBytes = batchBytes(this.right) / Math.max(1, this.right.rows);
    this.#leftRows = firstRow;
    this.byteSize = batchBytes(this.right) + held.groups.byteSize + 16 * this.right.rows;
  }

  /** The joined rows, with pauses. */
  async *join(
    left: AsyncIterable<Batch> | Iterable<Batch>,
    host: RunningHost,
  ): AsyncGenerator<Batch> {
    // If even one pair is costly to test, give the host the chance to move the plan to another
    // thread.
    host.expect?.(this.#cost.units / UNITS_PER_ROW);
    for await (const batch of left)
      for (const joined of this.#joinBatch(batch)) {
        host.expect?.(Math.max(this.#pairs, this.#units / UNITS_PER_ROW));
        if (joined.rows > 0) yield joined;
        if (host.isDue()) await host.pause();
      }
  }

  /** The joined rows of a left batch. Batches may be empty. */
  *#joinBatch(left: Batch): Generator<Batch> {
    const runs = this.#candidates.of(left);
    const { from, to, after } = runs;
    const rowBytes = batchBytes(left) / left.rows + this.#rightRowBytes;
    let { units } = this.#cost;
    for (const perByte of this.#cost.columns.values()) units += perByte * rowBytes;
    const size = Math.min(batchRows(this.#node.outputs.length, rowBytes), rowsPerPart(units));
    const { type, condition } = this.#node;
    const isDecidedByKeys = condition === undefined;
    if (!isDecidedByKeys) yield* this.#findNearest(left, runs, condition, size);
    const takesFirst =
      isDecidedByKeys &&
      type !== 'mark' &&
      type !== 'anti' &&
      (this.#enough === 1 || haveOneAtMost(runs));
    if (takesFirst && left.rows <= size) {
      yield this.#withFirstCandidates(left, from, to);
      this.#leftRows += left.rows;
      return;
    }
    if (
      !isDecidedByKeys &&
      type === 'inner' &&
      this.#enough > 0 &&
      left.rows <= size &&
      haveOneEach(runs)
    ) {
      yield this.#withOnlyCandidates(left, from, condition);
      this.#leftRows += left.rows;
      return;
    }
    const [leftRows, rightRows, isLast] = [
      new Int32Array(size),
      new Int32Array(size),
      new Uint8Array(size),
    ];
    const dropsUnmatched = type === 'inner' || type === 'right';
    for (let row = 0; row < left.rows;) {
      // A row whose pairs continue from the last round may already have enough matches.
      if (this.#matches > 0 && this.#matches >= this.#enough) from[row] = to[row]!;
      let count = 0;
      for (; row < left.rows && count < size; row++) {
        let next = from[row]!;
        const end = isDecidedByKeys ? Math.min(to[row]!, next + this.#enough) : to[row]!;
        // If the join drops unmatched rows, skip a row without candidates. The exception is a row
        // that continues from the last round with matches: it needs one more pair, marked `isLast`,
        // which resets `#matches`.
        if (next >= end && dropsUnmatched && (count > 0 || this.#matches === 0)) continue;
        do {
          leftRows[count] = row;
          rightRows[count] = next < end ? next : NO_ROW;
          next = after === undefined ? next + 1 : after(row, next);
          isLast[count++] = Number(next >= end);
        } while (next < end && count < size);
        from[row] = next;
        if (next < end) break;
      }
      this.#pairs += count;
      yield this.#decide(left, leftRows.subarray(0, count), rightRows.subarray(0, count), isLast);
    }
    this.#leftRows += left.rows;
  }

  /**
   * For an asof join: narrows the runs to the nearest rows that meet the condition. Yields only
   * empty batches.
   */
  *#findNearest(left: Batch, runs: Runs, condition: Program, size: number): Generator<Batch> {
    const match = this.#node.near?.match;
    if (match?.kind !== 'asof' || match.op === '=') return;
    const steps = narrowToMatches(runs, {
      limit: this.#enough,
      isBackwards: match.op.startsWith('>'),
      size,
      test: (leftRows, rightRows) => this.#test(condition, left, leftRows, rightRows),
    });
    for (const pairs of steps) {
      this.#pairs += pairs;
      yield { rows: 0, columns: [] };
    }
  }

  #test(
    condition: Program,
    left: Batch,
    leftRows: Int32Array | undefined,
    rightRows: Int32Array,
  ): Float64Array {
    const pairs = rightRows.length;
    const column = (at: number): Vector => this.#column(at, left, leftRows, rightRows);
    const before = workDone();
    const flags = boundedStep('testing a join condition', () =>
      evaluateOver(condition, pairs, column, (pair) => rightRows[pair] !== NO_ROW),
    );
    this.#units += workDone() - before;
    return asNumbers(flags, 0, pairs);
  }

  /** For an asof join or unique keys: pairs each left row with its first candidate. Reuses both arrays. */
  #withFirstCandidates(left: Batch, from: Int32Array, to: Int32Array): Batch {
    const { used } = this;
    const keepsUnmatched = this.#node.type !== 'inner' && this.#node.type !== 'right';
    let count = 0;
    for (let row = 0; row < left.rows; row++) {
      const isMatched = from[row]! < to[row]!;
      if (!isMatched && !keepsUnmatched) continue;
      if (isMatched && used !== undefined) used[from[row]!] = 1;
      from[count] = isMatched ? from[row]! : NO_ROW;
      to[count++] = row;
    }
    this.#pairs += left.rows;
    return this.#output(left, to.subarray(0, count), from.subarray(0, count), undefined);
  }

  /** For an inner join on unique keys: tests each left row with its one candidate. Reuses the array. */
  #withOnlyCandidates(left: Batch, rightRows: Int32Array, condition: Program): Batch {
    const { used } = this;
    const flags = this.#test(condition, left, undefined, rightRows);
    const leftRows = new Int32Array(left.rows);
    let count = 0;
    for (let row = 0; row < left.rows; row++) {
      if (flags[row] !== 1) continue;
      if (used !== undefined) used[rightRows[row]!] = 1;
      rightRows[count] = rightRows[row]!;
      leftRows[count++] = row;
    }
    this.#pairs += left.rows;
    return this.#output(left, leftRows.subarray(0, count), rightRows.subarray(0, count), undefined);
  }

  /** Tests the pairs, and compacts those that the join type keeps in place. */
  #decide(left: Batch, leftRows: Int32Array, rightRows: Int32Array, isLast: Uint8Array): Batch {
    const { type, condition, isNullAware } = this.#node;
    const pairs = leftRows.length;
    const flags = condition && this.#test(condition, left, leftRows, rightRows);
    const marks = type === 'mark' ? new Float64Array(pairs) : undefined;
    const { used } = this;
    const keepsUnmatched = type !== 'inner' && type !== 'right';
    const keepsMatches = type !== 'mark' && type !== 'anti';
    let count = 0;
    for (let i = 0; i < pairs; i++) {
      const leftRow = leftRows[i]!;
      const rightRow = rightRows[i]!;
      const flag = rightRow === NO_ROW ? 0 : flags === undefined ? 1 : flags[i]!;
      const isMatch = flag === 1 && ++this.#matches <= this.#enough;
      const isFirstNull = flag !== flag && marks !== undefined && !this.#sawNull;
      if (isFirstNull) this.#sawNull = true;
      if (used !== undefined && (isMatch || isFirstNull)) used[rightRow] = 1;
      if (isMatch && keepsMatches) {
        if (type === 'single' && this.#matches > 1)
          throw invalidOperation(
            'invalid expression',
            'a subquery that is used as a value returned more than one row',
          );
        leftRows[count] = leftRow;
        rightRows[count++] = rightRow;
      }
      if (isLast[i] === 0) continue;
      if (marks !== undefined) {
        const isUnknown =
          this.#sawNull || (isNullAware && this.#candidates.meetsNull(left, leftRow));
        marks[count] = this.#matches > 0 ? 1 : isUnknown ? NaN : 0;
      }
      if (marks !== undefined || (this.#matches === 0 && keepsUnmatched)) {
        leftRows[count] = leftRow;
        rightRows[count++] = NO_ROW;
      }
      this.#matches = 0;
      this.#sawNull = false;
    }
    return this.#output(
      left,
      leftRows.subarray(0, count),
      rightRows.subarray(0, count),
      marks?.subarray(0, count),
    );
  }

  /**
   * The values of column `at` for the pairs. Undefined `leftRows` means all left rows, in order.
   */
  #column(
    at: number,
    left: Batch,
    leftRows: Int32Array | undefined,
    rightRows: Int32Array,
  ): Vector {
    const width = left.columns.length;
    if (at >= width) return takeRows(this.right.columns[at - width]!, rightRows);
    return leftRows === undefined ? left.columns[at]! : takeRows(left.columns[at]!, leftRows);
  }

  #output(
    left: Batch,
    leftRows: Int32Array,
    rightRows: Int32Array,
    marks: Float64Array | undefined,
  ): Batch {
    const isEachOnce = leftRows.length === left.rows && isCounting(leftRows);
    const columns = this.#node.outputs.map((output): Vector => {
      if (output === 'mark') return { kind: 'f64', data: marks!, nullCount: -1 };
      if (output === 'rowNumber')
        return {
          kind: 'f64',
          data: Float64Array.from(leftRows, (row) => this.#leftRows + row),
          nullCount: 0,
        };
      return this.#column(output, left, isEachOnce ? undefined : leftRows, rightRows);
    });
    return { rows: leftRows.length, columns };
  }
}

function isCounting(rows: Int32Array): boolean {
  for (let i = 0; i < rows.length; i++) if (rows[i] !== i) return false;
  return true;
}

function haveOneEach({ from, to }: Runs): boolean {
  for (let i = 0; i < from.length; i++) if (to[i]! - from[i]! !== 1) return false;
  return true;
}

function haveOneAtMost({ from, to }: Runs): boolean {
  for (let i = 0; i < from.length; i++) if (to[i]! - from[i]! > 1) return false;
  return true;
}

/** The result rows of a right or full join for the rows of `right` that `isMatched` rejects. */
export function* unmatchedRight(
  { left, outputs }: HashJoin,
  right: Batch,
  isMatched: (row: number) => boolean,
): Generator<Batch> {
  const noRows = concatBatches([], left.columns);
  const width = left.columns.length;
  const size = batchRows(outputs.length, batchBytes(right) / Math.max(1, right.rows));
  for (let row = 0; row < right.rows;) {
    const rows = new Int32Array(size);
    let count = 0;
    for (; row < right.rows && count < size; row++) if (!isMatched(row)) rows[count++] = row;
    if (count === 0) return;
    const none = new Int32Array(count).fill(NO_ROW);
    const columns = (outputs as readonly number[]).map((at) =>
      at < width
        ? takeRows(noRows.columns[at]!, none)
        : takeRows(right.columns[at - width]!, rows.subarray(0, count)),
    );
    yield { rows: count, columns };
  }
}
