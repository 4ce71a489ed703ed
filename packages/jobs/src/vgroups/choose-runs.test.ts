import { describe, expect, test } from 'vitest';
import { chooseRuns } from './choose-runs.ts';

/** A table's size in MB, and its recent writes in thousands of rows. */
type Table = readonly [bytes: number, writes: number];
type Shape = (i: number, count: number) => Table;

function choose(tables: readonly Table[], parts: number) {
  const bytes = Float64Array.from(tables, (table) => table[0] * 1e6);
  const writes = Float64Array.from(tables, (table) => table[1] * 1e3);
  const steps = chooseRuns({ bytes, writes }, parts);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  const { runs } = step.value;
  const moved = runs.flatMap(({ from, to }) => tables.slice(from, to));
  const kept = tables.filter((_, i) => !runs.some(({ from, to }) => i >= from && i < to));
  return { ...step.value, moved, kept };
}

/** Takes one part after the other, as the jobs do. */
function divide(tables: readonly Table[], parts: number): (readonly Table[])[] {
  if (parts === 1) return [tables];
  const { moved, kept } = choose(tables, parts);
  return [moved, ...divide(kept, parts - 1)];
}

const tablesOf = (length: number, shape: Shape) =>
  Array.from({ length }, (_, i) => shape(i, length));
const both = (load: number): Table => [load, load];
/** A repeatable number from 0 to 1. */
const noise = (seed: number) => Math.abs(Math.sin(seed + 1) * 1e5) % 1;
const sum = (tables: readonly Table[], measure: 0 | 1) =>
  tables.reduce((total, table) => total + table[measure], 0);

/** How many times its share the heaviest part has, in the worse measure. */
function skewOf(parts: readonly (readonly Table[])[]): number {
  const all = parts.flat();
  const shares = parts.flatMap((part) => [sum(part, 0) / sum(all, 0), sum(part, 1) / sum(all, 1)]);
  return Math.max(...shares) * parts.length;
}

const SHAPES: Record<string, Shape> = {
  'two tables per device': (i) => both(i % 2 === 0 ? 100 : 1),
  'three tables per device': (i) => [[100, 5, 0][i % 3]!, [1, 50, 0][i % 3]!],
  'data tables, then event tables': (i, count) => both(i < count / 2 ? 100 : 1),
  'old large idle tables, and new busy ones': (i, count) => (i < 0.8 * count ? [100, 0] : [1, 50]),
  'large, empty and busy tables': (i, count) => [Number(i < count / 5), Number(i >= 0.8 * count)],
  'a load that fills table after table': (i, count) => both(i < count / 5 ? 100 : 0),
  'sizes that follow the age': (i, count) => [count - i, 10],
  Zipf: (i) => both(1000 / (i + 1)),
  'Zipf in two shuffled orders': (i, count) => [
    1000 / (((i * 7919 + 77) % count) + 1),
    1000 / (((i * 104_729 + 5) % count) + 1),
  ],
  random: (i) => [100 * noise(i) ** 4, 100 * noise(-i) ** 4],
};

describe.each(Object.entries(SHAPES))('%s', (_name, shape) => {
  test.each([
    [300, 2],
    [300, 4],
    [3000, 3],
  ])('%i tables into %i parts', (count, parts) => {
    const tables = tablesOf(count, shape);
    const { runs, moved, byteShare, writeShare } = choose(tables, parts);
    expect(runs.length).toBeLessThanOrEqual(5);
    expect(byteShare).toBeCloseTo(sum(moved, 0) / sum(tables, 0));
    expect(writeShare).toBeCloseTo(sum(moved, 1) / sum(tables, 1));
    expect(Math.abs((moved.length * parts) / count - 1)).toBeLessThan(0.15);
    expect(skewOf(divide(tables, parts))).toBeLessThan(1.08);
  });
});

test.each<[string, Shape]>([
  ['empty', () => both(0)],
  ['equal', () => both(10)],
  ['nearly equal', (i) => both(10 + noise(i) / 10)],
  ['nearly empty', (i) => (i === 0 ? [0.01, 0.05] : both(0))],
])('of %s tables, exactly the last part moves', (_name, shape) => {
  for (const count of [2, 3, 5, 7, 20, 101, 5003]) {
    for (const parts of [2, 3, 4, 7].filter((one) => one <= count)) {
      const { runs } = choose(tablesOf(count, shape), parts);
      expect(runs).toEqual([{ from: count - Math.floor(count / parts), to: count }]);
    }
  }
});

test.each([0, 40, 99])(
  'a giant at position %i stays, and the others share the other parts',
  (at) => {
    const tables = tablesOf(100, (i) => both(i === at ? 150 : 1));
    const parts = divide(tables, 4);
    expect(parts.pop()).toContain(tables[at]);
    for (const { length } of parts) expect(Math.abs(length - 32)).toBeLessThanOrEqual(2);
  },
);

test('empty tables beside a giant are divided by their number', () => {
  const tables = tablesOf(100, (i) => both(i === 70 ? 150 : 0));
  expect(choose(tables, 2)).toMatchObject({ byteShare: 0, moved: { length: 50 } });
});

test('of two tables the smaller moves, and every part gets a table', () => {
  expect(choose([both(1), both(9)], 2).moved).toEqual([both(1)]);
  expect(choose([both(9), both(0)], 2).moved).toEqual([both(0)]);
  const parts = divide([both(1), both(1), both(90), both(0)], 4);
  expect(parts.map(({ length }) => length)).toEqual([1, 1, 1, 1]);
});

test('a few tables are halved nearly as well as by trying every subset', () => {
  for (let seed = 0; seed < 170; seed++) {
    const load = (i: number): number => 100 * noise(100 * seed + i) ** 2;
    const tables = tablesOf(3 + (seed % 7), (i) => [load(i), load(i + 50)]);
    const skews = Array.from({ length: 2 ** tables.length }, (_, bits) =>
      skewOf([0, 1].map((side) => tables.filter((_table, i) => ((bits >> i) & 1) === side))),
    );
    expect(skewOf(divide(tables, 2)), `seed ${seed}`).toBeLessThan(1.15 * Math.min(...skews));
  }
});
