/** What InfluxQL's deletes and drops remove, what they leave, and who may run them. */
import { startDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { beforeAll, beforeEach, expect, test } from 'vitest';

const dnode = await startDnode();
const T = 1_711_843_200;
const ALL = 'cpu a123 b123|cpu2 a1|mem a1';
const LINES = [
  ...['a', 'b'].flatMap((host) => [1, 2, 3].map((v) => `cpu,host=${host} v=${v} ${T + v}`)),
  `cpu2,host=a v=1 ${T + 1}`,
  `mem,host=a v=1,load=1 ${T + 1}`,
].join('\n');

async function post(path: string, body: string | URLSearchParams, login = 'root:taosdata') {
  const headers = { authorization: `Basic ${btoa(login)}` };
  return (await fetch(dnode.rest + path, { method: 'POST', headers, body })).text();
}

/** `@2` is the time of the points with the value 2. */
async function run(text: string, more = {}, login?: string) {
  const q = text.replaceAll(/@(\d)/gu, (_, v) => `${T + Number(v)}s`);
  return JSON.parse(await post('/query', new URLSearchParams({ db: 'd', q, ...more }), login))
    .results[0];
}

/** Each measurement, with the values of each host. */
async function stored(db = 'd'): Promise<string> {
  const { series = [] } = await run('select v from /./ group by host', { db });
  const texts = new Map<string, string>();
  for (const { name, tags, values } of series)
    texts.set(name, `${texts.get(name) ?? name} ${tags.host}${values.map(([, v]) => v).join('')}`);
  return [...texts.values()].join('|');
}

beforeAll(async () => {
  await sql(dnode, "create database d keep 36500 precision 'ms'");
  await run('create database other');
  await post('/write?db=other&precision=s', LINES);
  await sql(dnode, "create user reader pass 'x'");
  await sql(dnode, 'grant read on d.* to reader');
});
beforeEach(async () => {
  await post('/write?db=d&precision=s', LINES);
});

test.each([
  ['delete from cpu where time < @2', 'cpu a23 b23|cpu2 a1|mem a1'],
  ['delete from cpu where time <= @2', 'cpu a3 b3|cpu2 a1|mem a1'],
  ['delete from cpu where time > @2', 'cpu a12 b12|cpu2 a1|mem a1'],
  ['delete from cpu where @2 <= time', 'cpu a1 b1|cpu2 a1|mem a1'],
  ["delete from cpu where time = @2 and host = 'b'", 'cpu a123 b13|cpu2 a1|mem a1'],
  [
    'delete from cpu where time > @1 and time >= @0 and time < @3 and time < @9',
    'cpu a13 b13|cpu2 a1|mem a1',
  ],
  ["delete from cpu where host = 'a' or host = 'b' and time > @2", 'cpu a12 b12|cpu2 a1|mem a1'],
  ['delete from cpu where time > @3 and time < @1', ALL],
  ['delete from cpu where time = @2 + 1u', ALL],
  ['delete from /^cpu/ where time = @1', 'cpu a23 b23|mem a1'],
  ['delete from absent', ALL],
  ['delete from /absent/', ALL],
  ["delete where host = 'a'", 'cpu b123'],
  ["drop series from cpu where host = 'a'", 'cpu b123|cpu2 a1|mem a1'],
  ["drop series where rack = 'a'", ALL],
  ["drop series where _name != 'cpu'", 'cpu a123 b123'],
  ["delete where _name = 'cpu' and host = 'a'", 'cpu b123|cpu2 a1|mem a1'],
  ['drop series where _name =~ /^cpu/', 'mem a1'],
  ['delete where _name !~ /^cpu/', 'cpu a123 b123|cpu2 a1'],
  ["delete where _name = ''", ALL],
  ["drop series where __name__ != 'cpu'", 'cpu a123 b123'],
  ["drop series where Host = 'a'", ALL],
  ["drop series from cpu where Host::tag != 'a'", 'cpu2 a1|mem a1'],
  ['drop measurement cpu', 'cpu2 a1|mem a1'],
  ['drop measurement absent', ALL],
  ['drop database absent', ALL],
])('%s leaves %s', async (text, left) => {
  expect(await run(text)).toEqual({ statement_id: 0 });
  expect([await stored(), await stored('other')]).toEqual([left, ALL]);
});

test.each([
  ["delete where load = ''", 'fields not supported'],
  ["delete from cpu where host::field != 'a'", 'fields not supported'],
  ["delete from cpu where ts < '2020-01-01'", 'the timestamp is called time'],
  ["drop series from cpu where Host != 'a'", 'no tag Host, but has host'],
  ['delete where HOST !~ /a/', 'no tag HOST, but has host'],
  ["drop series where _name != 'CPU'", 'does not match the measurement cpu'],
  ['delete from cpu where time < @2 or time > @2', 'joined by AND'],
  ['delete from cpu where time != @2', 'invalid operator'],
  ["delete from cpu where time < '2030-02-30'", 'invalid time'],
  ['drop series from cpu where time > @2', "doesn't support time"],
  ['drop series where host = "a"', "no tag a; put a value in single quotes: 'a'"],
  ['delete where job = node', 'no tag node'],
  ['delete where a = host', 'no tag a'],
  ['drop series where host != "a"', 'no tag a'],
  ["delete where host = 'c' or (_name != cpu and time > @0)", 'no tag cpu'],
  ['delete from (select v from cpu)', 'subquery'],
])('%s is refused before it removes anything', async (text, reason) => {
  expect((await run(text)).error).toContain(reason);
  expect(await stored()).toBe(ALL);
});

test.each([
  'delete from cpu',
  'drop series from cpu',
  'drop measurement cpu',
  'drop database d',
  'create database own',
])('a reader may not %s', async (text) => {
  expect((await run(text, {}, 'reader:x')).error).toMatch(/^user reader may not /u);
  expect(await stored()).toBe(ALL);
});

test.each([
  'select v from cpu',
  'select v from other..cpu',
  'show measurements',
  'show series',
  'show field keys',
  'show tag values with key = host',
])('%s needs a right on its database', async (text) => {
  expect(await run(text, { db: 'other' }, 'reader:x')).toEqual({
    statement_id: 0,
    error: expect.stringMatching(/^user reader may not /u),
  });
});

test.each([
  ['job = "node"', ''],
  ['job <= node', ''],
  ['job != "node"', 'up'],
  ['node != job', ''],
  ['src = dst', 'link'],
  ['src != dst', 'link up'],
  ['_name = up', ''],
  ["_name = 'up'", 'up'],
  ["'up' != _name", 'disk link'],
  ['_name =~ /k$/', 'disk link'],
])('the condition %s finds series of: %s', async (where, names) => {
  await run('create database names');
  const keys = [
    'up,job=node,src=a',
    'up,dst=a',
    'up',
    'link,src=a,dst=a',
    'link,src=a,dst=b',
    'disk',
  ];
  await post('/write?db=names', keys.map((key) => `${key} v=1 1`).join('\n'));
  const read = async (text: string) =>
    (await run(`${text} where ${where}`, { db: 'names' })).series ?? [];
  expect((await read('select v from /./')).map(({ name }) => name).join(' ')).toBe(names);
  expect((await read('show measurements'))[0]?.values.join(' ') ?? '').toBe(names);
});

test.each([
  ["tbname != 'x'", 'fields not supported in this WHERE clause: tbname'],
  [`"http.route" != '/'`, 'no tag http.route, but has http_route'],
  ["_name != 'web.hits'", 'does not match the measurement web_hits'],
])('a name that is stored in another spelling is not read as empty: %s', async (where, reason) => {
  const db = 'spellings';
  await post(`/write?db=${db}`, 'web_hits,host=a,http_route=/ v=1,tbname="x" 1');
  expect((await run(`drop series where ${where}`, { db })).error).toContain(reason);
  expect(await stored(db)).toBe('web_hits a1');
});

test('a duration is rounded up, and never shortens the keep of a database that exists', async () => {
  await run('create database brief with duration 25h');
  expect(JSON.stringify(await run('create database brief with duration 1h'))).toContain(
    'keeps data for 2 days',
  );
  expect(JSON.stringify(await run('show retention policies on brief'))).toContain('"48h0m0s"');
  expect((await run('create database months with duration 6m')).error).toContain('at least 1h');
});

test.each(['show tag values with key = host', 'show series', 'drop series from mem'])(
  '%s is listed with the address of its client',
  async (text) => {
    expect(await run(text)).not.toHaveProperty('error');
    const addresses = (await sql(dnode, 'show connections')).map((row) => row[4]);
    expect(new Set(addresses)).toEqual(new Set(['127.0.0.1']));
  },
);
