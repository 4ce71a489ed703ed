/** MQTT sources against a real mosquitto. */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { until, writeCertificate, endPoint, sql, skipUnless } from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import type { Server } from '../harness.ts';
import { hasMosquitto, newMosquitto } from './mosquitto.ts';

beforeEach((context) => skipUnless(context, hasMosquitto, 'needs mosquitto and mosquitto_pub'));

const brokerLines = (...lines: string[]) => ({ mqttBroker: lines.join('\nmqttBroker ') });

/** The rows of a result, each as one text; none if the statement fails. */
async function lines(server: Server, text: string): Promise<string[]> {
  return ((await server.sql(text)).data ?? []).map((row) => row.join(' '));
}

const untilLines = (server: Server, text: string, expected: unknown[]) =>
  until(async () => expect(await lines(server, text)).toEqual(expected));

const untilRunning = (server: Server) =>
  untilLines(server, 'select distinct status from information_schema.ins_sources', ['running']);

test('the examples of the manual store what their devices send', async () => {
  const broker = await newMosquitto();
  await broker.start();
  const { first: taosd } = await clusterOf(1, brokerLines(`plant ${broker.url}`));
  const page = readFileSync(new URL('../../../../docs/write/mqtt.md', import.meta.url), 'utf8');
  for (const [statement] of page.matchAll(/^create (?:database|source) \w[^;]*/gm))
    await sql(taosd, statement);
  await untilRunning(taosd);
  const year = new Date().getUTCFullYear() - 1;
  const uplink = {
    end_device_ids: { dev_eui: '0004A30B' },
    received_at: `${year}-02-12T15:15:45.789123456Z`,
    uplink_message: { decoded_payload: { lux: 0.64 }, rx_metadata: [{ rssi: -35 }] },
  };
  await broker.publish('plant/north/pump1', [
    '{"temp":20,"motor":{"on":true}}',
    '{"temp":20.5,"n":9007199254740993}',
  ]);
  await broker.publish(
    'zigbee2mqtt/Hall lamp',
    '{"state":"ON","update":{"state":null},"color":{"x":0.3}}',
  );
  await broker.publish(
    'tele/plug/SENSOR',
    `{"Time":"${year}-07-01T12:00:00","ENERGY":{"Total":3.2,"Power":45}}`,
  );
  await broker.publish('v3/farm@ttn/devices/soil/up', JSON.stringify(uplink));
  await broker.publish('gateway/g', `{"values":[{"id":"speed","v":7.5,"t":${Date.now()}}]}`);
  await broker.publish('home/hall/temp', '21.5');
  await broker.publish('home/hall/light', 'ON');
  await broker.publish('telegraf/north', 'cpu,host=a idle=97.5,n=4i');
  await broker.publish('plant/north/pump2', Buffer.from([0xff, 1]));
  await broker.publish('plant/north/pump2', '');
  for (const [query, ...rows] of [
    [
      'site, device, temp, motor_on, cast(n as varchar(20)) from iot.readings',
      'north pump1 20 1 ',
      'north pump1 20.5  9007199254740993',
    ],
    ['tbname, `state`, color_x from iot.zigbee', 'z_Hall lamp ON 0.3'],
    ['* from iot.plugs', `${year}-07-01 10:00:00.000000 45 3.2 plug`],
    ['* from iot.lora', `${year}-02-12 15:15:45.789123 0.64 -35 farm@ttn soil 0004A30B`],
    ['gateway, id, v from iot.points', 'g speed 7.5'],
    ['room, value from iot.light', 'hall ON'],
    ['last(temp), last(light) from iot.rooms', '21.5 ON'],
    ['site, host, idle, n from iot.cpu', 'north a 97.5 4'],
    ['messages, rejected from information_schema.ins_sources where rejected > 0', '4 2'],
  ])
    await untilLines(taosd, `select ${query}`, rows);
  await taosd.stop('SIGKILL');
  await taosd.start();
  await untilLines(taosd, /^select [^;]*/m.exec(page)![0], [
    expect.stringContaining('plant/north/pump2  0 the payload is empty'),
    expect.stringContaining('plant/north/pump2 \\xff01 2 the payload is not valid UTF-8'),
  ]);
  expect(await lines(taosd, 'select tbname, source from mqtt_log.rejected')).toHaveLength(8);
});

