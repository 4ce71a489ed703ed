/** The columns, format and zone that an import chooses, and what it asks for. */
import { expect, test } from 'vitest';
import { previewCsv } from '../load/import-csv.ts';
import { load, setUp, storedTimes, type Setup } from '../testing/fake-import.ts';

/** Imports lines with a last column of row numbers; returns each row's time in UTC. */
async function read(header: string, lines: readonly string[], setup: Setup = {}) {
  const file = `${header};v\n${lines.map((line, i) => `${line};${i}\n`).join('')}`;
  const result = await load(file, { schema: null, ...setup });
  const stored = storedTimes(result.statements);
  const times = lines.map((_, i) =>
    stored.has(i)
      ? new Date(stored.get(i)!).toISOString().slice(0, 16).replace('T', ' ')
      : 'refused',
  );
  return { ...result, times, said: result.notes.join('\n') };
}
const NOON = '2024-05-13 12:00';
const BERLIN = { zone: 'Europe/Berlin' };

test.each([
  ['"Date Time, GMT-06:00"', '18:00'],
  ['Date/time UTC', '12:00'],
  ['time_utc', '12:00'],
  ['TimestampUtc', '12:00'],
  ['UTCTime', '12:00'],
  ['utctime', '12:00'],
  ['dateutc', '12:00'],
  ['timegmt+8', '04:00'],
  ['Time zone;America/New_York\ntime', '16:00'],
  ['Time (Z)', '12:00'],
  ['时间（UTC+8）', '04:00'],
  ['北京时间', '04:00'],
  ['Time [GMT −0330]', '15:30'],
  ['Time UTC+5.5', '06:30'],
  ['Time (+05:45)', '06:15'],
  ['Time (America/New_York)', '16:00'],
  ['Time (JST)', '03:00'],
  ['MTU (CET/CEST)', '10:00'],
  ['Time (UTC+01:00) Amsterdam', '10:00'],
  ['time;v\nUTC', '12:00'],
  ['# Time zone: -5\ntime', '17:00'],
  ['time zone;UTC+0100\n\ntime', '11:00'],
  ['Exported at 08:00 UTC\ntime', '10:00'],
  ['gmt_create', '10:00'],
  ['outcome_time_est', '10:00'],
  ['(PDH-CSV 4.0) (GMT Daylight Time)(-60)', '11:00'],
  ['(PDH-CSV 4.0) (GMT Standard Time)(0)', '12:00'],
  ['(PDH-TSV 4.0) (Pacific Daylight Time)(420)', '19:00'],
  ['(PDH-CSV 4.0) (India Standard Time)(-330)', '06:30'],
  ['(PDH-CSV 4.0) (東京 (標準時))(-540)', '03:00'],
  ['(PDH-CSV 4.0) (Coordinated Universal Time)(0)', '12:00'],
  ['# Time zone: GMT Daylight Time (-60)\ntime', '11:00'],
  ['Time (W. Europe Standard Time)', '10:00'],
  ['Time (Central Europe Daylight Time)', '10:00'],
  ['Time (Tokyo Standard Time)', '03:00'],
  ['Time (60)', '10:00'],
])('noon under the header %j, in a session in Berlin', async (header, utc) => {
  expect((await read(header, [NOON], BERLIN)).times).toEqual([`2024-05-13 ${utc}`]);
});

