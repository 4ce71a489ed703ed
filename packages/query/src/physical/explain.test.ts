import { SqlType } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { column, environmentOf, scanOf } from '../../test/world.ts';
import type { World } from '../../test/world.ts';
import { decodeCounts } from '../exec/scan/counting-scan.ts';
import { runFragment } from '../exec/fragment/run-fragment.ts';
import { explainPlan } from './explain.ts';
import { targetsOfPlan, type QueryPlan } from './nodes.ts';
import { planSelect } from '../plan/plan-select.ts';

const world: World = {
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('a', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: ['t0', 't1'].map((name, i) => ({
    name,
    tags: [i],
    vgId: 2,
    rows: Array.from({ length: 100 }, (_, row) => ({ ts: row, values: [row] })),
  })),
  options: { blockRows: 10, hasStats: true, hasNewestRow: true },
};

function plan(sql: string): QueryPlan {
  const statement = parseStatement(sql, { dialect: 2 });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  return planSelect(statement, environmentOf(world));
}

/** One case for each rule: what reaches the vnodes, and what is left to the coordinator. */
test.each([
  'select server_version()',
  'select count(*), max(a) from st where ts >= 5 and a > 3 and g = 1 interval(1s) group by g slimit 2 limit 3',
  'select x.a from t0 x, t1 y where x.ts = y.ts order by x.ts desc limit 2',
  'select x.a from st x join st2 y on x.ts = y.ts and x.g = y.g where y.g = 1 and x.ts > 5 and y.a > 2',
  'select last(a) from (select * from t0 union all select * from t1) where ts < 9',
  'select abs(a) as x, g from st where (ts < 5 or a in (7, 9)) and g + 1 > 1 order by x desc, g limit 2',
  'select csum(a) from t0',
  'with d as (select ts, a * 2 as b, g from st) select g, avg(b) from d where b > 4 group by g having g = 1',
  'select * from (select ts, a from t0) order by ts desc limit 1',
  'select a from st partition by tbname limit 1',
  'select count(tbname) from st',
  'select x.a, y.a from t0 x left asof join t1 y where x.ts between 50 and 60',
  'select x.a, y.a from t0 x left window join t1 y window_offset(-5a, 2a) where x.ts between 50 and 60',
  'select x.a from st x left join st2 y on x.g = y.g and y.a > 1 where x.g = 1',
  'select a from t0 where a not in (select a from t1) and a > (select avg(a) from t1)',
  'select * from (select g, a - lag(a) over (partition by g order by ts) as d from st) where g = 1 and d > 0',
  'select _wstart, max(a) + 1 from t0 where ts >= 0 and ts < 100 interval(10a) fill(prev)',
])('%s', (sql) => {
  expect(explainPlan(plan(sql)).join('\n')).toMatchSnapshot();
});

test.each([
  ['select count(*) from st', { tables: 2, newestRows: 0, blocks: 20, pruned: 20, rows: 0 }],
  [
    'select sum(a) from t0 where a < 25',
    { tables: 1, newestRows: 0, blocks: 10, pruned: 9, rows: 10 },
  ],
  [
    'select count(*) from t0 where ts < 10 or ts >= 90',
    { tables: 1, newestRows: 0, blocks: 10, pruned: 10, rows: 0 },
  ],
  ['select last_row(a) from st', { tables: 0, newestRows: 2, blocks: 0, pruned: 0, rows: 0 }],
])('what a fragment read: %s', (sql, counts) => {
  const { fragment } = targetsOfPlan(plan(sql))[0]!;
  const batches = [...runFragment({ kind: 'counted', fragment }, scanOf(world, 2))];
  const last = batches.filter((batch) => batch !== undefined).at(-1)!;
  expect(decodeCounts(last)).toEqual({ ...counts, diskBytes: 0, diskWaitMs: 0 });
});
