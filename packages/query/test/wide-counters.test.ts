/** Rates and variances of 64-bit integers keep steps that a double would round away. */
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const NOW = Date.UTC(2024, 0, 10);
const START = Date.UTC(2024, 0, 1);
const HOUR_S = 3600;
/** One row an hour. Their variance is 14. */
const STEPS = [0, 2, null, 4, 10];
const CALLS = `rate(n) * ${HOUR_S}, irate(n) * ${HOUR_S}, var_pop(n), stddev(n) * stddev(n)`;

async function open(type: string, valuesOf: readonly (bigint | null)[]) {
  const { server } = await openWithTables(new ManualClock(NOW), 'vgroups 2', { sqlDialect: 3 });
  onTestFinished(() => server.close());
  await server.sql(`create stable c (ts timestamp, n ${type}) tags (g int)`);
  for (const [at, value] of valuesOf.entries()) {
    for (const table of ['c1', 'c2'])
      await server.sql(
        `insert into ${table} using c tags (1) values (${START + at * HOUR_S * 1000}, ${value})`,
      );
    if (at === 1) await server.sql('flush database d');
  }
  return server;
}

const near = (...numbers: number[]): unknown[] => numbers.map((one) => expect.closeTo(one, 6));

test.each([
  ['bigint', 1_700_000_000_000_000_001n],
  ['bigint', -9_000_000_000_000_000_001n],
  ['bigint', 2n ** 53n - 3n],
  ['bigint', 7n],
  ['bigint unsigned', 2n ** 64n - 20n],
])('%s from %s', async (type, base) => {
  const server = await open(
    type,
    STEPS.map((step) => (step === null ? null : base + BigInt(step))),
  );
  expect(await server.sql(`select ${CALLS} from c1`)).toEqual([near(2.5, 6, 14, 14)]);
  expect(await server.sql(`select ${CALLS} from c`)).toEqual([near(5, 12, 14, 14)]);
  const joined = 'select x.ts, x.n from c x join c y on x.ts = y.ts and x.tbname = y.tbname';
  expect(await server.sql(`select ${CALLS} from (${joined})`)).toEqual([near(5, 12, 14, 14)]);
  const frames = 'select var_pop(n) over (order by ts rows 1 preceding) from c1';
  expect((await server.sql(frames)).flat()).toEqual(near(0, 1, 0, 0, 9));

  await server.sql('create tsma hourly on c function(stddev(n)) interval(1h)');
  for (let round = 0; round < 4; round++) await server.advance(11_000);
  expect(await server.sql('select stddev(n) from c')).toEqual([near(Math.sqrt(14))]);
});

test('a reset keeps the small steps around it', async () => {
  const base = 1_700_000_000_000_000_001n;
  const server = await open('bigint', [base, base + 3n, 5n, 9n]);
  expect(await server.sql(`select rate(n) * ${HOUR_S} from c1`)).toEqual([near(4)]);
});
