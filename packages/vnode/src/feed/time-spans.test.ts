import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { joinSpans, spansOf } from './time-spans.ts';

function groupOf(times: readonly number[]) {
  return { ts: Float64Array.from(times), tsMin: Math.min(...times), tsMax: Math.max(...times) };
}

test('a late row does not cover the times between it and the others', () => {
  expect(joinSpans(spansOf(groupOf([9e6, 9e6 + 10, 1000, 9e6 + 5]), 'ms'), 'ms')).toEqual([
    { from: 1000, to: 1000 },
    { from: 9e6, to: 9e6 + 10 },
  ]);
});

test('the spans are few, ascend, and cover every row', async () => {
  const times = fc.array(fc.integer({ min: -1e9, max: 1e9 }), {
    minLength: 1,
    maxLength: 400,
    size: 'max',
  });
  await fc.assert(
    fc.property(fc.array(times, { maxLength: 5 }), (groups) => {
      const spans = joinSpans(
        groups.flatMap((group) => spansOf(groupOf(group), 'ms')),
        'ms',
      );
      expect(spans.length).toBeLessThanOrEqual(256);
      expect(spans.filter(({ from }, i) => i > 0 && from <= spans[i - 1]!.to)).toEqual([]);
      const missed = groups
        .flat()
        .filter((time) => !spans.some(({ from, to }) => from <= time && time <= to));
      expect(missed).toEqual([]);
    }),
  );
});
