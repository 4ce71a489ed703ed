import { expect, test } from 'vitest';
import { load } from '../testing/fake-import.ts';

const MS = Date.UTC(2024, 4, 13, 8, 30);

test.each<[string, string, Record<string, string>, number?]>([
  ['t', '08:30:00 13/May/2024', {}],
  ['t', '8:30 AM 5/13/2024', {}],
  ['t', '2024:05:13 08:30:00', {}],
  ['Day,Month,Year,Hour,Minute', '13,5,2024,8,30', {}],
  ['Year,Month,Day,Hour,Minute', '2024,5,13,8,30', { time: 'year,month,day,hour,minute' }],
  ['Date,Hour', '2024-05-13,8', { time: 'date,hour' }, MS - 1_800_000],
  ['Date,Hour,Min', '13.05.2024,8,30', { time: 'date,hour,min' }],
  ['t', '2405130830', { time_format: 'YYMMDDHH24MI' }],
  ['a,b,c', '2024,134,830', { time_format: 'YYYY DDD HH24MI' }],
  ['a,b,c', '8h30,2024,MAY 13', { time: 'b,c,a', time_format: 'yyyy-mon-dd hh"h"mi' }],
  ['t', 'Monday 13 May 24 8.30 p.m. +12', { time_format: 'Day DD Month YY HH.MI A.M. TZH' }],
  [
    't',
    '2024_05_13T05_00_00.5 -03:30',
    { time_format: 'YYYY_MM_DD"T"HH24_MI_SS.MS TZH:TZM' },
    MS + 500,
  ],
  ['a,b', '2024-05-13 08:30:00,5', { time_format: 'YYYY-MM-DD HH24:MI:SS MS' }, MS + 5],
  ['t', '2024年5月', { time_format: 'YYYY年MM月' }, Date.UTC(2024, 4)],
  ['t', '13052024 1030', { time_format: 'DDMMYYYY HH24MI', timezone: 'Europe/Berlin' }],
])('%s of %s with %j', async (header, time, options, ms = MS) => {
  for (const schema of [null, 'ts timestamp,v double'])
    expect(await load(`${header},v\n${time},1.5\n`, { schema, options })).toMatchObject({
      rows: `(${ms},1.5)`,
      notes: [],
    });
});

test.each([
  ['2024-02-30', 'YYYY-MM-DD'],
  ['24-02-03', 'YYYY-MM-DD'],
  ['2024-02-03 08:00', 'YYYY-MM-DD'],
  ['2024-02-03', 'YYYY-MM-DD HH24'],
  ['2024-02-03 -9', 'YYYY-MM-DD HH24'],
  ['2023 366', 'YYYY DDD'],
  ['1112024', 'DDMMYYYY'],
])('%s does not match %s', async (time, format) => {
  const { refusedRows } = await load(`ts,v\n${time},1`, {
    options: { time: 'ts', time_format: format },
  });
  expect(refusedRows[0]?.reason).toContain(`with time_format='${format}'`);
});

test.each([
  ['%Y-%m-%d', 'not those with %'],
  ['yyyy-MM-dd HH:mm', 'minutes are MI'],
  ['HH24:MI', 'it has no year'],
  ['YYYY-MM-DD SS', 'it has no hour'],
  ['DD.MM.YYYY', 'no adjacent columns'],
  ['YYYY-MM-DD', "time='a' or time='b'"],
])('the pattern %s is refused', async (format, message) => {
  await expect(
    load('a,b\n2024-05-13,2024-05-14', { options: { time_format: format } }),
  ).rejects.toThrow(message);
});
