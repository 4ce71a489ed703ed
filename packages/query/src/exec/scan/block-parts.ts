/** Consecutive rows of a block or a batch, as a block or a batch of their own. */
import type { CodedColumn, Vector } from '@tdnode/common';
import { maxNumber, minNumber } from '@tdnode/kernels';
import { sliceVector } from '../../operators/vectors.ts';
import type { BatchRuns, RunBatch, ScanBlock } from '../../scan.ts';

/** Rows `[from, from + rows)` of a block. */
export class PartOfBlock implements ScanBlock {
  readonly rows: number;
  readonly #block: ScanBlock;
  readonly #from: number;
  readonly #columns: Vector[] = [];

  constructor(block: ScanBlock, from: number, rows: number) {
    this.rows = rows;
    this.#block = block;
    this.#from = from;
  }

  get stride(): number {
    return this.#block.stride ?? 0;
  }

  get tsFirst(): number {
    return this.#block.ts()[this.#from]!;
  }

  get tsLast(): number {
    return this.#block.ts()[this.#from + this.rows - 1]!;
  }

  ts(): Float64Array {
    return this.#block.ts().subarray(this.#from, this.#from + this.rows);
  }

  /** Cached, since thousands of expressions read the same few columns. */
  column(i: number): Vector {
    return (this.#columns[i] ??= sliceVector(
      this.#block.column(i),
      this.#from,
      this.#from + this.rows,
    ));
  }

  coded(i: number): CodedColumn | undefined {
    const whole = this.#block.coded?.(i);
    return whole && { ...whole, codes: whole.codes.subarray(this.#from, this.#from + this.rows) };
  }

  /** The whole block's statistics do not apply to a part of it. */
  stats(): undefined {
    return undefined;
  }
}

/** A part of a block of many tables, whose times ascend only within each run. */
class PartOfSharedBlock extends PartOfBlock {
  override get stride(): number {
    return 0;
  }

  override get tsFirst(): number {
    return minNumber(this.ts(), 0, this.rows);
  }

  override get tsLast(): number {
    return maxNumber(this.ts(), 0, this.rows);
  }
}

/** Divides a batch into parts of at most `maxRows`, and leaves out those without a run. */
export function* partsOfBatch(batch: RunBatch, maxRows: number): Generator<RunBatch> {
  const { block, isWhole } = batch;
  const runs = batch.runs();
  for (let from = 0, first = 0; from < block.rows; from += maxRows) {
    const to = Math.min(block.rows, from + maxRows);
    while (first < runs.count && runs.to[first]! <= from) first++;
    let end = first;
    while (end < runs.count && runs.from[end]! < to) end++;
    if (end === first) continue;
    const part = new PartOfSharedBlock(block, from, to - from);
    const own = runsOfPart(runs, first, end, part, from);
    yield { block: part, isWhole, runs: () => own };
  }
}

/** The runs `[first, end)`, clipped to a part that begins at row `offset`. */
function runsOfPart(
  runs: BatchRuns,
  first: number,
  end: number,
  part: ScanBlock,
  offset: number,
): BatchRuns {
  const ts = part.ts();
  const from = runs.from.slice(first, end).map((row) => Math.max(0, row - offset));
  const to = runs.to.slice(first, end).map((row) => Math.min(part.rows, row - offset));
  return {
    count: end - first,
    table: runs.table.slice(first, end),
    from,
    to,
    tsFirst: from.map((row) => ts[row]!),
    tsLast: to.map((row) => ts[row - 1]!),
    stride: runs.stride.slice(first, end),
  };
}
