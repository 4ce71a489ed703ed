/** JSON tags and VARBINARY in definitions, queries, responses and continuous queries. Writes and exports are in round-trip.test.ts. */
import { SqlType } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';
import { ProtocolClient } from '../../protocols/test/protocol-client.ts';
import { SocketClient, bindMessage } from '../../websocket/test/websocket-client.ts';

const T = 1_700_000_040_000;
const TAGS = [
  '{"site":"north","kw":7.5,"on":true,"id":9007199254740993}',
  '{"site":"south","kw":11,"on":false,"id":9007199254740992}',
  '{"site":"north","kw":"11","note":null}',
  '{"site":"s\\\\"o,}","kw":-2}',
  '{}',
];
const RAW = ["'\\x7f8290'", "'ok'", "'\\x7F8290'", "''", 'null'];

const dnode = await startDnode({ maxFirstStreamCompDelay: 1000 });
const http = new ProtocolClient(dnode);
beforeAll(async () => {
  await http.sql(
    'create database d keep 36500 vgroups 2',
    'create table d.s (ts timestamp, v int, raw varbinary(4)) tags (info json)',
    'create table d.b (ts timestamp, v int) tags (mac varbinary(2))',
    ...TAGS.map(
      (tag, i) =>
        `insert into d.t${i} using d.s tags ('${tag}') values (${T + i}, ${i}, ${RAW[i]})`,
    ),
    `insert into d.b0 using d.b tags ('\\xff00') values (${T}, 0) d.b1 using d.b tags ('\\x01') values (${T}, 1)`,
  );
});

async function run(sql, dialect = 3) {
  const { text, headers } = await http.post(`/rest/sql/d?dialect=${dialect}`, sql);
  const { data, desc } = JSON.parse(text);
  return data ?? `${desc}: ${headers.get('x-taos-detail')}`;
}

test.each([
  ['create table x (ts timestamp, j json)', 'only a tag can be JSON'],
  ['alter table s add column j json', 'only a tag can be JSON'],
  ['create table x (ts timestamp, v int) tags (a int, j json)', 'must be the only tag'],
  ['alter table s add tag a int', 'must be the only tag'],
  ['alter table b add tag j json', 'must be the only tag'],
  ['alter table s modify tag info json(5000)', 'could be modified'],
  ['create table x (ts timestamp, b varbinary)', 'varbinary(n)'],
  ['alter table t0 set tag info = \'{"a":{}}\'', 'key "a" holds an object'],
  ["alter table b0 set tag mac = '\\xfg'", 'pairs of hex digits'],
  ["insert into t0 values (now, 1, '\\x0102030405')", 'overflow'],
  ['insert into t0 values (now, 1, 0x01)', 'expected a string'],
  ["select v from s where raw = '\\x7'", 'pairs of hex digits'],
  ['select v from s where raw = 7', 'VARBINARY'],
  ['select upper(raw) from s', 'argument types'],
  ['select cast(raw as int) from s', 'VARBINARY converts only'],
  ["select v->'k' from s", 'argument types'],
  ["select sum(info->'kw') from s", 'nvalid'],
  ["select v from s where info = '{}'", "info->'key'"],
  ["select to_json('[1]')", 'must be an object'],
  ...['decimal(10,2)', 'decimal', 'numeric(5)', 'geometry(100)', 'blob'].flatMap((type) =>
    [
      `create table x (ts timestamp, c ${type})`,
      `create table x (ts timestamp, v int) tags (c ${type})`,
      `alter table b add column c ${type}`,
      `alter table b add tag c ${type}`,
      `alter table s modify column raw ${type}`,
      `select cast(v as ${type}) from s`,
    ].map((sql) => [sql, `the type ${type.replace(/\(.*/u, '')} is not supported`]),
  ),
])('%s is refused', async (sql, reason) => {
  expect(await run(sql)).toContain(reason);
});

