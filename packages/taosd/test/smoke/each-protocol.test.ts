/** One request through each protocol, because the build loads their libraries only on first use. */
import { gzipSync } from 'node:zlib';
import { sql } from '@tdnode/testkit';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { ProtocolClient } from '../../../protocols/test/protocol-client.ts';
import { SocketClient, bindMessage } from '../../../websocket/test/websocket-client.ts';
import { taosd } from '../shared-server.ts';

const DB = 'each_protocol';
const T = 1_700_000_000;
const client = new ProtocolClient(taosd);

beforeAll(async () => {
  await sql(taosd, `create database ${DB} keep 36500`);
});

const json = JSON.stringify;
const gauge = { dataPoints: [{ timeUnixNano: `${T}000000000`, asDouble: 1.5 }] };

test.each([
  {
    name: 'line protocol',
    path: `/write?db=${DB}`,
    body: 'line value=1.5',
    query: 'value from line',
  },
  {
    name: 'compressed line protocol',
    path: `/api/v2/write?bucket=${DB}`,
    body: gzipSync('zipped value=1.5'),
    headers: { 'content-encoding': 'gzip' },
    query: 'value from zipped',
  },
  {
    name: 'OTLP',
    path: `/v1/metrics?db=${DB}`,
    body: json({ resourceMetrics: [{ scopeMetrics: [{ metrics: [{ name: 'otlp', gauge }] }] }] }),
    headers: { 'content-type': 'application/json' },
    query: 'value from otlp',
  },
  {
    name: 'OpenTSDB',
    path: `/api/put?db=${DB}`,
    body: json({ metric: 'tsdb', timestamp: T, value: 1.5, tags: { host: 'a' } }),
    query: 'value from tsdb',
  },
  {
    name: 'OpenTSDB lines',
    path: `/opentsdb/v1/put/telnet/${DB}`,
    body: `telnet ${T} 1.5 host=a`,
    query: 'value from telnet',
  },
  {
    name: 'collectd',
    path: `/collectd/v1/write?db=${DB}`,
    body: json([
      { values: [1.5], dsnames: ['rx'], time: T, host: 'a', plugin: 'net', type: 'octets' },
    ]),
    query: 'rx from net_octets',
  },
  {
    name: 'Telegraf',
    path: `/telegraf/${DB}`,
    body: json({ name: 'cpu', tags: { host: 'a' }, fields: { used: 1.5 }, timestamp: T }),
    query: 'f_used from cpu',
  },
])('$name writes a point', async ({ path, body, headers, query }) => {
  const { status, text } = await client.post(path, body, headers);
  expect(status, text).toBeLessThan(300);
  expect((await taosd.sql(`select ${query}`, `/rest/sql/${DB}`)).data).toEqual([[1.5]]);
});

test.each([1, 2] as const)('remote read returns a sample of remote write %i', async (version) => {
  const labels = { __name__: `up${version}`, job: 'a' };
  await client.remoteWrite(DB, version, { labels, samples: [[1.5, T * 1000]] });
  expect(await client.remoteRead(DB, ['__name__', '=~', `u[p]${version}`])).toEqual([
    { labels, values: [1.5] },
  ]);
});

test('InfluxQL and Grafana read a point', async () => {
  await client.write(DB, [`shown,host=a v=1.5 ${T}`]);
  expect(await client.influx(DB, 'select v from shown where host =~ /^a/')).toMatchObject({
    series: [{ values: [[T, 1.5]] }],
  });
  const panels = json([{ refId: 'A', sql: `select v from ${DB}.shown` }]);
  expect((await client.post('/grafana/query', panels)).text).toContain('[[1.500000000,');
});

test('a WebSocket binds a row and fetches it', async () => {
  await sql(taosd, `create table ${DB}.bound (ts timestamp, v int)`);
  const socket = await SocketClient.open(taosd.rest);
  onTestFinished(() => socket.close());
  await socket.request('conn', { user: 'root', password: 'taosdata', db: DB });
  const { stmt_id } = await socket.request('stmt2_init', {});
  await socket.request('stmt2_prepare', { stmt_id, sql: 'insert into ? values (?, ?)' });
  const columns = [[9, 8, [T * 1000]] as const, [4, 4, [7]] as const];
  await socket.send(9, Number(stmt_id), bindMessage([{ name: 'bound', tags: [], columns }]));
  expect(await socket.request('stmt2_exec', { stmt_id })).toMatchObject({ code: 0, affected: 1 });
  const { id } = await socket.request('query', { sql: 'select v from bound' });
  const block = (await socket.fetch(Number(id))).subarray(55);
  expect([block.readInt32LE(8), block.readInt32LE(28 + 9 + 1)]).toEqual([1, 7]);
});
