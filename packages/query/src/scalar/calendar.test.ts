import { SqlType } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { call, refusal, resultType, typed } from '../../test/scalar-call.ts';
import type { Plain, Typed } from '../../test/scalar-call.ts';

const ms = (text: string) => Date.parse(text);
const time = (...values: Plain[]) =>
  typed(SqlType.TIMESTAMP, ...values.map((one) => (typeof one === 'string' ? ms(one) : one)));
const BERLIN = 'Europe/Berlin';
type Args = (Plain | Typed)[];

test.each<[string, number]>([
  ['year', 2021],
  ['isoyear', 2020],
  ['quarter', 1],
  ['MONTH', 1],
  ['week', 53],
  ['day', 3],
  ['dow', 0],
  ['isodow', 7],
  ['doy', 3],
  ['hours', 1],
  ['minute', 34],
  ['second', 56],
  ['millisecond', 56_789],
  ['microsecond', 56_789_000],
  ['epoch', 1_609_617_896.789],
])('date_part %s', (unit, expected) => {
  const args = [unit, time('2021-01-02T20:04:56.789Z', null)];
  expect(call('date_part', args, { zone: 'Asia/Kolkata' })).toEqual([expected, null]);
  expect(resultType('date_part', args)).toBe(unit === 'epoch' ? 'DOUBLE' : 'BIGINT');
});

test.each<[string, number]>([
  ['year', 1969],
  ['quarter', 4],
  ['month', 12],
  ['day', 31],
  ['dayofmonth', 31],
  ['dayofyear', 365],
  ['weekday', 2],
  ['dayofweek', 4],
  ['week', 52],
  ['weekofyear', 1],
  ['hour', 23],
  ['minute', 59],
  ['second', 59],
])('%s of the last tick before 1970', (name, expected) => {
  for (const precision of ['ms', 'us', 'ns'] as const) {
    expect(call(name, [time(-1, null)], { precision })).toEqual([expected, null]);
    expect(call(name, [time(-1n, null)], { precision })).toEqual([expected, null]);
    const texts = typed(SqlType.BINARY, '1969-12-31 23:59:59', 'soon', null);
    expect(call(name, [texts], { precision, zone: BERLIN })).toEqual([expected, null, null]);
  }
});

test.each<[string, number[]]>([
  ['2000-01-01', [0, 0, 52, 52, 0, 0, 52, 52]],
  ['2008-02-20', [7, 8, 7, 8, 8, 7, 8, 7]],
  ['2008-12-31', [52, 53, 52, 1, 53, 52, 53, 52]],
  ['2024-12-31', [52, 53, 52, 1, 53, 53, 1, 53]],
])('the week modes on %s', (date, expected) => {
  expect(expected.map((_, mode) => call('week', [date, mode])[0])).toEqual(expected);
});

test('hours follow the wall clock across both DST transitions', () => {
  const times = time(
    '2024-03-31T00:59Z',
    '2024-03-31T01:00Z',
    '2024-10-27T00:30Z',
    '2024-10-27T01:30Z',
  );
  expect(call('hour', [times], { zone: BERLIN })).toEqual([1, 3, 2, 2]);
  expect(call('year', [typed(SqlType.BIGINT, 2n ** 62n)], { zone: BERLIN })).toEqual([null]);
});

