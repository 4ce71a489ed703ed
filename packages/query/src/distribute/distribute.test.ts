import { ScratchDisk, SqlType, seededRandom, timeArithmetic } from '@tdnode/common';
import { MemoryFileSystem, assertNothingOpen, isFull } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { PartsRunner } from '../../test/parts.ts';
import { NOW, column, text, type World } from '../../test/world.ts';
import { explainPlan } from '../physical/explain.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import { withoutPushDown } from '../tuning/rule-switches.ts';

const START_MS = NOW - 3_600_000;
const TABLES = 9;

/** `dev` tells tables apart, `rack` vgroups, and `site` neither. Values have many ties, and exact sums. */
function worldOf(
  seed: number,
  vgroups: number,
  rows: number,
  settings: Partial<PlanEnvironment> = {},
): World {
  const random = seededRandom(seed);
  const below = (count: number) => Math.floor(random.next() * count);
  const times = timeArithmetic(settings.precision ?? 'ms');
  const tables = Array.from({ length: TABLES }, (_, i) => {
    const vgId = 2 + (i % vgroups);
    let ms = START_MS + below(4) * 1000;
    return {
      name: `t${(i * 4) % TABLES}`,
      vgId,
      tags: [i === 3 ? null : (i * 7) % TABLES, text(`r${9 - vgId}`), i === 5 ? null : i >> 2],
      rows: Array.from({ length: i === 0 ? 5 : i === 7 ? 0 : rows }, () => ({
        ts: times.fromMs((ms += 1000 * (1 + below(3) ** 3))),
        values: [below(9) === 0 ? null : below(6), below(3)],
      })),
    };
  });
  return {
    columns: [
      column('ts', SqlType.TIMESTAMP, 0),
      column('v', SqlType.DOUBLE, 1),
      column('k', SqlType.INT, 2),
    ],
    tags: [
      column('dev', SqlType.INT, 1),
      column('rack', SqlType.BINARY, 2),
      column('site', SqlType.INT, 3),
    ],
    tables,
    options: { blockRows: Math.ceil(rows / 3), hasStats: true, hasNewestRow: true },
    // With this budget, a hundred rows count as a large side of a join.
    environment: { dialect: 3, now: times.fromMs(NOW), memoryBudgetBytes: 3 << 20, ...settings },
  };
}

const timeAt = (seconds: number) => `'${new Date(START_MS + seconds * 1000).toISOString()}'`;
const KEYS = ['tbname', 'tbname', 'dev', 'rack', 'site'];

/** Each has the columns ts, p (the key), s (another value) and x. */
const SOURCES: ((key: string) => string)[] = [
  (key) => `select ts, ${key} as p, site as s, v as x from st`,
  (key) => `select ts, ${key} as p, k as s, v as x from st where v > 0 and site < 2`,
  (key) => `select ts, ${key} as p, k as s, v as x from st order by ts`,
  (key) => `select ts, ${key} as p, k as s, v as x from st partition by ${key} limit 4`,
  (key) => `select ts, ${key} as p, k as s, v as x from t4`,
  (key) => `select ts, ${key} as p, site as s, diff(v) as x from st partition by tbname`,
  (key) =>
    `select _wstart as ts, ${key} as p, count(*) as s, max(v) as x from st partition by ${key} interval(10s)`,
  (key) =>
    `select _wstart as ts, ${key} as p, site as s, sum(v) as x from st partition by site, ${key} interval(20s)`,
  (key) =>
    `select _wstart as ts, ${key} as p, k as s, sum(v) as x from st partition by k, ${key} interval(20s)`,
  (key) =>
    `select _wstart as ts, ${key} as p, 1 as s, sum(v) as x from st partition by ${key} interval(9s) order by p desc, ts desc`,
  (key) =>
    `select _wstart as ts, ${key} as p, min(k) as s, last(v) as x from st where ts >= ${timeAt(0)} and ts < ${timeAt(90)} partition by ${key} interval(5s) fill(prev)`,
  (key) =>
    `select _wstart as ts, ${key} as p, min(k) as s, max(v) as x from st where ts >= ${timeAt(0)} partition by ${key} interval(10m) fill(null)`,
  (key) =>
    `select _wstart as ts, ${key} as p, first(k) as s, count(v) as x from st partition by ${key} state_window(k)`,
  (key) =>
    `select last(ts) as ts, ${key} as p, count(distinct v) as s, percentile(v, 50) as x from st group by ${key}`,
  (key) =>
    `select m.ts as ts, m.${key} as p, o.k as s, m.v * o.v as x from st m left asof join t0 o on m.ts >= o.ts`,
];

