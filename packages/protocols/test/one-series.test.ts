/** Every interface that writes by tags finds the one table that has them, whatever has changed. */
import { readFileSync } from 'node:fs';
import { startCluster, type LocalCluster } from '@tdnode/testcluster';
import { until, sql, WITH_POSTGRES, type ServerClient } from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';
import { scriptedBroker } from '../../mqtt/test/scripted-broker.ts';
import { ProtocolClient } from './protocol-client.ts';
import {
  ROOMS,
  createDatabase,
  csv,
  expectOneTablePerSeries,
  line,
  linesOf,
  type Write,
} from './series-writers.ts';

const MAX_SERIES = 30;
const SETTINGS = {
  ...WITH_POSTGRES,
  numOfMnodes: 1,
  mnodeEqualVnodeNum: 0,
  balance: 0,
  smlMaxSeries: MAX_SERIES,
};

let cluster: LocalCluster;
beforeEach(async () => {
  cluster = await startCluster({ dnodes: 2, settings: SETTINGS });
});

const run = (...statements: string[]): Promise<unknown[][]> =>
  new ProtocolClient(cluster.first).sql(...statements);

test('writes through all interfaces, between changes of tags and tables, fill one table per series', async () => {
  const broker = await scriptedBroker(1);
  for (const dnode of cluster.dnodes) {
    dnode.change({ mqttBroker: `plant ${broker.url}` });
    dnode.reload();
  }
  await createDatabase(cluster.first, 'd');
  await run("create source s from plant topic 'p/a' into d.`{measurement}` format line");
  const status = 'select status from information_schema.ins_sources';
  await until(async () => expect(await run(status)).toEqual([['running']]));
  const mqtt = async (write: Write): Promise<void> => {
    broker.publish([linesOf(write)]);
    const values = write.readings.map(({ value }) => value);
    const query = `select value from d.m where value in (${values.join()})`;
    await until(async () => (await sql(write.server, query)).length === values.length);
  };
  await expectOneTablePerSeries(cluster.dnodes, 'd', [mqtt]);
});

test('of tables with equal tags, each writer keeps its own, and others take the oldest', async () => {
  await createDatabase(cluster.first, 'equal');
  const write = (server: ServerClient, room: string, value: number): Write => {
    return { server, db: 'equal', tag: 'room', readings: [{ room, value }] };
  };
  await run("create table equal.oldest using equal.m tags (7, 'x')");
  await line(write(cluster.first, 'lab', 1));
  const hashed = (await run("select tbname from equal.m where room = 'lab'"))[0]![0];
  await run("alter table equal.oldest set tag room = 'lab'");
  await line(write(cluster.dnodes[1]!, 'lab', 2));
  await csv(write(cluster.dnodes[1]!, 'lab', 3));
  const stored = await run('select value, tbname from equal.m order by value');
  expect(stored.map(([, table]) => table)).toEqual([hashed, hashed, 'oldest']);
  await line(write(cluster.first, 'hall', 4));
  const page = readFileSync(new URL('../../../docs/start/data-model.md', import.meta.url), 'utf8');
  const query = /^select name, site[^;]*/m.exec(page)![0];
  const equal = await run(query.replace('plant.meters', 'equal.m').replaceAll('site', 'room'));
  expect(new Set(equal.map(([name]) => name))).toEqual(new Set([hashed, 'oldest']));
});

test('tags of every type match those that SQL has converted, also after a split', async () => {
  const types =
    'a bool, b bigint, c bigint unsigned, d float, e double, f binary(4), g varbinary(4)';
  await run(
    'create database typed vgroups 1',
    `create table typed.m (ts timestamp, value double) tags (${types})`,
    "create table typed.big using typed.m tags (true, -9007199254740993, 18000000000000000000, 0.1, 1e20, 'x', 'y')",
    'create table typed.small using typed.m (b, c, e) tags (5, 6, -0.0)',
  );
  const lines = [
    'm,a=t,b=-9007199254740993,c=18000000000000000000,d=0.10,e=100000000000000000000,f=x,g=y value=1',
    'm,b=+5,c=6.0,e=0 value=1',
  ];
  const client = new ProtocolClient(cluster.dnodes[1]!);
  expect(await client.write('typed', lines)).toEqual([]);
  await run('alter database typed vgroups 2');
  await until(async () => (await run('show typed.vgroups')).length === 2);
  expect(await client.write('typed', lines)).toEqual([]);
  expect(await run('select count(tbname) from typed.m')).toEqual([[2]]);
});

test('concurrent writers on two dnodes reach the series limit exactly', async () => {
  await createDatabase(cluster.first, 'limited');
  const writes = Array.from({ length: 8 }, (_, writer) => {
    const lines = Array.from({ length: 7 }, (__, i) => `m,floor=${writer},room=${i} value=1`);
    return new ProtocolClient(cluster.dnodes[writer % 2]!).write('limited', lines);
  });
  expect((await Promise.all(writes)).flat()).toHaveLength(8 * 7 - MAX_SERIES);
  expect(await run('select count(tbname) from limited.m')).toEqual([[MAX_SERIES]]);
});

test('an offline vgroup stops only the new series that it may have under another name', async () => {
  await createDatabase(cluster.first, 'outage', ROOMS.length);
  const client = new ProtocolClient(cluster.first);
  await run(
    ...ROOMS.map((room, i) => `create table outage.t${i} using outage.m tags (1, '${room}')`),
  );
  await client.write(
    'outage',
    ROOMS.map((room) => `hashed,n=${room} value=1`),
  );
  await cluster.dnodes[1]!.stop();
  await until(async () => String(await run('show dnodes')).includes('offline'));
  expect(await client.write('outage', ['hashed,n=3 value=1'])).toEqual([]);
  const writes = ROOMS.map((room) =>
    client.post('/write?db=outage', `m,floor=1,room=${room} value=1`),
  );
  expect(new Set((await Promise.all(writes)).map(({ status }) => status))).toEqual(
    new Set([204, 503]),
  );
});
