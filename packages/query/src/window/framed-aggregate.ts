/**
 * Aggregates over frames. `count`, `sum`, `avg`, `min` and `max` of doubles slide in constant time
 * per row. Over long frames, most others use a tree of ranks or of partial states. The rest are
 * computed once per distinct frame.
 */
import {
  batchBytes,
  isFloatType,
  isStringType,
  type Batch,
  type SqlType,
  type Vector,
} from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { ColumnBuilder } from '../column-builder.ts';
import { isNull, valueOf } from '../functions/cells.ts';
import { checkedInteger, type IntegerResultType } from '../functions/checked-integer.ts';
import { findFunction, partialColumnsOf } from '../functions/table.ts';
import { concatColumn } from '../operators/vectors.ts';
import type { Frames } from './frames.ts';
import { mergedFrames } from './merged-frames.ts';
import { copiesOf, rankedFrames } from './ranked-frames.ts';
import { applyOperator } from '../scalar/arithmetic.ts';
import { countValues } from '../functions/ranges.ts';
import { FRAMES_PER_STEP, MIN_TREE_OVERLAP } from '../tuning/thresholds.ts';

/** Rows aggregated between two yield points, and the most frames that have a state at once. */
const ROWS_PER_STEP = 65_536;
/** A tree holds up to two and a half states per row. */
const TREE_BYTES_PER_COLUMN = 20;

/**
 * The result for each row; `input` is undefined for `count(*)`. Yields its current memory use at
 * each yield point.
 */
export function* framedAggregate(
  call: FunctionCall,
  input: Vector | undefined,
  frames: Frames,
  type: SqlType,
): Generator<number, Vector> {
  const { name } = call;
  if (name === 'count' || input === undefined) return numbers(counts(input, frames));
  if (name === 'sum' && !isFloatType(type) && !isSummedExactly(input, frames.from.length))
    return yield* wideSums(input, frames, type as IntegerResultType);
  if (input.kind !== 'f64' || isStringType(type))
    return yield* byAggregator(call, input, frames, type);
  if (name === 'min' || name === 'max') return numbers(slide(input.data, frames, name)!);
  if (name !== 'sum' && name !== 'avg') return yield* byAggregator(call, input, frames, type);
  const sums = slide(input.data, frames, 'sum');
  if (sums === undefined) return yield* byAggregator(call, input, frames, type);
  // A frame without values has no sum, and so no mean.
  const all = { out: sums, from: 0, to: sums.length };
  if (name === 'avg') applyOperator('/', sums, counts(input, frames), all, Infinity);
  return numbers(sums);
}

function numbers(data: Float64Array): Vector {
  return { kind: 'f64', data, nullCount: -1 };
}

/** Sums beyond 2⁵³. Integers are exact, so a row that leaves the frame can be subtracted. */
function* wideSums(
  input: Vector,
  frames: Frames,
  type: IntegerResultType,
): Generator<number, Vector> {
  const { from, to } = frames;
  const values = counts(input, frames);
  const at = (row: number): bigint => BigInt((valueOf(input, row) as number | bigint | null) ?? 0);
  const builder = new ColumnBuilder(from.length, type);
  for (let row = 0, first = 0, end = 0, sum = 0n, steps = 1; row < from.length; steps++) {
    if (end < to[row]!) sum += at(end++);
    else if (first < from[row]!) sum -= at(first++);
    else builder.appendValue(values[row++] === 0 ? null : checkedInteger('sum', sum, type), 1);
    if (steps % ROWS_PER_STEP === 0) yield 16 * from.length;
  }
  return builder.finish();
}

function isSummedExactly(input: Vector, rows: number): boolean {
  if (input.kind !== 'f64') return false;
  const { data } = input;
  let total = 0;
  for (let row = 0; row < rows; row++) total += Math.abs(data[row]!) || 0;
  return total <= Number.MAX_SAFE_INTEGER;
}

function counts(input: Vector | undefined, { from, to }: Frames): Float64Array {
  const result = new Float64Array(from.length);
  if (input === undefined || countValues(input, 0, from.length) === from.length) {
    for (let row = 0; row < from.length; row++) result[row] = to[row]! - from[row]!;
    return result;
  }
  const before = new Uint32Array(from.length + 1);
  for (let row = 0; row < from.length; row++)
    before[row + 1] = before[row]! + Number(!isNull(input, row));
  for (let row = 0; row < from.length; row++) result[row] = before[to[row]!]! - before[from[row]!]!;
  return result;
}

