/** The queries of docs/query/promql.md, in TDnode and in Prometheus, over the same samples. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { skipUnless } from '@tdnode/testkit';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { STALE, writeRequestOf, type Series } from '../../../protocols/test/protocol-client.ts';
import { taosd } from '../shared-server.ts';
import { startPrometheus, type Prometheus } from './prometheus.ts';

const PAGE = readFileSync(new URL('../../../../docs/query/promql.md', import.meta.url), 'utf8');
const DB = 'promql_page';
const MINUTE = 60_000;
const STEP = 5 * MINUTE;
const HOUR = 60 * MINUTE;
/** The time of all queries: the end of a step. */
const NOW = Math.floor(Date.now() / STEP) * STEP;
/** Scrapes are 15 s apart, and none is at the end of a step. */
const SCRAPE_MS = 15_000;
const SCRAPES = 280;
const TIMES = Array.from({ length: SCRAPES }, (_, i) => NOW - 5000 - (SCRAPES - 1 - i) * SCRAPE_MS);
const INSTANCES = ['a:9100', 'b:9100'];
const ROUTES = ['/', '/cart', '/pay'];
const BOUNDS = ['0.1', '0.5', '2.5', '10', '+Inf'];

const EXAMPLES = new Map(
  PAGE.split('\n### ')
    .slice(1)
    .map((section) => {
      const block = (language: string): string =>
        section.split(`\`\`\`${language}\n`)[1]!.split('\n```')[0]!;
      return [section.split('\n')[0]!, { promql: block('promql'), sql: block('sql') }];
    }),
);

/** An uneven whole number from 0 to 10. */
const noise = (scrape: number, seed: number): number => (scrape * scrape * 7 + seed * 13) % 11;

function gauge(name: string, labels: object, valueAt: (scrape: number) => number): Series {
  return { labels: { __name__: name, ...labels }, samples: TIMES.map((ms, i) => [valueAt(i), ms]) };
}

/** The second instance restarts two minutes before the end, and its counters begin again. */
function counter(
  name: string,
  labels: Series['labels'],
  stepAt: (scrape: number) => number,
): Series {
  let total = 10_000;
  return gauge(name, labels, (scrape) => {
    if (labels['instance'] === INSTANCES[1] && scrape === SCRAPES - 8) total = 0;
    return (total += stepAt(scrape));
  });
}

function seriesOf(instance: string, n: number): Series[] {
  const node = { instance, job: 'node' };
  const ofRoute = (route: string, r: number): Series[] => [
    counter(
      'http_requests_total',
      { code: '200', instance, route },
      (i) => (r + 1) * 20 + noise(i, n),
    ),
    counter('http_requests_total', { code: '503', instance, route }, (i) => noise(i, r) % 3),
    ...BOUNDS.map((le, b) =>
      counter(
        'http_request_duration_seconds_bucket',
        { instance, le, route },
        (i) => [500, 800, 950 + 20 * r, 999, 1000][b]! + noise(i, r + n),
      ),
    ),
  ];
  return [
    gauge('up', node, (i) => Number(n === 0 || i < SCRAPES - 3)),
    gauge('node_load1', node, (i) => noise(i, n) / 4),
    gauge('node_memory_MemTotal_bytes', node, () => (n + 1) * 2 ** 33),
    gauge('node_memory_MemAvailable_bytes', node, (i) => 2 ** 31 + noise(i, n) * 2 ** 26),
    gauge('node_filesystem_avail_bytes', node, (i) => 1e11 - (n + 1) * i * 1e6 + noise(i, n) * 1e5),
    ...['0', '1'].flatMap((cpu) => [
      counter(
        'node_cpu_seconds_total',
        { cpu, instance, mode: 'idle' },
        (i) => 4 + noise(i, n + Number(cpu)),
      ),
      counter('node_cpu_seconds_total', { cpu, instance, mode: 'user' }, () => 1),
    ]),
    ...ROUTES.flatMap(ofRoute),
  ];
}

/** A series of the last five minutes: its values by the seconds before `NOW`. */
function short(
  name: string,
  labels: object,
  ...samples: (readonly [number, number | typeof STALE])[]
): Series {
  return {
    labels: { __name__: name, ...labels },
    samples: samples.map(([seconds, value]) => [value, NOW - seconds * 1000]),
  };
}

