/**
 * Third-party protocols against one server, as their clients use them (docs/write/influx.md,
 * prometheus.md, opentsdb.md). Data written through one is read through SQL and the others.
 */
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { reservePorts } from '@tdnode/launch';
import { startDnode, waitForLog } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { PbfWriter } from 'pbf';
import { compressSync } from 'snappy';
import { beforeAll, describe, expect, test } from 'vitest';

const ROOT = `Basic ${btoa('root:taosdata')}`;

/** The limit on tables per database. */
const MAX_SERIES = 20;

const dnode = await startDnode({ smlMaxSeries: MAX_SERIES });

interface Reply {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
}

async function send(
  path: string,
  body: string | Uint8Array<ArrayBuffer> | undefined,
  headers: Record<string, string> = { authorization: ROOT },
): Promise<Reply> {
  const method = body === undefined ? 'GET' : 'POST';
  const answer = await fetch(dnode.rest + path, {
    method,
    headers,
    ...(body === undefined ? {} : { body }),
  });
  return { status: answer.status, headers: answer.headers, text: await answer.text() };
}

async function rows(sql: string): Promise<unknown> {
  const answer = await dnode.sql(sql);
  expect(answer.status, `${sql}: ${answer.desc}`).toBe('succ');
  return answer.data;
}

