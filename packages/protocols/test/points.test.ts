/** A protocol's value is stored as sent, or refused with its line and the reason, whatever schema, limit or other protocol it meets. */
import { startDnode, waitForLog } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { beforeAll, describe, expect, test } from 'vitest';
import { SocketClient, bindMessage } from '../../websocket/test/websocket-client.ts';
import { ProtocolClient, STALE } from './protocol-client.ts';

const T = 1_700_000_040;
const MS = T * 1000;
const DAY = 86_400;
const long = (length) => 'x'.repeat(length);
const many = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const reason = (line, text) => expect.stringMatching(new RegExp(`^${line}: .*${text}`, 'u'));

const dnode = await startDnode({ queryBufferSize: 64 });
const client = new ProtocolClient(dnode);
const sql = (...statements) => client.sql(...statements);
const write = (...lines) =>
  client.write(
    'd',
    lines.map((line) => (/ \d+$/u.test(line) ? line : `${line} ${T}`)),
  );
const values = async (q, db = 'd') => {
  const result = await client.influx(db, q);
  return result.error ?? result.series?.[0].values ?? [];
};
const metric = async (name) =>
  Number(
    new RegExp(`^tdnode_${name} (\\d+)`, 'mu').exec(
      await (await fetch(`${dnode.rest}/metrics`)).text(),
    )[1],
  );

beforeAll(async () => {
  await write('first v=1');
});

describe('points into an existing schema', () => {
  test('tags are converted to their types, or widened', async () => {
    await sql(
      'create table d.typed (ts timestamp, v float) tags (i tinyint, u bigint unsigned, f double, ok bool, b binary(2), n nchar(1))',
    );
    expect(
      await write(
        'typed,i=-5,u=18446744073709551614,f=1e3,ok=true,b=电表,n=电表 v=0.1',
        'typed,i=128 v=1',
        'typed,i=1.5 v=1',
        'typed,ok=2 v=1',
        'typed,f=x v=1',
      ),
    ).toEqual([
      '2: tag "i" takes -128 to 127, not 128',
      '3: tag "i" is TINYINT and cannot hold "1.5"',
      '4: tag "ok" takes 0 to 1, not 2',
      '5: tag "f" is DOUBLE and cannot hold "x"',
    ]);
    expect(await sql('select i, cast(u as binary(20)), f, ok, b, n from d.typed')).toEqual([
      [-5, '18446744073709551614', 1000, 1, '电表', '电表'],
    ]);
    expect((await sql('describe d.typed')).slice(-2).map((row) => row[2])).toEqual([16, 16]);
  });

  test('a number that its column would change is refused', async () => {
    await sql(
      'create table d.ranges (ts timestamp, f float, i int, b bigint, u bigint unsigned, t timestamp) tags (a int)',
    );
    const lines = [
      'f=1e39',
      'i=-2147483649i',
      'b=-9223372036854775808i',
      'u=18446744073709551615u',
      't=1.5',
      't="now"',
      'b=-9223372036854775807i,t=5',
    ];
    expect(await write(...lines.map((fields) => `ranges ${fields}`))).toEqual([
      reason(1, '"f" is FLOAT and cannot hold 1e\\+39'),
      reason(2, '"i" takes'),
      reason(3, '"b" takes'),
      reason(4, '"u" takes'),
      reason(5, '"t" is TIMESTAMP and cannot hold 1.5'),
      reason(6, 'field type conflict'),
    ]);
    expect(await sql('select cast(b as binary(20)), t from d.ranges')).toEqual([
      ['-9223372036854775807', 5],
    ]);
  });

  test('samples go into an integer column if they are whole', async () => {
    await write('whole value=5i', 'words value="a"');
    const reply = await client.remoteWrite(
      'd',
      1,
      {
        labels: { __name__: 'whole' },
        samples: [
          [1.7, MS + 1],
          [2 ** 60, MS + 2],
        ],
      },
      { labels: { __name__: 'words' }, samples: [[1, MS + 1]] },
    );
    expect([reply.status, reply.text]).toEqual([
      400,
      expect.stringMatching(/^2 samples .*"value" is BIGINT and cannot hold 1.7/u),
    ]);
    expect(await sql('select cast(`value` as binary(20)) from d.whole')).toEqual([
      ['5'],
      [String(2n ** 60n)],
    ]);
  });

  test('a line named like a normal table does not affect the other lines', async () => {
    await sql('create table d.lone (ts timestamp, v double)');
    expect(await write('lone v=1', 'neighbour v=2')).toEqual([reason(1, 'normal table')]);
    expect(await sql('select v from d.neighbour')).toEqual([[2]]);
  });

  test.each([
    [0, [1, 2]],
    [1, [null, 2]],
    [2, [1, 2]],
  ])('update %d applies within a request as between requests', async (update, row) => {
    const db = `update${update}`;
    await sql(`create database ${db} update ${update}`);
    await client.write(db, [`m,r=1 a=1 ${T}`, `m,r=1 b=2 ${T}`, `m,r=2 a=1 ${T}`]);
    await client.write(db, [`m,r=2 b=2 ${T}`]);
    expect(await sql(`select a, b from ${db}.m`)).toEqual([row, row]);
    if (update === 0) await waitForLog(dnode, `database ${db}, which has update 0`);
  });
});

