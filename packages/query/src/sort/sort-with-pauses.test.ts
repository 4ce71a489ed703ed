import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { sortWithPauses } from './sort-with-pauses.ts';

test.each([0, 1, 8192, 8193, 50_000])(
  'sorts %i numbers, a few thousand between pauses',
  async (length) => {
    const random = seededRandom(length);
    const values = Float64Array.from({ length }, () => Math.floor(random.next() * 1000));
    const compare = (a: number, b: number): number => values[a]! - values[b]! || a - b;
    let comparisons = 0;
    let most = 0;
    const order = Uint32Array.from({ length }, (_, i) => i);
    await sortWithPauses(
      order,
      {
        compare: (a, b) => {
          comparisons++;
          return compare(a, b);
        },
      },
      async () => {
        most = Math.max(most, comparisons);
        comparisons = 0;
      },
    );
    expect(order).toEqual(Uint32Array.from({ length }, (_, i) => i).sort(compare));
    expect(Math.max(most, comparisons)).toBeLessThan(200_000);
  },
);
