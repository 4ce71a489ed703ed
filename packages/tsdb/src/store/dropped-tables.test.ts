import { expect, test } from 'vitest';
import { DroppedTables } from './dropped-tables.ts';

test('a drop stays until a manifest that covers its version no longer lists it', () => {
  const dropped = new DroppedTables([900, 5]);
  dropped.add(70, 10);
  const wasDropped = dropped.snapshot();
  dropped.add(6, 20);
  expect([wasDropped(70), wasDropped(6), dropped.has(6)]).toEqual([true, false, true]);
  expect(dropped.upTo(10)).toEqual([5, 70, 900]);
  dropped.retainListed([900], 10);
  expect(dropped.upTo(Infinity)).toEqual([6, 900]);
  expect(dropped.isEmpty).toBe(false);
  dropped.retainListed([], 20);
  expect(dropped.isEmpty).toBe(true);
});
