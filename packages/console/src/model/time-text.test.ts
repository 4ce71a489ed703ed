/** A time that the server sends and the console displays is read by SQL as the same instant. */
import { formatTimestamp, parseNanoseconds, timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import { readTime } from './result-reader.ts';
import { timeText } from './time-text.ts';

test.for([
  ['Europe/Berlin', '2021-10-31'],
  ['Europe/Berlin', '2021-03-28'],
  ['America/St_Johns', '2021-11-07'],
  ['Australia/Lord_Howe', '2021-04-04'],
  ['Pacific/Apia', '2011-12-30'],
  ['Africa/Monrovia', '1969-12-31'],
  ['UTC+6', '2021-01-01'],
] as const)('%s around %s', ([name, day]) => {
  const zone = timeZone(name);
  for (let quarter = -96; quarter <= 96; quarter++) {
    const ns = BigInt(Date.parse(day) + quarter * 900_000) * 1_000_000n + 1_002_003n;
    // The second browser has other rules for the zone than the server.
    for (const known of [zone, ...(name === 'Europe/Berlin' ? [timeZone('UTC-1')] : [])]) {
      const { ms, isForeign, ...detail } = readTime(formatTimestamp(ns, 'ns', zone, 'utc'), known);
      expect(BigInt(ms) * 1_000_000n + BigInt(detail.nanos)).toBe(ns);
      if (known !== zone && !isForeign) continue;
      expect(
        parseNanoseconds(timeText(ms, known, { ...detail, withOffset: isForeign }), zone),
      ).toBe(ns);
    }
  }
});

test('only the repeated hour has offsets', () => {
  const at = (hour: number): string =>
    timeText(Date.UTC(2021, 9, 31, hour), timeZone('Europe/Berlin')).slice(11);
  expect([-1, 0, 1, 2].map(at)).toEqual([
    '01:00:00',
    '02:00:00+02:00',
    '02:00:00+01:00',
    '03:00:00',
  ]);
});
