/** Aggregate queries with several `order by` keys: the order of the rows, and what the limits count. */
import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { column, query, type World, type WorldTable } from '../../test/world.ts';

function table(name: string, tags: number[], start: number, values: number[]): WorldTable {
  const rows = values.map((value, i) => ({ ts: start + i * 1000, values: [value] }));
  return { name, tags, vgId: 1 + tags[1]!, rows };
}

const world: World = {
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('c', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4), column('h', SqlType.INT, 2, 4)],
  tables: [
    table('t1', [1, 1], 1000, [5, 3, 3, 9]),
    table('t2', [2, 1], 1100, [15, 13, 11, 19]),
    table('t3', [2, 2], 1500, [25, 23, 21, 29]),
  ],
  options: { blockRows: 2, hasStats: true, hasNewestRow: true },
};

const BOTTOM = 'select bottom(c, 3) as b from st';
const WINDOWS = 'select count(*) from st interval(2s)';

test.each([
  [
    `${BOTTOM} group by g order by g desc, ts desc limit 2`,
    '3100,11,2 2100,13,2 3000,3,1 2000,3,1',
  ],
  [`${BOTTOM} group by g order by g, ts desc limit 1 offset 2`, '1000,5,1 1100,15,2'],
  [`${BOTTOM} group by g order by g desc, ts slimit 1 limit 2`, '1100,15,2 2100,13,2'],
  [
    `${BOTTOM} group by tbname order by tbname desc, ts desc limit 1`,
    '3500,21,t3 3100,11,t2 3000,3,t1',
  ],
  [`${BOTTOM} group by g order by g desc, c desc limit 1`, '1100,15,2 1000,5,1'],
  [`${BOTTOM} group by g order by g desc, b, ts desc limit 1`, '3100,11,2 3000,3,1'],
  [`${BOTTOM} group by g order by c, ts desc limit 1`, '3000,3,1 3100,11,2'],
  [`${BOTTOM} group by g order by ts desc, g limit 1`, '3100,11,2 3000,3,1'],
  [`${BOTTOM} group by g, h order by g desc, h limit 1`, '1100,15,2,1 1500,25,2,2 1000,5,1,1'],
  [`${BOTTOM} group by g, h order by g desc, c limit 1`, '3100,11,2,1 3500,21,2,2 2000,3,1,1'],
  ['select bottom(c, 3) from t1 order by c, ts desc', '3000,3 2000,3 1000,5'],
  ['select top(c, 2) from st group by g order by g desc, ts desc limit 1', '4500,29,2 4000,9,1'],
  [`${WINDOWS} group by g order by g desc, ts desc limit 2`, '4000,2,2 2000,4,2 4000,1,1 2000,2,1'],
  ['select count(*) from st group by g order by g desc, ts desc limit 1', '8,2 4,1'],
  ['select count(*) from st group by g, h order by g desc, ts limit 1', '4,2,2 4,2,1 4,1,1'],
])('the limit counts the rows of each group: %s', async (sql, rows) => {
  expect((await query(sql, world)).rows.join(' ')).toBe(rows);
});

test.each([
  [`${BOTTOM} group by g order by b desc, ts limit 1`, '1100,15,2'],
  [`${WINDOWS} group by g order by ts desc, g limit 3`, '4000,1,1 4000,2,2 2000,2,1'],
  ['select count(*) from st group by g, h order by g desc, h limit 1', '4,2,1'],
  ['select sum(c) from st group by g order by sum(c) desc, g limit 1', '156,2'],
])('the limit counts the rows of the whole result: %s', async (sql, rows) => {
  expect((await query(sql, world)).rows.join(' ')).toBe(rows);
});
