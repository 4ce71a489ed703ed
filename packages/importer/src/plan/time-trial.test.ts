/** Which time an import takes when some would lose rows, and when it asks instead. */
import { expect, test } from 'vitest';
import { importCsv } from '../load/import-csv.ts';
import { load, setUp, storedTimes } from '../testing/fake-import.ts';

type Fields = (row: number) => readonly (string | number)[];

const FIRST_MS = Date.UTC(2024, 2, 4, 9);
const ROWS = 12;
/** Such a file is about three samples long, and its fault begins in the last. */
const LONG_ROWS = 4500;
const FAULT_ROW = 4000;
const PADDING = ' '.repeat(120);

const second = (count: number): string => new Date(FIRST_MS + count * 1000).toISOString();
const two = (count: number): string => String(count).padStart(2, '0');

/** The last column is `v`, the number of the row. */
function fileOf(header: string, fields: Fields, rows = ROWS): string {
  const lines = Array.from({ length: rows }, (_, row) => `${fields(row).join()},${row}${PADDING}`);
  return [`${header},v`, ...lines].join('\n');
}

test.each<[string, Fields, number]>([
  ['created_at,next_service_date', (row) => [second(row), '2024-06-01'], 1000],
  ['next_service_date,created_at', (row) => ['2024-06-01', second(row)], 1000],
  ['Stamp,Analyzer_DateTime', (row) => [second(row), second(row - (row % 2))], 1000],
  ['Analyzer_DateTime,Stamp', (row) => [second(row - (row % 2)), second(row)], 1000],
  [
    'Meter,Analyzer_DateTime,Stamp,Remark',
    (row) => ['m1', second(row - (row % 2)), second(row), row % 4 === 0 ? 'fan stopped' : ''],
    1000,
  ],
  ['export_time,unix', (row) => [second(99), FIRST_MS / 1000 + row], 1000],
  ['<DATE>,<TIME>', (row) => [20_240_304, `0900${two(row)}`], 1000],
  ['date,time', (row) => ['04.03.2024', 90_000 + row], 1000],
  ['date,time', (row) => [20_240_304, `09${two(row)}`], 60_000],
  ['date,time', (row) => [20_240_304, 90_000_000 + row], 1],
  ['date,time', (row) => [20_240_304, `090000.0${two(row)}`], 1],
  ['Date,Hour', (row) => ['2024-03-04', 9 + row], 3_600_000],
  ['Date,Hour,Min', (row) => ['2024-03-04', 9, row], 60_000],
  ['Year,Month,Day,Hour,Min', (row) => [2024, 3, 4, 9, row], 60_000],
  ['due_date,Date,Time', (row) => ['2024-06-01', '2024-03-04', `09:${two(row)}`], 60_000],
  ['end,start', (row) => [second(row + 1), second(row)], 1000],
])('%s keeps all rows: %#', async (header, fields, stepMs) => {
  const { statements, written } = await load(fileOf(header, fields), { schema: null });
  const expected = Array.from({ length: ROWS }, (_, row) => [row, FIRST_MS + row * stepMs]);
  expect([...storedTimes(statements)]).toEqual(expected);
  expect(written).toBe(ROWS);
});

test('a clock in digits joins its date in an existing table, even in a single row', async () => {
  const file = fileOf('<DATE>,<TIME>', () => [20_240_304, '090000'], 1);
  expect((await load(file, { schema: 'ts timestamp,v int' })).rows).toBe(`(${FIRST_MS},0)`);
});

test.each<[string, Fields, string, string?]>([
  ['time,received_at', (row) => [second(row >> 1), second(row)], 'received_at'],
  ['date,time', (row) => ['2024-03-04', 930 + row * 100], 'date,time'],
  ['date,x', (row) => [20_240_304, `0900${two(row)}`], 'date,x'],
  ['date,y,klo', (row) => ['2024-03-04', 1.5, `09:${two(row)}`], 'date,klo'],
  ['time,ms', (row) => [second(row >> 1), (row % 2) * 500], 'time,ms'],
  ['date,x', (row) => ['2024-03-04', FIRST_MS + row], 'x'],
  [
    'due,stamp',
    (row) => ['2024-06-01', second(row)],
    'stamp',
    'ts timestamp,stamp timestamp,v int',
  ],
])('%s needs an option, which then keeps all rows: %#', async (header, fields, time, schema) => {
  const file = fileOf(header, fields);
  const { job, statements } = setUp(file, { schema: schema ?? null });
  await expect(importCsv(job)).rejects.toThrow(`would keep ${ROWS}; set time='${time}', or time='`);
  expect(statements).toEqual([]);
  expect(await load(file, { schema: null, options: { time } })).toMatchObject({ written: ROWS });
});

