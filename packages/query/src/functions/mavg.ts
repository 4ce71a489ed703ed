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
    const ring = new Float64Array(size);
    let count = 0;
    let sum = 0;
    return {
      next(value) {
        const at = count++ % size;
        sum += Number(value) - ring[at]!;
        ring[at] = Number(value);
        // Recompute the sum once per cycle, so that rounding errors do not accumulate.
        if (at === size - 1) sum = ring.reduce((a, b) => a + b, 0);
        return count < size ? NaN : sum / size;
      },
    };
  },
});
