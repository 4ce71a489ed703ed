/** Every route acts with the rights of its request's user. */
import { startDnode } from '@tdnode/testcluster';
import { beforeAll, expect, test } from 'vitest';
import { ProtocolClient } from './protocol-client.ts';

const dnode = await startDnode();
const root = new ProtocolClient(dnode);
const T = Math.floor(dnode.clock.now() / 1000);
const JSON_TYPE = { 'content-type': 'application/json' };

const tsdb = JSON.stringify({ metric: 'm', timestamp: T, value: 1, tags: { host: 'a' } });
const collectd = JSON.stringify([
  {
    values: [1],
    dstypes: ['gauge'],
    dsnames: ['value'],
    time: T,
    host: 'a',
    plugin: 'p',
    plugin_instance: '',
    type: 't',
    type_instance: '',
  },
]);
const gauge = { dataPoints: [{ timeUnixNano: `${T}000000000`, asDouble: 1 }] };
const otlp = JSON.stringify({
  resourceMetrics: [{ scopeMetrics: [{ metrics: [{ name: 'o', gauge }] }] }],
});

beforeAll(async () => {
  await root.sql(
    'create database mine',
    'create database theirs',
    "create user u pass 'p'",
    'grant all on mine.* to u',
    'grant read on theirs.* to u',
  );
  await root.write('mine', [`kept,host=a v=1 ${T}`]);
});

async function expectRights(
  write: (client: ProtocolClient, db: string) => Promise<{ status: number }>,
) {
  const user = new ProtocolClient(dnode, 'u:p');
  expect((await write(user, 'mine')).status).toBeLessThan(300);
  expect((await write(user, 'theirs')).status).toBe(403);
  expect((await write(user, 'fresh')).status).toBe(403);
  expect((await write(new ProtocolClient(dnode, 'u:wrong'), 'mine')).status).toBe(401);
  expect(await root.sql('show theirs.stables')).toEqual([]);
}

test.each([
  ['/write?db=', 'i v=1'],
  ['/api/v2/write?bucket=', 'i v=1'],
  ['/opentsdb/v1/put/json/', tsdb],
  ['/opentsdb/v1/put/telnet/', `put m ${T} 1 host=a`],
  ['/collectd/v1/write?db=', collectd],
  ['/v1/metrics?db=', otlp],
])('%s needs a login with the right to write', (path, body) =>
  expectRights((client, db) => client.post(path + db, body, JSON_TYPE)),
);

test.each([1, 2] as const)('remote write %i needs a login with the right to write', (version) =>
  expectRights((client, db) =>
    client.remoteWrite(db, version, { labels: { __name__: 'up' }, samples: [[1, T * 1000]] }),
  ),
);

test('/telegraf needs the right to write', async () => {
  const user = new ProtocolClient(dnode, 'u:p');
  const body = JSON.stringify({
    name: 'tg',
    timestamp: T * 1000,
    tags: { host: 'a' },
    fields: { v: 1 },
  });
  expect((await user.post('/telegraf/mine', body)).text).toContain('"status":"succ"');
  expect((await user.post('/telegraf/theirs', body)).text).toContain('"status":"error"');
  expect(await root.sql('show theirs.stables')).toEqual([]);
});

test.each([
  'delete from kept',
  'drop series from kept',
  'drop measurement kept',
  'drop database mine',
  'show databases; delete from kept',
])('a GET does not run: %s', async (q) => {
  const parameters = new URLSearchParams({ u: 'root', p: 'taosdata', db: 'mine', q });
  const response = await fetch(`${dnode.rest}/query?${parameters}`);
  expect([response.status, await response.text()]).toEqual([405, expect.stringContaining('POST')]);
  expect(await root.sql('select count(*) from mine.kept')).toEqual([[1]]);
});

test('a dropped series that max_tables keeps from returning is refused at once, beside a live one', async () => {
  await root.sql(
    'create database capped vgroups 3',
    'create table capped.m (ts timestamp, v double) tags (n int)',
    "create user capped pass 'p' privilege none max_tables 3",
    'grant insert on capped.m to capped',
  );
  const sender = new ProtocolClient(dnode, 'capped:p');
  const send = (time: number, ...series: number[]): Promise<string[]> =>
    sender.write(
      'capped',
      series.map((n) => `m,n=${n} v=1 ${time}`),
    );
  await send(T - 1, 0, 1, 2);
  await root.sql('drop tables from capped.m where n = 0');
  await send(T - 1, 4);
  expect(await send(T, 0, 1, 2)).toEqual([expect.stringMatching(/^1: .*capped may have 3/u)]);
  expect(await root.sql(`select count(*) from capped.m where ts = ${T}000`)).toEqual([[2]]);
});