describe('schema growth', () => {
  test.each([
    [`m,a=1 ${long(65)}=1`, 'is longer than 64 bytes'],
    [`m,${long(65)}=1 v=1`, 'is longer than 64 bytes'],
    [`m,a=${long(4001)} v=1`, 'tag "a" is longer than 4000 characters'],
    [`m,a=1 s="${long(65_001)}"`, 'field "s" is longer than 65000 bytes'],
    [
      `m,a=1 s="${long(33_000)}",t="${long(33_000)}"`,
      'no room for field "t": its fields would take 66020 bytes',
    ],
    [`m,a=1 ${many(1023, (i) => `f${i}=1`).join()}`, 'at most 1023 fields and tags'],
    [`m,${many(129, (i) => `t${i}=1`).join()} v=1`, 'at most 128 tags'],
    [`${long(193)} v=1`, 'longer than 192 bytes'],
  ])(
    '%.30s… is refused, changes nothing and does not affect the other lines',
    async (line, text) => {
      await sql('drop table if exists d.m');
      for (const time of [T, T + 1])
        expect(await write(`m,a=0 v=1 ${time}`, line, `m,a=2 v=3 ${time}`)).toEqual([
          reason(2, text),
        ]);
      expect((await sql('describe d.m')).map(([name]) => name)).toEqual(['ts', 'v', 'a']);
      expect(await sql('select count(*) from d.m')).toEqual([[4]]);
    },
  );

  test('strings that fit a row are stored, together or one after the other', async () => {
    expect(
      await write(
        `both a="${long(32_756)}",b="${long(32_756)}"`,
        `apart a="${long(32_700)}"`,
        `tags,${many(100, (i) => `t${i}=${long(33)}`).join()} v=1`,
      ),
    ).toEqual([]);
    expect(await write(`apart b="${long(32_700)}"`)).toEqual([]);
    expect(await sql('select length(a), length(b) from d.apart')).toEqual([[32_700, 32_700]]);
  });

  test('a tag and a field may have one name, or a name that SQL reserves', async () => {
    expect(await write('same,host=a,tbname=t v=1', 'three ts=1,_ts=2,_time=3')).toEqual([]);
    expect(await write(`same,host=b,v=tag,ts=x v=2,host=7,ts=8 ${T + 1}`)).toEqual([]);
    expect((await sql('describe d.same')).map(([name]) => name).sort()).toEqual([
      'host',
      'host::field',
      'tbname::tag',
      'ts',
      'ts::field',
      'ts::tag',
      'v',
      'v::tag',
    ]);
    expect(
      await values(`select v, v::tag, host, host::tag from same where v::tag = 'tag'`),
    ).toEqual([[T + 1, 2, 'tag', 7, 'b']]);
    expect(
      (await client.influx('d', `select sum(v) from same where tbname = 't' group by tbname`))
        .series,
    ).toMatchObject([{ tags: { tbname: 't' }, values: [[0, 1]] }]);
    expect(await values('show tag keys from same')).toEqual([['host'], ['tbname'], ['ts'], ['v']]);
    const labels = { __name__: 'taint', value: 'x', 'value::tag': 'y' };
    expect((await client.remoteWrite('d', 1, { labels, samples: [[1, MS]] })).status).toBe(204);
    expect(await client.remoteRead('d', ['__name__', '=', 'taint'], ['value', '=', 'x'])).toEqual([
      { labels, values: [1] },
    ]);
  });

  test('concurrent requests extend one supertable', async () => {
    const refused = await Promise.all(
      many(12, (i) =>
        write(`busy,t${i % 4}=${long(10 * i + 1)} f${i % 3}=1,s="${long(20 * i)}" ${T + i}`),
      ),
    );
    expect(refused.flat()).toEqual([]);
    expect(await sql('select count(*) from d.busy')).toEqual([[12]]);
  });
});

