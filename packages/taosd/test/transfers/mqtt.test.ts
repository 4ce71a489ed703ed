/** What MQTT sources need real processes for: TLS files, HTTP workers and kills. */
import { execFileSync } from 'node:child_process';
import {
  until,
  writeCertificate,
  endPoint,
  sql,
  skipUnless,
  type ServerClient,
} from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';
import { lines, untilLines, untilRunning } from '../../../mqtt/test/source-results.ts';
import { clusterOf } from '../cluster-harness.ts';
import { hasMosquitto, newMosquitto } from './mosquitto.ts';

beforeEach((context) => skipUnless(context, hasMosquitto, 'needs mosquitto and mosquitto_pub'));

test('TLS with a client certificate and a password, which stays secret', async () => {
  const broker = await newMosquitto();
  const { tlsCert, tlsKey } = writeCertificate(`${broker.dir}/tls`);
  const port = broker.port + 1;
  execFileSync('mosquitto_passwd', ['-c', '-b', `${broker.dir}/users`, 'ann', 'sesame@:/é']);
  await broker.start([
    `listener ${port} 127.0.0.1`,
    `certfile ${tlsCert}`,
    `keyfile ${tlsKey}`,
    `cafile ${tlsCert}`,
    'require_certificate true',
    'password_file users',
  ]);
  const url = `mqtts://ann:${encodeURIComponent('sesame@:/é')}@localhost:${port}`;
  const files = `ca=${tlsCert} cert=${tlsCert} key=${tlsKey}`;
  const cases = [
    [`${url} ${files}`, /running/],
    [`${url.replace('sesame', 'sesame2')} ${files}`, /failing.*Not authorized/],
    [`${url.replace('localhost', '127.0.0.1')} ${files}`, /failing.*does not match/],
    [url, /failing.*self.signed/],
  ] as const;
  const { first: taosd } = await clusterOf(1, {
    mqttBroker: cases.map(([line], i) => `b${i} ${line}`),
  });
  await sql(taosd, 'create database d');
  for (const i of cases.keys())
    await sql(taosd, `create source s${i} from b${i} topic 'p' into d.m`);
  await untilLines(
    taosd,
    'show sources',
    cases.map(([, status]) => expect.stringMatching(status)),
  );
  await broker.publish('p', '7');
  await untilLines(taosd, 'select value from d.m', ['7']);
  expect((await lines(taosd, 'show sources')).join() + (await taosd.finalLog())).not.toContain(
    'sesame',
  );
});

test('a preview shows rows and reasons on every HTTP thread, and stores nothing', async () => {
  const broker = await newMosquitto();
  await broker.start();
  await broker.publish('p/retained', '0', '-r');
  const { first: taosd } = await clusterOf(1, {
    mqttBroker: `b ${broker.url}`,
    httpWorkers: 2,
  });
  await sql(taosd, 'create database d keep 36500');
  await sql(taosd, 'create stable d.m (ts timestamp, v int) tags (d nchar(8))');
  await sql(taosd, "create user ann pass 'taosdata'");
  const statement = "create source s from b topic 'p/{d}' into m table 't_{d}' time t as s";
  const preview = async (query: string, body = statement, user = 'root') => {
    const headers = { authorization: `Basic ${btoa(`${user}:taosdata`)}` };
    const response = await fetch(`${taosd.rest}/mqtt/preview?${query}`, {
      method: 'POST',
      headers,
      body,
    });
    const result: unknown = await response.json();
    return response.headers.get('x-taos-detail') ?? result;
  };
  const payload = '[{"t":1.5,"v":1,"w":9007199254740993},{"t":2,"v":3e9}]';
  const row = { supertable: 'm', table: 't_a', time: '1970-01-01T00:00:01.500Z', tags: { d: 'a' } };
  const message = {
    topic: 'p/a',
    payload,
    rows: [{ ...row, columns: { v: 1, w: '9007199254740993' } }, { columns: { v: 3e9 } }],
    reason:
      'row 2: field "v" takes -2147483648 to 2147483647, not 3000000000 (1 of 2 rows rejected)',
  };
  expect(await preview('db=d&seconds=2')).toEqual({ messages: [], warning: null });
  let isDone = false;
  const previews = Promise.all(
    Array.from({ length: 6 }, () => preview('db=d&seconds=60&limit=1')),
  ).finally(() => (isDone = true));
  await until(() => broker.publish('p/a', payload).then(() => isDone));
  for (const result of await previews) expect(result).toMatchObject({ messages: [message] });
  expect(await lines(taosd, 'show databases')).toHaveLength(1);
  expect(await lines(taosd, 'show d.tables')).toEqual([]);
  expect(await lines(taosd, 'describe d.m')).toHaveLength(3);

  expect(await preview('db=d', statement, 'ann')).toContain('only a superuser');
  expect(await preview('db=d', 'drop database d')).toContain('takes a create source');
  expect(await preview('db=d&seconds=61')).toContain('from 1 to 60');
  expect(await preview('db=e')).toContain('database not found');
  expect(await preview('db=d', statement.replace(' b ', ' c '))).toContain('no mqttBroker');
  await broker.stop();
  expect(await preview('db=d')).toContain('ECONNREFUSED');
});