describe('line protocol', () => {
  test('creates the database, the supertable and its tables, and SQL reads them', async () => {
    const lines =
      'cpu.load,Host=a\\ 1,in=eth0 user=1.5,state=2i,msg="it\'s" 1700000000000000000\ncpu.load free=t';
    expect((await send('/write?db=iot-data', lines)).status).toBe(204);
    const trail = 'user root, by writing points: create database if not exists `iot-data`';
    await waitForLog(dnode, trail);
    expect(
      await rows(
        'select `user`, `state`, msg, `free`, `Host`, `in` from `iot-data`.`cpu.load` order by ts',
      ),
    ).toEqual([
      [1.5, 2, "it's", null, 'a 1', 'eth0'],
      [null, null, null, true, null, null].map((value) => (value === true ? 1 : value)),
    ]);
  });

  test('a database name with capitals also works in the path', async () => {
    expect((await send('/write?db=Plant', 'pump v=1.5 1')).status).toBe(204);
    expect((await dnode.sql('select v from pump', '/rest/sql/Plant')).data).toEqual([[1.5]]);
    await dnode.sql('create database works');
    expect((await dnode.sql('show stables', '/rest/sql/Works')).status).toBe('succ');
  });

  test("a field's earlier type is forgotten when its database or supertable is dropped", async () => {
    const at = 1_700_000_000_000;
    const write = async (value: string): Promise<number> =>
      (await send('/write?db=anew&precision=ms', `pump v=${value} ${at}`)).status;
    expect([await write('1.5'), await write('"x"')]).toEqual([204, 400]);
    await rows('drop database anew');
    expect(await write('"x"')).toBe(204);
    await rows('drop table anew.pump');
    expect(await write('2i')).toBe(204);
    expect(await rows('select v from anew.pump')).toEqual([[2]]);
  });

  test('fields with one timestamp merge into one row; new fields, new tags and longer strings alter the supertable', async () => {
    const at = 1_700_000_000;
    for (const line of [
      `m,a=1 f=1 ${at}`,
      `m,a=1 g=2 ${at}`,
      `m,a=1,b=2 f=1,s="${'x'.repeat(100)}" ${at}`,
    ])
      expect((await send('/api/v2/write?bucket=merged&precision=s', line)).status).toBe(204);
    expect(await rows('select f, g, a, b from merged.m where b is null')).toEqual([
      [1, 2, '1', null],
    ]);
    expect(await rows("select s, b from merged.m where b = '2'")).toEqual([['x'.repeat(100), '2']]);
  });

  test('a refused line is reported, and the other lines are stored', async () => {
    const answer = await send('/write?db=partly', 'a v=1 1\nb v=abc 2\na v="text" 3\na v=4 4');
    expect(answer.status).toBe(400);
    const { error, line } = JSON.parse(answer.text) as { error: string; line: number };
    expect(error).toMatch(
      /^partial write: unable to parse 'b v=abc 2': invalid boolean\nfield type conflict/u,
    );
    expect(line).toBe(2);
    expect(await rows('select v from partly.a')).toEqual([[1], [4]]);
  });

  test('concurrent first writes of many clients store every point', async () => {
    const writes = Array.from({ length: 16 }, (_, i) =>
      send('/write?db=crowd', `m,host=h${i},t${i % 4}=x f${i % 3}=1,i=${i}i ${i + 1}`),
    );
    expect((await Promise.all(writes)).map(({ status }) => status)).toEqual(Array(16).fill(204));
    expect(await rows('select count(i), sum(i) from crowd.m')).toEqual([[16, 120]]);
    await dnode.sql('drop database crowd');
    expect((await send('/write?db=crowd', 'm,host=h1 i=5i')).status).toBe(204);
    expect(await rows('select i from crowd.m')).toEqual([[5]]);
  });

  test('a high-cardinality tag stops at the series limit, and known series still accept points', async () => {
    const lines = Array.from({ length: 25 }, (_, i) => `m,request=${i} v=${i}`);
    const answer = await send('/write?db=many', lines.join('\n'));
    expect([answer.status, (JSON.parse(answer.text) as { line: number }).line]).toEqual([400, 21]);
    expect(answer.text).toContain('too many series: database \\"many\\" may have 20 tables');
    expect((await send('/write?db=many', lines.slice(0, 20).join('\n'))).status).toBe(204);
    expect(await rows('select count(*) from many.m')).toEqual([[40]]);
    expect((await send('/metrics', undefined)).text).toContain('\ntdnode_series_refused_total 5\n');
  });

  test.each([
    ['unstable', 'drop stable unstable.m'],
    ['gone', 'drop database gone'],
  ])('the full database %s accepts new series after %s', async (db, drop) => {
    const lines = Array.from({ length: MAX_SERIES }, (_, i) => `m,request=${i} v=1`);
    expect((await send(`/write?db=${db}`, lines.join('\n'))).status).toBe(204);
    expect((await send(`/write?db=${db}`, 'm,request=new v=1')).status).toBe(400);
    await dnode.sql(drop);
    expect((await send(`/write?db=${db}`, 'm,request=new v=1')).status).toBe(204);
  });

  test('a point that exceeds the column limit is refused, and others of its measurement are stored', async () => {
    const wide = Array.from({ length: 1100 }, (_, i) => `f${i}=1`).join(',');
    const answer = await send(
      '/write?db=wide&precision=s',
      `m,a=1 v=1 1\nm,a=1 ${wide} 2\nm,a=1 v=3 3`,
    );
    expect([answer.status, (JSON.parse(answer.text) as { line: number }).line]).toEqual([400, 2]);
    expect(await rows('select v from wide.m')).toEqual([[1], [3]]);
  });

  test('a decompression bomb is refused at the limit', async () => {
    const bomb = gzipSync(Buffer.alloc(64 * 1024 * 1024, 'm v=1\n'));
    const headers = { authorization: ROOT, 'content-encoding': 'gzip' };
    expect((await send('/write?db=bomb', bomb, headers)).status).toBe(413);
  });

  test('an unauthenticated client is refused, and a browser gets no challenge', async () => {
    const none = await send('/write?db=x', 'm v=1', {});
    expect([none.status, none.headers.get('www-authenticate')]).toEqual([
      401,
      'Basic realm="TDnode"',
    ]);
    const browser = await send('/write?db=x', 'm v=1', { origin: 'http://elsewhere' });
    expect([browser.status, browser.headers.get('www-authenticate')]).toEqual([401, null]);
    const wrong = await send('/write?db=x&u=root&p=no', 'm v=1', {});
    expect([wrong.status, wrong.text]).toEqual([401, '{"error":"authorization failed"}\n']);
    const token = { authorization: 'Token root:taosdata' };
    expect((await send('/write?db=tokens', 'm v=1', token)).status).toBe(204);
  });
});

