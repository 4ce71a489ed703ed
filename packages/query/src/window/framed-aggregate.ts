/**
 * Aggregates over frames. `count`, `sum`, `avg`, `min` and `max` of doubles slide in constant time
 * per row. Any other aggregate is computed once per distinct frame, by its own aggregator.
 */
import { isFloatType, isStringType, type Batch, type SqlType, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { isNull } from '../functions/cells.ts';
import { findFunction } from '../functions/table.ts';
import { concatColumn, takeRows } from '../operators/vectors.ts';
import type { Frames } from './frames.ts';

/** Rows aggregated between two yield points, and the most frames that have a state at once. */
const ROWS_PER_STEP = 65_536;
const FRAMES_PER_STEP = 1024;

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
  if (input.kind !== 'f64' || isStringType(type))
    return yield* byAggregator(call, input, frames, type);
  if (name === 'min' || name === 'max')
    return numbers(slide(input.data, frames, name === 'min' ? Math.min : Math.max));
  if (name !== 'sum' && name !== 'avg') return yield* byAggregator(call, input, frames, type);
  const sums = slide(input.data, frames, (a, b) => a + b);
  if (name === 'avg') return numbers(counts(input, frames).map((count, row) => sums[row]! / count));
  return isFloatType(type) || isSummedExactly(input.data, frames.from.length)
    ? numbers(sums)
    : yield* byAggregator(call, input, frames, type);
}

function numbers(data: Float64Array): Vector {
  return { kind: 'f64', data, nullCount: -1 };
}

function isSummedExactly(data: Float64Array, rows: number): boolean {
  let total = 0;
  for (let row = 0; row < rows; row++) total += Math.abs(data[row]!) || 0;
  return total <= Number.MAX_SAFE_INTEGER;
}

function counts(input: Vector | undefined, { from, to }: Frames): Float64Array {
  const before = new Uint32Array(from.length + 1);
  for (let row = 0; row < from.length; row++)
    before[row + 1] = before[row]! + Number(input === undefined || !isNull(input, row));
  const result = new Float64Array(from.length);
  for (let row = 0; row < from.length; row++) result[row] = before[to[row]!]! - before[from[row]!]!;
  return result;
}

/**
 * Combines the values of each frame without ever subtracting, so that a large value leaves no rounding error behind. The frame is
 * split at `middle`: `suffixes[i]` combines the rows `[i, middle)`, and `back` the rows from `middle` on. NaN is NULL.
 */
function slide(
  data: Float64Array,
  { from, to }: Frames,
  combine: (a: number, b: number) => number,
): Float64Array {
  const join = (a: number, b: number): number => (a !== a ? b : b !== b ? a : combine(a, b));
  const result = new Float64Array(from.length);
  const suffixes = new Float64Array(from.length + 1);
  let [middle, end, back] = [0, 0, NaN];
  for (let row = 0; row < from.length; row++) {
    const first = from[row]!;
    for (; end < to[row]!; end++) back = join(back, data[end]!);
    if (first > middle) {
      [middle, back] = [end, NaN];
      for (let at = end - 1, suffix = NaN; at >= first; at--)
        suffixes[at] = suffix = join(data[at]!, suffix);
    }
    result[row] = first < middle ? join(suffixes[first]!, back) : back;
  }
  return result;
}

function* byAggregator(
  call: FunctionCall,
  input: Vector,
  { from, to }: Frames,
  type: SqlType,
): Generator<number, Vector> {
  const definition = findFunction(call.name)!;
  const rows = from.length;
  // The position of a row stands for its time.
  const range = { ts: Float64Array.from(from, (_, row) => row), from: 0, to: 0 };
  const resultOf = new Int32Array(rows);
  const results: Batch[] = [];
  for (let row = 0, known = 0; row < rows;) {
    const [partial, merged] = [definition.create(call), definition.create(call)];
    partial.grow(FRAMES_PER_STEP);
    merged.grow(FRAMES_PER_STEP);
    let slots = 0;
    for (let work = 0; row < rows && slots < FRAMES_PER_STEP && work < ROWS_PER_STEP; slots++) {
      [range.from, range.to] = [from[row]!, to[row]!];
      if (range.to > range.from) partial.add(slots, input, range, 0);
      work += to[row]! - from[row]!;
      do resultOf[row++] = known + slots;
      while (row < rows && from[row] === from[row - 1] && to[row] === to[row - 1]);
    }
    yield 2 * (partial.heldBytes?.() ?? 0);
    const states = partial.partial(slots);
    for (let slot = 0; slot < slots; slot++) merged.merge(slot, states, slot, 0);
    merged.settle?.();
    results.push({ rows: slots, columns: [merged.result(slots)] });
    known += slots;
  }
  return takeRows(concatColumn(results, 0, type), resultOf);
}
