import { storedNanoseconds } from '@tdnode/common';
import { expect, test } from 'vitest';
import { slotHash } from './groups.ts';

const WINDOWS = 20_000;
const SLOTS = 65_536;

/**
 * The number of hash buckets that the windows of some groups occupy. A random hash would give
 * 17,300 for 20,000 keys.
 */
function slotsUsed(startOf: (window: number) => number, groups: number): number {
  const used = new Set<number>();
  for (let i = 0; i < WINDOWS; i++)
    used.add(slotHash(i % groups, startOf(Math.floor(i / groups))) & (SLOTS - 1));
  return used.size;
}

test.each([1000, 10_000, 60_000, 86_400_000])('windows of %i ms hash evenly', (step) => {
  const begin = 1_700_000_000_000;
  const inNanoseconds = (i: number): number =>
    storedNanoseconds(BigInt(begin + i * step) * 1_000_000n);
  for (const groups of [1, 20])
    for (const startOf of [(i: number) => begin + i * step, inNanoseconds])
      expect(slotsUsed(startOf, groups)).toBeGreaterThan(16_000);
});
