/** `mavg(column, k)`: the mean of the last k values. */
import { SqlType } from '@tdnode/common';
import { seriesFunction } from './series.ts';

export const mavg = seriesFunction({
  name: 'mavg',
  parameters: ['rows'],
  doc: {
    usage: 'mavg(column, k)',
    description: 'Moving average of k values, 1 ≤ k ≤ 1000, from the k-th value on.',
    example: 'select ts, mavg(a, 2) from t1',
  },
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  start({ parameters }) {
    const size = parameters[0]!;
    // The sum is kept without subtraction, so an infinity or a large value leaves no trace once it
    // is out of the window. The values come in cycles of `size`. Up to the current position, the
    // ring has this cycle's values. After it, each element is the sum of the previous cycle's
    // values from that position to its end.
    const ring = new Float64Array(size + 1);
    let count = 0;
    let sumOfCycle = 0;
    return {
      next(value) {
        const at = count++ % size;
        ring[at] = Number(value);
        sumOfCycle += ring[at];
        const sum = ring[at + 1]! + sumOfCycle;
        if (at === size - 1) {
          for (let i = at - 1; i > 0; i--) ring[i]! += ring[i + 1]!;
          sumOfCycle = 0;
        }
        return count < size ? NaN : sum / size;
      },
    };
  },
});