/**
 * Combines the values of each frame without ever subtracting, so that a large value leaves no
 * rounding error behind. The frame is split at `middle`: `suffixes[i]` combines the rows
 * `[i, middle)`, and `back` the rows from `middle` on. NaN is NULL, so the result is undefined
 * for a sum in which opposite infinities may meet.
 */
function slide(data: Float64Array, { from, to }: Frames, name: Sliding): Float64Array | undefined {
  if (name === 'sum' && !isSummedWithoutNaN(data, from.length)) return undefined;
  const result = new Float64Array(from.length);
  const suffixes = new Float64Array(from.length + 1);
  let middle = 0;
  let end = 0;
  let back = NaN;
  for (let row = 0; row < from.length; row++) {
    const first = from[row]!;
    for (; end < to[row]!; end++) back = combine(name, back, data[end]!);
    if (first > middle) {
      middle = end;
      back = NaN;
      for (let at = end - 1, suffix = NaN; at >= first; at--)
        suffixes[at] = suffix = combine(name, data[at]!, suffix);
    }
    result[row] = first < middle ? combine(name, suffixes[first]!, back) : back;
  }
  return result;
}

type Sliding = 'sum' | 'min' | 'max';

function combine(name: Sliding, a: number, b: number): number {
  if (a !== a) return b;
  if (b !== b) return a;
  if (name === 'sum') return a + b;
  return name === 'min' ? Math.min(a, b) : Math.max(a, b);
}

/** Whether the positive values or the negative ones have a finite sum. */
function isSummedWithoutNaN(data: Float64Array, rows: number): boolean {
  let positive = 0;
  let negative = 0;
  for (let row = 0; row < rows; row++) {
    const value = data[row]!;
    if (value > 0) positive += value;
    else if (value < 0) negative += value;
  }
  return Number.isFinite(positive) || Number.isFinite(negative);
}

/** The rows of all distinct frames together. */
function coveredRows({ from, to }: Frames): number {
  let sum = 0;
  for (let row = 0; row < from.length; row++)
    if (row === 0 || from[row] !== from[row - 1] || to[row] !== to[row - 1])
      sum += to[row]! - from[row]!;
  return sum;
}

function* byAggregator(
  call: FunctionCall,
  input: Vector,
  { from, to }: Frames,
  type: SqlType,
): Generator<number, Vector> {
  const definition = findFunction(call.name)!;
  const rows = from.length;
  const areLong = coveredRows({ from, to }) > MIN_TREE_OVERLAP.value * rows;
  if (areLong && definition.ranked !== undefined)
    return yield* rankedFrames(call, input, { from, to });
  // The position of a row stands for its time.
  const range = { ts: Float64Array.from(from, (_, row) => row), from: 0, to: 0 };
  const hasFixedState = !isStringType(type) && definition.create(call).heldBytes === undefined;
  if (areLong && hasFixedState) {
    const bytes = rows * (partialColumnsOf(call) + 1) * TREE_BYTES_PER_COLUMN;
    yield bytes;
    const steps = mergedFrames(() => definition.create(call), input, range, { from, to });
    for (let step = steps.next(); ; step = steps.next())
      if (step.done === true) return step.value;
      else yield bytes;
  }
  const resultOf = new Int32Array(rows);
  const results: Batch[] = [];
  for (let row = 0, known = 0, resultBytes = 0; row < rows;) {
    const [partial, merged] = [definition.create(call), definition.create(call)];
    partial.grow(FRAMES_PER_STEP.value);
    merged.grow(FRAMES_PER_STEP.value);
    let slots = 0;
    for (
      let work = 0;
      row < rows && slots < FRAMES_PER_STEP.value && work < ROWS_PER_STEP;
      slots++
    ) {
      [range.from, range.to] = [from[row]!, to[row]!];
      if (range.to > range.from) partial.add(slots, input, range, 0);
      work += to[row]! - from[row]!;
      do resultOf[row++] = known + slots;
      while (row < rows && from[row] === from[row - 1] && to[row] === to[row - 1]);
    }
    yield 2 * (resultBytes + (partial.heldBytes?.() ?? 0));
    const states = partial.partial(slots);
    for (let slot = 0; slot < slots; slot++) merged.merge(slot, states, slot, 0);
    merged.settle?.();
    results.push({ rows: slots, columns: [merged.result(slots)] });
    known += slots;
    resultBytes += batchBytes(results.at(-1)!);
  }
  return yield* copiesOf(concatColumn(results, 0, type), resultOf);
}
