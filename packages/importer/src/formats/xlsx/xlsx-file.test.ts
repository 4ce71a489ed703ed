import { expect, test } from 'vitest';
import { load } from '../../testing/fake-import.ts';
import { row, styled, workbookOf } from '../../testing/workbooks.ts';

const DAY = 45_304.25;
const MS = Date.UTC(2024, 0, 13, 6);
const HEADER = row('ts', 'v', 's');
const PLAIN = HEADER + row(styled(DAY), 1.234, 'a') + row(styled(DAY + 1), 2);
const ROWS = `(${MS},1.234,'a')(${MS + 86_400_000},2,NULL)`;

test.each<[string, (xml: string) => string]>([
  ['nothing', String],
  ['prefixes', (xml) => xml.replaceAll(/<\/?/g, '$&x:')],
  [
    'a BOM and line breaks',
    (xml) => `\ufeff<?xml version="1.0"?>\r\n${xml.replaceAll('><', '>\r\n <')}\n`,
  ],
  ['a margin', (xml) => xml.replaceAll('<row><c', '<row><c r="AB1"')],
  ['a title and an empty row', (xml) => xml.replace('<row>', `${row('Report')}<row/><row r="7">`)],
  ['no header', (xml) => xml.replace(HEADER, '')],
  ['17 digits', (xml) => xml.replace('1.234', '1.2339999999999999858E0')],
  ['a formula', (xml) => xml.replace('<v>2<', '<f>1+1</f><v>2<')],
  ['a date as text', (xml) => xml.replace(styled(DAY), '<c t="d"><v>2024-01-13T06:00:00</v></c>')],
])('a sheet with %s gives the same rows', async (_, respell) => {
  expect(await load(await workbookOf({ a: PLAIN }, { respell }))).toMatchObject({
    rows: ROWS,
    refused: 0,
  });
});

test.each<[number | string, number, string]>([
  [14, 45_304, '2024-01-13'],
  [31, 45_304.999_999_999_9, '2024-01-14'],
  ['[$-409]d\\-mmm\\-yy;@', 59, '1900-02-28'],
  [14, 61, '1900-03-01'],
  ['yyyy-mm-dd hh:mm:ss.000', 45_304 + 1234 / 86_400_000, '2024-01-13 00:00:01.234'],
  ['h:mm AM/PM', 1 / 3, '08:00:00'],
  [20, DAY, '2024-01-13 06:00:00'],
  ['[h]:mm', 2.5, '60:00:00'],
  ['0.0 "days"', 2.5, '2.5'],
  ['[Red]General\\h', 2.5, '2.5'],
  [9, 0.5, '0.5'],
])('in the format %s, %d is %s', async (format, value, text) => {
  const file = await workbookOf({ a: row(MS, styled(value)) }, { formats: [format] });
  expect((await load(file, { schema: 'ts timestamp,s binary 30' })).rows).toBe(`(${MS},'${text}')`);
});

test('the 1904 system counts for dates, and for day numbers without a format', async () => {
  for (const cell of [styled(DAY - 1462), DAY - 1462]) {
    const file = await workbookOf({ a: row(cell, 1, 'a') }, { properties: 'date1904="true"' });
    expect((await load(file, { options: { time_unit: 'excel' } })).rows).toBe(`(${MS},1,'a')`);
  }
});

test('a date and a time in two cells are one local time', async () => {
  const a =
    row('Date', 'Time', 'n', 'ok') +
    row(
      styled(45_304),
      styled(7 / 24, 2),
      '<c><v>9007199254740993</v></c>',
      '<c t="b"><v>1</v></c>',
    );
  const { rows, statements } = await load(await workbookOf({ a }, { formats: [14, 21] }), {
    schema: null,
    zone: 'Europe/Berlin',
  });
  expect(statements[0]).toContain('(ts timestamp, n bigint, ok bool)');
  expect(rows).toBe(`(${MS},9007199254740993,true)`);
});

test('shared strings keep their runs, entities and escapes', async () => {
  const strings = [
    '<t/>',
    '<r><t>&#128512;&amp;lt;</t></r><r><t> _x000D_\r\n_x005F_x0041_</t></r><rPh><t>ア</t></rPh>',
  ];
  const file = await workbookOf({ a: row(MS, 1, '<c t="s"><v>1</v></c>') }, { strings });
  expect((await load(file)).rows).toBe(`(${MS},1,'😀&lt; \r\n_x0041_')`);
});

test('text with decimal commas does not change the stored numbers beside it', async () => {
  const file = await workbookOf({ a: HEADER + row(1, '1,5') + row(2, 1.234) });
  for (const options of [{}, { decimal: ',' }])
    expect((await load(file, { options })).rows).toBe('(1,1.5,NULL)(2,1.234,NULL)');
});

