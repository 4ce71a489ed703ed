/** The chart fits the result, and downsampling loses no peak. */
import { timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import { shapeOf, downsample } from './chart-shape.ts';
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
  expect(shapeOf(answer)).toEqual({
    kind: 'lines',
    times: [1, 2],
    lines: [
      { name: 'a', column: 'v', values: [1, 5] },
      { name: 'b', column: 'v', values: [null, 7] },
    ],
    omitted: 0,
  });
});

test('a single number is shown as a number, and strings alone have no chart', () => {
  expect(shapeOf(table({ n: [42] }))).toEqual({ kind: 'number', name: 'n', text: '42' });
  expect(shapeOf(table({ city: ['a', 'b'] }))).toBeUndefined();
});

test('downsampling keeps the peak', () => {
  const values = Array.from({ length: 100_000 }, (_, i) => (i === 77_777 ? 99 : 1));
  const { times, lines } = downsample(
    values.map((_, i) => i),
    [{ name: '', column: 'v', values }],
    100,
  );
  expect(times.length).toBeLessThan(400);
  expect(Math.max(...(lines[0]!.values as number[]))).toBe(99);
});

test('CSV quotes only where needed', () => {
  const text = [...csvOf(table({ 'a,b': ['x"y', null] }), undefined)].join('');
  expect(text).toBe('"a,b"\r\n"x""y"\r\n\r\n');
});
