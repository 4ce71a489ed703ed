/** Counters and sums from a rollup's states equal those of the rows, before and after these expire. */
import { MS_PER_DAY } from '@tdnode/common';
import { openWithTables, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const clock = new ManualClock();
const FIRST = (Math.floor(clock.now() / MS_PER_DAY) - 12) * MS_PER_DAY;
/** Beyond the integers that a double holds. */
const HUGE = 2n ** 60n;
let server: DirectServer;

async function settle(): Promise<void> {
  for (let i = 0; i < 6; i++) await server.advance(20_000);
}

/** A reading every 25 minutes for 11 days, with resets, NULLs, and gaps of up to two days. */
function readings(seed: number): string {
  const rows: string[] = [];
  let value = 0;
  for (let i = 0; i < 630; i++) {
    value = (i + seed) % 53 === 0 ? 2 : value + ((i * seed) % 7);
    if ((i + 10 * seed) % 260 > 140 || i % 31 > 24) continue;
    const values = i % 11 === 0 ? 'null, null, null' : `${value}, ${HUGE + BigInt(i)}, ${-value}`;
    rows.push(`(${FIRST + i * 25 * MINUTE + seed}, ${values})`);
  }
  return rows.join('');
}

beforeAll(async () => {
  ({ server } = await openWithTables(clock));
  await server.sql('create database o');
  for (const db of ['d', 'o']) {
    await server.sql(`create table ${db}.c (ts timestamp, v int, w bigint, x bigint) tags (g int)`);
    for (const seed of [1, 5])
      await server.sql(
        `insert into ${db}.c${seed} using ${db}.c tags (0) values ${readings(seed)}`,
      );
  }
  const functions = 'increase(v), increase(w), twa(v), avg(v), avg(w), sum(x)';
  await server.sql(`create tsma hourly on c function(${functions}) interval(1h)`);
  await server.sql('create recursive tsma daily on hourly interval(1d)');
  await settle();
});
afterAll(() => server.close());

const QUERIES = [
  'select increase(v), increase(w) from $.c',
  'select increase(v), sum(v), avg(x) from $.c interval(1d)',
  'select increase(v) from $.c interval(6h) sliding(2h)',
  "select date_trunc('month', ts), increase(v) from $.c group by 1",
  'select weekday(ts), increase(v), twa(v) from $.c1 group by 1',
  'select tbname, twa(v) from $.c partition by tbname interval(1h)',
  'select twa(v) from $.c5 interval(1d)',
  'select increase(v) from $.c where v is not null interval(3h)',
  // The reading before these ranges lies in the previous hour, days back, or nowhere.
  ...[5, 70, 100, 0].map(
    (hours) =>
      `select increase(v), twa(v) from $.c1 where ts >= ${FIRST + hours * HOUR} interval(2d)`,
  ),
  `select increase(v) from (select * from $.c where ts >= ${FIRST + 70 * HOUR}) where ts >= ${FIRST + 120 * HOUR}`,
];

async function expectAsRaw(sql: string): Promise<void> {
  const rounded = async (db: string): Promise<object> => {
    const { rows, warning } = await server.query(sql.replace('$', db));
    const round = (value: unknown): unknown =>
      typeof value === 'number' && !Number.isInteger(value) ? Math.round(value * 1e6) / 1e6 : value;
    return { rows: rows.map((row) => row.map(round)), warning };
  };
  expect((await server.query(`explain ${sql.replace('$', 'd')}`)).rows.join(), sql).toContain(
    ', rollup ',
  );
  expect(await rounded('d'), sql).toEqual(await rounded('o'));
}

test('while the rows are kept', async () => {
  for (const sql of QUERIES) await expectAsRaw(sql);
  await expectAsRaw(`select increase(v), twa(v) from $.c1 where ts > ${FIRST + 90 * MINUTE}`);
  // The mean of these has lost digits, so their rows are read.
  await expectAsRaw(`select sum(w) from $.c1 where ts < ${FIRST + 2 * HOUR}`);
});

test('right after a late row, and once it is stored', async () => {
  for (const db of ['d', 'o'])
    await server.sql(`insert into ${db}.c1 values (${FIRST + 80 * HOUR}, 1, null, 4)`);
  for (const sql of QUERIES) await expectAsRaw(sql);
  await settle();
  for (const sql of QUERIES) await expectAsRaw(sql);
});

test('after most rows are removed', async () => {
  await server.sql('alter stable c keep 3');
  await server.sql('flush database d');
  for (let day = 0; day < 3; day++) await server.advance(MS_PER_DAY).then(settle);
  await server.sql('alter stable c keep 3650');
  await settle();
  const old = `select /*+ skip_tsma() */ count(*) from c where ts < ${FIRST + 5 * MS_PER_DAY}`;
  expect((await server.query(old)).rows).toEqual([[0]]);
  for (const sql of QUERIES) await expectAsRaw(sql);
});

test('a tolerance needs the rows', async () => {
  const { rows } = await server.query('explain select increase(v, 3) from c');
  expect(rows.join()).not.toContain(', rollup ');
});
