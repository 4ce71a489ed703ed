/**
 * The streaming operators, which process one batch at a time and buffer no rows: filter, project
 * and limit.
 */
import { batchRows, boundedStep, type Batch, type Claim, type Vector } from '@tdnode/common';
import type { Program } from '@tdnode/contracts';
import { grownInts } from '../../functions/aggregator.ts';
import { asNumbers } from '../../functions/ranges.ts';
import { isSameRow, sliceBatch, takeBatch } from '../../operators/vectors.ts';
import type { Filter, Limit, Project } from '../../physical/nodes.ts';
import { RowCost, rowsPerPart } from '../../scalar/cost.ts';
import { evaluate } from '../../scalar/evaluate.ts';
import { Groups } from './groups.ts';
import { LimitCut } from './limit-cut.ts';
import type { QueryMemory } from '../host/query-memory.ts';

/** One run of such an operator. */
export interface RowStep {
  /** The output batches for one input batch. An empty one marks where the caller may pause. */
  apply(batch: Batch): Iterable<Batch>;
  /** No later row would pass. */
  readonly isDone: boolean;
}

export function rowStepOf(node: Filter | Project | Limit, memory: QueryMemory): RowStep {
  if (node.kind === 'filter') return inParts([node.condition], 1, (part) => filtered(node, part));
  if (node.kind === 'project') {
    const programs = node.outputs.filter((output) => typeof output !== 'number');
    return inParts(programs, node.outputs.length, (part) => projected(node, part));
  }
  return node.keys.length === 0 ? new WholeLimit(node) : new GroupLimit(node, memory.claim());
}

/** An operator that evaluates programs over as many rows at a time as their cost allows. */
function inParts(
  programs: readonly Program[],
  outputs: number,
  resultOf: (part: Batch) => Batch,
): RowStep {
  const cost = new RowCost();
  for (const program of programs) cost.addProgram(program);
  function* apply(batch: Batch): Generator<Batch> {
    const units = cost.unitsOver(batch.rows, (at) => batch.columns[at]);
    const size = Math.min(rowsPerPart(units), batchRows(outputs));
    for (let from = 0; from < batch.rows; from += size) {
      const part =
        size >= batch.rows ? batch : sliceBatch(batch, from, Math.min(batch.rows, from + size));
      yield boundedStep('evaluating a row', () => resultOf(part));
    }
  }
  return { apply, isDone: false };
}

const NO_ROWS: Batch = { rows: 0, columns: [] };
const NO_TIMES = new Float64Array(0);

/** The value of a program over rows whose column `i` is `column(i)`. */
export function evaluateOver(
  program: Program,
  rows: number,
  column: (at: number) => Vector,
  isNeeded?: (row: number) => boolean,
): Vector {
  return evaluate(
    program,
    { column, time: () => NO_TIMES, tag: () => null, tableName: '' },
    0,
    rows,
    isNeeded,
  );
}

function filtered({ condition, shown }: Filter, { rows, columns }: Batch): Batch {
  const flags = asNumbers(
    evaluateOver(condition, rows, (at) => columns[at]!),
    0,
    rows,
  );
  const selection = new Uint32Array(rows);
  let count = 0;
  for (let row = 0; row < rows; row++) if (flags[row] === 1) selection[count++] = row;
  if (count === 0) return NO_ROWS;
  const kept = { rows, columns: shown.map((at) => columns[at]!) };
  return count === rows ? kept : takeBatch(kept, selection.subarray(0, count));
}

function projected({ outputs }: Project, { rows, columns }: Batch): Batch {
  const column = (at: number): Vector => columns[at]!;
  return {
    rows,
    columns: outputs.map((output) =>
      typeof output === 'number' ? column(output) : evaluateOver(output, rows, column),
    ),
  };
}

class WholeLimit implements RowStep {
  readonly #cut: LimitCut;

  /** All rows are one group. */
  constructor({ rows, groups }: Limit) {
    this.#cut = new LimitCut(
      groups.offset > 0 || groups.limit === 0 ? { limit: 0, offset: 0 } : rows,
    );
  }

  get isDone(): boolean {
    return this.#cut.isDone;
  }

  apply(batch: Batch): Batch[] {
    const part = this.#cut.apply(batch);
    return part === undefined ? [] : [part];
  }
}

class GroupLimit implements RowStep {
  readonly isDone = false;
  readonly #node: Limit;
  readonly #claim: Claim;
  readonly #groups: Groups;
  /** By group: the position of its last row, from 0. */
  #positions: Int32Array = new Int32Array(0);

  constructor(node: Limit, claim: Claim) {
    this.#node = node;
    this.#claim = claim;
    this.#groups = new Groups(node.keys.length);
  }

  apply(batch: Batch): Batch[] {
    const { keys, rows, groups } = this.#node;
    const vectors = keys.map((at) => batch.columns[at]!);
    const [rowsEnd, groupsEnd] = [
      rows.offset + (rows.limit ?? Infinity),
      groups.offset + (groups.limit ?? Infinity),
    ];
    const selection = new Uint32Array(batch.rows);
    let count = 0;
    for (let row = 0, group = 0; row < batch.rows; row++) {
      if (row === 0 || !isSameRow(vectors, row - 1, row))
        group = this.#groups.groupAt(vectors, row);
      if (group < groups.offset || group >= groupsEnd) continue;
      this.#positions = grownInts(this.#positions, group + 1);
      if (this.#positions[group]! + 1 < rowsEnd && ++this.#positions[group]! >= rows.offset)
        selection[count++] = row;
    }
    this.#claim.set(this.#groups.byteSize + this.#positions.byteLength);
    if (count === 0) return [];
    return [count === batch.rows ? batch : takeBatch(batch, selection.subarray(0, count))];
  }
}