describe('times', () => {
  test('a forecast needs the option future, which outlasts a restart', async () => {
    const now = Math.floor(Date.now() / 1000);
    const lines = [
      `forecast v=1 ${now + 14 * DAY}`,
      `forecast v=2 ${now + 400 * DAY}`,
      'forecast v=3 4700000000',
    ];
    expect(await write(...lines)).toEqual([reason(3, "outside the range of precision 'ns'")]);
    await sql('create database near');
    expect(await client.write('near', lines.slice(0, 1))).toEqual([
      reason(1, 'more than 10 days in the future'),
    ]);
    await sql('alter database near future 30');
    await dnode.stop();
    await dnode.start();
    expect(await client.write('near', lines.slice(0, 2))).toEqual([
      reason(2, 'more than 30 days in the future'),
    ]);
    await sql('insert into near.t using near.forecast tags (null) values (now + 29d, 5)');
    expect(await sql('select count(*) from near.forecast')).toEqual([[2]]);
    expect((await sql('show create database near'))[0][1]).toMatch(/ FUTURE 30$/u);
    expect(
      (await sql('alter database near future 0', 'show create database near'))[0][1],
    ).not.toContain('FUTURE');
  });

  test('with duration sets keep, and never shortens that of an existing database', async () => {
    expect(
      await client.influx(
        '',
        'create database month with duration 30d replication 1 shard duration 1h name duration',
      ),
    ).toEqual({ statement_id: 0 });
    expect(
      (await client.influx('', 'create database month with duration 2d')).messages,
    ).toMatchObject([{ level: 'warning' }]);
    expect((await values('show retention policies on month'))[0][1]).toBe('720h0m0s');
    expect(await client.write('month', [`m v=1 ${T}`])).toEqual([
      reason(1, 'beyond retention policy'),
    ]);
  });

  test('a duration of less than an hour is refused', async () => {
    const { error } = await client.influx('', 'create database brief with duration 6m');
    expect(error).toContain('must be at least 1h0m0s');
    expect(await client.influx('', 'create database brief with duration 1h')).toEqual({
      statement_id: 0,
    });
  });

  test('the points of a retention policy stay apart', async () => {
    await write('raw,h=a v=1');
    await client.write('d', [`raw,h=a v=99 ${T}`], '&precision=s&rp=yearly');
    await client.post('/api/v2/write?bucket=d/yearly&precision=s', `raw,h=a v=98 ${T + 1}`);
    expect(await values('select * from autogen.raw')).toEqual([[T, 'a', 1]]);
    expect(await values('select v from d.yearly.raw')).toEqual([
      [T, 99],
      [T + 1, 98],
    ]);
    expect(await values('select count(v) from raw')).toEqual([[0, 3]]);
    expect(await values('show series from raw')).toEqual([['raw,h=a']]);
  });
});

