/** A real InfluxDB beside TDnode: its shell, its subscriptions, and the same queries on both. */
import { expect, test } from 'vitest';
import { taosd } from '../test/shared-server.ts';
import {
  untilResponding,
  folder,
  freePort,
  outputOf,
  program,
  start,
  untilStored,
} from './program.ts';

/** Runs the InfluxDB shell with the options from the start of its manual. */
function shell(port: number, words: string, ...more: string[]): Promise<string> {
  const login = ['-username', 'root', '-password', 'taosdata', '-precision', 'rfc3339'];
  const where = ['-host', '127.0.0.1', '-port', String(port), ...more];
  return outputOf(program('bin/influx'), [...login, ...where, '-execute', words]);
}

async function startInfluxDb(): Promise<number> {
  const port = await freePort();
  const dir = folder('influxdb');
  const influxd = start(program('bin/influxd'), [], {
    INFLUXDB_HTTP_BIND_ADDRESS: `127.0.0.1:${port}`,
    INFLUXDB_BIND_ADDRESS: `127.0.0.1:${port + 1}`,
    INFLUXDB_META_DIR: `${dir}/meta`,
    INFLUXDB_DATA_DIR: `${dir}/data`,
    INFLUXDB_DATA_WAL_DIR: `${dir}/wal`,
    INFLUXDB_REPORTING_DISABLED: 'true',
    INFLUXDB_MONITOR_STORE_ENABLED: 'false',
  });
  await untilResponding(`http://127.0.0.1:${port}/ping`, influxd);
  return port;
}

test('the InfluxDB shell runs the getting-started examples of its manual', async () => {
  const port = taosd.port + 11;
  await shell(port, 'CREATE DATABASE mydb');
  await shell(port, 'INSERT cpu,host=serverA,region=us_west value=0.64', '-database', 'mydb');
  const answer = await shell(port, 'SELECT * FROM /.*/ LIMIT 1', '-database', 'mydb');
  expect(answer).toMatch(/serverA +us_west +0\.64/u);
});

test('InfluxDB forwards its writes through a subscription', async () => {
  const port = await startInfluxDb();
  await shell(port, 'create database moved');
  const target = taosd.rest.replace('//', '//root:taosdata@');
  await shell(port, `create subscription s on moved.autogen destinations all '${target}'`);
  await shell(port, 'insert n v=2.5', '-database', 'moved');
  await untilStored(taosd, 'select v from moved.n');
});

/** Two hours of data for two places, with a point every six minutes except for one gap. */
const points = Array.from({ length: 20 }, (_, i) => i)
  .filter((i) => i < 9 || i > 12)
  .flatMap((i) =>
    ['creek', 'beach'].map((place, j) => {
      const level = 4 + ((i * 7 + j * 3) % 11) / 2 + i / 64; // no two are equal
      return `feet,place=${place} level=${level},state="${level < 6 ? 'low' : 'high'}",n=${i % 4}i ${1_439_856_000 + i * 360 + j}`;
    }),
  );
points.push('feet,place=creek other=1 1439863000'); // has none of the other fields
const TIME = `time >= '2015-08-18T00:00:00Z' and time < '2015-08-18T02:00:00Z'`;

const queries = [
  'select * from feet',
  'select level * 2 + n, -level from feet group by place',
  'select *::field from feet limit 3 offset 2',
  'select count(*), mean(/l|n/) from feet group by *',
  'select mean(level), median(level), stddev(level), spread(n), sum(n) from feet group by place',
  'select max(level), state from feet',
  'select last(n), place from feet',
  'select level, place from feet',
  'select percentile(level, 90) from feet group by place',
  'select top(level, 3), place from feet',
  'select bottom(level, place, 2) from feet',
  'select count(distinct(state)) from feet',
  "select integral(level, 1m) from feet where place = 'creek'",
  'select derivative(level, 1m), cumulative_sum(level) from feet group by place',
  `select mean(level), count(n) from feet where ${TIME} group by time(12m)`,
  `select mean(level) * 2 from feet where ${TIME} group by time(12m), place fill(0)`,
  `select max(level) from feet where ${TIME} group by time(12m) fill(linear)`,
  `select last(state) from feet where ${TIME} group by time(30m, 5m), place fill(previous)`,
  `select median(level) from feet where ${TIME} group by time(24m) order by time desc limit 2`,
  `select derivative(mean(level)) from feet where time > '2015-08-18T00:30:00Z' and ${TIME} group by time(12m)`,
  `select moving_average(mean(level), 2) from feet where ${TIME} group by time(12m) fill(none)`,
  `select mean(level) from feet where ${TIME} group by time(1d) tz('America/Chicago')`,
  `select sum(m) from (select mean(level) as m from feet group by place) where ${TIME} group by time(24m)`,
  'select max(m), place from (select mean(level) as m from feet group by place)',
  `select level from feet where place =~ /^c/ and state != 'low' or level > 8.5`,
  `select derivative(mean(level), 1m) * -8, mean(level) / (2 * 5) from feet where time >= '2015-08-18T00:30:00Z' and ${TIME} group by time(12m)`,
  `select difference(max(n)) from feet where ${TIME} group by time(12m), place order by desc`,
  `select sum(level) + sum(other), stddev(level) from feet where ${TIME} group by time(12m), place fill(0)`,
  "select count(distinct state) from feet where time >= '2015-08-17 20:00:00' tz('America/Chicago')",
  'select sum(n) from (select n & 2 as n from feet limit 7)',
  'show series exact cardinality; show tag values cardinality with key = place',
  'select nothing, level from feet limit 1',
  'select nothing from feet',
  'show measurements; show series; show field keys; show tag keys from feet',
  "show tag values with key =~ /place/ where place != 'creek'; show retention policies",
  // Autocompletion queries of Grafana's query builder.
  'show measurements with measurement =~ /(?i)FEET/ limit 100',
  `show measurements where "nothing" = 'x' limit 100`,
  `show tag keys where "place" = 'nowhere'`,
  `show tag values from "autogen"."feet" with key = "place" where "place" =~ /(?i)^CR/`,
  'select bad(level) from feet',
  'select level, mean(n) from feet',
];

test('InfluxDB and TDnode return the same results', async () => {
  const influx = `http://127.0.0.1:${await startInfluxDb()}`;
  const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
  const post = async (url: string, body = ''): Promise<unknown> =>
    (await fetch(url, { method: 'POST', headers, body })).text();
  const answers = new Map<string, Record<string, unknown>>();
  for (const server of [influx, taosd.rest]) {
    await post(`${server}/query?q=create%20database%20both`);
    await post(`${server}/write?db=both&precision=s`, points.join('\n'));
    const own: Record<string, unknown> = {};
    for (const q of queries) {
      const query = new URLSearchParams({ db: 'both', epoch: 's', q });
      own[q] = rounded(await (await fetch(`${server}/query?${query}`, { headers })).json());
    }
    answers.set(server, own);
  }
  expect(answers.get(taosd.rest)).toEqual(answers.get(influx));
});

/** Rounds numbers, because the last digits of a sum depend on the order of its terms. */
function rounded(value: unknown): unknown {
  if (typeof value === 'number') return Number(value.toPrecision(12));
  if (Array.isArray(value)) return value.map(rounded);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, rounded(one)]));
}
