/**
 * The work that a query does between two pauses is bounded. It is measured in batches read,
 * produced and passed on, never in time.
 */
import { SqlType } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { column, environmentOf, scanOf } from '../../../test/world.ts';
import type { World } from '../../../test/world.ts';
import { targetsOfPlan } from '../../physical/nodes.ts';
import { planSelect } from '../../plan/plan-select.ts';
import type { ScanBlock } from '../../scan.ts';
import { runFragment } from './run-fragment.ts';
import { runPlan } from '../run-plan.ts';

const ROWS = 40_000;
const T = 1_600_000_000_000;

const world: World = {
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('a', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [2, 3].map((vgId) => ({
    name: `t${vgId}`,
    tags: [vgId],
    vgId,
    rows: Array.from({ length: ROWS }, (_, i) => ({ ts: T + i * 1000, values: [i] })),
  })),
  options: { blockRows: 4096, hasStats: false, hasNewestRow: false },
};

/** The most batches that a query reads between two pauses of the merging thread. */
async function maxBatchesBetweenPauses(sql: string): Promise<number> {
  const statement = parseStatement(sql, { dialect: 2 });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  let drawn = 0;
  let most = 0;
  const counted = async function* (
    batches: Iterable<Uint8Array | undefined>,
  ): AsyncGenerator<Uint8Array> {
    for (const batch of batches) {
      if (batch === undefined) continue;
      most = Math.max(most, ++drawn);
      yield batch;
    }
  };
  const plan = planSelect(statement, environmentOf(world));
  const answer = runPlan(plan, {
    open: ({ fragment, vgId }) => counted(runFragment(fragment, scanOf(world, vgId))),
    isDue: () => drawn >= 2,
    pause: async () => {
      drawn = 0;
    },
  });
  // The consumer of the result pauses after each batch by itself.
  for await (const _ of answer) drawn = 0;
  return most;
}

/** The most blocks that a fragment reads in one time slice. */
function maxBlocksPerSlice(sql: string): number {
  const statement = parseStatement(sql, { dialect: 2 });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  const [target] = targetsOfPlan(planSelect(statement, environmentOf(world)));
  const scan = scanOf(world, target!.vgId);
  let read = 0;
  let most = 0;
  const open = scan.open.bind(scan);
  scan.open = (table, spec) => {
    const cursor = open(table, spec);
    const next = (): ScanBlock | undefined => {
      most = Math.max(most, ++read);
      return cursor.next();
    };
    return { next, close: () => cursor.close() };
  };
  for (const _ of runFragment(target!.fragment, scan)) read = 0;
  return most;
}

test.each([
  ['one group per row', 'select count(*) from st group by tbname, a'],
  ['one window per row', 'select count(*) from st interval(1s) group by tbname'],
])('%s, in an engine', (_name, sql) => {
  expect(maxBlocksPerSlice(sql)).toBeLessThanOrEqual(2);
});

test.each([
  ['one group per row', 'select count(*) from st group by tbname, a'],
  ['one window per row', 'select count(*) from st interval(1s) group by tbname'],
  ['a global sort over all tables', 'select * from st order by ts desc'],
])('%s', async (_name, sql) => {
  // Each fragment sends ten batches or more, and each of the two may have one in flight.
  expect(await maxBatchesBetweenPauses(sql)).toBeLessThanOrEqual(4);
});

test('a merge pauses within a batch when isDue returns true', async () => {
  const statement = parseStatement('select count(*) from st group by tbname, a', { dialect: 2 });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  let pauses = 0;
  const answer = runPlan(planSelect(statement, environmentOf(world)), {
    open: async function* ({ fragment, vgId }) {
      for (const batch of runFragment(fragment, scanOf(world, vgId)))
        if (batch !== undefined) yield batch;
    },
    isDue: () => true,
    pause: async () => {
      pauses++;
    },
  });
  const { value } = await answer.next();
  expect(value?.rows).toBeGreaterThan(0);
  // By then two tables' groups were merged, at most 512 at a time.
  expect(pauses).toBeGreaterThan((2 * ROWS) / 512);
  await answer.return(undefined);
});
