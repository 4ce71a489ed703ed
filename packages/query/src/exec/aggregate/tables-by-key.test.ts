import { Account, SqlType } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { column, environmentOf, scanOf } from '../../../test/world.ts';
import { planSelect, targetsOfPlan } from '../../index.ts';
import { QueryMemory } from '../host/query-memory.ts';
import { Slice } from '../host/slice.ts';
import { tablesOfFragment } from '../scan/table-list.ts';
import { AggregateRun } from './aggregate-run.ts';
import { tablesByKey } from './tables-by-key.ts';

test.each([
  [300, true],
  [5, false],
])('in a vnode of mostly short tables, those of %i rows are sorted: %s', (length, areSorted) => {
  const rows = Array.from({ length }, (_, ts) => ({ ts, values: [1] }));
  const world = {
    columns: [column('ts', SqlType.TIMESTAMP, 0), column('v', SqlType.INT, 1)],
    tags: [column('k', SqlType.INT, 1)],
    tables: Array.from({ length: 20 }, (_, i) => ({ name: `t${i}`, vgId: 2, tags: [i], rows })),
    options: { blockRows: 4096, hasStats: true, hasNewestRow: true },
  };
  const select = parseStatement('select avg(v) from st interval(1s) group by tbname', {
    dialect: 2,
  });
  const [{ fragment }] = targetsOfPlan(planSelect(select, environmentOf(world)));
  const scan = scanOf(world, 2);
  Object.defineProperty(scan, 'sets', { value: { openBatches: () => [] } });
  const memory = new QueryMemory(1 << 20, new Account());
  const tables = tablesOfFragment(fragment, scan, new Slice());
  const steps = tablesByKey(new AggregateRun(fragment, memory.claim()), tables, scan, memory);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  expect(step.value !== undefined).toBe(areSorted);
  expect(scan.openCursors).toBe(0);
});
