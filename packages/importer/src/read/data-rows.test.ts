import { expect, test } from 'vitest';
import { load } from '../testing/fake-import.ts';

const schema = 'time timestamp,a int,b int';
const day = (n: number): number => Date.UTC(2024, 0, n);
/** `@3` is the third day, and `|` a line break. */
const csv = (text: string): string => text.replaceAll('@', '2024-01-0').replaceAll('|', '\n');

test.each([
  ['swaps columns', 'time,a,b|@1,1,2|time,b,a|@2,4,3|time,a,b|@3,5,6', '1,2 3,4 5,6'],
  ['moves the time', 'time,a,b|@1,1,2|B,A,Time|4,3,@2|6,5,@3', '1,2 3,4 5,6'],
  ['is a comment', '#time,a,b|@1,1,2|# time,b,a|@2,4,3', '1,2 3,4'],
  ['has a BOM', 'time,a,b|@1,1,2|\ufeff"time","b","a"|@2,4,3', '1,2 3,4'],
  ['drops a column', 'time,a,b|@1,1,2|time,b|@2,4|@3,6', '1,2 NULL,4 NULL,6'],
  ['adds a column', 'time,a|@1,1|time,a,b|@2,3,4|@3,5,6', '1,NULL 3,4 5,6'],
  ['replaces a column', 'time,a|@1,1|time,b|@2,4', '1,NULL NULL,4'],
])('a header that %s is followed', async (_, file, values) => {
  const { rows, refused, notes } = await load(csv(file), { schema });
  expect(rows).toBe(
    values
      .split(' ')
      .map((row, i) => `(${day(i + 1)},${row})`)
      .join(''),
  );
  expect(refused).toBe(0);
  expect(notes).toEqual([expect.stringContaining('the header changes in line 3')]);
});

test.each(['# time, as shown, is late', '# a, b', 'timeout,no,reply', 'Time,1,2'])(
  '%s is no header',
  async (line) => {
    const { rows } = await load(csv(`time,a,b|@1,1,2|${line}|@2,3,4`), { schema });
    expect(rows).toBe(`(${day(1)},1,2)(${day(2)},3,4)`);
  },
);

test('a summary above the header is no part of the table', async () => {
  const { rows, refused } = await load(csv('of,a,b|max,3,4||time,a,b,c|@1,1,2,x|@2,3,4,x'), {
    schema,
    options: { ignore: 'c' },
  });
  expect([rows, refused]).toEqual([`(${day(1)},1,2)(${day(2)},3,4)`, 0]);
});

test('the rows of a column that is added after the sample are refused, with advice that works', async () => {
  const early = Array.from({ length: 3000 }, (_, i) => `${day(1) + i},1${' '.repeat(100)}|`);
  const file = csv(`time,a|${early.join('')}time,b,a|@2,4,3`);
  expect(await load(file, { schema })).toMatchObject({
    written: 3000,
    refusedRows: [
      { line: 3003, reason: expect.stringContaining('"b"; import its rows with skip=3001') },
    ],
  });
  const { statements } = await load(file, { schema, options: { skip: '3001' } });
  expect(statements[0]).toContain(`(time,b,a) values (${day(2)},4,3)`);
});

test.each([
  '# Time reference: Universal time (UT)',
  '# All times UTC',
  '# Times are UTC, not local',
  '# time_standard=UT',
  '# Dates are in GMT',
])('%s sets the zone', async (comment) => {
  const { rows } = await load(csv(`${comment}|time,a,b|@1,1,2`), { schema, zone: 'Asia/Tokyo' });
  expect(rows).toBe(`(${day(1)},1,2)`);
});

test.each([
  ['# Logger set to UTC+01:00|time,a,b|@1,1,2', 'may name a zone'],
  ['# Times are local, not UTC|time,a,b|@1,1,2', 'is not recognized'],
  ['time,a,b|@1,1,2|# Time zone: UTC', 'the zone in line 3'],
])('a zone that is not applied is named: %s', async (file, note) => {
  const { notes, time } = await load(csv(file), { schema, zone: 'Asia/Tokyo' });
  expect(notes.join()).toContain(note);
  expect(time?.zone?.source).toBe('session');
});

test('columns may be aligned by spaces', async () => {
  const file = csv('  ts   v     s|  @1   1.5   "a  b" \r|@2 NULL c');
  const { rows } = await load(file, { options: { separator: 'spaces' } });
  expect(rows).toBe(`(${day(1)},1.5,'a  b')(${day(2)},NULL,'c')`);
});
