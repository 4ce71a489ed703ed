import { expect, test } from 'vitest';
import { grownLength } from './aggregator.ts';

/** The length after growing to each of these numbers of slots in turn. */
function lengthAfter(steps: readonly number[]): number {
  return steps.reduce((length, slots) => (slots > length ? grownLength(length, slots) : length), 0);
}

test.each([300, 700, 1000, 3000])(
  'blocks of %i new slots take no more memory than single ones',
  (step) => {
    for (const blocks of [1, 2, 3, 5]) {
      const inBlocks = Array.from({ length: blocks }, (_, i) => (i + 1) * step);
      const singly = Array.from({ length: blocks * step }, (_, i) => i + 1);
      expect(lengthAfter(inBlocks)).toBeLessThanOrEqual(lengthAfter(singly));
    }
  },
);