describe('line protocol', () => {
  test('a named encoding is decoded; other bytes are never replaced', async () => {
    const gbk = Buffer.from(`gbk,dev=\xbc\xd7 v=1 ${T}\ngbk,dev=\xd2\xd2 v=2 ${T}`, 'latin1');
    const post = (body, charset) =>
      client.post(
        '/write?db=d&precision=s',
        body,
        charset && { 'content-type': `text/plain; charset=${charset}` },
      );
    expect(await post(gbk)).toMatchObject({
      status: 400,
      text: expect.stringContaining('charset=gbk'),
    });
    expect((await post(gbk, 'GBK')).status).toBe(204);
    expect((await post(Buffer.from(`\ufeffgbk,dev=丙 v=3 ${T}`, 'utf16le'))).status).toBe(204);
    expect((await post(`gbk,dev=丁 v=4 ${T}`, 'ISO-8859-1')).status).toBe(204);
    expect((await sql('select v, dev from d.gbk')).sort().map(([, dev]) => dev)).toEqual([
      '甲',
      '乙',
      '丙',
      '丁',
    ]);
  });

  test('table_name_key names the child table', async () => {
    const lines = [
      `named,id=Pump v=1 ${T}`,
      `named,id=first v=2 ${T}`,
      `named,id=${long(200)} v=3 ${T}`,
    ];
    expect(await client.write('d', lines, '&precision=s&table_name_key=id')).toEqual([
      reason(2, 'not a child table of "named"'),
      reason(3, 'too long'),
    ]);
    expect(await sql('select v, id from d.`Pump`')).toEqual([[1, 'Pump']]);
  });
});

describe('Prometheus', () => {
  test('both versions write one series, and NaN is not a staleness marker', async () => {
    const labels = { __name__: 'both_versions', job: 'é' };
    await client.remoteWrite('d', 1, {
      labels,
      samples: [
        [NaN, MS],
        [STALE, MS + 1],
      ],
    });
    const reply = await client.remoteWrite('d', 2, {
      labels,
      samples: [
        [-Infinity, MS + 2],
        [STALE, MS + 3],
        [NaN, MS + 4],
      ],
    });
    expect([reply.status, reply.headers.get('x-prometheus-remote-write-samples-written')]).toEqual([
      204,
      '3',
    ]);
    expect(await client.remoteRead('d', ['job', '=', 'é'])).toEqual([
      { labels, values: [NaN, STALE, -Infinity, STALE, NaN] },
    ]);
  });

  test('what cannot be stored is reported and counted', async () => {
    const series = (...extra) => ({ labels: { __name__: 'native' }, samples: [[1, MS]], extra });
    const [refused, unstored] = [
      await metric('points_refused_total'),
      await metric('items_unstored_total'),
    ];
    const replies = [
      await client.remoteWrite('d', 1, series(4)),
      await client.remoteWrite('d', 2, series(3)),
      await client.remoteWrite('d', 1, series(3)),
      await client.remoteWrite('d', 2, series(4)),
    ];
    expect(replies.map(({ status, text }) => `${status} ${text}`)).toEqual([
      expect.stringMatching(/^400 .*native histogram of native/u),
      expect.stringMatching(/^400 .*native histogram of native/u),
      '204 ',
      expect.stringMatching(/^400 1 exemplars are refused/u),
    ]);
    expect([await metric('points_refused_total'), await metric('items_unstored_total')]).toEqual([
      refused + 2,
      unstored + 2,
    ]);
    expect(
      (
        await client.post('/api/v1/write?db=d', '', {
          'content-type': 'application/x-protobuf;proto=v3',
        })
      ).status,
    ).toBe(415);
  });

  test.each([
    ['=~', String.raw`[\w-]+`, ['web-1']],
    ['=~', '(?i)WEB.*', ['web-1']],
    ['=~', `${many(40, (i) => String.raw`app\-${i}\.example`).join('|')}|a.b`, ['a\nb']],
    ['=~', String.raw`\p{Han}|`, [undefined, '电']],
    ['!~', '.*', []],
    ['!=', '', ['a\nb', 'web-1', '电']],
  ])('host %s %.30s', async (operator, pattern, hosts) => {
    await client.remoteWrite(
      'd',
      2,
      ...['web-1', 'a\nb', '电', ''].map((host) => ({
        labels: { __name__: 'up', host },
        samples: [[1, MS]],
      })),
    );
    const series = await client.remoteRead(
      'd',
      ['__name__', '=~', 'u[p]'],
      ['host', operator, pattern],
    );
    expect(new Set(series.map(({ labels }) => labels.host))).toEqual(new Set(hosts));
  });

  test('an invalid pattern is refused, and a forbidden database reveals nothing', async () => {
    expect(await client.remoteRead('d', ['__name__', '=~', 'a)|(b'])).toBe(400);
    await sql('create database other', "create user u pass 'p'", 'grant all on other.* to u');
    const limited = new ProtocolClient(dnode, 'u:p');
    for (const [db, name] of [
      ['d', 'up'],
      ['d', 'absent'],
      ['absent', 'up'],
    ])
      expect(await limited.remoteRead(db, ['__name__', '=', name])).toBe(403);
  });
});

