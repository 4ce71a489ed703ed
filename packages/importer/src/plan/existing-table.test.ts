/** A value is stored only under its own name, unless the file has none of the table's names. */
import { expect, test } from 'vitest';
import { importCsv } from '../load/import-csv.ts';
import { readValueRows } from '../load/value-rows.ts';
import { parseImportOptions } from '../options.ts';
import { load, setUp, type Setup } from '../testing/fake-import.ts';

const T = '2024-03-01 10:00:00';
const MS = Date.UTC(2024, 2, 1, 10);
const schema = 'time timestamp,temp double,humidity double';
const CELLS: Readonly<Record<string, string>> = {
  time: T,
  Zeit: T,
  temp: '20.5',
  humidity: '55',
  pressure: '1013',
};

function fileOf(headings: readonly string[]): string {
  return `${headings.join()}\n${headings.map((heading) => CELLS[heading]).join()}\n`;
}

function ordersOf(headings: readonly string[]): string[][] {
  if (headings.length === 0) return [[]];
  return headings.flatMap((first, i) =>
    ordersOf(headings.toSpliced(i, 1)).map((rest) => [first, ...rest]),
  );
}

async function expectRefusal(
  data: string | Uint8Array,
  message: string | RegExp,
  setup: Setup = {},
): Promise<void> {
  const { job, statements } = setUp(data, { schema, ...setup });
  await expect(importCsv(job), String(data)).rejects.toThrow(message);
  expect(statements).toEqual([]);
}

/** The values of the one written row, by their columns. */
async function storedRow(data: string, setup: Setup = {}): Promise<Record<string, string>> {
  const { statements } = await load(data, { schema, ...setup });
  const [names, values] = Array.from(statements[0]!.matchAll(/\(([^()]*)\)/g), ([, list]) =>
    list!.split(','),
  );
  return Object.fromEntries(names!.map((name, i) => [name, values![i]!]));
}

test.each([
  'time,pressure',
  'time,temp,pressure',
  'time,humidity,pressure',
  'Zeit,temp,pressure',
  'pressure,temp,humidity',
  'time,temp,humidity,pressure',
])('the columns %s are refused in every order', async (header) => {
  for (const order of ordersOf(header.split(',')))
    await expectRefusal(fileOf(order), /the header names pressure,.*ignore='pressure'/);
});

test('the name of the timestamp or of a tag is a match too', async () => {
  await expectRefusal(fileOf(['time', 'pressure']), 'names pressure', {
    schema: 'time timestamp,humidity double',
  });
  await expectRefusal(`Zeit,pressure,site\n${T},1013,a`, 'names pressure', {
    schema: 'time timestamp,humidity double,site nchar 8 TAG',
  });
});

test('an unknown column is not stored as a tag', async () => {
  await expectRefusal(`time,temp,owner\n${T},20.5,a`, 'names owner', {
    schema: 'time timestamp,temp double,site nchar 8 TAG',
  });
});

test.each<[string, string, Setup?]>([
  [`Time,Temp (°C),pressure\n${T},20.5,1013`, 'names pressure'],
  [`time,temp,temp\n${T},20.5,21`, 'names temp_2'],
  [`time,,humidity\n${T},1013,55`, 'no names for c1'],
  [`,time,temp,pressure\n0,${T},20.5,1013`, 'names pressure'],
  [`time,temp,x,pressure\n${T},20.5,1,1013`, 'names pressure', { options: { ignore: 'x' } }],
  [`Zeit,temp,pressure\n${T},20.5,1013`, 'names pressure', { options: { time: 'Zeit' } }],
  [`time,temp,pressure,note\n${T},20.5,1013`, 'names pressure'],
  [`# time temp pressure\n${T},20.5,1013`, '"pressure" in field 3'],
  [`${T},20.5,55\n${T},20.5,56\n${T},1,2\n${T},3,4\ntime,temp,pressure\n${T},20.5,1013`, 'line 5'],
])('%j is refused', (data, message, setup) => expectRefusal(data, message, setup));

test('a heading in another encoding is not guessed', async () => {
  const data = Buffer.from(`time,temp,Höhe\n${T},20.5,310`, 'latin1');
  await expectRefusal(data, /not valid UTF-8.*encoding='windows-1252'/);
});

test.each<[string, Setup?]>([
  [`${T},20.5,55`],
  [`Zeit,Temperatur,Feuchte\n${T},20.5,55`],
  [`Zeit,temp,humidity\n${T},20.5,55`],
  [`,temp,humidity\n${T},20.5,55`],
  [`time,temp,rh\n${T},20.5,55`, { columns: ['time', 'temp', 'humidity'] }],
  [`time,pressure,humidity,temp\n${T},1013,55,20.5`, { options: { ignore: 'pressure' } }],
])('%j is stored', async (data, setup) => {
  expect(await storedRow(data, setup)).toEqual({ time: `${MS}`, temp: '20.5', humidity: '55' });
});

test.each([`time,temp,\n${T},20.5,`, `time,temp,pressure\n${T},20.5`])(
  'the empty last column of %j does not replace stored values',
  async (data) => {
    expect(await storedRow(data)).toEqual({ time: `${MS}`, temp: '20.5' });
  },
);

test('a table takes the file that it was created from, although a heading is empty', async () => {
  const data = `time,,temp\n${T},7,20.5`;
  const { statements } = await load(data, { schema: null });
  expect(statements[0]).toContain('(time timestamp, c1 bigint, temp double)');
  expect(await storedRow(data, { schema: 'time timestamp,c1 bigint,temp double' })).toEqual({
    time: `${MS}`,
    c1: '7',
    temp: '20.5',
  });
});

test('a file of values without times follows the same rule', () => {
  const columns = ['col0', 'col1'].map((name) => ({ name, type: 'int' }));
  const rowsOf = (text: string, options = {}): string[][] =>
    readValueRows(Buffer.from(text), columns, {
      options: parseImportOptions(options),
      precision: 'ms',
    }).rows;
  expect(rowsOf('col1,col0\n1,2')).toEqual([['2', '1']]);
  expect(rowsOf('a,b\n1,2')).toEqual([['1', '2']]);
  expect(() => rowsOf('col1,b\n1,2')).toThrow(/names "col1", "b".*skip='1'/);
  expect(rowsOf('col1,b\n1,2', { skip: '1' })).toEqual([['1', '2']]);
});
