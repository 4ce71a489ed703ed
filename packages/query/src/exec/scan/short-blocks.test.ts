/**
 * A fragment that computes a thousand values per row gets short blocks. Its result is unchanged,
 * and it yields between them.
 */
import { SqlType } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { column, environmentOf, query, scanOf, text } from '../../../test/world.ts';
import type { Value, World } from '../../../test/world.ts';
import { targetsOfPlan } from '../../physical/nodes.ts';
import { planSelect } from '../../plan/plan-select.ts';
import { runFragment } from '../fragment/run-fragment.ts';

const world: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('a', SqlType.INT, 2, 4),
    column('s', SqlType.BINARY, 3, 20),
  ],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [
    {
      name: 't',
      tags: [1],
      vgId: 2,
      rows: Array.from({ length: 5000 }, (_, i) => ({
        ts: 1_600_000_000_000 + i * 1000,
        values: [i % 7 === 0 ? null : i, i % 5 === 0 ? null : text(`text ${i}`)],
      })),
    },
  ],
  options: { blockRows: 4096, hasStats: false, hasNewestRow: false },
};

const thousand = (item: (i: number) => string): string =>
  Array.from({ length: 1000 }, (_, i) => item(i)).join();

async function firstColumns(sql: string): Promise<Value[][]> {
  return (await query(sql, world)).rows.map((row) => row.slice(0, 3));
}

test.each([
  ['ts, s, a+1', (i: number) => `a+${i}`, 'from t'],
  ['ts, s, a+1', (i: number) => `a+${i}`, 'from t where a > 100 order by ts desc'],
  ['last(s), max(a+1), count(a)', (i: number) => `max(a+${i})`, 'from t interval(100s)'],
])('%s are the same beside a thousand others, %#', async (items, other, rest) => {
  const narrow = await firstColumns(`select ${items} ${rest}`);
  expect(narrow.length).toBeGreaterThan(40);
  expect(await firstColumns(`select ${items}, ${thousand(other)} ${rest}`)).toEqual(narrow);
});

test('no slice computes more than a million values', () => {
  const statement = parseStatement(`select ${thousand((i) => `max(a+${i})`)} from t`, {
    dialect: 2,
  });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  const [target] = targetsOfPlan(planSelect(statement, environmentOf(world)));
  let stops = 0;
  for (const batch of runFragment(target!.fragment, scanOf(world, 2)))
    if (batch === undefined) stops++;
  expect(stops).toBeGreaterThanOrEqual(5);
});