describe('InfluxQL', () => {
  const ask = async (q: string): Promise<unknown> => {
    const answer = await send(`/query?db=q&epoch=ms&q=${encodeURIComponent(q)}`, undefined);
    expect([answer.status, answer.headers.get('x-influxdb-version')]).toEqual([200, '1.8.10']);
    return (JSON.parse(answer.text) as { results: unknown[] }).results;
  };
  const series = (
    name: string,
    columns: string[],
    values: unknown[][],
    tags?: object,
  ): unknown => ({
    name,
    ...(tags === undefined ? {} : { tags }),
    columns,
    values,
  });
  beforeAll(async () => {
    const lines = Array.from(
      { length: 20 },
      (_, i) => `cpu,host=h${i % 2} u=${i},n=${i}i ${1_700_000_000 + Math.floor(i / 2)}`,
    );
    expect((await send('/write?db=q&precision=s', lines.join('\n'))).status).toBe(204);
  });

  test("queries of Grafana's builder return one series per host, including empty windows", async () => {
    const from = 1_700_000_000_000;
    const q = `SELECT mean("u") AS "a" FROM "cpu" WHERE ("host"::tag = 'h1') AND time >= ${from}ms and time <= ${from + 14_000}ms GROUP BY time(5s), "host"::tag fill(null) ORDER BY time ASC`;
    expect(await ask(q)).toEqual([
      {
        statement_id: 0,
        series: [
          series(
            'cpu',
            ['time', 'a'],
            [
              [from, 5],
              [from + 5000, 15],
              [from + 10_000, null],
            ],
            { host: 'h1' },
          ),
        ],
      },
    ]);
  });

  test('show statements list the schema', async () => {
    expect(
      await ask(
        'SHOW MEASUREMENTS; SHOW TAG KEYS FROM "cpu"; SHOW FIELD KEYS FROM "cpu"; SHOW TAG VALUES FROM "cpu" WITH KEY = "host"',
      ),
    ).toEqual([
      { statement_id: 0, series: [series('measurements', ['name'], [['cpu']])] },
      { statement_id: 1, series: [series('cpu', ['tagKey'], [['host']])] },
      {
        statement_id: 2,
        series: [
          series(
            'cpu',
            ['fieldKey', 'fieldType'],
            [
              ['n', 'integer'],
              ['u', 'float'],
            ],
          ),
        ],
      },
      {
        statement_id: 3,
        series: [
          series(
            'cpu',
            ['key', 'value'],
            [
              ['host', 'h0'],
              ['host', 'h1'],
            ],
          ),
        ],
      },
    ]);
  });

  test('raw points, the latest point per series and rates; an error fails only its statement', async () => {
    expect(await ask('select u, host from cpu order by time desc limit 2')).toMatchObject([
      {
        series: [
          {
            values: [
              [1_700_000_009_000, 19, 'h1'],
              [1_700_000_009_000, 18, 'h0'],
            ],
          },
        ],
      },
    ]);
    expect(await ask('select last(u) from cpu group by host; select nonsense(u) from cpu')).toEqual(
      [
        {
          statement_id: 0,
          series: [
            series('cpu', ['time', 'last'], [[1_700_000_009_000, 18]], { host: 'h0' }),
            series('cpu', ['time', 'last'], [[1_700_000_009_000, 19]], { host: 'h1' }),
          ],
        },
        { statement_id: 1, error: 'undefined function nonsense()' },
      ],
    );
    const bad = await send('/query?q=select', undefined);
    expect([bad.status, bad.text]).toEqual([
      400,
      expect.stringContaining('error parsing query: found EOF'),
    ]);
  });
});

test('Prometheus writes samples; unknown fields are ignored, and a decompression bomb is refused', async () => {
  const request = new PbfWriter();
  const message = (one: PbfWriter, tag: number, write: (inner: PbfWriter) => void): void =>
    one.writeMessage(tag, (_, inner) => write(inner), undefined);
  for (const [job, value] of [
    ['a', 1.5],
    ['b', 2.5],
  ] as const)
    message(request, 1, (timeSeries) => {
      for (const [name, text] of [
        ['__name__', 'up'],
        ['job', job],
      ])
        message(timeSeries, 1, (label) => {
          label.writeStringField(1, name!);
          label.writeStringField(2, text!);
        });
      message(timeSeries, 2, (sample) => {
        sample.writeDoubleField(1, value);
        sample.writeVarintField(2, 1_700_000_000_123);
      });
      timeSeries.writeStringField(9, 'later versions have more');
    });
  const body = Uint8Array.from(compressSync(Buffer.from(request.finish())));
  const headers = { authorization: ROOT, 'content-encoding': 'snappy' };
  expect(await send('/prometheus/v1/remote_write/prom', body, headers)).toMatchObject({
    status: 204,
  });
  expect(await rows('select `value`, job from prom.up')).toEqual([
    [1.5, 'a'],
    [2.5, 'b'],
  ]);
  const bomb = Uint8Array.from([0xff, 0xff, 0xff, 0xff, 0x0f, 0]);
  expect((await send('/api/v1/write?db=prom', bomb, headers)).status).toBe(400);
});