test.each<[string, string, string, RegExp]>([
  ['time', '-06:00', '18:00', /^$/],
  [
    'time',
    'GMT-06:00',
    '06:00',
    /POSIX sign and is 06:00 east of UTC; for west, set timezone='-06:00'/,
  ],
  ['time', 'Etc/GMT+6', '18:00', /06:00 west/],
  ['time (UTC)', 'Asia/Tokyo', '03:00', /overrides the zone in "time \(UTC\)"/],
  ['time (CST)', 'America/Chicago', '17:00', /^$/],
  ['Time (Iran Standard Time)', '', '12:00', /Iran Standard Time\)" is not recognized/],
  ['# Time zone: Romance\ntime', '', '12:00', /Romance" is not recognized/],
])('the header %j with timezone=%j', async (header, timezone, utc, note) => {
  const { times, said } = await read(header, [NOON], { options: { timezone } });
  expect(times).toEqual([`2024-05-13 ${utc}`]);
  expect(said).toMatch(note);
});

test.each(['GMT Daylight Time', 'GMT Standard Time', 'GMT Summer Time'])(
  '%s is the time of London, and not UTC',
  async (name) => {
    const { times } = await read(`Time (${name})`, [NOON], { zone: 'Europe/London' });
    expect(times).toEqual(['2024-05-13 11:00']);
    await expect(read(`Time (${name})`, [NOON])).rejects.toThrow('set timezone');
  },
);

test("a performance log follows the session's clock changes if it begins in that zone", async () => {
  const header = '(PDH-CSV 4.0) (GMT Daylight Time)(-60)';
  const lines = ['10/26/2024 12:00:00.000', '10/28/2024 12:00:00.000'];
  const { times } = await read(header, lines, { zone: 'Europe/London' });
  expect(times).toEqual(['2024-10-26 11:00', '2024-10-28 12:00']);
});

test('digits that may be the time of day get a note', async () => {
  const { said } = await read('date;time', ['20240131;0800', '20240131;0900']);
  expect(said).toContain("set time='date,time'");
});

test('the option is for the local column if another one names its zone', async () => {
  const options = { timezone: 'Europe/Berlin' };
  const { rows } = await read('time_utc;time_local', [`${NOON};2024-05-13 14:00`], { options });
  expect(rows).toBe('(1715601600000,1715601600000,0)');
});

test("the shell's exports have local times under any name, and an unmarked one is the first", async () => {
  const { times } = await read('time_utc', ["'2024-10-27 02:30:00.000'"], BERLIN);
  expect(times).toEqual(['2024-10-27 00:30']);
});

test.each<[string, string[], string, Setup?]>([
  ['time', ['21.04.08 23:30', '21.04.08 23:45', '21.04.09 00:00'], '2021-04-09 00:00'],
  ['date;time', ['04/09/21;00:15', '04/09/21;00:00', '04/08/21;23:45'], '2021-04-08 23:45'],
  ['date', ['29.10.22', '21.12.22', '23.12.22', '12.08.24'], '2024-08-12 00:00'],
  ['Date (yy.mm.dd)', ['21.04.08'], '2021-04-08 00:00'],
  ['date', ['01.02.2024'], '2024-02-01 00:00'],
  [
    'date',
    ['Mon 13/05/24', 'Tue 14/05/24'],
    '2024-05-14 00:00',
    { options: { date_order: 'dmy' } },
  ],
  ['Date;Time Block', ['2024-05-13;13:00-13:15', '2024-05-14;05:45-06:00'], '2024-05-14 05:45'],
  ['time', ['2024-05-13 05:00-06:00', '2024-05-13 06:00-07:00'], '2024-05-13 06:00'],
  ['time', ['2024-05-13 04:00-06:00', '2024-05-13 05:00-06:00'], '2024-05-13 11:00'],
  ['time', ['2024-05-13T05:00-06:00'], '2024-05-13 11:00'],
  ['time', ['2024-05-13 05:00:00-06:00'], '2024-05-13 11:00'],
  ['time', ['2024-05-13 05:00-06:00'], '2024-05-13 05:00', { options: { periods: 'yes' } }],
  ['time', ['13.05.2024 23:45 - 14.05.2024 00:00'], '2024-05-13 23:45'],
  ['time', ['5/13/2024 1:00 PM to 2:00 PM'], '2024-05-13 13:00'],
  ['Date;Time;AM/PM', ['5/13/2024;9:00:00;PM'], '2024-05-13 21:00'],
  ['time;half', ['5/13/2024 12:05;a.m.'], '2024-05-13 00:05'],
  ['Date;Time;AM/PM', ['5/13/2024;9:00;PM'], '2024-05-13 21:00', { schema: 'ts timestamp,v int' }],
  [
    'ts;AM/PM',
    ['5/13/2024 9:00;PM'],
    '2024-05-13 21:00',
    { schema: 'ts timestamp,am_pm binary 2,v int' },
  ],
  ['time;shift', ['2024-05-13 23:00;PM', '2024-05-14 01:00;PM'], '2024-05-14 01:00'],
  ['updated_at;measured_at', [`2024-06-01 03:00;${NOON}`], NOON],
  ['End time;Start time', [`2024-05-13 13:00;${NOON}`], NOON],
  ['date;time;last service time', ['2024-05-13;12:00;2024-01-01 03:00'], NOON],
  ['date;hours_run', ['2024-05-13;07:45', '2024-05-14;03:00'], '2024-05-14 00:00'],
  ['date;run time;time', ['2024-05-13;07:45;12:00'], NOON],
  ['päivä;klo', ['2024-05-13;11:00', '2024-05-13;12:00'], NOON],
  ['time;tz', ['2024-05-13 14:00;+02:00'], NOON, { options: { time: 'time,tz' } }],
  ['date', ['2018-11-04'], '2018-11-04 03:00', { zone: 'America/Sao_Paulo' }],
])('the last time of %s: %j', async (header, lines, last, setup) => {
  expect((await read(header, lines, setup)).times.at(-1)).toBe(last);
});

test.each<[string, string[], RegExp, Setup?]>([
  ['time', ['21.04.08 23:30'], /date_order='dmy' or date_order='ymd'/],
  ['date', ['01/01/2024', '01/02/2024', '01/03/2024', '01/04/2024'], /date_order/],
  ['date', ['01.05.24', '13.04.24', '20.05.24', '28.04.24'], /date_order/],
  ['time', ['2024-05-13 05:00-06:00'], /periods='yes'.*periods='no'/],
  ['Time (CST)', [NOON], /"Time \(CST\)" is ambiguous: set timezone/, BERLIN],
  ['Time (BST)', [NOON], /set timezone/],
  ['Time (AUS Eastern Standard Time)', [NOON], /set timezone/, { zone: 'America/New_York' }],
  ['Time (SA Pacific Standard Time)', [NOON], /set timezone/, { zone: 'America/Los_Angeles' }],
  ['time_gmt_06_00', [NOON], /set timezone/],
  ['time', [NOON], /offset alone/, { options: { timezone: 'GMT -06:00' } }],
  ['time;a', ['45364.5;1'], /time_unit/, { schema: 'ts timestamp,v int,a int' }],
  ['date;klo', ['2024-05-13;12:00'], /time='date,klo'/, { schema: 'ts timestamp,v int' }],
])('an option is asked for with %s: %j', async (header, lines, message, setup) => {
  await expect(read(header, lines, setup)).rejects.toThrow(message);
});

test('notes name the columns that were not chosen', async () => {
  const { said } = await read('date;hours_run;updated;tz', [`2024-05-13;07:45;${NOON};EST`]);
  expect(said).toMatch(/time='updated'.*\n.*time='date,hours_run'\n.*tz is not applied/);
});

test.each<[string, string, string, Record<string, string>?]>([
  ['10-27', '02:00 02:30 02:00 02:30', '00:00 00:30 01:00 01:30'],
  ['10-27', '03:00 02:30 02:00 02:30 02:00', '02:00 01:30 01:00 00:30 00:00'],
  ['10-27', '01:00 02:00 02:00 03:00', '23:00 00:00 01:00 02:00'],
  ['10-27', '01:30 02:00 02:00 02:30 02:30 03:00', '23:30 00:00 01:00 00:30 01:30 02:00'],
  ['10-27', '01:30 02:00 02:30', '23:30 00:00 00:30'],
  ['10-27', '02:00 02:30 03:00', '01:00 01:30 02:00'],
  ['10-27', '01:00 02:00 02:00+01:00', '23:00 00:00 01:00'],
  ['10-27', '01:00 02:00 03:00', '23:00 refused 02:00'],
  [
    '10-27',
    '01:00 01:00 02:00 02:00 03:00',
    '23:00 23:00 refused refused 02:00',
    { overwrite: 'yes' },
  ],
  ['10-27', '00:00 05:00 01:00 02:30 02:10', '22:00 04:00 23:00 refused refused'],
  ['10-27', '02:30', 'refused'],
  ['10-27', '02:30', '00:30', { repeated_hour: 'first' }],
  ['10-27', '02:30', '01:30', { repeated_hour: 'second' }],
  ['03-31', '01:30 02:30 03:30', '00:30 refused 01:30'],
  ['03-31', '02:30', '01:30', { skipped_hour: 'shift' }],
])('in Berlin on %s, %s is %s UTC', async (day, local, utc, options = {}) => {
  const lines = local.split(' ').map((clock) => `2024-${day} ${clock}`);
  const { times, refusedRows } = await read('time', lines, { ...BERLIN, options });
  expect(times.map((time) => time.split(' ').at(-1)).join(' ')).toBe(utc);
  for (const { line, reason } of refusedRows)
    expect(reason).toMatch(new RegExp(`^${lines[line - 2]}:00 .*_hour=.*timezone='\\+01:00'`));
});

test('an import that stops does not count waiting rows as done', async () => {
  const lines = ['01:00;a', '02:00;a', '03:00;b', '04:00;b'].map((row) => `2024-10-27 ${row}`);
  const onInsert = (sql: string) => {
    if (sql.endsWith(',3)')) throw new Error('disconnected');
  };
  const setup = { ...BERLIN, options: { tags: 'g' }, maxWriteBytes: 1, onInsert };
  expect((await read('time;g', lines, setup)).stopped).toMatchObject({ afterLine: 2 });
});

test('a preview states the choices, and shows final times in the zone of the session', async () => {
  const rows = ['03:00:00', '02:00:00.000001', '02:00:00.000001'].map(
    (clock) => `27.10.2024,${clock},1\n`,
  );
  const setup = { schema: null, precision: 'us', zone: 'Asia/Tokyo' };
  const { job, statements } = setUp(`Date,Time (Europe/Berlin),v\n${rows.join('')}`, setup);
  const preview = await previewCsv(job, 100);
  expect(preview.time).toEqual({
    columns: ['date', 'time_europe_berlin_'],
    example: '27.10.2024 03:00:00',
    format: 'dmy',
    hasPeriods: false,
    zone: { name: 'Europe/Berlin', source: 'header' },
    range: ['2024-10-27 09:00:00.000001+09:00', '2024-10-27 11:00:00.000000+09:00'],
  });
  expect(preview.rows[1]).toEqual(['2024-10-27 10:00:00.000001+09:00', '1']);
  expect(statements).toEqual([]);
});
