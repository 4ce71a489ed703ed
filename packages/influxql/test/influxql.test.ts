/** InfluxQL selects from request to response. Unless a case says otherwise, its rows are those that InfluxDB returns. */
import { startDnode } from '@tdnode/testcluster';
import { beforeAll, describe, expect, test } from 'vitest';

const dnode = await startDnode();
const T = 1_711_843_200; // 2024-03-31T00:00Z, an hour before Berlin's clocks go forward

async function post(path, body) {
  const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
  return (await fetch(dnode.rest + path, { method: 'POST', headers, body })).text();
}

/** `tags:minute,value;minute,value|…`, or the error. `@3` in the query is minute 3. */
async function resultOf(text, more = {}) {
  const q = text.replaceAll(/@(-?\d+)/gu, (_, minute) => `${T + 60 * Number(minute)}s`);
  const json = await post('/query', new URLSearchParams({ db: 'ns', epoch: 's', q, ...more }));
  const { results: [{ series = [], error }] = [{}], error: refusal } = JSON.parse(
    json.replaceAll(/\d{16,}(?=[\],])/gu, (digits, at, all) =>
      all[at - 1] === '.' ? digits : `"${digits}"`,
    ),
  );
  const shown = (value) => String(typeof value === 'number' ? Number(value.toFixed(3)) : value);
  const row = ([time, ...values]) =>
    [
      time === 0 ? '-' : typeof time === 'number' && time > T / 2 ? (time - T) / 60 : time,
      ...values.map(shown),
    ].join();
  const one = ({ tags, values }) =>
    (tags ? `${Object.values(tags).join()}:` : '') + values.map(row).join(';');
  return refusal ?? error ?? series.map(one).join('|');
}

const at = (minute, line) => `${line} ${T + 60 * minute}`;
const points = [
  ...[
    [0, 'v=4,s="a"'],
    [1, 'v=1,s="b"'],
    [2, 'v=3,s="a"'],
    [3, 'v=8,s="b"'],
    [6, 'v=2,s="b"'],
    [7, 's="c"'],
  ].map(([minute, fields]) => at(minute, `m,host=a ${fields}`)),
  ...[
    [0, 'two,host=a v=1,n=9007199254740993i'],
    [0, 'two,host=b v=5'],
    [1, 'two,host=a v=5,n=2i'],
    [1, 'two,host=b v=1,rare=7'],
    [3, 'two v=2'],
    [0, "odd`one,c0=it's c1=1,q0=2,m=3"],
  ].map(([minute, line]) => at(minute, line)),
  ...Array.from({ length: 48 }, (_, hour) => at(60 * hour - 60, 'hours v=1')),
];

beforeAll(async () => {
  await post('/rest/sql', "create database ms precision 'ms' keep 36500");
  for (const db of ['ns', 'ms'])
    expect(await post(`/write?db=${db}&precision=s`, points.join('\n'))).toBe('');
});

const BY_2M = 'where time >= @0 and time < @8 group by time(2m)';

