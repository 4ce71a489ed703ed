/**
 * Aggregates that depend only on how often each value occurs in the frame. The values are replaced by
 * their ranks, whose counts slide with the frame in logarithmic time per row.
 */
import type { Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { isNull } from '../functions/cells.ts';
import { interpolate } from '../functions/interpolate.ts';
import { asNumbers } from '../functions/ranges.ts';
import { findFunction } from '../functions/table.ts';
import { NO_ROW, takeRows } from '../operators/vectors.ts';
import { KeyTable } from '../operators/key-table.ts';
import type { Frames } from './frames.ts';

/** Rows between two yield points. */
const STEP_ROWS = 16_384;
/** The arrays below, per row. */
const ROW_BYTES = 44;

/** The result for each row. Yields its current memory use at each yield point. */
export function* rankedFrames(
  { name, parameters: [percent = 50] }: FunctionCall,
  input: Vector,
  { from, to }: Frames,
): Generator<number, Vector> {
  const rows = from.length;
  const { ranks, rowOfRank } = yield* ranksOf(input, rows);
  const bag = new RankCounts(rowOfRank.length);
  const numbers = asNumbers(input, 0, rows);
  const { ranked } = findFunction(name)!;
  const isExtreme = ranked === 'least' || ranked === 'greatest';
  const rowAt = (place: number): number => rowOfRank[bag.rankAt(place)]!;
  const result = (): number => {
    if (ranked === 'distinct') return bag.distinct;
    if (bag.size === 0) return isExtreme ? NO_ROW : NaN;
    if (isExtreme) return rowAt(ranked === 'least' ? 0 : bag.size - 1);
    const place = (percent / 100) * (bag.size - 1);
    const low = numbers[rowAt(Math.floor(place))]!;
    return interpolate(low, numbers[rowAt(Math.ceil(place))]!, place % 1);
  };
  const data = new Float64Array(rows);
  for (let row = 0, first = 0, end = 0, steps = 1; row < rows; steps++) {
    if (end < to[row]!) bag.add(ranks[end++]!, 1);
    else if (first < from[row]!) bag.add(ranks[first++]!, -1);
    else data[row++] = result();
    if (steps % STEP_ROWS === 0) yield rows * ROW_BYTES;
  }
  if (!isExtreme) return { kind: 'f64', data, nullCount: -1 };
  return yield* copiesOf(input, new Int32Array(data));
}

/** Like `takeRows`, but first yields the size of the result, in which a long string may repeat. */
export function* copiesOf(vector: Vector, rows: Int32Array): Generator<number, Vector> {
  if (vector.kind === 'str') {
    const { offsets } = vector;
    yield rows.reduce((sum, at) => (at < 0 ? sum : sum + offsets[at + 1]! - offsets[at]!), 0);
  }
  return takeRows(vector, rows);
}

/** The rank of each row's value among the distinct ones, or -1 for NULL, and a row for each rank. */
function* ranksOf(
  input: Vector,
  rows: number,
): Generator<number, Record<'ranks' | 'rowOfRank', Int32Array>> {
  yield rows * ROW_BYTES;
  const values = new KeyTable(1);
  const ranks = new Int32Array(rows);
  const bytes = (): number => rows * ROW_BYTES + values.byteSize;
  for (let row = 0; row < rows; row += STEP_ROWS) {
    values.groupAll([input], row, Math.min(rows, row + STEP_ROWS), ranks);
    yield bytes();
  }
  const sorting = values.ordered();
  let step = sorting.next();
  for (; step.done !== true; step = sorting.next()) yield bytes();
  const rankOfValue = new Int32Array(values.count);
  step.value.forEach((value, rank) => (rankOfValue[value] = rank));
  const rowOfRank = new Int32Array(values.count);
  for (let row = 0; row < rows; row++) {
    const rank = rankOfValue[ranks[row]!]!;
    rowOfRank[rank] = row;
    ranks[row] = isNull(input, row) ? -1 : rank;
  }
  return { ranks, rowOfRank };
}

/** A multiset of ranks, as a Fenwick tree. */
class RankCounts {
  size = 0;
  distinct = 0;
  readonly #counts: Int32Array;
  readonly #tree: Int32Array;

  constructor(ranks: number) {
    this.#counts = new Int32Array(ranks);
    this.#tree = new Int32Array(ranks + 1);
  }

  /** Adds or removes one occurrence. A negative rank is ignored. */
  add(rank: number, change: 1 | -1): void {
    if (rank < 0) return;
    const before = this.#counts[rank]!;
    if (before === 0 || before + change === 0) this.distinct += change;
    this.#counts[rank] = before + change;
    this.size += change;
    const tree = this.#tree;
    for (let at = rank + 1; at < tree.length; at += at & -at) tree[at]! += change;
  }

  /** The rank at a position of the sorted multiset, counted from 0. */
  rankAt(place: number): number {
    const tree = this.#tree;
    let rank = 0;
    for (let step = 1 << (31 - Math.clz32(tree.length)), rest = place; step > 0; step >>= 1)
      if (rank + step < tree.length && tree[rank + step]! <= rest) rest -= tree[(rank += step)]!;
    return rank;
  }
}
