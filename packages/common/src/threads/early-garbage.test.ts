import { expect, test } from 'vitest';
import { PacedCollector } from './early-garbage.ts';

/** Polls at each `[active ms, held bytes, pressure]`. A collection takes 2 ms and leaves 100 bytes. */
function collectionsAt(...polls) {
  const times = [];
  let activeMs = 0;
  let heldBytes = 0;
  const gauge = { heldBytes: () => heldBytes, activeMs: () => activeMs, nowMs: () => activeMs };
  const collector = new PacedCollector(gauge, 10, () => {
    times.push(activeMs);
    activeMs += 2;
    heldBytes = 100;
  });
  for (const poll of polls) {
    [activeMs, heldBytes] = poll;
    collector.collectIfDue(poll[2] ?? 0.5);
  }
  return times;
}

test('garbage from before the first poll is collected at once', () => {
  expect(collectionsAt([5, 200])).toEqual([5]);
});

test('growth counts from the lowest size since the last collection', () => {
  expect(collectionsAt([0, 200], [100, 110], [200, 50], [300, 61])).toEqual([0, 300]);
});

test('the pause after a collection shrinks as the process fills up', () => {
  expect(collectionsAt([0, 200], [23, 900], [24, 900])).toEqual([0, 24]);
  expect(collectionsAt([0, 200], [5, 900, 1], [6, 900, 1])).toEqual([0, 6]);
});

test('only a full process collects the survivors again, after a second', () => {
  expect(collectionsAt([0, 200], [1001, 100, 1], [1002, 100, 1])).toEqual([0, 1002]);
  expect(collectionsAt([0, 200], [5000, 100, 0.9])).toEqual([0]);
});