test('text with a point follows the decimal commas of other columns, as in CSV', async () => {
  const file = await workbookOf({
    a: row('ts', 'a', 'n') + row(MS, '21,5', '1.200') + row(MS + 1, '1.234,25', 7),
  });
  expect((await load(file, { schema: null })).rows).toBe(`(${MS},21.5,1200)(${MS + 1},1234.25,7)`);
  const unclear = await workbookOf({ a: HEADER + row(1, '1,200') + row(2, 1.5) });
  await expect(load(unclear)).rejects.toThrow('is ambiguous');
});

const HOUR = 3_600_000;
/** Excel's day number of a time. */
const daysOf = (ms: number): number => ms / (24 * HOUR) + 25_569;

test.each<[string, number | string, number[], number[]]>([
  ['noise is rounded away', 22, [-3, HOUR + 3, 2 * HOUR - 288], [0, HOUR, 2 * HOUR]],
  ['seconds stay although minutes are shown', 22, [20_003, HOUR], [20_000, HOUR]],
  ['a format with fractions keeps them', 'yyyy-mm-dd hh:mm:ss.000', [-3, HOUR], [-3, HOUR]],
  ['readings within a second stay apart', 22, [100, 600, 700, 1100], [100, 600, 700, 1100]],
  ['so do those a millisecond apart', 22, [0, 1, 2], [0, 1, 2]],
])('times: %s', async (_, format, stored, expected) => {
  const cells = stored.map((ms) => row(styled(daysOf(MS + ms)), 1, 'a'));
  const { rows, notes } = await load(
    await workbookOf({ a: HEADER + cells.join('') }, { formats: [format] }),
  );
  expect(rows).toBe(expected.map((ms) => `(${MS + ms},1,'a')`).join(''));
  expect(notes.join().includes('rounded to the second')).toBe(String(stored) !== String(expected));
});

test('date cells beside dates that are text are pointed out', async () => {
  const file = await workbookOf({
    a: HEADER + row(styled(daysOf(MS)), 1, 'a') + row('13-05-2026', 2, 'a'),
  });
  expect((await load(file)).notes).toContainEqual(
    expect.stringContaining('both date cells and text, such as "13-05-2026" in line 3'),
  );
});

test('other sheets are named, and can be chosen', async () => {
  const file = await workbookOf({
    hidden: '',
    Cover: row('Report') + row('Plant'),
    'R&amp;D': PLAIN,
  });
  await expect(load(file, { schema: null })).rejects.toThrow(
    'only the sheet "Cover" is read, not "hidden", "R&D"',
  );
  await expect(load(file, { options: { sheet: 'x' } })).rejects.toThrow(
    'its sheets are "hidden", "Cover"',
  );
  for (const sheet of ['r&d', '3'])
    expect(await load(file, { options: { sheet } })).toMatchObject({ rows: ROWS, notes: [] });
  for (const a of [PLAIN, ''])
    expect((await load(await workbookOf({ a, b: PLAIN }))).notes.join()).toContain("sheet='b'");
});

test('errors, formulas without a result and merged cells are reported', async () => {
  const a =
    PLAIN + row('<c t="e"><v>#REF!</v></c>', 1) + row(styled(DAY + 2), '<c><f>B2</f><v/></c>');
  const { refusedRows, notes } = await load(
    await workbookOf({ a }, { trailer: '<mergeCell ref="C2:C3"/>' }),
  );
  expect(refusedRows).toEqual([{ line: 4, reason: expect.stringContaining('"#REF!"') }]);
  expect(notes.join()).toMatch(/^1 formula\(s\) have no stored result.*"C2:C3"/);
});

test('a long sheet is read to its end, and a late value beside the table is not dropped', async () => {
  const rows = Array.from({ length: 4000 }, (_, i) => row(MS + i, i, 'é'.repeat(100)));
  const file = await workbookOf({ a: HEADER + rows.join('') + row(1, 2, 'a', 'remark') });
  expect(await load(file, { schema: null })).toMatchObject({
    written: 4000,
    refusedRows: [{ line: 4002, reason: '4 field(s) instead of 3' }],
  });
});

test.each<[string, (xml: string) => string]>([
  ['ends too early', (xml) => xml.replace('</sheetData></worksheet>', '')],
  ['lacks a string', (xml) => xml.replace('<c>', '<c t="s">')],
  ['more than 4096 columns', (xml) => xml.replace('<c>', '<c r="XFD2">')],
  ['nested too deeply', (xml) => xml.replace('<c>', '<c>'.repeat(100_000))],
  ['more than 4 MiB', (xml) => xml.replace('1.234', '1'.repeat(5 << 20))],
])('a bad workbook is refused: %s', async (message, respell) => {
  await expect(load(await workbookOf({ a: PLAIN }, { respell }))).rejects.toThrow(message);
});
