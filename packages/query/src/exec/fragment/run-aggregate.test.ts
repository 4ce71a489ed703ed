import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { SqlType } from '@tdnode/common';
import { parseStatement, type SelectStatement } from '@tdnode/sql';
import { expect, test, vi } from 'vitest';
import { column, environmentOf, scanOf, type World } from '../../../test/world.ts';
import { targetsOfPlan } from '../../physical/nodes.ts';
import { planSelect } from '../../plan/plan-select.ts';
import { AggregateRun } from '../aggregate/aggregate-run.ts';
import { runFragment } from './run-fragment.ts';

const world: World = {
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('a', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [0, 1].map((t) => ({
    name: `t${t}`,
    tags: [t],
    vgId: 2,
    rows: Array.from({ length: 60_000 }, (_, i) => ({ ts: 1000 * i, values: [i] })),
  })),
  options: { blockRows: 1000, hasStats: false, hasNewestRow: false },
};

test('states that were sent are freed while the fragment goes on', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const select = parseStatement('select sum(a) from st interval(1s) group by tbname', {
    dialect: 2,
  });
  const [target] = targetsOfPlan(planSelect(select as SelectStatement, environmentOf(world)));
  const next = vi.spyOn(AggregateRun.prototype, 'next');
  const work = runFragment(target!.fragment, scanOf(world, 2));
  while (next.mock.calls.length < 2) expect(work.next().done).toBe(false);
  const sent = next.mock.contexts.map((run) => new WeakRef(run as object));
  next.mockRestore();
  await setImmediate();
  collect();
  expect(sent.map((run) => run.deref() === undefined)).toEqual([true, true]);
  work.return(undefined);
});