test.each(['3.1.1', '5'])(
  'MQTT %s: retained and huge messages, a pause, and restarts',
  async (version) => {
    const broker = await newMosquitto();
    await broker.start();
    await broker.publish('p/a', '0', '-r');
    const { first: taosd } = await clusterOf(1, brokerLines(`b ${broker.url} version=${version}`));
    const untilStored = (values: string) => untilLines(taosd, 'select value from d.m', [...values]);
    await sql(taosd, 'create database d');
    await sql(taosd, "create source s from b topic 'p/{d}' into d.m");
    await untilRunning(taosd);
    await broker.publish('p/a', Buffer.alloc(20_000_000, '1'));
    await broker.publish('p/a', '1', '-r');
    await untilStored('1');

    await sql(taosd, 'pause source s');
    await broker.publish('p/a', '2', '-r');
    await broker.stop();
    await broker.start();
    await sql(taosd, 'resume source s');
    await untilStored('12');

    await broker.stop();
    await untilLines(taosd, 'show sources', [expect.stringMatching(/failing.*broker b: /)]);
    await broker.start();
    await broker.publish('p/a', '3');
    await until(async () => (await lines(taosd, 'select last(value) from d.m'))[0] === '3');

    await taosd.stop();
    await broker.stop();
    rmSync(`${broker.dir}/mosquitto.db`);
    await broker.start();
    await taosd.start();
    await untilLines(taosd, 'show sources', [expect.stringMatching(/degraded.*0 kept, 1 lost/)]);
    await untilLines(taosd, 'select reason from mqtt_log.rejected', [
      'the payload has 20000000 bytes, and 1048576 are allowed',
      expect.stringContaining('has lost the session'),
    ]);
    await sql(taosd, 'alter source s discard rejected');
    await untilLines(taosd, 'show sources', [expect.stringMatching(`running.*MQTT ${version},`)]);
  },
);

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
  const { first: taosd } = await clusterOf(
    1,
    brokerLines(...cases.map(([line], i) => `b${i} ${line}`)),
  );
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
    ...brokerLines(`b ${broker.url}`),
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
  const brokers = brokerLines(`v5 ${broker.url}`, `v3 ${broker.url} version=3.1.1`);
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
  const untilCaughtUp = async (server: Server) => {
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

test('the first rejection blocks nothing while a dnode is offline', async () => {
  const broker = await newMosquitto();
  await broker.start();
  const cluster = await clusterOf(3, { ...brokerLines(`b ${broker.url}`), numOfMnodes: 1 });
  const { first, dnodes } = cluster;
  await sql(first, 'create database d replica 3 quorum 2');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  await dnodes[2]!.stop();
  await until(async () => (await cluster.stateOf(dnodes[2]!))?.status === 'offline');
  await sql(first, "create source s from b topic 'p' into d.m");
  await untilRunning(first);
  await broker.publish('p', ['bad', '1']);
  await untilLines(first, 'select messages, rejected from information_schema.ins_sources', ['2 1']);
});

test('a session outlasts an alter, a rehearsal and a restore, and ends with its source', async () => {
  const broker = await newMosquitto();
  await broker.start();
  const settings = { ...brokerLines(`b ${broker.url}`), backupTarget: `file://${broker.dir}` };
  const [{ first: plant }, { first: spare }] = await Promise.all([
    clusterOf(1, settings),
    clusterOf(1, settings),
  ]);
  const run = async (server: Server, ...texts: string[]) => {
    for (const text of texts) await sql(server, text);
  };
  const publish = (...values: number[]) => broker.publish('p/a', values.map(String));
  const untilStored = (server: Server, values: string) =>
    untilLines(server, 'select value from d.m order by value', [...values]);
  const create = "create source s from b topic '$share/g/p/{d}' into d.m";
  await run(
    plant,
    'create database d',
    "create source s from b topic 'p/{d}' into d.m columns (v)",
  );
  await untilRunning(plant);
  await publish(1);
  await until(
    async () => (await plant.metrics())['tdnode_source_kept_messages{db="d",source="s"}'] === 1,
  );
  await run(plant, 'pause source s');
  await publish(2);
  await run(
    plant,
    create.replace('create', 'alter'),
    'resume source s',
    'alter source s replay rejected',
  );
  await untilRunning(plant);
  await untilStored(plant, '12');

  await run(plant, 'backup database d', 'pause source s');
  await publish(3);
  await run(spare, 'restore database d', 'drop source s', 'drop database d', 'restore database d');
  await run(plant, 'drop source s keep session');
  await run(spare, 'resume source s');
  await untilStored(spare, '123');

  await run(spare, 'pause source s');
  await broker.stop();
  await run(spare, 'drop source s', create);
  await spare.stop();
  await broker.start();
  await spare.start();
  await untilRunning(spare);
  await publish(4, 5);
  await untilStored(spare, '12345');

  await run(spare, 'drop database d', 'create database d', create);
  await untilRunning(spare);
  await publish(6, 7);
  await untilStored(spare, '67');
});
