/** In dialect 3.3, each overlapping window of `twa` and `elapsed` is like one that does not overlap. */
import { expect, test } from 'vitest';
import { plant, resultOf } from '../../test/plant.ts';

const SELECT = 'select _wstart, twa(v), elapsed(ts, 1s), count(*) from a where v > 0';

test.each([
  [12, 4, 1],
  [15, 10, 2],
  [30, 20, 9],
])('windows of %is every %is, in blocks of %i rows', async (width, step, blockRows) => {
  const world = plant(33, blockRows);
  const sliding = await resultOf(`${SELECT} interval(${width}s) sliding(${step}s)`, world);
  const separate = new Set<string>();
  for (let offset = 0; offset < width; offset++) {
    const rows = await resultOf(`${SELECT} interval(${width}s, ${offset}s)`, world);
    for (const row of rows.split(';')) separate.add(row);
  }
  const windows = sliding.split(';');
  expect(windows.length).toBeGreaterThanOrEqual(3);
  expect(windows.filter((row) => !separate.has(row))).toEqual([]);
});

test('in dialect 3, an overlapping window has only its own rows', async () => {
  const sql = 'select twa(v), elapsed(ts, 1s) from b interval(30s) sliding(20s) limit 1';
  expect(await resultOf(sql, plant(3))).toBe('2,0');
});