describe('InfluxQL', () => {
  test('patterns are RE2', async () => {
    await write('re,host=web-1 v=1,s="Ab"', 're v=2');
    expect(
      await values(String.raw`select v from re where host =~ /^[\w-]+$/ and s =~ /(?i)^a\pL/`),
    ).toEqual([[T, 1]]);
    expect(await values('select v from re where host =~ /^$/')).toEqual([[T, 2]]);
    expect(
      await values(
        String.raw`show tag values from /^r\Qe\E$/ with key =~ /(?i)HOST/ where host !~ /\d\d/`,
      ),
    ).toEqual([['host', 'web-1']]);
    expect(await values('select v from re where host =~ /(?=a)/')).toContain('regular expression');
  });

  test('a long result is streamed, and ends when its client leaves', async () => {
    await write(...many(100, (i) => `wide,host=h${i} v=1`));
    const query = (days, more) =>
      `select mean(v) from wide where time >= ${T}s and time < ${T + days * DAY}s ${more}`;
    const q = query(30, 'group by time(10s), host');
    const login = { u: 'root', p: 'taosdata' };
    const response = await fetch(
      `${dnode.rest}/query?${new URLSearchParams({ ...login, db: 'd', q })}`,
    );
    const reader = response.body.getReader();
    expect(Buffer.from((await reader.read()).value).toString()).toContain('"tags":{"host":"h0"}');
    await reader.cancel();
    expect(await values(query(200, 'group by time(10s)'))).toContain('more than 1000000 windows');
    expect(await values(query(5, 'group by time(10s)'))).toHaveLength(5 * 8640);
    await until(async () => expect(await metric('query_memory_bytes')).toBe(0));
  });

  test('a GET, which an image on any page is, drops nothing', async () => {
    const response = await fetch(`${dnode.rest}/query?u=root&p=taosdata&q=drop+database+d`);
    expect(response.status).toBe(405);
    expect(await sql('select v from d.`first`')).toEqual([[1]]);
  });
});