/** The function, its arguments with `@` for the time, the zone, the time, and the result. */
const MOVES: [string, Plain[], string, string, string][] = [
  ['date_trunc', ['year', '@'], BERLIN, '2024-07-01T12:00Z', '2024-01-01T00:00+01:00'],
  ['date_trunc', ['quarter', '@'], BERLIN, '1969-12-31T12:00Z', '1969-10-01T00:00+01:00'],
  ['date_trunc', ['month', '@'], BERLIN, '2024-03-31T22:00Z', '2024-04-01T00:00+02:00'],
  ['date_trunc', ['week', '@'], BERLIN, '2024-03-31T21:59Z', '2024-03-25T00:00+01:00'],
  ['date_trunc', ['day', '@'], BERLIN, '2024-10-27T22:59Z', '2024-10-27T00:00+02:00'],
  ['date_trunc', ['day', '@'], 'America/Sao_Paulo', '2018-11-04T12:00Z', '2018-11-04T01:00-02:00'],
  ['date_trunc', ['hour', '@'], BERLIN, '2024-10-27T02:30+02:00', '2024-10-27T02:00+02:00'],
  ['date_trunc', ['hour', '@'], BERLIN, '2024-10-27T02:30+01:00', '2024-10-27T02:00+01:00'],
  ['date_trunc', ['hour', '@'], 'Asia/Kolkata', '2024-01-01T00:00Z', '2024-01-01T05:00+05:30'],
  ['date_trunc', ['minute', '@'], 'UTC', '1969-12-31T23:59:59.999Z', '1969-12-31T23:59Z'],
  ['date_trunc', ['second', '@'], 'UTC', '1969-12-31T23:59:59.999Z', '1969-12-31T23:59:59Z'],
  [
    'date_trunc',
    ['millisecond', '@'],
    'UTC',
    '1901-01-01T00:00:00.123Z',
    '1901-01-01T00:00:00.123Z',
  ],
  ['date', ['@'], 'Asia/Shanghai', '2024-03-01T16:00Z', '2024-03-02T00:00+08:00'],
  ['time_bucket', ['15 minutes', '@'], 'UTC', '1969-12-31T23:59Z', '1969-12-31T23:45Z'],
  ['time_bucket', ['1 hour 30 min', '@'], 'UTC', '2024-01-01T02:59Z', '2024-01-01T01:30Z'],
  ['time_bucket', ['1.5h', '@'], 'UTC', '2024-01-01T02:59Z', '2024-01-01T01:30Z'],
  ['time_bucket', ['1 hour', '@'], BERLIN, '2024-10-27T02:30+01:00', '2024-10-27T02:00+01:00'],
  [
    'time_bucket',
    ['8 hours', '@'],
    'Asia/Kolkata',
    '2024-01-01T09:00+05:30',
    '2024-01-01T08:00+05:30',
  ],
  ['time_bucket', ['1 day', '@'], BERLIN, '2024-07-01T23:30+02:00', '2024-07-01T00:00+02:00'],
  ['time_bucket', ['2 weeks', '@'], 'UTC', '1999-12-31T00:00Z', '1999-12-20T00:00Z'],
  ['time_bucket', ['3 months', '@'], BERLIN, '2024-06-30T12:00Z', '2024-04-01T00:00+02:00'],
  ['time_bucket', ['2 years', '@'], 'UTC', '1969-06-01T00:00Z', '1968-01-01T00:00Z'],
  ['time_bucket', ['1 year', '@', '2020-04-15'], 'UTC', '2024-03-01T00:00Z', '2023-04-01T00:00Z'],
  [
    'time_bucket',
    ['1 hour', '@', '2030-01-01 00:10:00'],
    'UTC',
    '2024-01-01T05:05Z',
    '2024-01-01T04:10Z',
  ],
  [
    'time_bucket',
    ['1 day', '@', '2020-01-01 06:00:00'],
    BERLIN,
    '2024-03-31T05:59+02:00',
    '2024-03-30T06:00+01:00',
  ],
  [
    'time_bucket',
    ['1 day', '@', '2020-01-01 02:30:00'],
    BERLIN,
    '2024-03-31T03:10+02:00',
    '2024-03-30T02:30+01:00',
  ],
  [
    'time_bucket',
    ['1 day', '@', '2020-01-01 02:30:00'],
    BERLIN,
    '2024-10-27T02:10+01:00',
    '2024-10-27T02:30+02:00',
  ],
];

test.each(MOVES)('%s %j in %s of %s', (name, pattern, zone, input, output) => {
  const run = (value: Plain, precision: 'ms' | 'us' | 'ns') =>
    call(
      name,
      pattern.map((arg) => (arg === '@' ? time(value, null) : arg)),
      { zone, precision },
    );
  expect(run(ms(input), 'ms')).toEqual([ms(output), null]);
  expect(run(ms(input) * 1000 + 999, 'us')).toEqual([ms(output) * 1000, null]);
  const [ns, none] = run(BigInt(ms(input)) * 1_000_000n + 999_999n, 'ns');
  expect([BigInt(ns!), none]).toEqual([BigInt(ms(output)) * 1_000_000n, null]);
});

