/** When one input of a join fails, the other one stops too. */
import { setImmediate as nextIteration } from 'node:timers/promises';
import { SqlType } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { column, environmentOf, scanOf } from '../../test/world.ts';
import { targetsOfPlan } from '../physical/nodes.ts';
import { planSelect } from '../plan/plan-select.ts';
import { runFragment } from './fragment/run-fragment.ts';
import { runPlan } from './run-plan.ts';

const rows = Array.from({ length: 40_000 }, (_, i) => ({ ts: i * 1000, values: [i] }));
const world = {
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('a', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [{ name: 't', tags: [1], vgId: 2, rows }],
  options: { blockRows: 4096, hasStats: false, hasNewestRow: false },
};

/** Joins a failing table to two copies of itself, and returns what happens after the failure. */
async function afterFailure(isDue) {
  const sql = `select x.a from t x
    join (select ts from (select ts from t union all select ts from t) u order by ts) y on x.ts = y.ts`;
  const statement = parseStatement(sql, { dialect: 3 });
  const plan = planSelect(statement, { ...environmentOf(world), dialect: 3 });
  const events = [];
  const result = runPlan(plan, {
    isDue,
    pause: nextIteration,
    async *open(target) {
      if (target === targetsOfPlan(plan)[0]) throw new Error('the vnode has failed');
      events.push('opened');
      try {
        await nextIteration();
        for (const bytes of runFragment(target.fragment, scanOf(world, 2))) {
          if (bytes === undefined) continue;
          events.push('read');
          yield bytes;
        }
      } finally {
        events.push('closed');
      }
    },
  });
  await expect(result.next()).rejects.toThrow('the vnode has failed');
  events.length = 0;
  for (let i = 0; i < 100; i++) await nextIteration();
  return events;
}

test('it ends at its next pause', async () => {
  expect(await afterFailure(() => true)).toEqual(['read', 'closed']);
});

test('it starts no further fragment', async () => {
  const events = await afterFailure(() => false);
  expect(events.filter((event) => event !== 'read')).toEqual(['closed']);
});