const SERIES = [
  ...INSTANCES.flatMap(seriesOf),
  short('young_total', {}, [50, 100], [35, 115], [20, 130], [5, 145]),
  short('zoned', { code: '500', zone: 'a' }, [5, 1]),
  short('zoned', { code: '5000', zone: 'b' }, [5, 2]),
  short('zoned', {}, [5, 3]),
  short('single_total', {}, [5, 7]),
  short('ended', {}, [65, 1], [50, STALE]),
  short('on_the_edge', {}, [100, 1], [0, 2]),
  ...['1', '+Inf'].map((le) => short('idle_bucket', { le }, [20, 3], [5, 3])),
];

const hasPrometheus = spawnSync('prometheus', ['--version']).status === 0;
let prometheus: Prometheus;

beforeEach((context) => skipUnless(context, hasPrometheus, 'prometheus is not installed'));

beforeAll(async () => {
  if (!hasPrometheus) return;
  prometheus = await startPrometheus();
  const headers = { authorization: `Basic ${btoa('root:taosdata')}`, 'content-encoding': 'snappy' };
  // Prometheus refuses samples that are over an hour older than its newest.
  for (const isRecent of [false, true]) {
    const part = SERIES.map(({ labels, samples }) => ({
      labels,
      samples: samples.filter(([, ms]) => ms > NOW - HOUR / 2 === isRecent),
    }));
    for (const url of [prometheus.writeUrl, `${taosd.rest}/api/v1/write?db=${DB}`]) {
      const response = await fetch(url, { method: 'POST', headers, body: writeRequestOf(1, part) });
      expect(response.status, await response.text()).toBe(204);
    }
  }
});

afterAll(() => prometheus?.stop());

/** Runs a statement as if it were `NOW`. */
async function select(sql: string): Promise<{ head: string[]; data: unknown[][] }> {
  const body = sql.replaceAll(/\bnow\b/gu, `cast('${new Date(NOW).toISOString()}' as timestamp)`);
  const response = await fetch(`${taosd.rest}/rest/sql/${DB}?tz=UTC`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa('root:taosdata')}` },
    body,
  });
  expect(response.status, response.headers.get('x-taos-detail') ?? sql).toBe(200);
  return (await response.json()) as { head: string[]; data: unknown[][] };
}

const valuesOf = async (sql: string): Promise<unknown[]> =>
  (await select(sql)).data.map((row) => row.at(-1));
const promValues = async (promql: string): Promise<number[]> =>
  (await prometheus.query(promql, NOW)).map(({ value }) => value);
/** Equal but for the rounding of sums, and of the nine decimals that REST prints. */
const near = (value: number): unknown =>
  expect.closeTo(value, 8 - Math.log10(Math.max(1, Math.abs(value))));

/** Compares rows, whose last column is the value and whose others are labels, with a result of Prometheus. */
async function expectSame(
  head: readonly string[],
  rows: readonly unknown[][],
  promql: string,
  ms = NOW,
): Promise<void> {
  const names = head.slice(0, -1);
  const samples = await prometheus.query(promql, ms);
  expect(samples.length).toBeGreaterThan(0);
  const wanted = samples.map(({ labels, value }) => [
    ...names.map((name) => labels[name]),
    near(value),
  ]);
  expect(rows).toHaveLength(wanted.length);
  expect(rows).toEqual(expect.arrayContaining(wanted));
}

async function expectSameGraph(sql: string, promql: string): Promise<void> {
  const { head, data } = await select(sql);
  expect(data).toHaveLength((HOUR / STEP) * ROUTES.length);
  for (let end = NOW - HOUR + STEP; end <= NOW; end += STEP) {
    const step = data.filter(([time]) => Date.parse(`${String(time).slice(0, 19)}Z`) === end);
    await expectSame(
      head.slice(1),
      step.map((row) => row.slice(1)),
      promql,
      end,
    );
  }
}

describe('equal results', () => {
  const instant = [...EXAMPLES].filter(
    ([title]) => title !== 'A graph' && title !== 'Requests in an hour',
  );

  test.each(instant)('%s', async (_title, { promql, sql }) => {
    const { head, data } = await select(sql);
    await expectSame(head, data, promql);
  });

  test('A graph', async () => {
    const { promql, sql } = EXAMPLES.get('A graph')!;
    await expectSameGraph(sql, promql);
  });

  test('a graph of the 99th percentile, made as the page says', async () => {
    const { promql, sql } = EXAMPLES.get('The 99th percentile')!;
    const graph = sql
      .replace('select route, histogram', 'select t, route, histogram')
      .replace('select route, le', 'select _wend as t, route, le')
      .replace('now - 5m partition by route, le', 'now - 1h partition by route, le interval(5m)')
      .replace('group by route', 'group by t, route');
    await expectSameGraph(graph, promql);
  });

  test.each([-1, 0, 0.25, 0.5, 0.9, 0.9995, 1])('the quantile %d', async (fraction) => {
    const { promql, sql } = EXAMPLES.get('The 99th percentile')!;
    // JSON has no infinity.
    const finite = sql.replace(
      'histogram_quantile(0.99, le, n)',
      `greatest(histogram_quantile(${fraction}, le, n), -9)`,
    );
    const { head, data } = await select(finite);
    await expectSame(head, data, `clamp_min(${promql.replace('0.99', String(fraction))}, -9)`);
  });

  test.each([
    ['{zone=""}', 'where zone is null'],
    ['{zone!="a"}', "where zone is distinct from 'a'"],
    ['{code=~"5.."}', "where code match '^5..$'"],
  ])('the matcher %s', async (matcher, where) => {
    expect(PAGE).toContain(`\`${where}\``);
    const { head, data } = await select(`select zone, code, value from zoned ${where}`);
    await expectSame(
      head,
      data.map((row) => row.map((cell) => cell ?? undefined)),
      `zoned${matcher}`,
    );
  });
});

