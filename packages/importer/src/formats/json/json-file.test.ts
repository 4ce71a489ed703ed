import { expect, test } from 'vitest';
import { previewCsv } from '../../load/import-csv.ts';
import { load, setUp } from '../../testing/fake-import.ts';

const MS = Date.UTC(2024, 0, 13);
const OBJECTS = [
  { ts: MS, v: 1.234, s: '}"é NaN' },
  { s: '', ts: MS + 1 },
];
const LINES = OBJECTS.map((object) => JSON.stringify(object));

test.each<[string, string | Uint8Array]>([
  ['lines', LINES.join('\n')],
  ['a BOM, CRLF and blank lines', `\ufeff\r\n${LINES.join('\r\n\r\n')}\r\n`],
  ['CR', LINES.join('\r')],
  ['UTF-16', Buffer.from(`\ufeff${LINES.join('\n')}`, 'utf16le')],
  ['a comment and commas', `# log\n${LINES.join(',\n')}\n`],
  ['no separator', LINES.join('')],
  ['an array', JSON.stringify(OBJECTS)],
  ['an indented array', JSON.stringify(OBJECTS, null, 2)],
  ['indented objects', OBJECTS.map((object) => JSON.stringify(object, null, '\t')).join('\n')],
  ["Python's NaN", LINES.join('\n').replace('"s":""', '$&,"v":NaN')],
])('%s', async (_, data) => {
  expect(await load(data)).toMatchObject({
    rows: `(${MS},1.234,'}"é NaN')(${MS + 1},NULL,'')`,
    refused: 0,
  });
});

test('numbers keep their digits, objects become columns, and arrays text', async () => {
  const file = `{"time":${MS}000001,"n":9007199254740993,"f":2.0,"at":null,"a":[9007199254740993]}\n{"time":${MS}000002,"at":{"ok":true}}`;
  const { statements, rows } = await load(file, { schema: null, precision: 'ns' });
  expect(statements[0]).toContain('(time timestamp, n bigint, f double, a binary(32), at_ok bool)');
  expect(rows).toBe(
    `(${MS}000001,9007199254740993,2,'[9007199254740993]',NULL)(${MS}000002,NULL,NULL,NULL,true)`,
  );
});

test("keys go by name only, and an object under a column's name is one value", async () => {
  expect((await load(`{"s":{"a":1},"time":${MS}}`)).rows).toBe(`(${MS},'{"a":1}')`);
  await expect(load(`{"ts":${MS},"x":1,"s":"a"}`)).rejects.toThrow("ignore='x'");
});

test('a key that only the last row has is imported, or named', async () => {
  const early = Array.from(
    { length: 3000 },
    (_, i) => `{"ts":${MS + i},"v":1}${' '.repeat(100)}\n`,
  );
  const file = `${early.join('')}{"ts":${MS - 1},"s":"late"}`;
  for (const setup of [{}, { schema: null }])
    expect((await load(file, setup)).rows).toContain(`(${MS - 1},NULL,'late')`);
  await expect(load(file, { schema: 'ts timestamp,v int' })).rejects.toThrow('the keys s,');
  expect((await load(file, { isPipe: true })).refusedRows).toEqual([
    { line: 3001, reason: expect.stringContaining('lack the key "s"') },
  ]);
  expect(await previewCsv(setUp(file).job, 100)).toMatchObject({ refused: 0, isWhole: false });
});

test('broken lines are refused one by one', async () => {
  const lines = [
    '{"ts":1,"v":1}',
    '{"ts":2,"s":"cu',
    '{"ts":3,',
    '{"ts":4,"v":1,"v":2}',
    '7',
    '{"ts":6}',
    '{"ts":7,"v":1',
  ];
  const { rows, refusedRows } = await load(lines.join('\n'));
  expect(rows).toBe('(1,1)(6,NULL)');
  expect(refusedRows.map(({ line }) => line)).toEqual([2, 3, 4, 5, 7]);
});

test('an array that is cut between two rows is reported', async () => {
  expect((await load(`[${LINES[0]},`)).refusedRows).toEqual([
    { line: 2, reason: expect.stringContaining('cut off') },
  ]);
});

test('other shapes of JSON are named', async () => {
  await expect(load(JSON.stringify({ data: OBJECTS }), { schema: null })).rejects.toThrow(
    'in the array "data"',
  );
  await expect(load('["2024-01-13",1]\n')).rejects.toThrow('is not a JSON object');
});

test('CSV may have JSON in its title or its first field', async () => {
  expect((await load(`{"device":"a"}\nts,v,s\n${MS},1,a\n`)).rows).toBe(`(${MS},1,'a')`);
  expect((await load(`{"a":1};${MS}\n`, { columns: ['s', 'ts'] })).rows).toBe(`(${MS},'{"a":1}')`);
});

test.each([
  [['21.5', '7'], 'double'],
  [['20.0', '20.25', '1e-05'], 'double'],
  [['21.50', '22.75'], 'double'],
  [['9007199254740993'], 'bigint'],
  [['1.1', '1.10'], 'binary(16)'],
  [['1.10', '1.10'], 'binary(16)'],
  [['12E3'], 'binary(16)'],
  [['+49123'], 'binary(16)'],
])('the strings %j make a column of type %s', async (strings, type) => {
  const lines = strings.map((v, i) => JSON.stringify({ ts: 1_700_000_000 + i, v }));
  const { statements, notes } = await load(lines.join('\n'), { schema: null });
  expect(statements[0]).toContain(`v ${type})`);
  expect(notes.join().includes('which a number would change')).toBe(type.startsWith('binary'));
});
