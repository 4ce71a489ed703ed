import { expect, test } from 'vitest';
import { valueAxes } from './chart-axes.ts';

const line = (column: string, ...values: (number | null)[]) => ({ name: column, column, values });
const labels = (lines: ReturnType<typeof line>[], limit = 6) =>
  valueAxes(lines, limit).map(({ label }) => label);

test('quantities of different scale get axes of their own, in the order of the columns', () => {
  const lines = [line('current', 10, 12), line('voltage', 219, 221), line('phase', 0.3, -0.4)];
  expect(valueAxes(lines, 6)).toEqual([
    { label: 'current', lines: [0] },
    { label: 'voltage', lines: [1] },
    { label: 'phase', lines: [2] },
  ]);
});

test('quantities of similar scale share one, but a chain of them does not', () => {
  expect(labels([line('inside', 21), line('power', 4000), line('outside', -12)])).toEqual([
    'inside, outside',
    'power',
  ]);
  expect(labels([line('a', 1), line('b', 3), line('c', 12), line('d', 40)])).toEqual([
    'a, b',
    'c, d',
  ]);
});

test('the groups of a column and the aggregates of a column stay comparable', () => {
  const groups = [line('kwh', 2), line('volts', 230), line('kwh', 90_000)];
  expect(valueAxes(groups, 6).map(({ lines }) => lines)).toEqual([[0, 2], [1]]);
  const aggregates = [
    line('min(v)', 1),
    line('avg(`v`)', 50),
    line('max(v)', 900),
    line('count(v)', 6),
  ];
  expect(labels(aggregates)).toEqual(['v', 'count(v)']);
});

test('beyond the limit, the closest scales are merged', () => {
  const lines = [line('a', 1), line('b', 1e3), line('c', 1e4), line('d', 1e9)];
  expect(labels(lines, 3)).toEqual(['a', 'b, c', 'd']);
  expect(labels(lines, 2)).toEqual(['a, b, c', 'd']);
});

test('a line of zeros or NULLs takes no axis', () => {
  expect(labels([line('a', 0, 0), line('b', null), line('c', 5), line('d', 500)])).toEqual([
    'a, b, c',
    'd',
  ]);
  expect(labels([line('a', 0), line('b', null)])).toEqual(['a, b']);
});