test.each([
  ["info->'site' = 'north'", [0, 2]],
  ["'north' <> info->'site'", [1, 3]],
  ["info->'site' = 's\"o,}'", [3]],
  ["info->'kw' = 11", [1]],
  ["info->'kw' = '11'", [2]],
  ["info->'kw' <> 11", [0, 3]],
  ["not info->'kw' = 11", [0, 2, 3]],
  ["info->'kw' < 8", [0, 3]],
  ["info->'kw' between -2 and 7.5", [0, 3]],
  ["info->'kw' > v + 7", [0, 1]],
  ["info->'kw' in (7.5, '11')", [0, 2]],
  ["info->'kw' like '1%'", [2]],
  ["info->'site' match '^s.*h$'", [1]],
  ["info->'on' = true", [0]],
  ["info->'on' = 1", []],
  ["info->'id' = 9007199254740993", [0]],
  ["info->'on' is null", [2, 3, 4]],
  ["info->'note' is not null", []],
  ["info contains 'note'", [2]],
  ["not info contains 'on' and v > 2", [3, 4]],
  ["info->'kw' = 11 or v = 4", [1, 4]],
  ['info is null', [4]],
  ['info = to_json(\'{"kw": "11", "note": null, "site": "north"}\')', [2]],
  ["cast(info->'kw' as double) = 11", [1, 2]],
  ["raw = '\\x7f8290'", [0, 2]],
  ["raw = 'ok'", [1]],
  ["raw <> '\\x6f6b'", [0, 2, 3]],
  ["raw > '\\x70'", [0, 2]],
  ["raw between '' and 'z'", [1, 3]],
  ["raw in ('\\x', 'ok')", [1, 3]],
  ["raw = cast('\\x6f6b' as varbinary(2))", [1]],
  ['raw is null', [4]],
])('where %s', async (condition, values) => {
  for (const dialect of [2, 3])
    expect(await run(`select v from s where ${condition} order by v`, dialect)).toEqual(
      values.map((v) => [v]),
    );
});

test.each([
  ["select info->'kw', info->'on', info->'none' from t0", [[7.5, true, null]]],
  ['select info from t2', [[{ kw: '11', note: null, site: 'north' }]]],
  ["select v from s order by info->'kw'", [[4], [3], [0], [1], [2]]],
  ["select v from s order by info->'id' desc limit 2", [[0], [1]]],
  [
    "select distinct info->'kw' as k from s order by k nulls last",
    [[-2], [7.5], [11], ['11'], [null]],
  ],
  [
    "select info->'site', count(*) from s group by info->'site' order by info->'site'",
    [
      [null, 1],
      ['north', 2],
      ['s"o,}', 1],
      ['south', 1],
    ],
  ],
  [
    "select info->'on' as k, max(v) from s partition by info->'on' order by k",
    [
      [null, 4],
      [false, 1],
      [true, 0],
    ],
  ],
  ["select sum(cast(info->'kw' as double)), count(info->'on') from s", [[27.5, 2]]],
  [
    "select cast(info->'site' as binary(9)), coalesce(info->'on', 'unknown') from t3",
    [['s"o,}', 'unknown']],
  ],
  [
    "select cast(info->'id' as bigint) - 9007199254740990, cast(info->'on' as int) from t0",
    [[3, 1]],
  ],
  ["select j->'site' from (select info as j, v from s) where j->'kw' > 8", [['south']]],
  ["select to_json('{\"a\": 1}')->'a'", [[1]]],
  ['select first(raw), last(raw), count(raw), max(length(raw)) from s', [['7f8290', '', 4, 3]]],
  [
    'select raw, count(*) from s group by raw order by raw',
    [
      [null, 1],
      ['', 1],
      ['6f6b', 1],
      ['7f8290', 2],
    ],
  ],
  ['select cast(raw as binary(4)), cast(raw as varbinary(1)) from t1', [['ok', '6f']]],
  [
    'select cast(raw as nchar(4)), cast(cast(raw as binary(4)) as varbinary(4)) from t0',
    [[null, '7f8290']],
  ],
  ["select mac, v from b where mac = '\\xff00'", [['ff00', 0]]],
  ["select v from s where info->'kw' in (select v + 10 from b)", [[1]]],
  ["select a.v, c.v from s a join s c on a.info->'site' = c.info->'site' and a.v < c.v", [[0, 2]]],
  ["select s.v from s join (select 'south' as site) x on s.info->'site' = x.site", [[1]]],
  [
    "select v, rank() over (order by info->'kw' desc) from s where v < 2 order by v",
    [
      [0, 2],
      [1, 1],
    ],
  ],
  [
    `select last(raw) from t0 where ts >= ${T} and ts < ${T + 2000} interval(1s) fill(value, '\\x01')`,
    [['7f8290'], ['01']],
  ],
  [
    "select tag_type, tag_value from information_schema.ins_tags where table_name in ('b0', 't2') order by table_name",
    [
      ['VARBINARY(2)', '\\xFF00'],
      ['JSON', '{"kw":"11","note":null,"site":"north"}'],
    ],
  ],
  ["select v from b where mac in ('\\x01', '\\x02')", [[1]]],
])('%s', async (sql, rows) => {
  expect(await run(sql)).toEqual(rows);
});

