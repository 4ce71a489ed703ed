import { describe, expect, test } from 'vitest';
import { importCsv } from '../load/import-csv.ts';
import { load, setUp, type Setup } from '../testing/fake-import.ts';
import { row, workbookOf } from '../testing/workbooks.ts';

/** The files have `temp` before `hum`. */
const IN_ORDER = 'ts timestamp,temp double,hum double';
const SWAPPED = 'ts timestamp,hum double,temp double';
const ROWS = '@1,21,60|@2,22,61';
const day = (n: number): number => Date.UTC(2024, 0, n);
const WRITTEN = `(ts,temp,hum) values (${day(1)},21,60)(${day(2)},22,61)`;

/** `@3` is the third day, and `|` a line break. */
const csv = (text: string): string => text.replaceAll('@', '2024-01-0').replaceAll('|', '\n');

function workbook(text: string): Promise<Uint8Array> {
  const lines = csv(text).split('\n');
  return workbookOf({ data: lines.map((line) => row(...line.split(','))).join('') });
}

async function expectWritten(data: string | Uint8Array, setup: Setup): Promise<void> {
  expect(await load(data, setup)).toMatchObject({
    statements: [expect.stringContaining(WRITTEN)],
    refused: 0,
  });
}

describe.each([
  ['CSV', async (text: string) => csv(text)],
  ['a workbook', workbook],
])('%s', (_, fileOf) => {
  test.each([
    'time,temp,hum,remark',
    '# time,temp,hum,remark,by',
    'taken at,Temp (°C),Hum (%),the remark',
    'time,temp,hum,remark|UTC,C,%',
    'when,temp,hum,remark|UTC,C,%',
    'Hall 2,north,roof|time,temp,hum,remark',
    'time,temp,hum|04711,C,%',
    'time,temp,hum,remark|1234567890,C,%',
    'day,t,h|04711,C,%|Datum,temp,hum',
  ])('columns go by the names in %s', async (head) => {
    for (const schema of [IN_ORDER, SWAPPED])
      await expectWritten(await fileOf(`${head}|${ROWS}`), { schema });
  });

  test('a new table has all columns of the header, and all rows', async () => {
    const file = await fileOf('time,temp,remark|@1|@2,22,door|@3,23|@4,24');
    const { statements, rows } = await load(file, { schema: null });
    expect(statements[0]).toMatch(/\(time timestamp, temp \w+, remark /);
    expect(rows).toBe(
      `(${day(1)},NULL,NULL)(${day(2)},22,'door')(${day(3)},23,NULL)(${day(4)},24,NULL)`,
    );
  });

  test('a value for which the table has no column stops the import', async () => {
    const file = await fileOf(`time,temp,hum,remark|${ROWS}|@3,23,62,door`);
    await expect(load(file, { schema: SWAPPED })).rejects.toThrow("ignore='remark'");
  });

  test.each(['Zeit,Temperatur,Feuchte|time,temp,hum', '04711,temp,hum', '# Hall 2|# x;temp;hum'])(
    'positions must agree with the skipped names in %s',
    async (head) => {
      const file = await fileOf(`${head}|${ROWS}`);
      await expect(load(file, { schema: SWAPPED })).rejects.toThrow('has "temp" in field 2');
      await expectWritten(file, { schema: IN_ORDER });
      await expectWritten(file, { schema: SWAPPED, columns: ['ts', 'temp', 'hum'] });
    },
  );
});

test.each([
  ['Report, hall 2, north, roof, May|time,temp,hum', 'time'],
  ['Date: today, by, Ann, Bob|when,temp,hum', 'when'],
  ['Export date, today, by, Ann|when,temp,hum', 'when'],
  ['Time,08:00,until,09:00|when,temp,hum', 'when'],
  ['name,lat,lon,height|roof,52,13,30', 'ts'],
  ['time,temp,hum|note,calibrated,in,May', 'time'],
  ['date,station,lat,lon|@1,7,52,13|when,temp,hum', 'when'],
  ['Report, hall 2, north, roof, May|time,temp,hum,remark', 'time'],
  ['Report, hall 2, north, roof, May', 'ts'],
])('a title with many separators is no header: %s', async (head, name) => {
  const { statements, written } = await load(csv(`${head}|${ROWS}`), { schema: null });
  expect(statements[0]).toContain(`(${name} timestamp, ${name === 'ts' ? 'c1' : 'temp'} `);
  expect(written).toBe(2);
});

test.each(['time,temp', '# time temp hum'])(
  '%s is too short for a header, but is not overruled',
  async (head) => {
    await expect(load(csv(`${head}|${ROWS}`), { schema: SWAPPED })).rejects.toThrow(
      'line 1 is not taken as the header',
    );
  },
);

test.each(['never,20,59', '2024-13-45,err,err', 'never,err,59'])(
  'the invalid first row %s is refused, not skipped',
  async (line) => {
    const result = await load(csv(`time,temp,hum|${line}|${ROWS}`), { schema: IN_ORDER });
    expect(result).toMatchObject({ written: 2, refusedRows: [{ line: 2 }] });
  },
);

test('a comment may list the columns without the time', async () => {
  await expectWritten(csv(`# temp, hum|${ROWS}`), { schema: IN_ORDER });
});

test('short rows are counted, also under a later header, and a lone number is no row', async () => {
  const result = await load(csv('time,temp,hum|@1,21,60|@2,22|time,hum,temp|@3,62|3'), {
    schema: IN_ORDER,
  });
  expect(result.rows).toBe(`(${day(1)},21,60)(${day(2)},22,NULL)(${day(3)},NULL,62)`);
  expect(result.notes.join()).toContain(
    '2 row(s) have fewer fields than the header, first in line 3',
  );
  expect(result.refusedRows).toMatchObject([{ line: 6 }]);
});

test('a value after the sample is not lost silently if the table lacks its column', async () => {
  const early = Array.from({ length: 3000 }, (_, i) => `${day(1) + i},1,2${' '.repeat(100)}|`);
  const file = csv(`time,temp,hum,remark|${early.join('')}${day(2)},1,2,door`);
  expect(await load(file, { schema: SWAPPED })).toMatchObject({
    written: 3000,
    refusedRows: [{ line: 3002, reason: expect.stringContaining("ignore='remark'") }],
  });
});

describe.each([
  ['CSV', async (text: string) => csv(text)],
  ['a workbook', workbook],
])('the header of %s is chosen by its rows', (_, fileOf) => {
  test.each([
    '2024-09-14|time,temp,hum',
    '2024-09-14,Hall 2,|time,temp,hum',
    '2024-09-13,2024-09-14,|Stamp,temp,hum',
    '2024-09-14 08:00,52.5,13.4|time,temp,hum',
    '4711,,|Station,Lat,Lon|Roof,52,13|when,temp,hum',
    'Date,Operator,Site|2024-09-14,Ann,Roof|time,temp,hum',
    `${'From,2024-09-13|'.repeat(6)}time,temp,hum`,
    'time,temp,hum|UTC,°C,%',
    '2024-09-14 08:00,temp,hum',
  ])('%s', async (head) => {
    const file = await fileOf(`${head}|${ROWS}`);
    await expectWritten(file, { schema: SWAPPED });
    const { statements, refused } = await load(file, { schema: null });
    expect(statements[1]).toContain(WRITTEN.slice('(ts'.length));
    expect(refused).toBe(0);
  });

  test.each([
    ['@9,20,50|time,temp,hum', "set skip=1 to begin at line 2, or header='no'", '1'],
    ['@9,20,50|x,temp,hum', 'line 1 above it looks like a row', '1'],
    ['day,a,b|@9,20,50|time,temp,hum', "or skip=0 and header='yes' to read line 2", '2'],
    ['time,hum,temp|time,temp,hum', 'lines 1 and 2 both look like the header', '1'],
  ])('%s is ambiguous until an option decides', async (head, message, skip) => {
    const file = await fileOf(`${head}|${ROWS}`);
    for (const schema of [null, SWAPPED]) {
      const { job, statements } = setUp(file, { schema });
      await expect(importCsv(job)).rejects.toThrow(message);
      expect(statements).toEqual([]);
    }
    await expectWritten(file, { schema: SWAPPED, options: { skip } });
  });

  test.each([
    ['time,temp,hum|1,@1,21,60|2,@2,22,61', {}],
    ['Stamp,temp,hum|7,@1,21,60|3,@2,22,61', {}],
    ['temp,hum,when|1,21,60,@1|2,22,61,@2', {}],
    ['time,temp,hum|1,@1,21,60|time,temp,hum|2,@2,22,61', {}],
    [',time,temp,hum|0,@1,21,60|1,@2,22,61', {}],
    ['x|time,temp,hum|1,@1,21,60|2,@2,22,61', { skip: '1', header: 'yes' }],
  ])('row numbers need no name: %s', async (text, options) => {
    const file = await fileOf(text);
    await expectWritten(file, { schema: SWAPPED, options });
    const { statements } = await load(file, { schema: null, options });
    expect(statements[1]).toContain(`,c0,temp,hum) values (${day(1)},`);
  });
});

test('a preamble may be long', async () => {
  await expectWritten(csv(`${'key,some,text|'.repeat(1500)}time,temp,hum|${ROWS}`), {
    schema: SWAPPED,
  });
});

test('a header that lacks its last name is not shifted', async () => {
  const { statements } = await load(csv('id,time,|1,@1,21|2,@2,22'), { schema: null });
  expect(statements[0]).toContain('(time timestamp, id bigint, c2 bigint)');
});

test.each(['sensor,was,off', 'never,20,59'])(
  'the line %s is refused, and hides no row',
  async (line) => {
    const result = await load(csv(`when,temp,hum|@1,21,60|${line}|@2,22,61`), { schema: SWAPPED });
    expect(result.statements[0]).toContain(WRITTEN);
    expect(result.refusedRows).toMatchObject([{ line: 3 }]);
  },
);

test("a later line with the table's names stops an import by position, unless they agree", async () => {
  const fileWith = (rows: number): string => {
    const early = Array.from({ length: rows }, (_, i) => `${day(1) + i},1,2${' '.repeat(100)}|`);
    return csv(`${early.join('')}time,temp,hum|${day(2)},21,60`);
  };
  await expect(load(fileWith(10), { schema: SWAPPED })).rejects.toThrow('line 11 is not taken');
  const late = await load(fileWith(3000), { schema: SWAPPED });
  expect(String(late.stopped?.error)).toContain('line 3001 is not taken as the header');
  expect(late.rows).not.toContain('21,60');
  expect(await load(fileWith(3000), { schema: IN_ORDER })).toMatchObject({ written: 3001 });
});
