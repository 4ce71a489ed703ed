import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { StallMeter } from './stall-meter.ts';

type Gap = readonly [ms: number, cpuMs: number];

const repeated = (count: number, gap: Gap): Gap[] => Array.from({ length: count }, () => gap);

test.each<[string, Gap[], number]>([
  ['a pause', [[9100, 5]], 0.3],
  ['a pause longer than the window', [[100_000, 5]], 1],
  ['a pause long ago', [[9100, 5], ...repeated(300, [100, 0])], 0],
  ['repeated pauses', repeated(10, [1300, 100]), 0.4],
  ['short delays', repeated(100, [250, 1]), 0],
  ['its own work', [[9100, 4000]], 0],
])('the stalled share after %s', (_, gaps, expected) => {
  const clock = new ManualClock();
  let usedMs = 0;
  const meter = new StallMeter(clock, () => usedMs);
  let share = meter.read();
  for (const [ms, cpuMs] of gaps) {
    usedMs += cpuMs;
    clock.advance(ms);
    share = meter.read();
  }
  meter.close();
  expect(share).toBeCloseTo(expected);
});
