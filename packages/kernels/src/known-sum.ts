import { CHUNK_VALUES } from './chunk.ts';
import { runningInstance } from './instance.ts';
import { MIN_STAGED_ROWS, addressOfRows } from './staging.ts';

/** The values that are not NaN. */
export interface KnownSum {
  sum: number;
  count: number;
}

const result: KnownSum = { sum: NaN, count: 0 };

/**
 * Sums and counts those of the rows `[from, to)` that are not NaN. The kernel and the plain loop both
 * add in the order of `sumDense`. Few rows are added one after another, so that a large value and the
 * opposite one beside it cancel before the others are added. The returned object is reused.
 */
export function sumKnown(data: Float64Array, from: number, to: number): Readonly<KnownSum> {
  const rows = to - from;
  const fours = rows < MIN_STAGED_ROWS ? from : to - (rows & 3);
  const own = rows < MIN_STAGED_ROWS || rows > CHUNK_VALUES ? undefined : runningInstance();
  let a = 0;
  let b = 0;
  let c = 0;
  let d = 0;
  let count = 0;
  if (own === undefined) {
    for (let i = from; i < fours; i += 4) {
      const w = data[i]!;
      const x = data[i + 1]!;
      const y = data[i + 2]!;
      const z = data[i + 3]!;
      if (w === w) a += w;
      if (x === x) b += x;
      if (y === y) c += y;
      if (z === z) d += z;
      count += +(w === w) + +(x === x) + +(y === y) + +(z === z);
    }
  } else {
    const { results } = own;
    const at = addressOfRows(own.staging, 0, data, from, fours);
    own.kernels.sumKnown(at, at + 8 * (fours - from), results.byteOffset);
    a = results[0]!;
    b = results[1]!;
    c = results[2]!;
    d = results[3]!;
    count = results[4]! + results[5]!;
  }
  for (let i = fours; i < to; i++) {
    const value = data[i]!;
    if (value !== value) continue;
    a += value;
    count++;
  }
  result.sum = a + b + (c + d);
  result.count = count;
  return result;
}
