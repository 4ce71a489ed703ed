import { expect, test } from 'vitest';
import { load, storedTimes } from '../testing/fake-import.ts';

const FIRST_MS = Date.UTC(2024, 4, 13, 8);
const ROWS = 600;

const minute = (count: number): string => new Date(FIRST_MS + count * 60_000).toISOString();

/** The value of a column in each row. */
const shapes = {
  unique: minute,
  epoch: (row: number) => String(FIRST_MS + row * 60_000),
  constant: () => minute(0),
  batches: (row: number) => minute(Math.floor(row / 3)),
  alternating: (row: number) => minute(row % 7),
  nearlyUnique: (row: number) => minute(Math.max(row, 4)),
};
type Shape = keyof typeof shapes;

test.each<[string, Record<string, Shape>]>([
  ['timestamp', { batch_start: 'constant', timestamp: 'unique' }],
  ['timestamp', { batch_start: 'batches', timestamp: 'epoch' }],
  ['timestamp', { report_time: 'constant', timestamp: 'unique' }],
  ['time', { recorded_at: 'batches', time: 'unique' }],
  ['sample_time', { start_time: 'alternating', sample_time: 'unique' }],
  ['sample_time', { logged: 'constant', sample_time: 'unique' }],
  ['measured_at', { valid_from: 'batches', measured_at: 'unique' }],
  ['received_time', { commissioned: 'alternating', received_time: 'unique' }],
  ['end_time', { start: 'constant', end_time: 'unique' }],
  ['created_at', { created_at: 'unique', session_start: 'batches' }],
  ['start', { start: 'nearlyUnique', end_time: 'unique' }],
  ['start', { start: 'unique', timestamp: 'constant' }],
  // In these, several devices report at the same time.
  ['time', { time: 'batches', server_time: 'unique' }],
  ['time', { time: 'constant', last_service: 'unique' }],
  ['measured_at', { update_time: 'unique', measured_at: 'batches' }],
  ['period_start', { period_start: 'constant', updated_at: 'unique' }],
  ['start', { start: 'batches', serial: 'epoch', end: 'batches' }],
])('the timestamp is %s in %j', async (expected, columns) => {
  const rows = Array.from({ length: ROWS }, (_, row) =>
    Object.values(columns).map((shape) => shapes[shape](row)),
  );
  const { notes } = await load([Object.keys(columns), ...rows].join('\n'), { schema: null });
  expect(notes.join()).toContain(`the timestamp is column ${expected}, not`);
});

test.each([1, 3])("InfluxDB's annotated CSV of %i rows is timed by _time", async (count) => {
  const rows = Array.from({ length: count }, (_, row) => row);
  const lines = [
    '#group,false,false,true,true,false,false',
    '#datatype,string,long,dateTime:RFC3339,dateTime:RFC3339,dateTime:RFC3339,long',
    '#default,_result,,,,,',
    ',result,table,_start,_stop,_time,_value',
    ...rows.map((row) => `,,0,${minute(-90)},${minute(90)},${minute(row)},${row}`),
  ];
  const { statements } = await load(lines.join('\r\n'), { schema: null });
  expect([...storedTimes(statements)]).toEqual(rows.map((row) => [row, Date.parse(minute(row))]));
});
