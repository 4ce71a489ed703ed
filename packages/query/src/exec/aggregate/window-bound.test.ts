/** How many rows are decoded if only the first windows are needed. */
import { SqlType } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { column, environmentOf, scanOf } from '../../../test/world.ts';
import type { World } from '../../../test/world.ts';
import { targetsOfPlan } from '../../physical/nodes.ts';
import { planSelect } from '../../plan/plan-select.ts';
import { CountingScan } from '../scan/counting-scan.ts';
import { runFragment } from '../fragment/run-fragment.ts';

const ROWS = 10_000;
const BLOCK = 100;
const TABLES = 20;
const rows = Array.from({ length: ROWS }, (_, i) => ({ ts: i * 1000, values: [i] }));
const world: World = {
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('a', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: Array.from({ length: TABLES }, (_, i) => ({ name: `t${i}`, tags: [i], vgId: 2, rows })),
  options: { blockRows: BLOCK, hasStats: false, hasNewestRow: false },
};

function rowsRead(sql: string): number {
  const statement = parseStatement(sql, { dialect: 2 });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  const [target] = targetsOfPlan(planSelect(statement, environmentOf(world)));
  const scan = new CountingScan(scanOf(world, 2));
  for (const _ of runFragment(target!.fragment, scan)) continue;
  return scan.counts().rows;
}

test.each([
  ['the newest', 'select max(a) from st interval(10s) order by ts desc limit 5'],
  ['the oldest', 'select max(a) from st interval(10s) limit 5'],
  ['of each table', 'select max(a) from st interval(10s) group by tbname limit 5'],
])('%s windows read only the blocks that contain them', (_name, sql) => {
  // Five windows are fifty rows of each table: in one block, or at the edge of two.
  expect(rowsRead(sql)).toBeLessThanOrEqual(TABLES * 2 * BLOCK);
});

test.each([
  [
    'a having clause',
    'select max(a) from st interval(10s) group by tbname having max(a) > 5 limit 5',
  ],
  [
    'functions that read other windows',
    'select twa(a) from st interval(10s) group by tbname limit 5',
  ],
])('%s may need all blocks', (_name, sql) => {
  expect(rowsRead(sql)).toBe(TABLES * ROWS);
});
