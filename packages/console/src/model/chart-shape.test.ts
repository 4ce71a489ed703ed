/** The chart fits the result, and downsampling loses no peak. */
import { timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import { keysOf } from './chart-keys.ts';
import { shapeOf, downsample, isolatedPoints, type Lines } from './chart-shape.ts';
import { csvOf } from './csv.ts';
import { Column, type Table } from './table.ts';

function table(columns: Record<string, readonly (number | string | null)[]>): Table {
  const rows = Object.values(columns)[0]!.length;
  const made = Object.entries(columns).map(([name, values]) => {
    const isText = values.some((value) => typeof value === 'string');
    const column = new Column(name, name === 'ts' ? 9 : isText ? 8 : 7, timeZone('UTC'));
    column.reserve(rows);
    for (const [row, value] of values.entries())
      if (isText) column.texts[row] = value as string | null;
      else column.numbers[row] = (value ?? NaN) as number;
    return column;
  });
  return { columns: made, rows };
}

test('timestamps and numbers become one line per group, in time order', () => {
  const answer = table({ ts: [2000, 1000, 2000], v: [5, 1, 7], city: ['a', 'a', 'b'] });
  expect(shapeOf(answer)).toMatchObject({
    kind: 'lines',
    origin: 1000,
    times: [0, 1000],
    lines: [
      { name: 'a', column: 'v', values: [1, 5] },
      { name: 'b', column: 'v', values: [null, 7] },
    ],
    omitted: 0,
  });
});

test.for([
  ['select avg(v) as v from m interval(1s) group by g', [2]],
  ['select _wstart, avg(v) v, m.id as g from m partition by id interval(1s)', [2]],
  ['select ts, avg(v) v, id % 2 as g from m group by 1, 3', [2]],
  ['select ts, v, id g from (select avg(v) v from m interval(1s) group by id)', [2]],
  ['select ts, avg(id) v, max(id) g from m partition by id', []],
] as const)('the keys of %j', ([sql, keys]) => {
  expect(keysOf(table({ ts: [1], v: [1], g: [1] }), sql)).toEqual(keys);
});

test('a numeric key splits lines, and rows that share a line and a time are counted', () => {
  const result = table({ ts: [1, 2, 1, 2], v: [1, 2, 3, 4], g: [7, 7, null, null] });
  expect(shapeOf(result, [2])).toMatchObject({
    lines: [
      { name: 'g=7', values: [1, 2] },
      { name: 'g=NULL', values: [3, 4] },
    ],
    hiddenRows: 0,
  });
  expect(shapeOf(result, [])).toMatchObject({ hiddenRows: 2 });
});

test("a line is interrupted by NULL and by a long pause, but not by another line's rows", () => {
  const ts = [0, 2, 4, 6, 100, 1, 3];
  const result = table({ ts, v: [1, 2, null, 4, 5, 8, 9], city: 'aaaaabb'.split('') });
  const { times, lines } = shapeOf(result) as Lines;
  expect(times).toEqual([0, 1, 2, 3, 4, 6, 53, 100]);
  expect(lines[0]!.values).toEqual([1, undefined, 2, null, null, 4, null, 5]);
  expect(isolatedPoints(lines[0]!.values)).toEqual([5, 7]);
});

test.for([
  ['two missing rows of a regular line', [0, 10, 20, 50, 60], 1],
  ['one empty window', [0, 10, 20, 40, 50], 0],
  ['irregular rows', [0, 2, 12, 17, 60, 80], 0],
  ['a late third row', [0, 1, 100], 1],
] as const)('the gaps of %s', ([, ts, gaps]) => {
  const { lines } = shapeOf(table({ ts, v: ts })) as Lines;
  expect(lines[0]!.values.filter((value) => value === null)).toHaveLength(gaps);
});

test.for([
  [
    [30, 40],
    [-20, 0, 10, 70],
    [null, 30, 40, null],
  ],
  [[30], [-20, 0, 70], [null, 30, null]],
  [
    [5, 120],
    [0, 115],
    [5, 120],
  ],
] as const)('the times cover the span and the rows at %j', ([ts, times, values]) => {
  const shape = shapeOf(table({ ts, v: ts }), [], { from: 10, to: 100 });
  expect(shape).toMatchObject({ times, lines: [{ values }] });
});

test('rows a nanosecond apart are separate points', () => {
  const result = table({ ts: [1.7e12, 1.7e12], v: [1, 2] });
  result.columns[0]!.nanos = Int32Array.of(2, 1);
  expect(shapeOf(result)).toMatchObject({ lines: [{ values: [2, 1] }], hiddenRows: 0 });
});

test('a single number is shown as a number, and strings alone have no chart', () => {
  expect(shapeOf(table({ n: [42] }))).toEqual({ kind: 'number', name: 'n', text: '42' });
  expect(shapeOf(table({ city: ['a', 'b'] }))).toBeUndefined();
});

test('downsampling keeps the peak and the gap', () => {
  const values = Array.from({ length: 100_000 }, (_, i) =>
    i === 77_777 ? 99 : i === 555 ? null : 1,
  );
  const { times, lines } = downsample(
    values.map((_, i) => i),
    [{ name: '', column: 'v', values }],
    100,
  );
  expect(lines[0]!.values).toContain(null);
  expect(times.length).toBeLessThan(400);
  expect(Math.max(...(lines[0]!.values as number[]))).toBe(99);
});

test('CSV quotes only where needed', () => {
  const text = [...csvOf(table({ 'a,b': ['x"y', null] }), undefined)].join('');
  expect(text).toBe('"a,b"\r\n"x""y"\r\n\r\n');
});

test('numbers without a time become bars from 0, on a scale for each column', () => {
  expect(
    shapeOf(table({ city: ['a', 'b', null], v: [30, -10, null], n: [0, 0, Infinity] })),
  ).toMatchObject({
    kind: 'bars',
    names: ['v', 'n'],
    rows: [
      { label: 'a', bars: [{ text: '30', start: 0.25, length: 0.75 }, { length: 0 }] },
      { label: 'b', bars: [{ text: '-10', start: 0, length: 0.25 }, { length: 0 }] },
      { label: 'NULL', bars: [undefined, { length: 0 }] },
    ],
  });
});

test('without keys, the first column names the bars, of which only the first are drawn', () => {
  const ids = Array.from({ length: 150 }, (_, i) => i);
  expect(shapeOf(table({ id: ids, v: ids }))).toMatchObject({
    keyNames: ['id'],
    names: ['v'],
    omitted: 50,
  });
});