describe('differences', () => {
  const recent = 'where ts > now - 5m';
  const explanations: Readonly<Record<string, () => Promise<void>>> = {
    async '`increase`'() {
      const { promql, sql } = EXAMPLES.get('Requests in an hour')!;
      const { data } = await select(sql);
      const estimates = await prometheus.query(promql, NOW);
      expect(estimates).toHaveLength(ROUTES.length);
      const inRange = HOUR / SCRAPE_MS;
      for (const { labels, value } of estimates) {
        // Prometheus lacks the step into the range, and stretches the other steps to an hour.
        expect(value).toEqual(
          near((growthOf(labels['route']!, inRange - 1) * inRange) / (inRange - 1)),
        );
        expect(data).toContainEqual([labels['route'], growthOf(labels['route']!, inRange)]);
      }
    },
    async '`rate` of a series that begins or ends in the range'() {
      expect(await valuesOf(`select rate(value) from young_total ${recent}`)).toEqual([1]);
      // One per second for its 45 s, half a scrape before them, and the 5 s after them.
      expect(await promValues('rate(young_total[5m])')).toEqual([near((45 + 7.5 + 5) / 300)]);
    },
    async 'a series with one sample in the range'() {
      expect(await promValues('rate(single_total[5m])')).toEqual([]);
      expect(await valuesOf(`select rate(value) from single_total ${recent}`)).toEqual([0]);
    },
    async 'a series that has ended'() {
      expect(await promValues('ended')).toEqual([]);
      expect(await valuesOf(`select last_row(value) from ended ${recent}`)).toEqual([null]);
    },
    async 'an undefined result, such as a quantile without requests'() {
      expect(await promValues('histogram_quantile(0.5, rate(idle_bucket[5m]))')).toEqual([NaN]);
      const buckets = `select le, rate(value) as n from idle_bucket ${recent} partition by le`;
      expect(await valuesOf(`select histogram_quantile(0.5, le, n) from (${buckets})`)).toEqual([
        null,
      ]);
    },
    async 'a sample exactly at the end of a step'() {
      expect(await promValues('sum_over_time(on_the_edge[5m])')).toEqual([3]);
      expect(await valuesOf('select sum(value) from on_the_edge interval(5m)')).toEqual([1, 2]);
    },
  };

  test('each one of the page is explained', () => {
    const rows = PAGE.split('## Differences')[1]!.trim().split('\n').slice(2);
    expect(rows.map((row) => row.split(' | ')[0]!.slice(2))).toEqual(Object.keys(explanations));
  });

  test.each(Object.entries(explanations))('%s', (_case, explain) => explain());
});

/** The requests of a route in its last steps from scrape to scrape. */
function growthOf(route: string, steps: number): number {
  let growth = 0;
  for (const { labels, samples } of SERIES) {
    if (labels['__name__'] !== 'http_requests_total' || labels['route'] !== route) continue;
    const values = samples.slice(-steps - 1).map(([value]) => Number(value));
    for (let i = 1; i < values.length; i++)
      growth += values[i]! < values[i - 1]! ? values[i]! : values[i]! - values[i - 1]!;
  }
  return growth;
}
