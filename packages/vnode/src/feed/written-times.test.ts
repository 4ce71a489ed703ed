import type { SubmitGroup } from '@tdnode/common';
import { expect, test } from 'vitest';
import { WrittenTimesCache } from './written-times.ts';

test('readers at different offsets converge on shared reads, and each gets its own records', () => {
  const cache = new WrittenTimesCache();
  const reads: number[] = [];
  const read = (from: number, end: number) => {
    const next = Math.min(from + 10, end);
    reads.push(from);
    const groups = Array.from({ length: next - from }, (_, i) => {
      const time = (from + i) * 1e6;
      return { schemaUid: 7, tsMin: time, tsMax: time } as SubmitGroup;
    });
    return { groups, events: [], next };
  };
  const offsetsFrom = (start: number): number[] => {
    const offsets: number[] = [];
    for (let next = start; next < 35;) {
      const times = cache.from(next, read, 'ms');
      offsets.push(...times.spans.get(7)!.map(({ from }) => from / 1e6));
      ({ next } = times);
    }
    return offsets;
  };
  for (const start of [5, 2, 17, 5])
    expect(offsetsFrom(start)).toEqual(Array.from({ length: 35 - start }, (_, i) => start + i));
  expect(reads).toEqual([5, 15, 25, 2, 17]);
});
