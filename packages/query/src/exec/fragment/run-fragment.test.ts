/** Time slices, cancellation and memory budgets of running fragments. */
import { Account, ErrorCode, ResourcePool, SqlType } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { column, environmentOf, query, scanOf } from '../../../test/world.ts';
import type { World } from '../../../test/world.ts';
import { targetsOfPlan } from '../../physical/nodes.ts';
import { planSelect } from '../../plan/plan-select.ts';
import { runFragment } from './run-fragment.ts';

const world: World = {
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('a', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [0, 1, 2].map((t) => ({
    name: `t${t}`,
    tags: [t],
    vgId: 2,
    rows: Array.from({ length: 60_000 }, (_, i) => ({
      ts: 1000 + i * 3 + t,
      values: [(i * 7919) % 1000],
    })),
  })),
  options: { blockRows: 1000, hasStats: false, hasNewestRow: false },
};

function start(sql: string): {
  readonly work: Generator<Uint8Array | undefined>;
  readonly scan: ReturnType<typeof scanOf>;
} {
  const statement = parseStatement(sql, { dialect: 2 });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  const scan = scanOf(world, 2);
  return {
    work: runFragment(
      targetsOfPlan(planSelect(statement, environmentOf(world)))[0]!.fragment,
      scan,
    ),
    scan,
  };
}

test.each([
  'select sum(a) from st where a > 10',
  'select * from st where a > 1000',
  'select ts from st order by ts',
  'select max(a) from st interval(1s)',
])('%s yields within about 300,000 rows', (sql) => {
  const { work, scan } = start(sql);
  let blocks = 0;
  for (const _ of work) {
    expect(scan.blocksRead - blocks).toBeLessThanOrEqual(300);
    blocks = scan.blocksRead;
  }
  expect(scan.openCursors).toBe(0);
});

/** Plain ranges would become one lookup. */
const wide = Array.from({ length: 250 }, (_, i) => `a > ${2000 + i} and a <> 5000`).join(' or ');

test.each([
  'select count(*) from st where $',
  'select * from st where $',
  'select * from st where $ order by ts',
  'select * from st where $ order by ts limit 5',
  'select diff(a) from st where $ group by tbname',
  'select interp(a) from st where ts = 100000 and ($)',
])('%s, with 500 conditions, yields after one or two blocks', (sql) => {
  const { work, scan } = start(sql.replace('$', wide));
  let blocks = 0;
  let most = 0;
  for (const _ of work) {
    most = Math.max(most, scan.blocksRead - blocks);
    blocks = scan.blocksRead;
  }
  expect(blocks).toBeGreaterThan(20);
  expect(most).toBeLessThanOrEqual(2);
});

test.each([
  'select * from st',
  'select * from st order by ts desc',
  'select avg(a) from st where a > 1',
])('cancelling %s closes its cursors', (sql) => {
  const { work, scan } = start(sql);
  work.next();
  work.return(undefined);
  expect(scan.openCursors).toBe(0);
});

test('a limit stops the scan', () => {
  const { work, scan } = start('select * from st limit 10');
  expect([...work].filter((step) => step !== undefined)).toHaveLength(1);
  expect(scan.blocksRead).toBeLessThanOrEqual(2);
});

test.each([
  'select count(*) from st group by a',
  'select count(*) from st interval(10a)',
  'select * from st order by ts',
])('%s stops at the memory budget', async (sql) => {
  const small: World = { ...world, environment: { memoryBudgetBytes: 20_000 } };
  await expect(query(sql, small)).rejects.toMatchObject({ code: ErrorCode.QRY_NOT_ENOUGH_BUFFER });
});

test.each([
  ['ascending', (i: number) => i],
  ['descending', (i: number) => 4999 - i],
  ['shuffled', (i: number) => (i * 7919) % 5000],
])('the first names of many tables need no list of all, created %s', async (_order, numberOf) => {
  const tables = Array.from({ length: 5000 }, (_, i) => ({
    name: `t${String(numberOf(i)).padStart(4, '0')}`,
    tags: [i % 3],
    vgId: 2 + (i % 2),
    rows: [],
  }));
  // A list of one vnode's tables takes 250,000 bytes.
  const small: World = { ...world, tables, environment: { memoryBudgetBytes: 100_000 } };
  const namesOf = async (clauses: string): Promise<unknown[]> =>
    (await query(`select tags tbname from st ${clauses}`, small)).rows.flat();
  const all = tables.map(({ name }) => name).sort();
  const some = tables.flatMap(({ name, tags }) => (tags[0] === 1 ? [name] : [])).sort();

  expect(await namesOf('order by tbname limit 1')).toEqual(['t0000']);
  expect(await namesOf('order by tbname limit 101')).toEqual(all.slice(0, 101));
  expect(await namesOf('order by tbname limit 10 offset 95')).toEqual(all.slice(95, 105));
  expect(await namesOf('order by tbname desc limit 7')).toEqual(all.slice(-7).reverse());
  expect(await namesOf('where g = 1 order by tbname limit 20')).toEqual(some.slice(0, 20));
  await expect(namesOf('order by tbname')).rejects.toMatchObject({
    code: ErrorCode.QRY_NOT_ENOUGH_BUFFER,
  });
});

test('the coordinator sorts the rows if one block per table does not fit in memory', async () => {
  const whole = await query('select ts, a from st order by ts desc limit 5000, 50', world);
  const small: World = { ...world, environment: { memoryBudgetBytes: 60_000 } };
  const answer = await query('select ts, a from st order by ts desc limit 5000, 50', small);
  expect(answer.rows).toHaveLength(50);
  expect(answer.rows).toEqual(whole.rows);
});

test('states of many groups and windows are sent in pieces and merge to the full result', async () => {
  const large: World = {
    ...world,
    tables: [0, 1].map((t) => ({
      name: `t${t}`,
      tags: [t],
      vgId: 2,
      rows: Array.from({ length: 40_000 }, (_, i) => ({ ts: i * 1000, values: [i % 30_000] })),
    })),
  };
  const windows = await query('select count(*) from st interval(1s) group by tbname', large);
  expect(windows.rows).toHaveLength(80_000);
  expect(new Set(windows.rows.map(([, count]) => count))).toEqual(new Set([1]));
  const groups = await query('select sum(a), count(*) from st group by tbname, a', large);
  expect(groups.rows).toHaveLength(60_000);
  expect(groups.rows.slice(9_999, 10_001).map((row) => row.slice(0, 2))).toEqual([
    [19_998, 2],
    [10_000, 1],
  ]);
});

test('a percentile over more values than one piece can hold', async () => {
  const rows = Array.from({ length: 600_000 }, (_, i) => ({ ts: i, values: [i] }));
  const large = { ...world, tables: [{ name: 't0', tags: [0], vgId: 2, rows }] };
  const answer = await query('select percentile(a, 50) from t0', large);
  expect(answer.rows).toEqual([[299_999.5]]);
});

test.each([
  ['many columns', Array.from({ length: 1000 }, () => 'a').join()],
  ['a long string', `a, '${'x'.repeat(100_000)}'`],
])('wider rows give shorter batches: %s', async (_what, items) => {
  for (const rest of ['', ' order by ts', ' order by ts limit 3000']) {
    const { work } = start(`select ${items} from st${rest}`);
    const first = work.next().value;
    work.return(undefined);
    expect(first?.length ?? 0).toBeLessThan(2 ** 20 + 1000 * 16);
  }
  const answer = await query(`select ${items} from st order by ts limit 20`, world);
  expect(answer.rows).toHaveLength(20);
});

test('no function produces unbounded strings', async () => {
  const sql = `select concat('${'x'.repeat(70_000)}', 'y') from st`;
  await expect(query(sql, world)).rejects.toMatchObject({
    detail: expect.stringContaining('70001 bytes'),
  });
});

test('fragments share a pool and release their memory', () => {
  const pool = ResourcePool.of({ queries: 20 << 20, buffers: 0, disk: 0 });
  const rows = Array.from({ length: 250_000 }, (_, i) => ({ ts: i * 10, values: [i] }));
  const large = { ...world, tables: [{ name: 't0', tags: [0], vgId: 2, rows }] };
  const statement = parseStatement('select count(*) from st interval(10a)', { dialect: 2 });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  const { fragment } = targetsOfPlan(planSelect(statement, environmentOf(large)))[0]!;
  /** Runs to the first batch, by which time all memory is claimed. */
  const begin = (): Generator<Uint8Array | undefined> => {
    const work = runFragment(fragment, scanOf(large, 2), new Account(pool));
    while (work.next().value === undefined);
    return work;
  };
  const first = begin();
  const alone = pool.takenBytes('queries');
  // The second finds less memory, and sends its states earlier.
  const second = begin();
  expect(pool.takenBytes('queries') - alone).toBeLessThan(alone);
  first.return(undefined);
  second.return(undefined);
  expect(pool.takenBytes('queries')).toBe(0);
});