test('buckets of any width and origin are exact in nanoseconds', async () => {
  const instant = fc.bigInt({ min: -(2n ** 62n), max: 2n ** 62n });
  const width = fc.oneof(
    fc.bigInt({ min: 1n, max: 10n ** 7n }),
    fc.bigInt({ min: 1n, max: 10n ** 17n }),
    fc.bigInt({ min: 1n, max: 10n ** 7n }).map((n) => n * 1_000_000n),
    fc.bigInt({ min: 1n, max: 400n }).map((n) => n * 86_400_000_000_000n),
  );
  await fc.assert(
    fc.property(width, instant, instant, (ticks, at, origin) => {
      const [start] = call('time_bucket', [ticks, time(at), time(origin)], { precision: 'ns' });
      expect(BigInt(start!)).toBe(at - ((((at - origin) % ticks) + ticks) % ticks));
    }),
    { seed: 30, numRuns: 500 },
  );
  expect(call('date_trunc', ['microsecond', time(-1n)], { precision: 'ns' })).toEqual([-1000]);
  expect(call('time_bucket', [1000, time(1), time(null)])).toEqual([null]);
});

test.each<[string, number | null, string | null]>([
  ['2024-01-31T12:00+01:00', 1, '2024-02-29T12:00+01:00'],
  ['2024-01-31T12:00+01:00', 3, '2024-04-30T12:00+02:00'],
  ['2024-02-29T00:30+01:00', -12 * 55, '1969-02-28T00:30+01:00'],
  ['2024-10-27T02:30+01:00', 0, '2024-10-27T02:30+01:00'],
  ['2024-01-01T00:00Z', null, null],
])('%s plus %s months', (input, months, output) => {
  const zone = BERLIN;
  expect(call('add months', [time(input), months], { zone })).toEqual([output && ms(output)]);
  const ns = (text: string) => BigInt(ms(text)) * 1_000_000n + 7n;
  expect(call('add months', [time(ns(input)), months], { zone, precision: 'ns' })).toEqual([
    output && ns(output),
  ]);
});

test.each<[string, string]>([
  ['yyyy-mm-dd hh24:mi:ss.ms tzh:tzm', '2023-10-08 15:04:05.123 -02:30'],
  ['YYY YY Y DDD D us NS', '023 23 3 281 1 123456 123456789'],
  ['MONTH|Month|month|MON|Mon|mon', 'OCTOBER  |October  |october  |OCT|Oct|oct'],
  ['DAY|Day|day|DY|Dy|dy', 'SUNDAY   |Sunday   |sunday   |SUN|Sun|sun'],
  ['HH hh12 AM pm a.m. P.M.', '03 03 PM pm p.m. P.M.'],
  ['yyyy年 "is yyyy" \\"dd\\"', '2023年 is yyyy "08"'],
  ['', ''],
])('to_char %s', (format, expected) => {
  const at = BigInt(ms('2023-10-08T17:34:05Z')) * 1_000_000n + 123_456_789n;
  const context = { zone: 'America/St_Johns', precision: 'ns' } as const;
  expect(call('to_char', [time(at, null), format], context)).toEqual([expected, null]);
});

test('to_char at midnight and before 1970', () => {
  expect(call('to_char', [time(0, -1), 'yyyy-mm-dd hh:mi:ss.us am'])).toEqual([
    '1970-01-01 12:00:00.000000 am',
    '1969-12-31 11:59:59.999000 pm',
  ]);
});

test.each<[string, string, string]>([
  ['2023-08-1 10:10:10.123456789', 'yyyy-mm-dd hh:mi:ss.ns', '2023-08-01T10:10:10.123+02:00'],
  ['2023-JANUARY-01', 'YYYY-month-dd', '2023-01-01T00:00+01:00'],
  ['2023-22-10-10', 'yyyy-yy-MM-dd', '2022-10-10T00:00+02:00'],
  ['200101/2', 'yyyyMM1/dd', '2001-01-02T00:00+01:00'],
  ['20240229235959.5', 'yyyymmddhh24miss.ms', '2024-02-29T23:59:59.500+01:00'],
  ['Tue,  5 mar 69 12:30 a.m.', 'Dy, dd Mon yy hh:mi p.m.', '2069-03-05T00:30+01:00'],
  ['1969/12/31 12:30PM', 'yyyy-mm-dd hh:miAM', '1969-12-31T12:30+01:00'],
  ['2024-01-01T00:00 -03', 'yyyy-mm-dd"T"hh24:mi tzh', '2024-01-01T03:00Z'],
  ['2024-01-01 00:00+05:30', 'yyyy-mm-dd hh24:mitzh', '2023-12-31T18:30Z'],
  ['2024-01-01 00:00-0030', 'yyyy-mm-dd hh24:mi tzhtzm', '2024-01-01T00:30Z'],
  ['2024 366', 'yyyy ddd', '2024-12-31T00:00+01:00'],
  ['2024-05', 'yyyy-mm-dd hh24', '2024-05-01T00:00+02:00'],
  ['10:30', 'hh24:mi', '1970-01-01T10:30+01:00'],
])('to_timestamp %s', (text, format, expected) => {
  const texts = typed(SqlType.NCHAR, text, null);
  expect(call('to_timestamp', [texts, format], { zone: BERLIN })).toEqual([ms(expected), null]);
});

