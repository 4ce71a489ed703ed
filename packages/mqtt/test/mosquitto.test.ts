/** MQTT sources against a real mosquitto. */
import { readFileSync, rmSync } from 'node:fs';
import { startCluster, startDnode } from '@tdnode/testcluster';
import { until, sql, skipUnless, FastClock, type ServerClient } from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';
import { hasMosquitto, newMosquitto } from '../../taosd/test/transfers/mosquitto.ts';
import { lines, untilLines, untilRunning } from './source-results.ts';

/** A faster clock would leave the broker too little time to answer. */
const clock = new FastClock({ idleSpeed: 1 });

beforeEach((context) => skipUnless(context, hasMosquitto, 'needs mosquitto and mosquitto_pub'));

test('the examples of the manual store what their devices send', async () => {
  const broker = await newMosquitto();
  await broker.start();
  const dnode = await startDnode({ mqttBroker: `plant ${broker.url}` }, clock);
  const page = readFileSync(new URL('../../../docs/write/mqtt.md', import.meta.url), 'utf8');
  for (const [statement] of page.matchAll(/^create (?:database|source) \w[^;]*/gm))
    await sql(dnode, statement);
  await untilRunning(dnode);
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
    await untilLines(dnode, `select ${query}`, rows);
  await dnode.kill();
  await dnode.startServing();
  await untilLines(dnode, /^select [^;]*/m.exec(page)![0], [
    expect.stringContaining('plant/north/pump2  0 the payload is empty'),
    expect.stringContaining('plant/north/pump2 \\xff01 2 the payload is not valid UTF-8'),
  ]);
  expect(await lines(dnode, 'select tbname, source from mqtt_log.rejected')).toHaveLength(8);
});

test.each(['3.1.1', '5'])(
  'MQTT %s: retained and huge messages, a pause, and restarts',
  async (version) => {
    const broker = await newMosquitto();
    await broker.start();
    await broker.publish('p/a', '0', '-r');
    const dnode = await startDnode({ mqttBroker: `b ${broker.url} version=${version}` }, clock);
    const untilStored = (values: string) => untilLines(dnode, 'select value from d.m', [...values]);
    await sql(dnode, 'create database d');
    await sql(dnode, "create source s from b topic 'p/{d}' into d.m");
    await untilRunning(dnode);
    await broker.publish('p/a', Buffer.alloc(20_000_000, '1'));
    await broker.publish('p/a', '1', '-r');
    await untilStored('1');

    await sql(dnode, 'pause source s');
    await broker.publish('p/a', '2', '-r');
    await broker.stop();
    await broker.start();
    await sql(dnode, 'resume source s');
    await untilStored('12');

    await broker.stop();
    await untilLines(dnode, 'show sources', [expect.stringMatching(/failing.*broker b: /)]);
    await broker.start();
    await broker.publish('p/a', '3');
    await until(async () => (await lines(dnode, 'select last(value) from d.m'))[0] === '3');

    await dnode.stop();
    await broker.stop();
    rmSync(`${broker.dir}/mosquitto.db`);
    await broker.start();
    await dnode.startServing();
    await untilLines(dnode, 'show sources', [expect.stringMatching(/degraded.*0 kept, 1 lost/)]);
    await untilLines(dnode, 'select reason from mqtt_log.rejected', [
      'the payload has 20000000 bytes, and 1048576 are allowed',
      expect.stringContaining('has lost the session'),
    ]);
    await sql(dnode, 'alter source s discard rejected');
    await untilLines(dnode, 'show sources', [expect.stringMatching(`running.*MQTT ${version},`)]);
  },
);

test('the first rejection blocks nothing while a dnode is offline', async () => {
  const broker = await newMosquitto();
  await broker.start();
  const cluster = await startCluster({
    dnodes: 3,
    clock,
    settings: { mqttBroker: `b ${broker.url}`, numOfMnodes: 1 },
  });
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
  const settings = { mqttBroker: `b ${broker.url}`, backupTarget: `file://${broker.dir}` };
  const plant = await startDnode(settings, clock);
  const spare = await startDnode(settings, clock);
  const run = async (server: ServerClient, ...texts: string[]) => {
    for (const text of texts) await sql(server, text);
  };
  const publish = (...values: number[]) => broker.publish('p/a', values.map(String));
  const untilStored = (server: ServerClient, values: string) =>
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
  await spare.startServing();
  await untilRunning(spare);
  await publish(4, 5);
  await untilStored(spare, '12345');

  await run(spare, 'drop database d', 'create database d', create);
  await untilRunning(spare);
  await publish(6, 7);
  await untilStored(spare, '67');
});
