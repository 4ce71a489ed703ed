import { timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import { parseRange, printRange } from './typed-range.ts';

const NOW = Date.parse('2026-12-18T17:00:00Z');
const ZONE = timeZone('Europe/Berlin');

test.for([
  ['2026-07-01', '2026-06-30T22:00:00Z'],
  [' 2026-12-1 8:30 ', '2026-12-01T07:30:00Z'],
  ['2026-12-01T08:30Z', '2026-12-01T08:30:00Z'],
  ['2026-10-25 02:30+01:00', '2026-10-25T01:30:00Z'],
  ['2026-12-01 08:30:05.250', '2026-12-01T07:30:05.250Z'],
  ['NOW-90m', '2026-12-18T15:30:00Z'],
  ['now - 1.5 days', '2026-12-17T05:00:00Z'],
] as const)('%j is read, and printed as the same time', ([from, iso]) => {
  const range = { kind: 'between', from: Date.parse(iso), to: NOW + 3_600_000 } as const;
  expect(parseRange({ from, to: 'now + 1h' }, ZONE, NOW)).toEqual(range);
  expect(parseRange(printRange(range, ZONE), ZONE, NOW)).toEqual(range);
});

test.for([1500, 5_400_000, 172_800_000])('the last %i ms move with the clock', (ms) => {
  const range = { kind: 'last', ms } as const;
  expect(parseRange(printRange(range, ZONE), ZONE, NOW)).toEqual(range);
});

test.for(['', '2026-02-30', '01/02/2026', '26-12-01 08:00', 'now 13h', 'now - 3', 'now - 999999w'])(
  '%j is refused',
  (text) => {
    expect(parseRange({ from: text, to: 'now' }, ZONE, NOW)).toEqual({ kind: 'invalid', text });
  },
);

test('a range ends after its start', () => {
  expect(parseRange({ from: 'now', to: 'now' }, ZONE, NOW)).toEqual({ kind: 'reversed' });
});
