/** The sequence operator: repeats each row for every value from its start to its stop. */
import {
  batchBytes,
  batchRows,
  countWork,
  invalidOperation,
  isFloatType,
  type Batch,
} from '@tdnode/common';
import type { Program } from '@tdnode/contracts';
import { ColumnBuilder } from '../../column-builder.ts';
import { valueOf } from '../../functions/cells.ts';
import { takeBatch } from '../../operators/vectors.ts';
import type { Sequence } from '../../physical/nodes.ts';
import { evaluateOver, type RowStep } from '../rows/row-steps.ts';
import { MAX_KNOWN_STEPS, MAX_SEQUENCE_ROWS } from '../../tuning/thresholds.ts';

type Value = number | bigint;

/** The work of a result row, and of running a program for one value. */
const ROW_UNITS = 10;
const PROGRAM_UNITS = 2000;
/** The decimals that a double can have exactly. */
const MAX_SCALE = 1e15;

export class SequenceStep implements RowStep {
  readonly isDone = false;
  readonly #node: Sequence;
  /** Results of the program. The groups of a gap fill all go through the same values. */
  readonly #known = new Map<Value, Value | null>();

  constructor(node: Sequence) {
    this.#node = node;
  }

  *apply(batch: Batch): Generator<Batch> {
    const { shown, columns } = this.#node;
    const kept = { rows: batch.rows, columns: shown.map((at) => batch.columns[at]!) };
    const rowBytes = columns.reduce((sum, { bytes }) => sum + bytes, 0);
    const size = Math.min(
      MAX_SEQUENCE_ROWS.value,
      batchRows(columns.length, Math.min(rowBytes, batchBytes(kept))),
    );
    const sources = new Uint32Array(size);
    let values = this.#builder(size);
    const finish = (): Batch => {
      const { rows, columns: repeated } = takeBatch(kept, sources.subarray(0, values.rows));
      countWork(rows * ROW_UNITS);
      return { rows, columns: [...repeated, values.finish()] };
    };
    for (let row = 0; row < batch.rows; row++)
      for (const value of this.#valuesOf(batch, row)) {
        sources[values.rows] = row;
        values.appendValue(value, 1);
        if (values.rows < size) continue;
        yield finish();
        values = this.#builder(size);
      }
    if (values.rows > 0) yield finish();
  }

  #builder(rows: number): ColumnBuilder {
    return new ColumnBuilder(rows, this.#node.columns.at(-1)!.type);
  }

  #valuesOf({ columns }: Batch, row: number): Iterable<Value> {
    const node = this.#node;
    const at = (column: number): Value | null => valueOf(columns[column]!, row) as Value | null;
    const [start, stop] = [at(node.start), at(node.stop)];
    if (start === null || stop === null) return [];
    const rule = node.step;
    if (typeof rule !== 'number') return stepped(start, stop, (value) => this.#after(value, rule));
    const step = at(rule);
    if (step === null) return [];
    if (isFloatType(node.columns.at(-1)!.type))
      return decimals(Number(start), Number(stop), Number(step));
    if (typeof start === 'number' && typeof stop === 'number')
      return stepped(start, stop, (value) => value + Number(step));
    return stepped(BigInt(start), stop, (value) => value + BigInt(step));
  }

  #after(value: Value, step: Program): Value | null {
    const known = this.#known.get(value);
    if (known !== undefined) return known;
    countWork(PROGRAM_UNITS);
    const builder = this.#builder(1);
    builder.appendValue(value, 1);
    const input = builder.finish();
    const next = valueOf(
      evaluateOver(step, 1, () => input),
      0,
    ) as Value | null;
    if (this.#known.size < MAX_KNOWN_STEPS.value) this.#known.set(value, next);
    return next;
  }
}

/** The first step gives the direction. There are no values if it is NULL. */
function* stepped<T extends Value>(
  start: T,
  stop: Value,
  after: (value: T) => T | null,
): Generator<T> {
  let value = start;
  let next = after(start);
  const isAscending = next !== null && next > start;
  while (next !== null) {
    if (isAscending ? next <= value : next >= value)
      throw invalidOperation(
        'value out of range',
        `the step of a series makes no progress at ${value}`,
      );
    if (isAscending ? value > stop : value < stop) return;
    yield value;
    if (isAscending ? next > stop : next < stop) return;
    value = next;
    next = after(value);
  }
}

/** Counts in units of the last decimal place, so that three steps of 0.1 are 0.3. */
function decimals(start: number, stop: number, step: number): Iterable<number> {
  let scale = 1;
  const isWhole = (value: number): boolean => Math.round(value * scale) / scale === value;
  while (scale <= MAX_SCALE && !(isWhole(start) && isWhole(step))) scale *= 10;
  if (scale > MAX_SCALE) return stepped(start, stop, (value) => value + step);
  return stepped(start, stop, (value) => Math.round((value + step) * scale) / scale);
}