test('the same statement with another literal gets its own result', async () => {
  for (const [raw, v] of [
    ['\\x6f6b', 1],
    ['\\x', 3],
    ['ok', 1],
  ])
    expect(await run(`select v from s where raw = '${raw}'`)).toEqual([[v]]);
  for (const [key, value] of [
    ['kw', 7.5],
    ['site', 'north'],
  ])
    expect(await run(`select info->'${key}' from t0`)).toEqual([[value]]);
});

test('TDengine 3’s REST format and raw blocks', async () => {
  const select = "select raw, info->'site' as site from d.t0";
  expect(JSON.parse((await http.post('/rest/sql?req_id=1', select)).text)).toMatchObject({
    column_meta: [
      ['raw', 'VARBINARY', 4],
      ['site', 'JSON', 4095],
    ],
    data: [['7f8290', 'north']],
  });
  const socket = await SocketClient.open(dnode.rest);
  await socket.request('conn', { user: 'root', password: 'taosdata' });
  const { stmt_id } = await socket.request('stmt2_init', {});
  await socket.request('stmt2_prepare', { stmt_id, sql: `${select} where raw = ?` });
  const columns = [[SqlType.VARBINARY, 0, [Buffer.from('7f8290', 'hex')]]];
  await socket.send(9, Number(stmt_id), bindMessage([{ name: 'x', tags: [], columns }]));
  await socket.request('stmt2_exec', { stmt_id });
  const { id, fields_types } = await socket.request('stmt2_result', { stmt_id });
  expect(fields_types).toEqual([16, 15]);
  // Each column: the offset of its only value, that value's length, and its bytes.
  expect((await socket.fetch(Number(id))).toString('hex')).toContain(
    `0000000003007f8290000000000700${Buffer.from('"north"').toString('hex')}`,
  );
  socket.close();
});

test('insert … select copies bytes, and delete finds tables by a JSON key', async () => {
  await http.sql(
    'create table d.c (ts timestamp, raw varbinary(4)) tags (info json)',
    'create table d.c0 using d.c tags (\'{"k":1}\') d.c1 using d.c tags (\'{"k":"1"}\')',
    'insert into d.c0 select ts, raw from d.t0',
    'insert into d.c1 select ts, raw from d.t0',
    "delete from d.c where info->'k' = 1",
  );
  expect(await run("select info->'k', raw from c")).toEqual([['1', '7f8290']]);
});

test('a point cannot add a tag beside a JSON tag, or store text that is not JSON', async () => {
  expect(await http.write('d', ['s,host=a v=1i', 's,info=plain v=1i'])).toEqual([
    expect.stringContaining('a JSON tag must be the only tag'),
    expect.stringContaining('invalid JSON'),
  ]);
});

test('a continuous query copies the tag and follows its changes; all of it survives a restart', async () => {
  await http.sql(
    `create table d.r as select last(raw) as raw from d.s where info->'site' = 'north' and ts >= ${T} partition by tbname interval(1m)`,
  );
  const select = "select raw, info->'kw' from r order by info->'kw'";
  await until(async () =>
    expect(await run(select)).toEqual([
      ['7f8290', 7.5],
      ['7f8290', '11'],
    ]),
  );
  await http.sql('alter table d.t0 set tag info = \'{"site":"north","kw":9}\'');
  await dnode.stop();
  await dnode.start();
  await until(async () =>
    expect(await run(select)).toEqual([
      ['7f8290', 9],
      ['7f8290', '11'],
    ]),
  );
  expect(await run("select v from s where raw = '\\x7f8290' order by v")).toEqual([[0], [2]]);
  for (const row of await http.sql('check database d')) expect(row).toContain('ok');
});
