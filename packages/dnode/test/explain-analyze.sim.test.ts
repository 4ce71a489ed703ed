/** `explain analyze` in a cluster: the rows and spills of each operator, and the totals. */
import { POSTGRES_DIALECT } from '@tdnode/common';
import { Coordinator } from '@tdnode/coordinator';
import { withoutPushDown } from '@tdnode/query';
import { allRowsOf, startCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test, vi } from 'vitest';

const START_MS = 1_700_000_000_000;
const CONTEXT = { user: 'root', password: '', pathDb: 'd', dialect: 3, clientAddress: '127.0.0.1' };
const DEVICES = 4;
const ROWS_PER_INSERT = 5000;
const SMALL_BUDGET = { queryMemoryBytes: 1 << 20 };
const RANKS_BY_TABLE =
  'select sum(r) from (select rank() over (partition by tbname order by v) as r from m)';

async function dnodeWith(rows: number): Promise<LocalDnode> {
  const settings = { sqlDialect: 3, balance: 0 };
  const { first } = await startCluster({ dnodes: 2, settings });
  await sql(first, 'create database d keep 36500 vgroups 2');
  await sql(first, 'create table d.m (ts timestamp, v int) tags (dev int)');
  for (let dev = 0; dev < DEVICES; dev++)
    for (let start = 0; start < rows; start += ROWS_PER_INSERT) {
      const length = Math.min(ROWS_PER_INSERT, rows - start);
      const values = Array.from({ length }, (_, i) => `(${START_MS + start + i},${(i * i) % 97})`);
      await sql(first, `insert into d.t${dev} using d.m tags (${dev}) values ${values.join('')}`);
    }
  return first;
}

async function analyze(
  { core }: LocalDnode,
  text: string,
  options = {},
  context = CONTEXT,
): Promise<string[]> {
  const coordinator = new Coordinator({ ...core.coordinatorOptions, ...options });
  const { batches } = await coordinator.execute(Buffer.from(`explain analyze ${text}`), context);
  return (await allRowsOf(batches)).map((row) => String(row).trim());
}

/** The line below the first operator with this name. */
function below(lines: readonly string[], operator: string): string | undefined {
  return lines[lines.findIndex((line) => line.startsWith(operator)) + 1];
}

test('operators show their rows, and the totals add up', async () => {
  const dnode = await dnodeWith(100);
  const lines = await analyze(
    dnode,
    'select v, count(*) as n from m where v < (select max(v) from m) group by v order by n limit 3',
  );
  const [[groups]] = await sql(dnode, 'select count(distinct v) - 1 from d.m');
  expect(below(lines, 'Limit')).toMatch(/^returned 3 rows; [\d.]+ ms$/);
  expect(below(lines, 'Gather')).toContain(`returned ${Number(groups)} rows; waited `);
  const totals = lines.slice(-5);
  expect(totals[0]).toMatch(/^Planning, with [\d.]+ ms for 1 query of its own: /);
  expect(totals[4]).toMatch(/^3 rows in /);
  const times = totals.map((line) => Number(/([\d.]+) ms$/.exec(line)![1]));
  const total = times.pop()!;
  expect(times.reduce((sum, ms) => sum + ms)).toBeCloseTo(total, 1);
});

test("it measures in PostgreSQL's dialect", async () => {
  const text = 'select v::text from m order by v nulls last limit 2';
  const lines = await analyze(
    await dnodeWith(10),
    text,
    {},
    { ...CONTEXT, dialect: POSTGRES_DIALECT },
  );
  expect(below(lines, 'Sort')).toMatch(/^returned 2 rows/);
});

test('a union counts the rows of its branches', async () => {
  const lines = await analyze(await dnodeWith(10), 'select v from t0 union all select v from m');
  expect(below(lines, 'Union')).toMatch(/^returned 50 rows/);
});

test('a sort that moves to a merge thread counts its rows once, and shows its spill', async () => {
  const dnode = await dnodeWith(50_000);
  const onThread = vi.spyOn(dnode.core.coordinatorOptions.merges, 'run');
  const lines = await withoutPushDown(() =>
    analyze(dnode, 'select ts, v from m order by v', SMALL_BUDGET),
  );
  expect(onThread).toHaveBeenCalledOnce();
  expect(below(lines, 'Sort')).toMatch(/^returned 200000 rows; \d+ bytes spilled; /);
  expect(below(lines, 'Gather')).toMatch(/^returned 200000 rows; waited /);
});

test('the operators of a part show the sums over its vgroups', async () => {
  const lines = await analyze(await dnodeWith(50_000), RANKS_BY_TABLE, SMALL_BUDGET);
  expect(below(lines, 'Partial aggregate')).toMatch(/^returned 2 rows; /);
  expect(below(lines, 'Window')).toMatch(/^returned 200000 rows; \d+ bytes spilled; /);
  expect(lines.filter((line) => line.startsWith('returned 100000 rows'))).toHaveLength(2);
});
