import { expect, test } from 'vitest';
import { RepeatedTimes } from './repeated-times.ts';

test.each<[[table: string, ...times: number[]][], string | undefined]>([
  [[['d.a', 1, 1]], 'a'],
  [
    [
      ['d.a', 1, 2],
      ['d.a', 2, 3],
    ],
    'a',
  ],
  [
    [
      ['d.a', 5, 1],
      ['d.a', 2, 5],
    ],
    'a',
  ],
  [
    [
      ['d.a', 3, 1],
      ['d.a', 2],
    ],
    undefined,
  ],
  [
    [
      ['d.a', 1],
      ['d.b', 1],
      ['e.a', 1],
    ],
    undefined,
  ],
])('the runs %j repeat a time in %s', (runs, expected) => {
  const repeated = new RepeatedTimes();
  for (const [table, ...times] of runs) {
    const [db, name] = table.split('.');
    const batch = { columns: [{ kind: 'f64', data: Float64Array.from(times) }] };
    const tables = [{ name, rows: times.length }];
    repeated.add({ db, tables, columns: [{ name: 'ts' }], batch } as never, 'ts');
  }
  expect(repeated.finish()).toBe(expected);
});
