import { expect, test } from 'vitest';
import { PacedCollector } from './early-garbage.ts';

/** Polls at each `[active ms, held bytes]`. A collection takes 2 ms and leaves 100 bytes. */
function collectionsAt(...polls) {
  const times = [];
  let activeMs = 0;
  let heldBytes = 0;
  const gauge = { heldBytes: () => heldBytes, activeMs: () => activeMs };
  const collector = new PacedCollector(gauge, 10, () => {
    times.push(activeMs);
    activeMs += 2;
    heldBytes = 100;
  });
  for ([activeMs, heldBytes] of polls) collector.collectIfDue();
  return times;
}

test('garbage from before the first poll is collected at once', () => {
  expect(collectionsAt([5, 200])).toEqual([5]);
});

test('growth counts from the lowest size since the last collection', () => {
  expect(collectionsAt([0, 200], [100, 110], [200, 50], [300, 61])).toEqual([0, 300]);
});

test('collections take at most a sixteenth of the active time', () => {
  expect(collectionsAt([0, 200], [31, 900], [32, 900])).toEqual([0, 32]);
});
