import { expect, test } from 'vitest';
import { carrierName } from './carrier-records.ts';
import { shownNameOf } from './stranded.ts';

test('a dropped database that is being moved is shown under the name to purge', () => {
  const entry = { id: 105, name: 'power' };
  const state = { dropped: new Map([[entry.id, entry]]) };
  expect(shownNameOf(state, { name: carrierName(entry) })).toBe('power (dropped)');
  expect(shownNameOf(state, { name: 'power' })).toBe('power');
});
