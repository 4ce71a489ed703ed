import { seededRandom } from '@tdnode/common';
import type { Comparison } from './row-order.ts';

/** Comparisons between two yield points. */
const STEP_SIZE = 8192;
/** The most rows that are sampled for a pivot. */
const MAX_SAMPLES = 31;
/** Pivots affect only the time taken, so all calls share one sequence. */
const random = seededRandom(1);

/**
 * Moves the `count` rows that sort first to the front, in no order except that the last of them is
 * at `count - 1`. It is a quickselect, in linear time. `compare` must not report ties of different
 * rows. Yields the number of comparisons at each yield point.
 */
export function* selectFirst(
  rows: Uint32Array,
  count: number,
  compare: Comparison,
): Generator<number> {
  const wanted = count - 1;
  for (let from = 0, to = rows.length; to - from > 1;) {
    const last = to - 1;
    swap(rows, pivotOf(rows, from, to, wanted, compare), last);
    let split = from;
    for (let at = from; at < last; at += STEP_SIZE) {
      const end = Math.min(last, at + STEP_SIZE);
      split = partition(rows, split, [at, end], rows[last]!, compare);
      yield end - at;
    }
    swap(rows, split, last);
    if (split === wanted) return;
    if (split < wanted) from = split + 1;
    else to = split;
  }
}

/** The position of a row whose rank is probably near `wanted`. Random, so that no pattern of input is slow. */
function pivotOf(
  rows: Uint32Array,
  from: number,
  to: number,
  wanted: number,
  compare: Comparison,
): number {
  const length = to - from;
  const samples = Array.from(
    { length: Math.min(MAX_SAMPLES, 1 + (length >> 5)) },
    () => from + Math.floor(random.next() * length),
  );
  samples.sort((a, b) => compare(rows[a]!, rows[b]!));
  // A little towards the middle, so that the wanted row is likely to be in the smaller part.
  const share = 0.05 + (0.9 * (wanted - from)) / length;
  return samples[Math.floor(share * samples.length)]!;
}

/** Moves the rows of `[from, to)` that sort before the pivot to `split`, and returns their end. */
function partition(
  rows: Uint32Array,
  split: number,
  [from, to]: readonly [number, number],
  pivot: number,
  compare: Comparison,
): number {
  let end = split;
  for (let at = from; at < to; at++) if (compare(rows[at]!, pivot) < 0) swap(rows, at, end++);
  return end;
}

function swap(rows: Uint32Array, a: number, b: number): void {
  const row = rows[a]!;
  rows[a] = rows[b]!;
  rows[b] = row;
}