test('a clock of no known form needs a pattern', async () => {
  const file = fileOf('Year,Month,Day,Time', (row) => [2024, 3, 4, `9h${two(row)}`]);
  await expect(load(file, { schema: null })).rejects.toThrow(
    "time='year,month,day,time' and time_format",
  );
});

test.each<[string, Fields, number]>([
  ['date,site,created_at', (row) => [second(row >> 2), `s${row % 4}`, second(row)], 3],
  ['time,n,received_at', (row) => [second(row >> 2), row % 4, second(row)], 3],
  ['date,id,received_at', (row) => [second(row >> 2), row % 4, second(row)], 3],
  [
    'time,site,no,received_at',
    (row) => [second(row >> 2), `s${row % 2}`, (row >> 1) % 2, second(row)],
    3,
  ],
  ['date,sensor,last_service', (row) => [second(0), `s${row}`, second(row)], 1],
  [
    'date,device,received_at',
    (row) => [second(row >> 2), `s${row < 4 ? row % 3 : row % 4}`, second(row)],
    3,
  ],
  ['time,updated_at', (row) => [second(row >> 1), second(row)], 6],
  ['time,ms', (row) => [second(row >> 1), 99 - row], 6],
  ['due_date,paid_date', (row) => [second(row >> 1), second(Math.min(row, 7))], 6],
])('the rows of %s really repeat', async (header, fields, written) => {
  expect(await load(fileOf(header, fields), { schema: null })).toMatchObject({
    written,
    refused: ROWS - written,
    betterTime: undefined,
    time: { columns: [header.split(',')[0]] },
  });
});

test('tags count when the times are compared', async () => {
  const file = fileOf('install_date,pump,stamp', (row) => [
    second(row % 4),
    row % 4,
    second(row >> 2),
  ]);
  const result = await load(file, { schema: null, options: { tags: 'pump' } });
  expect(result).toMatchObject({ written: ROWS, time: { columns: ['stamp'] } });
});

test("the table's name for its timestamp decides, and the summary names a better time", async () => {
  const file = fileOf('created_at,due', (row) => [second(row), '2024-06-01']);
  const schema = 'due timestamp,created_at timestamp,v int';
  expect(await load(file, { schema })).toMatchObject({
    written: 1,
    betterTime: { option: 'created_at' },
  });
  await expect(load(file, { schema, options: { time: 'created_at' } })).rejects.toThrow(
    "its timestamp is due, which cannot change; to time the rows by created_at, drop the table or import into a new one, or add ignore='due'",
  );
  const options = { time: 'created_at', ignore: 'due' };
  expect(await load(file, { schema, options })).toMatchObject({ written: ROWS });
});

test.each<[string, (row: number) => number]>([
  ['stops', () => FAULT_ROW],
  ['slows down', (row) => row - (row % 2)],
  ['is set back', (row) => row - 300],
  ['begins again', (row) => row - FAULT_ROW],
])('a clock that %s after the sample is reported', async (_, lateSecond) => {
  const fields: Fields = (row) => [second(row < FAULT_ROW ? row : lateSecond(row)), second(row)];
  const file = fileOf('analyzer_time,stamp', fields, LONG_ROWS);
  for (const schema of [null, 'ts timestamp,stamp timestamp,v int'])
    expect((await load(file, { schema })).betterTime).toEqual({
      option: 'stamp',
    });
  const chosen = await load(file, { schema: null, options: { time: 'analyzer_time' } });
  expect(chosen.betterTime).toBeUndefined();
});

test.each<[string, string, Fields]>([
  [
    'a second device',
    'time,site,received_at',
    (row) => [second(row % FAULT_ROW), row < FAULT_ROW ? 'a' : 'b', second(row)],
  ],
  [
    'an overlapping export',
    'start,end',
    (row) => [second(row % FAULT_ROW), second((row % FAULT_ROW) + 1)],
  ],
])('%s after the sample really repeats', async (_, header, fields) => {
  expect(await load(fileOf(header, fields, LONG_ROWS), { schema: null })).toMatchObject({
    refused: LONG_ROWS - FAULT_ROW,
    betterTime: undefined,
  });
});
