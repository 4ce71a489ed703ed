/** Costly statements yield often, stay within their account, and end in rows or a clear refusal. */
import {
  Account,
  ErrorCode,
  MAX_STEP_UNITS,
  ResourcePool,
  SqlType,
  TaosError,
  batchBytes,
  seededRandom,
  workDone,
} from '@tdnode/common';
import { parseStatement, type SelectStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { costlyStatement } from '../../test/costly-statements.mjs';
import { column, environmentOf, scanOf, text, type World } from '../../test/world.ts';
import { planSelect } from '../plan/plan-select.ts';
import { runFragment } from './fragment/run-fragment.ts';
import { runPlan } from './run-plan.ts';

const MIB = 1024 * 1024;
/** A statement is cancelled after this much work, which takes several slices. */
const ENOUGH_UNITS = 12_000_000;

const rows = Array.from({ length: 4096 }, (_, i) => ({ ts: i * 1000, values: [i, text('aa')] }));
const world: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('a', SqlType.INT, 2, 4),
    column('s', SqlType.BINARY, 3, 16),
  ],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [{ name: 't', tags: [1], vgId: 2, rows }],
  options: { blockRows: 4096, hasStats: false, hasNewestRow: false },
};

class Enough extends Error {}

/** Runs a statement. Returns the most work between two yield points, the largest batch, and any refusal. */
async function measure(sql: string) {
  const pool = ResourcePool.of({ queries: 64 * MIB, buffers: 0, disk: 0 });
  const account = new Account(pool);
  const seen = { longestSlice: 0, largestBatch: 0, refusal: '' };
  try {
    const statement = parseStatement(sql, { dialect: 3 }) as SelectStatement;
    const plan = planSelect(statement, { ...environmentOf(world), dialect: 3 });
    const begun = workDone();
    let last = begun;
    const yielded = (): void => {
      seen.longestSlice = Math.max(seen.longestSlice, workDone() - last);
      last = workDone();
      if (last - begun > ENOUGH_UNITS) throw new Enough();
    };
    const result = runPlan(plan, {
      account,
      pause: async () => yielded(),
      isDue: () => true,
      async *open({ fragment, vgId }) {
        for (const bytes of runFragment(fragment, scanOf(world, vgId), account)) {
          yielded();
          if (bytes !== undefined) yield bytes;
        }
      },
    });
    for await (const batch of result)
      seen.largestBatch = Math.max(seen.largestBatch, batchBytes(batch));
  } catch (error) {
    const isLimit =
      error instanceof TaosError &&
      (error.code === ErrorCode.QRY_NOT_ENOUGH_BUFFER ||
        /too complex|too many/.test(error.message) ||
        /^the result of \w+ can have \d+ bytes/.test(error.detail ?? ''));
    if (isLimit) seen.refusal = error.detail ?? '';
    else if (!(error instanceof Enough)) throw error;
  }
  account.close();
  expect(pool.takenBytes('queries')).toBe(0);
  return seen;
}

const forty = Array.from(
  { length: 40 },
  (_, i) => `repeat(concat(s, '${'-'.repeat(60)}${i}'), 250)`,
).join();

test.each([
  `select ${forty} from t`,
  `select ${forty} from (select s from t limit 5000) x`,
  `select count(*) from t where repeat(s, 2000) like '%${'a'.repeat(500)}b'`,
  `select count(*) from t where position('${'a'.repeat(500)}b', repeat(s, 2000)) > 0`,
  `select count(*) from t x join t y on repeat(concat(x.s, y.s), 1000) like '%${'a'.repeat(500)}b'`,
  `with w as (select time_bucket(1d, ts) as ts, repeat(s, 2000) as s from t limit 100)
   select x.s from (select * from w order by ts) x join (select * from w order by ts) y on x.ts = y.ts`,
])('wide values and long patterns run in short slices, %#', async (sql) => {
  const { longestSlice, largestBatch, refusal } = await measure(sql);
  expect(refusal).toBe('');
  expect(longestSlice).toBeGreaterThan(0);
  expect(longestSlice).toBeLessThan(5 * MIB);
  expect(largestBatch).toBeLessThan(5 * MIB);
});

test('a row or a plan that cannot be done in one step is refused', async () => {
  const search = `select count(*) from t where regexp_matches(repeat(s, 8000), '${'a{1000}'.repeat(9)}b')`;
  expect((await measure(search)).refusal).toMatch(/^evaluating a row takes more than/);
  const steps = Array.from(
    { length: 13 },
    (_, i) => `c${i + 1} as (select * from c${i} union all select * from c${i})`,
  );
  const doubling = `with c0 as (select * from t), ${steps.join()} select count(*) from c13`;
  expect((await measure(doubling)).refusal).toMatch(/^planning a select takes more than/);
});

test.each(Array.from({ length: process.env['TDNODE_FULL'] === '1' ? 400 : 24 }, (_, seed) => seed))(
  'generated statement %i',
  async (seed) => {
    const random = seededRandom(seed);
    const { longestSlice, largestBatch } = await measure(costlyStatement(() => random.next()));
    expect(longestSlice).toBeLessThanOrEqual(MAX_STEP_UNITS);
    expect(largestBatch).toBeLessThanOrEqual(MAX_STEP_UNITS);
  },
);