test('conversions keep the precision', () => {
  const args = ['2023-10-10 10:10:10.123.000456.000000789', 'yyyy-mm-dd hh:mi:ss.ms.us.ns'];
  expect(call('to_timestamp', args, { precision: 'ns' })).toEqual([1696932610123456789n]);
  expect(call('to_timestamp', args, { precision: 'us' })).toEqual([1696932610123456]);
  const seconds = typed(SqlType.DOUBLE, 1700000000.123, -0.5, null);
  expect(call('to_timestamp', [seconds])).toEqual([1700000000123, -500, null]);
  expect(call('to_timestamp', [1e10], { precision: 'us' })).toEqual([10n ** 16n]);
});

test("TDengine 3's optional arguments", () => {
  const zone = 'Asia/Shanghai';
  expect(resultType('to_unixtimestamp', ['1970-01-02', 1])).toBe('TIMESTAMP');
  expect(resultType('to_unixtimestamp', ['1970-01-02', 0])).toBe('BIGINT');
  expect(call('to_unixtimestamp', ['1970-01-02', 1])).toEqual([86_400_000]);
  expect(call('to_iso8601', [time(0), '-0330'])).toEqual(['1969-12-31T20:30:00.000-0330']);
  const day = (flag: number) =>
    call('timetruncate', ['2020-01-01 23:00:00', 86_400_000, flag], { zone });
  expect([...day(0), ...day(1)]).toEqual([ms('2020-01-01T00:00Z'), ms('2020-01-01T00:00+08:00')]);
  expect(call('timediff', [time(0), time(2500), 1000])).toEqual([-2]);
  expect(call('timediff', [time(0), time(2500), null])).toEqual([-2500]);
});

test.each<[string, Args, string]>([
  ['date_part', ['fortnight', time()], "date_part has no unit 'fortnight'"],
  ['date_trunc', ['constructor', time()], "date_trunc has no unit 'constructor'"],
  ['week', [time(), 8], 'from 0 to 7, not 8'],
  ['time_bucket', ['soon', time()], "the width 'soon' of time_bucket is not a duration"],
  ['time_bucket', ['1 day x', time()], 'is not a duration'],
  ['time_bucket', [0, time()], 'must be positive'],
  ['time_bucket', ['1 month 1 day', time()], 'mixes months with shorter units'],
  ['time_bucket', ['1.5 months', time()], 'has a fraction'],
  ['time_bucket', ['1000000 years', time()], 'exceeds 100,000 years'],
  ['to_char', [time(), 'yyyy "x'], 'a double quote is not closed'],
  ['to_timestamp', ['1', '"'], 'a double quote is not closed'],
  ['to_unixtimestamp', ['1', 2], 'from 0 to 1, not 2'],
  ['to_iso8601', [time(), 'Mars/Olympus'], 'Mars/Olympus'],
])('%s is refused at planning, case %#', (name, args, detail) => {
  expect(refusal(() => resultType(name, args))).toContain(detail);
});

test.each<[string, Args, string]>([
  ['date_part', [typed(SqlType.BINARY, 'day'), time(0)], 'the unit of date_part must be a literal'],
  ['time_bucket', ['1500 us', time(0)], 'is not a whole number of ticks'],
  ['add months', [time(0), 2n ** 62n], 'overflows TIMESTAMP'],
  ['to_timestamp', ['2023-02-29', 'yyyy-mm-dd'], "'2023-02-29': day 29 is not from 1 to 28"],
  ['to_timestamp', ['13 pm', 'hh am'], 'hour 13 is not from 0 to 12'],
  ['to_timestamp', ['Smarch', 'Mon'], 'it has no match for Mon'],
  ['to_timestamp', ['', 'yyyy'], 'it has no digits for yyyy'],
])('%s is refused when it runs, case %#', (name, args, detail) => {
  expect(refusal(() => call(name, args))).toContain(detail);
});
