import { expect, test } from 'vitest';
import { windowCutter } from './window.ts';

const at = (iso: string): number => Date.parse(iso);

test('fixed windows begin at their phase, before 1970 too', () => {
  const cutter = windowCutter({
    kind: 'fixed',
    width: 1000,
    step: 1000,
    phase: 300,
    precision: 'ms',
  });
  expect([0, 299, 300, 1299, 1300, -701].map((ts) => cutter.first(ts))).toEqual([
    -700, -700, 300, 300, 1300, -1700,
  ]);
  expect(cutter.end(300)).toBe(1300);
});

test('sliding windows: first is the earliest that contains the time', () => {
  const cutter = windowCutter({
    kind: 'fixed',
    width: 3000,
    step: 2000,
    phase: 0,
    precision: 'ms',
  });
  expect([0, 999, 1000, 2000, 3000].map((ts) => cutter.first(ts))).toEqual([
    -2000, -2000, 0, 0, 2000,
  ]);
  expect(cutter.overlaps).toBe(true);
});

const DAY = 86_400_000;
const days = (width: number, options: { step?: number; offset?: number; zone: string }) =>
  windowCutter({ kind: 'days', width, step: width, offset: 0, precision: 'ms', ...options });

test("weeks begin on Thursday at the zone's midnight", () => {
  const cutter = days(7 * DAY, { zone: 'Asia/Shanghai' });
  expect(cutter.first(at('2021-01-06T12:00:00Z'))).toBe(at('2020-12-30T16:00:00Z'));
});

/**
 * The zone, the offset of the days in hours, and the starts of the days around a DST transition.
 */
test.each([
  ['America/New_York', 0, ['2013-11-02T04Z', '2013-11-03T04Z', '2013-11-04T05Z', '2013-11-05T05Z']],
  ['America/New_York', 0, ['2017-03-11T05Z', '2017-03-12T05Z', '2017-03-13T04Z', '2017-03-14T04Z']],
  // 02:30 occurs twice, or not at all.
  ['Europe/Berlin', 2.5, ['2024-10-26T00:30Z', '2024-10-27T00:30Z', '2024-10-28T01:30Z']],
  ['Europe/Berlin', 2.5, ['2024-03-30T01:30Z', '2024-03-31T01:30Z', '2024-04-01T00:30Z']],
  // Midnight itself is skipped.
  ['America/Sao_Paulo', 0, ['2018-11-03T03Z', '2018-11-04T03Z', '2018-11-05T02Z']],
])('days in %s, offset %d h, follow the wall clock: %j', (zone, hours, texts) => {
  const starts = texts.map((text) => Date.parse(text.replace(/T(\d\d)Z/, 'T$1:00Z')));
  const cutter = days(DAY, { zone, offset: hours * 3_600_000 });
  for (let i = 0; i + 1 < starts.length; i++) {
    const [start, end] = [starts[i]!, starts[i + 1]!];
    expect([cutter.end(start), cutter.next(start)]).toEqual([end, end]);
    for (let ts = start; ts < end; ts += 600_000) expect(cutter.first(ts)).toBe(start);
    expect(cutter.first(end - 1)).toBe(start);
  }
});

test('two-day windows sliding by a day: first is the earliest that contains the time', () => {
  const cutter = days(2 * DAY, { step: DAY, zone: 'Europe/Berlin' });
  expect(cutter.first(at('2024-03-31T12:00:00Z'))).toBe(at('2024-03-29T23:00:00Z'));
  expect(cutter.end(at('2024-03-29T23:00:00Z'))).toBe(at('2024-03-31T22:00:00Z'));
});

test.each([
  [1, 0, 0, '2021-03-15T10:00:00Z', '2021-03-01T00:00:00Z', '2021-04-01T00:00:00Z'],
  [3, 0, 0, '2021-12-31T23:59:59Z', '2021-10-01T00:00:00Z', '2022-01-01T00:00:00Z'],
  [12, 0, 0, '1969-05-05T00:00:00Z', '1969-01-01T00:00:00Z', '1970-01-01T00:00:00Z'],
  [12, 1, 0, '2021-01-15T00:00:00Z', '2020-02-01T00:00:00Z', '2021-02-01T00:00:00Z'],
  [1, 0, 86_400_000, '2021-01-01T12:00:00Z', '2020-12-02T00:00:00Z', '2021-01-02T00:00:00Z'],
])(
  '%i months, offset %i months and %i ms: %s',
  (months, offsetMonths, offset, time, start, end) => {
    const cutter = windowCutter({
      kind: 'calendar',
      months,
      offsetMonths,
      offset,
      zone: 'UTC',
      precision: 'ms',
    });
    expect(cutter.first(at(time))).toBe(at(start));
    expect(cutter.end(at(start))).toBe(at(end));
    expect(cutter.next(at(start))).toBe(at(end));
  },
);