test("under kill -9 of the broker's client and of the leaders, each message is stored once", async () => {
  const broker = await newMosquitto();
  await broker.start();
  const brokers = { mqttBroker: [`v5 ${broker.url}`, `v3 ${broker.url} version=3.1.1`] };
  const { dnodes, first } = await clusterOf(3, { ...brokers, numOfMnodes: 3 });
  await until(
    async () =>
      (await lines(first, 'show mnodes')).filter((line) => /master|slave/.test(line)).length === 3,
  );
  await sql(first, 'create database d replica 3 quorum 2');
  for (const name of ['v5', 'v3'])
    await sql(
      first,
      `create source ${name} from ${name} topic 'p/{d}' into d.${name} time t as ms`,
    );
  await untilRunning(first);

  const startMs = Date.now() - 86_400_000;
  let sent = 0;
  let rounds = 0;
  let isPublishing = true;
  const publishing = (async () => {
    while (isPublishing) {
      const messages = Array.from({ length: 100 }, () => `{"t":${startMs + ++sent},"v":${sent}}`);
      await broker.publish(
        `p/${rounds % 5}`,
        rounds++ % 10 === 0 ? [...messages, `bad${rounds}`] : messages,
      );
    }
  })();
  const untilCaughtUp = async (server: ServerClient) => {
    const goal = sent + 200;
    for (const table of ['v5', 'v3'])
      await until(
        async () => Number((await lines(server, `select max(v) from d.${table}`))[0]) >= goal,
      );
  };
  const named = (line = '') => dnodes.find((dnode) => line.includes(endPoint(dnode)));
  const victims = [
    async () => named((await lines(first, 'show sources'))[0]),
    async () => named((await lines(first, 'show mnodes')).find((line) => line.includes('master'))),
    async () => {
      const id = /(\d) master/.exec((await lines(first, 'show d.vgroups')).join())?.[1];
      return named((await lines(first, 'show dnodes')).find((line) => line.startsWith(`${id} `)));
    },
  ];
  try {
    for (const find of victims) {
      await untilCaughtUp(first);
      let victim = await find();
      await until(async () => (victim ??= await find()) !== undefined);
      await victim!.stop('SIGKILL');
      await untilCaughtUp(dnodes.find((dnode) => dnode !== victim)!);
      await victim!.start();
    }
  } finally {
    isPublishing = false;
    await publishing;
  }
  for (const name of ['v5', 'v3']) {
    await untilLines(first, `select count(*), sum(v) from d.${name}`, [
      `${sent} ${(sent * (sent + 1)) / 2}`,
    ]);
    const rejected = `select count(distinct payload) from mqtt_log.rejected where source = '${name}'`;
    await untilLines(first, rejected, [String(Math.ceil(rounds / 10))]);
  }
});