describe.each(['ns', 'ms'])('precision %s', (db) => {
  test.each([
    // Aggregates and selectors.
    ['median(v), stddev(v), spread(v), mode(s), count(distinct s) from m', '-,3,2.702,7,b,3'],
    ['count(*) from m where time > @0', '0,5,4'],
    ['percentile(v, 50) from m', '2,3'],
    ['percentile(v, 50), percentile(v, 5) from m', '-,3,null'],
    ['max(v), s, host from m', '3,8,b,a'],
    ['max(v), host from two', '0,5,b'],
    ['min(v), host from two', '0,1,a'],
    ['top(v, 2) from m', '0,4;3,8'],
    ['top(v, s, 2) from m', '0,4,a;3,8,b'],
    [`bottom(v, 1), s from m ${BY_2M}`, '1,1,b;2,3,a;6,2,b'],
    ['distinct s from m', '-,a;-,b;-,c'],
    ['integral(v, 1m) from m', '-,25'],
    [`integral(v, 1m) from m ${BY_2M}`, '0,4.5;2,12.5'],
    ['first(v), last(v) from two where time >= @0 and time < @2 group by time(1m)', '0,5,5;1,5,5'],
    // Arithmetic.
    ['v / 0, v % 3, -v from m limit 1', '0,0,1,-4'],
    ['mean(v) * -1 + 100, mean(v) / (2 * 3) from m', '-,96.4,0.6'],
    [
      'n + 2, n & 3, n | 4, n ^ 1 from two limit 1',
      '0,9007199254740995,1,9007199254740997,9007199254740992',
    ],
    ['sum(n), spread(n) from two', '-,9007199254740995,9007199254740991'],
    [`${Array.from({ length: 300 }, () => 'v').join(' + ')} from m limit 1`, '0,1200'],
    // Fill.
    [`mean(v) * 2 + 1 from m ${BY_2M} fill(10)`, '0,6;2,12;4,21;6,5'],
    [`count(v) from m ${BY_2M}`, '0,2;2,2;4,0;6,1'],
    [`sum(v) from m ${BY_2M} fill(previous)`, '0,5;2,11;4,11;6,2'],
    [`sum(v) from m ${BY_2M} fill(previous) order by time desc`, '6,2;4,2;2,11;0,5'],
    [`stddev(v) from m ${BY_2M} fill(0)`, '0,2.121;2,3.536;4,0;6,null'],
    [`sum(v), count(s) from m ${BY_2M} fill(linear)`, '0,5,2;2,11,2;4,6.5,2;6,2,2'],
    ['sum(v) from two where time < @4 group by time(2m), host', ':2,2|a:0,6;2,null|b:0,6;2,null'],
    [
      'sum(v) + sum(rare) from two where time >= @0 and time < @2 group by time(2m), host fill(0)',
      'a:0,6|b:0,13',
    ],
    [
      "count(v), count(rare) from two where host != '' and time >= @0 and time < @2 group by time(1m), host",
      'a:0,1,null;1,1,null|b:0,1,0;1,1,1',
    ],
    // Transformations.
    ['elapsed(v, 1m), derivative(v, 1m) from m', '1,1,-3;2,1,2;3,1,5;6,3,-2'],
    [
      'cumulative_sum(v), moving_average(v, 4) from m',
      '0,4,null;1,5,null;2,8,null;3,16,4;6,18,3.5',
    ],
    ['moving_average(v, 2000) from m', ''],
    ['difference(v) from m order by desc limit 2', '3,6;2,-5'],
    [`derivative(sum(v)) from m ${BY_2M}`, '2,6;6,-4.5'],
    [
      'derivative(max(v), 1m) * 8, max(v) from m where time >= @2 and time < @4 group by time(1m)',
      '2,16,3;3,40,8',
    ],
    // Conditions.
    ["v from two where host = 'a' or host = 'b' and time < @1 group by host", 'a:0,1|b:0,5'],
    ["v from two where host = ''", '3,2'],
    ["v from two where rare != 1 or v = '5' or nothing > 1", '1,1'],
    ['s from m where abs(v - 5) < 2 or s !~ /[ab]/', '0,a;7,c'],
    ['host, nothing from m', ''],
    [String.raw`c1, q0, m from "odd${'`'}one" where c0 = 'it\'s' group by c0`, "it's:0,1,2,3"],
    // Time zones.
    ["count(v) from hours where time < '2024-04-01' tz('Europe/Berlin')", '-,23'],
    [
      "sum(v) from hours where time >= '2024-03-31' and time < '2024-04-02' group by time(1d) tz('Europe/Berlin')",
      '-60,23;1320,24',
    ],
    [
      "sum(v) from hours where time >= '2024-03-31' and time < '2024-04-01' group by time(12h) tz('Europe/Berlin')",
      '-60,11;600,12',
    ],
    // Limits and subqueries.
    ['v from two group by host order by time desc limit 1', 'b:1,1|a:1,5|:3,2'],
    ['v from two group by host limit 1 offset 1 slimit 1 soffset 1', 'a:1,5'],
    ['sum(v) from (select v from m limit 2)', '-,5'],
    ['max(x), host from (select sum(v) as x from two group by host) where x < 6', '-,2,'],
    [
      'sum(x) from (select max(v) as x from two group by host) where time >= @0 and time < @4 group by time(2m)',
      '0,10;2,2',
    ],
    ['sum(x) from (select max(v) as x from m), (select min(v) as x from m)', '-,9'],
    [
      'd from (select difference(max(v)) as d from m group by time(1m)) where time >= @2 and time < @4',
      '3,5',
    ],
    ['count(distinct(host)) from (select v, host from two)', '-,2'],
    // InfluxDB refuses these, or picks at random.
    ['sample(v, 2) from m', '1,1;3,8'],
    ['max(difference(v)) from m', '3,5'],
    ['sum(v * 2), sum(distinct(v)) from two', '-,28,8'],
    ['v - moving_average(v, 4) from m where time < @4', '0,null;1,null;2,null;3,4'],
    ['v from m where time = @1 or time = @3', '1,1;3,8'],
  ])('select %s', async (select, rows) => {
    expect(await resultOf(`select ${select}`, { db })).toBe(rows);
  });
});

test.each([
  ['select mean(v), s from m', 'mixing aggregate and non-aggregate queries is not supported'],
  ['select mean(bad(v)) from m', 'undefined function bad()'],
  ['select percentile(v) from m', 'percentile() needs a number'],
  ['select 1 + 2 from m', 'field must contain at least one variable'],
  ['select v from m group by time(1m)', 'GROUP BY requires at least one aggregate function'],
  ['select mean(v) from m group by time(1s)', 'more than 1000000 windows'],
  ["select v from m where time > '2024-02-30'", 'invalid time "2024-02-30"'],
  ['select v from m where host = $h', 'missing parameter: h'],
  [`select ${'('.repeat(5000)}v from m`, 'levels of nesting'],
  ['delete from m where v > 1', 'fields not supported'],
  ['drop series from m where time < @1', "doesn't support time"],
])('refuses case %#', async (q, message) => {
  expect(await resultOf(q)).toContain(message);
});

test('bound parameters are values, with all their digits', async () => {
  const q = 'select $f * $k from two where host = $h and time < $t';
  const params = (host) => `{"f":{"identifier":"v"},"k":-2,"h":"${host}","t":${T}000000001}`;
  expect(await resultOf(q, { params: params('b') })).toBe('0,-10');
  expect(await resultOf(q, { params: params("b' or host = 'a") })).toBe('');
  expect(await resultOf(q, { params: '{"f":[1,2]}' })).toContain('unable to bind parameter f');
});

test('delete removes points, and drop series whole series', async () => {
  const lines = ['a', 'b', 'c'].flatMap((host) =>
    [0, 1].map((i) => at(i, `gone,host=${host} v=1`)),
  );
  await post('/write?db=ns&precision=s', [...lines, at(0, 'gone v=1')].join('\n'));
  expect(await resultOf("delete from gone where host != 'b' and time < @1")).toBe('');
  expect(await resultOf("delete from gone where nothing = 'x'")).toBe('');
  expect(await resultOf('drop series from gone where host =~ /c/')).toBe('');
  expect(await resultOf('select v from gone group by host')).toBe('a:1,1|b:0,1;1,1');
  expect(await resultOf("show series exact cardinality from gone where host != ''")).toBe('2');
  await post('/write?db=ns&precision=s', at(5, 'gone v=2'));
  expect(await resultOf("delete from gone where host != '' or host !~ /^$/")).toBe('');
  expect(await resultOf('select v from gone')).toBe('5,2');
  expect(await resultOf('delete from gone')).toBe('');
  expect(await resultOf('select v from gone')).toBe('');
  expect((await fetch(`${dnode.rest}/query?u=root&p=taosdata&db=ns&q=delete+from+m`)).status).toBe(
    405,
  );
});

test('tables that SQL created: numeric tags, FLOAT, TIMESTAMP and unsigned columns', async () => {
  await post(
    '/rest/sql',
    'create table ms.st (ts timestamp, f float, seen timestamp, u int unsigned) tags (g int)',
  );
  for (const g of [2, 10])
    await post(
      '/rest/sql',
      `insert into ms.t${g} using ms.st tags (${g}) values (${T}000, 1.5, 7, 9) (${T + 60}000, 2, 8, ${g})`,
    );
  const ask = (q) => resultOf(q, { db: 'ms' });
  expect(await ask('select sum(f), max(seen) from st group by g')).toBe('10:-,3.5,8|2:-,3.5,8');
  expect(await ask("select difference(u) from st where g = '2' or g > 5 group by *")).toBe(
    '10:1,1|2:1,-7',
  );
  expect(await ask('select f, g from st where g =~ /^1/ group by g limit 1')).toBe('10:0,1.5,10');
});
