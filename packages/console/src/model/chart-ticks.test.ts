/** Axes are labelled in the session's zone, and with enough digits. */
import { timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import { timeLabels, timeTicks, valueLabel } from './chart-ticks.ts';

test.for([
  [
    'Asia/Kathmandu',
    '2021-01-01T12:00Z',
    '2021-01-02T04:00Z',
    '18:00\n2021-01-01,00:00\n2021-01-02,06:00',
  ],
  [
    'Europe/Berlin',
    '2021-10-30T23:00Z',
    '2021-10-31T02:00Z',
    '01:00\n2021-10-31,02:00,02:00,03:00',
  ],
  [
    'Europe/Berlin',
    '2020-12-20T00:00Z',
    '2021-11-01T00:00Z',
    '2021-01-01,2021-04-01,2021-07-01,2021-10-01',
  ],
  [
    'UTC-8',
    '2021-01-01T00:00:00Z',
    '2021-01-01T00:00:00.900Z',
    '08:00:00.000\n2021-01-01,08:00:00.500',
  ],
] as const)('ticks in %s from %s', ([name, from, to, labels]) => {
  const zone = timeZone(name);
  expect(timeLabels(timeTicks(Date.parse(from), Date.parse(to), 4, zone), zone).join()).toBe(
    labels,
  );
});

test('close and extreme values have distinct labels', () => {
  expect([0.1 + 0.2, 0.30001, 1.2e-7, 25_000, 1e20].map(valueLabel).join(' ')).toBe(
    '0.3 0.30001 1.2e-7 25,000 1e+20',
  );
});