/** Each keeps those columns. */
const LAYERS: ((input: string) => string)[] = [
  (input) => `select ts, p, s, x from (${input}) where x > 1`,
  (input) => `select ts, p, s, x - lag(x) over (partition by p order by ts) as x from (${input})`,
  (input) =>
    `select ts, p, s, sum(x) over (partition by p, s order by ts rows 2 preceding) as x from (${input})`,
  (input) =>
    `select ts, p, row_number() over (partition by p order by x desc) as s, x from (${input})`,
  (input) => `select ts, p, s, rank() over (partition by s order by x) as x from (${input})`,
  (input) => `select ts, p, s, x from (${input}) order by x desc nulls first`,
  (input) => `select ts, p, s, x from (${input}) partition by p limit 2 offset 1`,
  (input) => `select ts, p, s, x from (${input}) partition by p slimit 3 soffset 1 limit 3`,
  (input) =>
    `select _wstart as ts, p, count(*) as s, sum(x) as x from (${input}) partition by p interval(30s)`,
  (input) =>
    `select _wstart as ts, p, count(*) as s, sum(x) as x from (${input}) partition by p session(ts, 5s)`,
  (input) => `select max(ts) as ts, p, s, sum(x) as x from (${input}) group by s, p`,
  (input) => `select last(ts) as ts, p, count(*) as s, first(x) as x from (${input}) group by p`,
  (input) =>
    `select a.ts as ts, a.p as p, o.k as s, a.x as x from (${input}) a join t0 o on a.x = o.v`,
  (input) =>
    `select a.ts as ts, a.p as p, o.k as s, a.x as x from (${input}) a left join t0 o on a.s = o.k + 1 and a.x > o.v`,
  (input) =>
    `select ts, p, s, x from (${input}) a where not exists (select 1 from t0 o where o.v = a.x)`,
];

const TOPS: ((input: string) => string)[] = [
  (input) => input,
  (input) => `select x, ts from (${input})`,
  (input) => `select x from (${input}) limit 7 offset 5`,
  (input) => `select ts, s from (${input}) order by x desc limit 9 offset 2`,
  (input) => `select ts from (${input}) order by s, x`,
  (input) => `select count(*), sum(x), min(ts), count(distinct x), median(x) from (${input})`,
  (input) => `select count(*), max(x) from (${input}) where x > 1000`,
  (input) => `select s, count(*), sum(x) from (${input}) group by s`,
  (input) => `select ts, max(x) from (${input}) group by ts`,
  (input) => `select distinct x, s from (${input})`,
  (input) => `select _wstart, sum(x) from (${input}) interval(15s)`,
  (input) => `select _wstart, s, sum(x) from (${input}) partition by s interval(15s)`,
  (input) => `select max(x), p, ts from (${input})`,
  (input) => `select p, min(x), s, ts from (${input}) group by p`,
  (input) => `select p, first(x), last(ts) from (${input}) group by p`,
  (input) => `select first(x), last(x) from (${input})`,
];

const SEEDS = Array.from({ length: isFull ? 60 : 2 }, (_, i) => i);
const QUERIES = 200;

test.each(SEEDS)('parts give the same rows in the same order (seed %i)', async (seed) => {
  const precision = seed % 4 === 1 ? 'ns' : 'ms';
  const runner = new PartsRunner(worldOf(seed, [3, 4, 1][seed % 3]!, 24, { precision }));
  const random = seededRandom(seed);
  const pick = <T>(list: readonly T[]) => list[Math.floor(random.next() * list.length)]!;
  let compared = 0;
  for (let i = 0; i < QUERIES; i++) {
    let sql = pick(SOURCES)(pick(KEYS));
    for (let layers = pick([0, 1, 1, 2, 3]); layers > 0; layers--) sql = pick(LAYERS)(sql);
    sql = pick(TOPS)(sql);
    // Not all combinations have a time for their windows.
    const whole = await runner.plan(sql).catch((error) => expect(error.name).toBe('TaosError'));
    const inParts = whole ? await runner.distribute(whole) : undefined;
    if (!whole || inParts === undefined) continue;
    expect(await runner.rows(inParts), `${sql}\n${explainPlan(inParts).join('\n')}\n`).toEqual(
      await runner.rows(whole),
    );
    compared++;
  }
  expect(compared).toBeGreaterThan(QUERIES / 3);
});

