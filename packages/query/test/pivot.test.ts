/** Pivots and filtered aggregates with rollups, grants and many columns. */
import { MS_PER_DAY } from '@tdnode/common';
import { openWithTables, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

const numbers = (length: number): number[] => Array.from({ length }, (_, i) => i);

async function open(settings = {}): Promise<DirectServer> {
  const { server } = await openWithTables(new ManualClock(), '', settings);
  onTestFinished(() => server.close());
  return server;
}

describe('groups by a tag give the rows of the filters, in their order', () => {
  const START = 1_599_900_000_000;
  let server: DirectServer;
  beforeAll(async () => {
    ({ server } = await openWithTables(new ManualClock(), '', {
      maxVgroupsPerDb: 3,
      minTablesPerVnode: 4,
      tableIncStepPerVnode: 4,
    }));
    await server.sql('create table r (ts timestamp, v int, s nchar(4)) tags (dev int, p int)');
    for (const t of numbers(40)) {
      const rows = numbers(1 + (t % 7)).map(
        (i) =>
          `(${START + (i * (1 + (t % 3)) + (t % 2)) * 20_000}, ${(i + t) % 4 === 0 ? null : (i * t) % 11}, 's${t % 9}')`,
      );
      const p = t % 13 === 0 ? null : (t * 7) % 22;
      await server.sql(
        `insert into r${t} using r tags (${p === 20 ? 9 : t % 2}, ${p}) values ${rows.join('')}`,
      );
    }
  });
  afterAll(() => server.close());

  const CLAUSES = [
    '',
    'where dev = 9',
    'where dev = 8',
    'where v > 3 group by dev order by dev desc',
    'partition by p',
    'partition by s',
    'partition by tbname interval(1m) limit 1',
    'interval(40s) sliding(20s) order by _wstart desc limit 5',
    `where ts >= ${START + 30_000} and ts < ${START + 500_000} partition by dev interval(1m) fill(prev)`,
  ];
  test.each([
    ['avg(v)'],
    ['count(*)'],
    ['count(v)', 'max(s)'],
    ['last(v)'],
    ['first(s)', 'last_row(v)'],
    ['mode(v)', "string_agg(s, '')"],
    ['hyperloglog(v)', 'regr_count(v, v)'],
    ['increase(v)'],
  ])('%s', async (...calls) => {
    for (const [at, clauses] of CLAUSES.entries())
      for (const dialect of [2, 3, 33] as const) {
        const select = (test: (p: number) => string): string => {
          const items = numbers(16).map(
            (p) => `${calls[p % calls.length]} filter (where ${test(p)})`,
          );
          return `select ${items.join()}${at % 4 === 3 ? ', count(*)' : ''} from r ${clauses}`;
        };
        const rowsOf = async (sql: string) => (await server.query(sql, 'UTC', dialect)).rows;
        const sql = select((p) => `p = ${p}`);
        expect((await rowsOf(`explain ${sql}`)).join()).toContain('Pivot');
        expect(await rowsOf(sql), `${dialect}: ${clauses}`).toEqual(
          await rowsOf(select((p) => `p + 0 = ${p}`)),
        );
      }
  });
});

test('a rollup gives all days, also those that only an unlisted table has', async () => {
  const server = await open();
  const first = (Math.floor(server.dnode.clock.now() / MS_PER_DAY) - 365) * MS_PER_DAY;
  const days = numbers(365).map((day) => `(${first + day * MS_PER_DAY}, ${day})`);
  await server.sql(
    `insert into a (ts, v) values ${days.slice(1).join('')} b (ts, v) values ${days[0]}`,
  );
  const spellings = ['sum', 'avg', 'last'].flatMap((name) => [
    `select _wstart, ${name}(v) filter (where g = 1) from m interval(1h)`,
    `select * from m pivot (${name}(v) for g in (1) group by time_bucket(1d, ts))`,
  ]);
  // These plans are cached before the rollup exists.
  for (const sql of [...spellings, ...spellings, ...spellings]) await server.query(sql);
  await server.sql('create tsma hourly on m function(sum(v), avg(v), last(v)) interval(1h)');
  for (let i = 0; i < 6; i++) await server.advance(20_000);
  await server.sql('alter stable m keep 30');
  for (let i = 0; i < 6; i++) await server.advance(20_000);
  expect((await server.sql('select v from m')).length).toBeLessThanOrEqual(30);
  const rows = numbers(365).map((day) => [first + day * MS_PER_DAY, day === 0 ? null : day]);
  for (const sql of spellings)
    expect(await server.query(sql), sql).toEqual({ rows, warning: undefined });
});

test('a user sees neither the values nor the tags outside a grant', async () => {
  const server = await open();
  await server.sql('insert into a (ts, v) values (now, 1) b (ts, v) values (now, 2)');
  await server.sql("create user ann pass 'Secret_123'");
  await server.sql('revoke all on *.* from ann');
  await server.sql('grant read on d.m with g = 1 to ann');
  const pivot = (values: string): string =>
    `select * from (select g, v from m) pivot (sum(v) for g in (${values}))`;
  expect(await server.sql(pivot('select tags g from m'))).toEqual([[1, 2]]);
  expect(await server.sql(pivot('select tags g from m'), 'ann')).toEqual([[1]]);
  expect(await server.sql(pivot('1, 2'), 'ann')).toEqual([[1, null]]);
  await server.sql('create table other (ts timestamp, g int)');
  await expect(server.sql(pivot('select g from other'), 'ann')).rejects.toThrow();
  const cached = 'select sum(v) filter (where g = 1), sum(v) filter (where g = 2), count(*) from m';
  for (let i = 0; i < 3; i++) expect(await server.sql(cached)).toEqual([[1, 2, 2]]);
  expect(await server.sql(cached, 'ann')).toEqual([[1, null, 1]]);
});

test('a subquery gives up to 4,096 columns', async () => {
  const server = await open({ maxSQLLength: 1_000_000 });
  await server.sql(
    `insert into a (ts, v) values ${numbers(4097)
      .map((i) => `(now - ${i}s, ${i})`)
      .join('')}`,
  );
  const pivot = (count: number): string =>
    `select * from (select v from m) pivot (max(v) for v in (select v from a where v < ${count}))`;
  expect(await server.sql(pivot(4096))).toEqual([numbers(4096)]);
  await expect(server.sql(pivot(4097))).rejects.toThrow('invalid pivot');
});

test('a continuous query takes filters on a tag', async () => {
  const server = await open();
  await server.sql(
    'create stream s fill_history 1 into daily as select _wstart, sum(v) filter (where g = 1) as one, last_row(v) filter (where g = 2) as two from m interval(1d)',
  );
  await server.sql('insert into a (ts, v) values (now - 3d, 1) b (ts, v) values (now - 3d, 2)');
  await server.advanceUntil(3_600_000, async () =>
    expect(await server.sql('select one, two from daily')).toEqual([[1, 2]]),
  );
});