test('OpenTSDB and collectd send JSON', async () => {
  const points = [
    { metric: 'sys.cpu', timestamp: 1_700_000_000, value: 42.5, tags: { host: 'web01' } },
    { metric: 'sys.cpu', timestamp: 'never', value: 1, tags: {} },
  ];
  const put = await send('/api/put?db=tsdb&details', JSON.stringify(points));
  expect([put.status, JSON.parse(put.text)]).toMatchObject([400, { success: 1, failed: 1 }]);
  expect(await rows('select `value`, host from tsdb.`sys.cpu`')).toEqual([[42.5, 'web01']]);
  const list = {
    values: [1, 2],
    dsnames: ['rx', 'tx'],
    time: 1_700_000_000.5,
    host: 'h',
    plugin: 'interface',
    plugin_instance: 'eth0',
    type: 'if_octets',
    type_instance: '',
  };
  expect((await send('/collectd/v1/write?db=collectd', JSON.stringify([list]))).status).toBe(200);
  expect(await rows('select rx, tx, plugin_instance from collectd.interface_if_octets')).toEqual([
    [1, 2, 'eth0'],
  ]);
});

test('OpenTelemetry sends JSON and protobuf, and refused points do not fail the request', async () => {
  const json = { authorization: ROOT, 'content-type': 'application/json' };
  const body = (dataPoints: object[]): string =>
    JSON.stringify({
      resourceMetrics: [
        { scopeMetrics: [{ metrics: [{ name: 'room.temp', gauge: { dataPoints } }] }] },
      ],
    });
  const point = { timeUnixNano: '1700000000000001000', asDouble: 21.5 };
  const answer = await send('/otlp/otel/v1/metrics', body([point]), json);
  expect([answer.status, answer.text]).toEqual([200, '{}']);
  expect(await rows('select `value` from otel.room_temp')).toEqual([[21.5]]);
  const partly = await send('/v1/metrics?db=otel', body([{ asInt: 1 }]), json);
  expect([partly.status, partly.text]).toEqual([
    200,
    expect.stringContaining('"rejectedDataPoints":1'),
  ]);
  const noise = await send('/v1/metrics', new Uint8Array([10, 255, 255]));
  expect([noise.status, noise.headers.get('content-type')]).toEqual([
    400,
    'application/x-protobuf',
  ]);
});

test("TDengine 2.1's endpoints for Telegraf and Grafana", async () => {
  const metric = {
    name: 'Cpu',
    tags: { host: 'H' },
    fields: { used: 2.5 },
    timestamp: 1_700_000_000,
  };
  const stored = await send('/telegraf/tg', JSON.stringify(metric));
  expect(JSON.parse(stored.text)).toEqual({
    metrics: [
      {
        metric: 'Cpu',
        stable: 'cpu',
        table: 'Cpu_H',
        timestamp: '1700000000',
        affected_rows: 1,
        status: 'succ',
      },
    ],
  });
  const queries = [{ refId: 'A', alias: 'x', sql: 'select f_used, t_host from tg.Cpu_H' }];
  expect((await send('/grafana/query', JSON.stringify(queries))).text).toBe(
    '[{"refId":"A","target":"x{t_host:H}","datapoints":[[2.500000000,"-"]]}]',
  );
  expect((await send('/grafana/heartbeat', undefined)).text).toContain('Grafana server');
});

test('unauthenticated ports accept OpenTSDB lines and StatsD packets', async () => {
  const ports = await reservePorts();
  const [telnet, statsd] = [ports.port + 1, ports.port + 2];
  const second = await startDnode({ opentsdbTelnetPort: telnet, statsdPort: statsd });
  try {
    const noise = randomBytes(20_000).map((byte) => (byte === 10 ? 0 : byte));
    const noisy = connect(telnet, '127.0.0.1');
    noisy.end(noise);
    expect(await text(noisy)).toContain('a line is longer than 16384 bytes');
    const socket = connect(telnet, '127.0.0.1');
    socket.end('put sys.load 1700000000 1.5  host=a \r\nnoise\n');
    expect(await text(socket)).toBe('unknown command: noise\n');
    const answer = await second.sql('select `value`, host from opentsdb_telnet.`sys.load`');
    expect(answer.data).toEqual([[1.5, 'a']]);
    const udp = createSocket('udp4');
    for (let i = 0; i < 100; i++) udp.send(noise.subarray(i * 90, i * 100), statsd, '127.0.0.1');
    for (const packet of ['hits:2|c|@0.5|#page:home', '\0\xff|binary', 'temp:21.5|g'])
      await new Promise((resolve) => udp.send(packet, statsd, '127.0.0.1', resolve));
    udp.close();
    await until(async () =>
      expect((await second.sql('select `value`, page from statsd.hits')).data).toEqual([
        [4, 'home'],
      ]),
    );
  } finally {
    await second.stop();
    ports.release();
  }
});