test.each([
  'select count(*) from (select v - lag(v) over (partition by tbname order by ts) as d from st) where d > 1',
  'select count(*) from (select v - lag(v) over (partition by dev order by ts) as d from st) where d > 1',
  'select site, sum(d) from (select site, diff(v) as d from st partition by tbname) group by site',
  'select s, sum(n) from (select first(k) as s, count(*) as n from st partition by tbname state_window(k)) group by s',
  'select _wstart, site, sum(d) from (select ts, site, diff(v) as d from st partition by tbname) partition by site interval(100d)',
  'select t, last(d) from (select ts, tbname as t, diff(v) as d from st partition by tbname) group by t',
  'select max(d), t from (select ts, tbname as t, diff(v) as d from st partition by tbname)',
  'select tbname, percentile(v, 50) from st partition by tbname',
  'select rack, _wstart, avg(v) as a from st partition by rack interval(5s) order by a desc limit 3',
  'select sum(m.v * o.v) from st m left asof join t0 o on m.ts >= o.ts',
  'select count(*) from st m join t0 o on m.k = o.k where m.v > o.v',
])('ten times the rows send the same bytes: %s', async (sql) => {
  const sent = [];
  for (const rows of [300, 3000]) {
    const runner = new PartsRunner(worldOf(1, 3, rows, { memoryBudgetBytes: 32 << 20 }));
    await runner.rows((await runner.distribute(await runner.plan(sql)))!);
    sent.push(runner.sentBytes);
  }
  expect(sent[1]).toBe(sent[0]);
});

test.each([
  'select avg(v) from st partition by tbname interval(1m)',
  'select tbname, last(v) from st group by tbname',
  `select avg(v) from t4 where ts >= ${timeAt(0)} and ts < ${timeAt(90)} interval(5s) fill(prev)`,
  'select lag(v) over (partition by site order by ts) from st',
  'select row_number() over (order by v) from st',
  'select count(*) from st a join st2 b on a.dev = b.dev and a.v > b.v',
])('a plan stays whole: %s', async (sql) => {
  const runner = new PartsRunner(worldOf(1, 3, 24));
  expect(await runner.distribute(await runner.plan(sql))).toBeUndefined();
});

test.each([
  'select sum(x * v) from (select v, rank() over (partition by tbname order by v) as x from st)',
  'select sum(x * v) from (select v, sum(k) over (partition by rack order by ts) as x from st)',
  'select sum(x * v) from (select v, sum(k) over (partition by dev order by ts) as x from st)',
  'select ts, dev from st order by v, k',
])('a part spills, and closes its files: %s', async (sql) => {
  const fs = new MemoryFileSystem();
  const scratch = new ScratchDisk({ fs, folder: '/spill', minimum: { bytes: 0 } });
  const tight = new PartsRunner(worldOf(1, 3, 6000, { memoryBudgetBytes: 400_000 }), scratch);
  const roomy = new PartsRunner(worldOf(1, 3, 6000, { memoryBudgetBytes: 64 << 20 }));
  const rows = await tight.rows((await tight.distribute(await tight.plan(sql)))!);
  expect(rows.join()).toBe((await roomy.rows(await roomy.plan(sql))).join());
  expect(fs.exists('/spill')).toBe(true);
  assertNothingOpen(fs);
});

test.each([400_000, 64 << 20])(
  'percentiles are computed table by table in %i bytes',
  async (memoryBudgetBytes) => {
    const sql =
      'select tbname, percentile(cast(ts as bigint), 30), count(distinct k) from st group by tbname';
    const tight = new PartsRunner(worldOf(1, 1, 8000, { memoryBudgetBytes }));
    const central = new PartsRunner(worldOf(1, 1, 8000));
    const rows = await tight.rows((await tight.distribute(await tight.plan(sql)))!);
    expect(rows).toEqual(await central.rows(await withoutPushDown(() => central.plan(sql))));
  },
);

test('a long table passes through a bounded frame in pieces', async () => {
  const world = worldOf(1, 1, 1, { memoryBudgetBytes: 16 << 20 });
  const rows = Array.from({ length: 400_000 }, (_, i) => ({ ts: START_MS + i, values: [i, 0] }));
  const tables = world.tables.with(1, { ...world.tables[1], rows }).slice(1);
  const runner = new PartsRunner({
    ...world,
    tables,
    options: { ...world.options, blockRows: 4096 },
  });
  const plan = await runner.plan(
    'select count(d), sum(d) from (select v - lag(v, 2) over (partition by dev order by ts) as d from st)',
  );
  expect(await runner.rows((await runner.distribute(plan))!)).toEqual([[399_998, 799_996]]);
});
