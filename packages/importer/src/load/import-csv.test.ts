/** Real-world CSV files, imported into a fake server that records the statements. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { describe, expect, test } from 'vitest';
import { NOW_MS, load, setUp, type Setup } from '../testing/fake-import.ts';
import { childTableName } from './child-name.ts';
import { importCsv, previewCsv } from './import-csv.ts';
import { RepeatFinder } from './repeat-finder.ts';

const T = '2024-01-13 08:05:00';
const MS = Date.UTC(2024, 0, 13, 8, 5);

describe('the same two rows', () => {
  const expected = `(${MS},1234.5,'a b')(${MS + 1000},NULL,'é')`;
  const U = '2024-01-13 08:05:01';
  const plain = `ts,v,s\n${T},1234.5,a b\n${U},,é\n`;
  test.each<[string, string | Uint8Array, Record<string, string>?]>([
    ['plain', plain],
    ['no header, no final newline', plain.slice(7, -1)],
    ['BOM and CRLF', `\ufeff${plain.replaceAll('\n', '\r\n')}`],
    ['CR', plain.replaceAll('\n', '\r')],
    ['UTF-16 with tabs', Buffer.from(`\ufeff${plain.replaceAll(',', '\t')}`, 'utf16le')],
    ['Windows-1252', Buffer.from(plain, 'latin1'), { encoding: 'windows-1252' }],
    ['semicolons and decimal commas', `ts;v;s\n${T};1.234,5;a b\n${U};;é\n`],
    ['decimal commas without a header', `${T};1234,5;a b\n${U};;é\n`],
    ['thousands', `ts,v,s\n${T},"1,234.5",a b\n${U},n/a,é\n`],
    ['reordered columns, units in names', `S,Time,V (kW)\na b,${T},1234.5\né,${U},\n`],
    [
      'titles, units and a comment',
      `Report,,\nMade,${T}\n\nts,v,s\nUTC,kW,-\n${plain.slice(7)}# end\n,,\n`,
    ],
    ['sep= line', `sep=;\n${plain.replaceAll(',', ';')}`],
    ['a repeated header', `ts,v,s\n${T},1234.5,a b\nts,v,s\n${U},,é\n`],
    ['separators at line ends', plain.replaceAll('\n', ',\n')],
    ['row numbers', `,ts,v,s\n0,${T},1234.5,a b\n1,${U},,é\n`],
    ['padding and both quotes', ` '${T}' , "1234.5", 'a b'\n"${U}",NULL , é \n`],
    [
      'separate date and time columns',
      'date,time,v,s\n13.01.2024,08:05,1234.5,a b\n13.01.2024,08:05:01,,é\n',
    ],
    ['seconds since 1970', `${MS / 1000},1234.5,a b\n${MS / 1000 + 1},,é\n`],
    ['a column to ignore', `ts,x,v,s\n${T},1,1234.5,a b\n${U},2,,é\n`, { ignore: 'x' }],
  ])('%s', async (_, data, options = {}) => {
    const result = await load(data, { options });
    expect(result).toMatchObject({ read: 2, written: 2, refusedRows: [] });
    const isSwapped = result.statements[0]!.includes('(ts,s,v)');
    expect(result.rows).toBe(isSwapped ? `(${MS},'a b',1234.5)(${MS + 1000},'é',NULL)` : expected);
  });
});

test.each([
  '2024-01-13T08:05:00',
  '2024-01-13T16:05:00.000+08:00',
  '2024-01-13 03:05:00 -0500 EST',
  '2024-01-13 08:05:00 UTC',
  '2024-1-13 8:5:0:000',
  '2024/1/13 8:05',
  '2024年1月13日 8时5分',
  '2024/1/13 上午 8:05:00',
  '13.01.2024 08:05',
  '13/01/2024 08:05',
  '1/13/2024 8:05:00 AM',
  '13-Jan-2024 08:05',
  'Jan 13, 2024 8:05 am',
  'Sat, 13 Jan 2024 08:05:00 GMT',
  'Sat Jan 13 08:05:00 2024',
  '20240113T080500Z',
  '20240113080500',
  `${MS}`,
  `${MS}000000`,
  `${MS / 1000}.0`,
])('the time %s', async (time) => {
  expect((await load(`"${time}",1,a`)).rows).toBe(`(${MS},1,'a')`);
});

test('times in other zones, units and precisions', async () => {
  const rows = async (time: string, setup: Setup) => (await load(`${time},1,a`, setup)).rows;
  expect(await rows(T, { options: { timezone: 'Asia/Shanghai' } })).toBe(
    `(${MS - 8 * 3.6e6},1,'a')`,
  );
  expect(await rows(`${T}.123456789`, { precision: 'ns' })).toBe(`(${MS + 123}456789,1,'a')`);
  expect(await rows('1969-12-31 23:59:59.000001', { precision: 'us' })).toBe("(-999999,1,'a')");
  expect(await rows('1000', { precision: 'us' })).toBe("(1000,1,'a')");
  expect(await rows('now+1s', {})).toBe(`(${NOW_MS + 1000},1,'a')`);
  expect(await rows('45304.25', { options: { time_unit: 'excel' } })).toBe(
    `(${Date.UTC(2024, 0, 13, 6)},1,'a')`,
  );
  expect(await rows('01/02/2024', { options: { date_order: 'mdy' } })).toBe(
    `(${Date.UTC(2024, 0, 2)},1,'a')`,
  );
});

test.each<[string, Record<string, string>, string]>([
  [String.raw`"a\\b"`, {}, String.raw`'a\\\\b'`],
  [String.raw`"a\\b"`, { escape: 'backslash' }, String.raw`'a\\b'`],
  [String.raw`"a\"b"`, {}, `'a"b'`],
  [String.raw`'it\'s c:\temp\\'`, {}, String.raw`'it''s c:\\temp\\'`],
  ["'q'", { quote: '"' }, "'''q'''"],
  ["'90s", {}, "'''90s'"],
  ['5" pipe', {}, `'5" pipe'`],
  ['"NULL"', {}, "'NULL'"],
  ['n/a', {}, "'n/a'"],
])('the string %s with %j', async (field, options, literal) => {
  expect((await load(`${T},1,${field}\n`, { options })).rows).toBe(`(${MS},1,${literal})`);
});

test.each<[string | Uint8Array, RegExp, Setup?]>([
  ['01/02/2024,1,a', /line 1.*"01\/02\/2024" is ambiguous.*date_order='dmy' or date_order='mdy'/],
  [`${T};1,234;a`, /"1,234" is ambiguous.*decimal=/],
  [Buffer.from(`ts,v (°C),s\n${T},1,a`, 'latin1'), /line 1 is not valid UTF-8.*encoding='gbk'/],
  [Buffer.from(`ts,v,s\n${T},1,a`, 'utf16le'), /NUL.*utf-16le.*name its encoding/],
  [Buffer.from(`ts,v,s\n${T},1,é`, 'latin1'), /line 2 is not valid UTF-8.*encoding='gbk'/],
  [`ts,s,other\n${T},a,1`, /header names other.*ignore='other'/],
  [`${T},1`, /no header and 2 fields/],
  ['PK\x03\x04', /Excel workbook/],
  ['a,b\n1,2', /no column holds timestamps/, { schema: null }],
  [
    `ts,v\n${T},1`,
    /needs a column tbname or one of its tags/,
    { schema: 'ts timestamp,v int,g int 4 TAG' },
  ],
  [
    `ts,v\n${T},1`,
    /option tags: the file has no column "x"/,
    { schema: null, options: { tags: 'x' } },
  ],
])(
  'a file is refused with its cause, before anything is written: %#',
  async (data, message, setup) => {
    const { job, statements } = setUp(data, setup);
    await expect(importCsv(job)).rejects.toThrow(message);
    expect(statements).toEqual([]);
  },
);

test('a column list goes by position, and a first row that begins with text stays', async () => {
  const { rows } = await load(`#1,${T}\nfan,${MS + 1}`, { columns: ['s', 'ts'] });
  expect(rows).toBe(`(${MS},'#1')(${MS + 1},'fan')`);
});

test('a first row stays although a later column of dates is empty in it', async () => {
  expect(await load(`${MS},,x\n${MS + 1},,${T}\n${MS + 2},,${T}`)).toMatchObject({
    written: 3,
    notes: [],
  });
});

test('bad rows are refused by line, by the importer or the server; the others are written', async () => {
  const refusalOf = (values: string) =>
    values.includes('old') ? 'Timestamp data out of range' : undefined;
  const file = `ts,v,s\nnever,1,a\n1,1,"two\nlines"\n2,x,a\n3,1,a,b\n4,1,"a" b\n5,1,old\n1,1,"two\nlines"\n6,1,ok\n`;
  const result = await load(file, { refusalOf });
  expect(result).toMatchObject({
    read: 8,
    written: 2,
    repeated: 1,
    refused: 5,
    firstRepeatedLine: 9,
  });
  expect(result.refusedRows.map(({ line, reason }) => `${line} ${reason.slice(0, 26)}`)).toEqual([
    '2 column ts: "never" is not ',
    '5 column v: "x" is not a num',
    '6 4 field(s) instead of 3; a',
    '7 a quote is not closed, or ',
    '8 Timestamp data out of rang',
  ]);
  expect(result.rows).toBe("(1,1,'two\nlines')(1,1,'two\nlines')(6,1,'ok')");
});

test.each([
  ['', 'insert into'],
  ['true', 'insert or replace into'],
  ['false', 'insert or ignore into'],
])('the option overwrite=%s reaches the server', async (overwrite, head) => {
  expect((await load('1,1,a', { options: { overwrite } })).statements).toEqual([
    expect.stringContaining(head),
  ]);
});

test('overwriting leaves out the keys that a line omits', async () => {
  const lines = '{"ts":1,"v":7}\n{"ts":2,"v":null,"s":"a"}';
  expect((await load(lines, { options: { overwrite: 'yes' } })).statements).toEqual([
    "insert or replace into d.t (ts,v) values (1,7) d.t (ts,v,s) values (2,NULL,'a')",
  ]);
});

test('a long file goes in bounded writes; a failure says how far it got', async () => {
  const file = Array.from({ length: 20_000 }, (_, i) => `${MS + i},${i},"中\n${i}"\n`).join('');
  const whole = await load(file, { maxWriteBytes: 25_000 });
  expect(whole).toMatchObject({ read: 20_000, written: 20_000 });
  expect(whole.rows).toBe(
    Array.from({ length: 20_000 }, (_, i) => `(${MS + i},${i},'中\n${i}')`).join(''),
  );
  expect(Math.max(...whole.statements.map((sql) => Buffer.byteLength(sql)))).toBeLessThanOrEqual(
    50_000,
  );
  let count = 0;
  const onInsert = () => {
    if (++count === 3) throw new TaosError(ErrorCode.TSC_DISCONNECTED);
  };
  const { written, stopped } = await load(file, { maxWriteBytes: 25_000, onInsert });
  expect(stopped).toMatchObject({
    afterLine: written * 2 - 1,
    error: { code: ErrorCode.TSC_DISCONNECTED },
  });
  const tooBad = await load('1,x,a\n2,x,a\n3,x,a', { options: { max_errors: '1' } });
  expect(String(tooBad.stopped!.error)).toContain('max_errors');
});

test('types are guessed from the whole file, and can be overridden', async () => {
  const row = (i: number, last: string) =>
    `1500000123;${MS + i};00123;21,5;TRUE;18446744073709551614;${last};1\n`;
  const file = `meter;Time;serial;Temp °C;ok;big;state;n\n${Array.from({ length: 6000 }, (_, i) => row(i, '1')).join('')}${row(-1, 'off')}`;
  const { statements, notes, written } = await load(file, {
    schema: null,
    options: { types: 'n tinyint' },
  });
  expect(statements[0]).toBe(
    'create table if not exists d.t (time timestamp, meter bigint, serial binary(16), temp_c double, ok bool, big bigint unsigned, state binary(16), n tinyint)',
  );
  expect(notes).toEqual([
    expect.stringContaining('state is stored as text because line 6002 has "off"'),
  ]);
  expect(written).toBe(6001);
});

test('devices become child tables whose names depend only on the tags', async () => {
  const file = `ts,sensor,v\n${T},Pump 1,1\n${T},pump-1,2\n${T},Pump 1,3\n`;
  const { job } = setUp(file, { schema: null });
  expect(await previewCsv(job, 100)).toMatchObject({ written: 1, refused: 2, isWhole: true });
  const result = await load(file, { schema: null, options: { tags: 'sensor' } });
  const [a, b] = ["'Pump 1'", "'pump-1'"].map((tag) => childTableName('t', [['sensor', tag]]));
  expect(a).toBe('t_pump_1_8b97277054adfc2a');
  expect(b).not.toBe(a);
  expect(result).toMatchObject({ written: 2, refused: 1 });
  expect(result.statements).toEqual([
    'create table if not exists d.t (ts timestamp, v bigint) tags (sensor binary(16))',
    `insert into /*+ by_tags */ d.${a} using d.t (sensor) tags ('Pump 1') (ts,v) values (${MS},1)` +
      ` /*+ by_tags */ d.${b} using d.t (sensor) tags ('pump-1') (ts,v) values (${MS},2)`,
  ]);
});

test('tbname names the child tables, whose tags must not change', async () => {
  const schema = 'ts timestamp,v int,g int 4 TAG';
  const result = await load('tbname,ts,v,g\nA,1,1,7\nA,2,1,8\n', { schema });
  expect(result.statements).toEqual(["insert into d.t (tbname,g,ts,v) values ('A',7,1,1)"]);
  expect(result.refusedRows).toEqual([
    { line: 3, reason: 'the tags of table "A" differ from those in line 2' },
  ]);
});

test('repeats are found in any order, and beyond the memory for them in ordered tables', () => {
  const finder = new RepeatFinder();
  const [a, b] = [finder.addTable(), finder.addTable()];
  const isRepeat = (table: typeof a, ms: number, nanos: number): boolean =>
    finder.add(table, { ms, nanos, cutDigits: '', values: [] }) === 'copy';
  expect([5, 1, 3, 3, 1, 2].map((ms) => isRepeat(a, ms, 0))).toEqual([
    false,
    false,
    false,
    true,
    true,
    false,
  ]);
  expect([isRepeat(a, 3, 1), isRepeat(b, 3, 0)]).toEqual([false, false]);
  let repeats = 0;
  for (let i = 0; i < 2_400_000; i++) repeats += Number(isRepeat(b, MS + (i >> 1), 0));
  expect([repeats, finder.isExact]).toEqual([1_200_000, true]);
  expect([isRepeat(a, 4, 0), finder.isExact]).toEqual([false, false]);
});
