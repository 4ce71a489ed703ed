/** The work and the memory of programs in scans. `test/duckdb/dictionaries.test.ts` checks their results. */
import { workDone } from '@tdnode/common';
import { BUILD_LEVEL } from '@tdnode/contracts';
import { borrowVector, returnVector } from '@tdnode/kernels';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { codedWorld } from '../../../test/coded-world.ts';
import { environmentOf, queryAt, scanOf, type World } from '../../../test/world.ts';
import { targetsOfPlan } from '../../physical/nodes.ts';
import { planSelect } from '../../plan/plan-select.ts';
import { runFragment } from '../fragment/run-fragment.ts';

function start(sql: string, world: World): Generator<Uint8Array | undefined> {
  const statement = parseStatement(sql, { dialect: 3 });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  const [target] = targetsOfPlan(planSelect(statement, environmentOf(world)));
  return runFragment(target!.fragment, scanOf(world, 2));
}

function workOf(sql: string, dictionaries?: 'block' | 'scan'): number {
  const run = start(sql, codedWorld({ blockRows: 110, dictionaries }));
  const before = workDone();
  expect([...run].length).toBeGreaterThan(0);
  return workDone() - before;
}

test.each([
  "select count(*) from st where lower(side) like '%l_'",
  "select count(*) from st where side like '%l_'",
  "select upper(side || '!'), count(*) from st group by 1",
  'select count(*) from st where sqrt(q) > 1',
])('%s runs once for each value, and once for a shared dictionary', (sql) => {
  expect(workOf(sql, 'block')).toBeLessThan(workOf(sql) / 4);
  expect(workOf(sql, 'scan')).toBeLessThan(workOf(sql, 'block') / 2);
});

test('a part of one column runs on its dictionary beside other columns', () => {
  const sql = "select sum(case when lower(side || side || side) like '%y_' then q end) from st";
  expect(workOf(sql, 'block')).toBeLessThan(workOf(sql) / 3);
});

function freeVectors(): number {
  const all = [];
  for (let vector = borrowVector(); vector !== undefined; vector = borrowVector()) all.push(vector);
  all.forEach(returnVector);
  return all.length;
}

test('borrowed vectors are returned when a query ends, fails or is abandoned', async () => {
  const world = codedWorld({ blockRows: 75, dictionaries: 'block' });
  const free = freeVectors();
  await queryAt(
    BUILD_LEVEL,
    'select a * 2 from (select x + q a from st limit 500) order by 1',
    world,
  );
  expect(freeVectors()).toBe(free);
  const failing = queryAt(BUILD_LEVEL, 'select sum(x + q), sum(n * 2 + q) from st', world);
  await expect(failing).rejects.toThrow('integer out of range');
  expect(freeVectors()).toBe(free);
  const items = Array.from({ length: 500 }, (_, i) => `x * q + ${i}`);
  const run = start(`select ${items.join()} from st`, world);
  // The first batch is full in the middle of a block.
  while (run.next().value === undefined);
  expect(freeVectors()).toBeGreaterThan(0);
  expect(freeVectors()).toBeLessThan(free);
  run.return(undefined);
  expect(freeVectors()).toBe(free);
});