describe('JSON protocols', () => {
  test('OpenTSDB: typed tags and lines are stored, other values are refused', async () => {
    const point = (tags, value = '1') =>
      `{"metric":"tsdb","timestamp":${T},"value":${value},"tags":${tags}}`;
    const body = [
      point('{"h":{"value":"a","type":"nchar"}}'),
      point('{"h":12345678901234567891}'),
      point('{"h":["a"]}'),
      point('{"h":"\\ud800"}'),
      point('{"h":"b"}', '9007199254740993'),
    ];
    const { errors } = JSON.parse(
      (await client.post('/api/put?db=d&details', `[${body.join()}]`)).text,
    );
    expect(errors.map(({ position, error }) => `${position}: ${error}`)).toEqual([
      reason(3, 'tag "h"'),
      reason(4, 'not valid Unicode'),
      reason(5, 'cannot hold 9007199254740993'),
    ]);
    expect(
      (await client.post('/opentsdb/v1/put/telnet/d', `tsdb ${T} 1 h=c\nput tsdb ${T} 1 h=d\n`))
        .status,
    ).toBe(204);
    expect((await sql('select h from d.tsdb')).flat().sort()).toEqual([
      '12345678901234567891',
      'a',
      'c',
      'd',
    ]);
  });

  test('OTLP: scopes are series, nanoseconds are kept, and what is not stored is reported', async () => {
    const timeUnixNano = `${T}123456789`;
    const metrics = [
      { name: 'scoped', gauge: { dataPoints: [{ timeUnixNano, asInt: 1, exemplars: [{}] }] } },
    ];
    const body = JSON.stringify({
      resourceMetrics: [{ scopeMetrics: [{ metrics }, { scope: { name: 'lib' }, metrics }] }],
    });
    const { text } = await client.post('/v1/metrics?db=d', body, {
      'content-type': 'application/json',
    });
    expect(JSON.parse(text).partialSuccess).toEqual({
      rejectedDataPoints: 0,
      errorMessage: '2 exemplars are not stored',
    });
    expect(await sql(`select count(*) from d.scoped where ts = ${timeUnixNano}`)).toEqual([[2]]);
  });
});

describe('WebSocket', () => {
  async function connect(path) {
    const socket = await SocketClient.open(dnode.rest, path);
    await socket.request('conn', { user: 'root', password: 'taosdata', db: 'd' });
    return socket;
  }

  test('an unknown precision is refused; results are fetched by text actions', async () => {
    const socket = await connect('/rest/schemaless');
    const insert = (precision) =>
      socket.request('insert', { protocol: 1, precision, data: `micro v=1 ${T}000000` });
    expect(await insert('micro')).toMatchObject({
      code: 512,
      message: expect.stringContaining('invalid precision "micro"'),
    });
    expect(await insert('\u03bc')).toMatchObject({ code: 0 });
    const { id } = await socket.request('query', { sql: 'select ts from micro' });
    expect(await socket.request('fetch', { id })).toMatchObject({
      completed: false,
      rows: 1,
      lengths: [8],
    });
    const block = await socket.requestBytes('fetch_block', { id });
    expect([block.readBigUInt64LE(8), block.readBigInt64LE(block.length - 9)]).toEqual([
      BigInt(id),
      BigInt(T) * 10n ** 9n,
    ]);
    expect(await socket.request('fetch', { id })).toMatchObject({ completed: true });
    expect(await socket.request('fetch_block', { id })).toMatchObject({ code: 0xffff });
    socket.close();
  });

  test('a prepared insert stores the least INT, and follows its column through a drop', async () => {
    await sql('create table d.prepared (ts timestamp, a int, b int)');
    const socket = await connect('/rest/stmt');
    const { stmt_id } = await socket.request('stmt2_init', {});
    await socket.request('stmt2_prepare', { stmt_id, sql: 'insert into ? (ts, a) values (?, ?)' });
    const put = async (value) => {
      await socket.send(
        9,
        stmt_id,
        bindMessage([
          {
            name: 'prepared',
            tags: [],
            columns: [
              [9, 8, [`${T}00000000${Math.max(1, value)}`]],
              [4, 4, [value]],
            ],
          },
        ]),
      );
      return (await socket.request('stmt2_exec', { stmt_id })).message;
    };
    expect(await put(-(2 ** 31))).toBe('');
    expect(await sql('select a from d.prepared')).toEqual([[-(2 ** 31)]]);
    await sql('alter table d.prepared drop column a');
    expect(await put(1)).toContain('there is no column "a"');
    await sql('alter table d.prepared add column a bigint');
    expect(await put(2)).toBe('');
    expect(await sql(`select a from d.prepared where ts = ${T}000000002`)).toEqual([[2]]);
    socket.close();
  });
});
