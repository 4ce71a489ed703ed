/** Every interface that writes by tags finds the one table that has them, whatever has changed. */
import { readFileSync, rmSync } from 'node:fs';
import { seededRandom, timeZone } from '@tdnode/common';
import { importCsv, parseImportOptions } from '@tdnode/importer';
import { reservePorts } from '@tdnode/launch';
import { until, sql, WITH_POSTGRES, isFull } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Server } from '../harness.ts';
import { WireClient } from '../../../postgres/test/wire-client.ts';
import { ProtocolClient, type Reply } from '../../../protocols/test/protocol-client.ts';
import { Mosquitto, hasMosquitto } from '../transfers/mosquitto.ts';

const SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const STEPS = isFull ? 300 : 30;
const ROOMS = ['lab', 'office', 'hall', 'küche', 'attic'];
const START_MS = Date.UTC(new Date().getUTCFullYear() - 1);
const MAX_SERIES = 30;

/** A row of the supertable `m`. Its value is unique, and gives its time. */
interface Reading {
  readonly room: string;
  readonly value: number;
}

/** `tag` is the current name of the room's tag. The INT tag `floor` is always 7. */
interface Write {
  readonly server: Server;
  readonly db: string;
  readonly tag: string;
  readonly readings: readonly Reading[];
}

const msOf = (value: number): number => START_MS + value * 1000;

async function accepted(sending: Promise<Reply>): Promise<void> {
  const { status, text } = await sending;
  expect(status, text).toBeLessThan(300);
}

function postJson(server: Server, path: string, body: unknown): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  return accepted(new ProtocolClient(server).post(path, JSON.stringify(body), headers));
}

function linesOf({ tag, readings }: Write): string {
  return readings
    .map(({ room, value }) => `m,${tag}=${room},floor=07 value=${value} ${msOf(value)}000000`)
    .join('\n');
}

function line(write: Write): Promise<void> {
  return accepted(new ProtocolClient(write.server).post(`/write?db=${write.db}`, linesOf(write)));
}

function openTsdb({ server, db, tag, readings }: Write): Promise<void> {
  const points = readings.map(({ room, value }) => {
    return { metric: 'm', timestamp: msOf(value), value, tags: { floor: '7', [tag]: room } };
  });
  return postJson(server, `/api/put?db=${db}`, points);
}

function prometheus({ server, db, tag, readings }: Write): Promise<void> {
  const series = readings.map(({ room, value }) => ({
    labels: { __name__: 'm', floor: '7', [tag]: room },
    samples: [[value, msOf(value)] as const],
  }));
  return accepted(new ProtocolClient(server).remoteWrite(db, 1, ...series));
}

function otlp({ server, db, tag, readings }: Write): Promise<void> {
  const dataPoints = readings.map(({ room, value }) => ({
    attributes: [
      { key: tag, value: { stringValue: room } },
      { key: 'floor', value: { intValue: 7 } },
    ],
    timeUnixNano: `${msOf(value)}000000`,
    asDouble: value,
  }));
  const scopeMetrics = [{ metrics: [{ name: 'm', gauge: { dataPoints } }] }];
  return postJson(server, `/v1/metrics?db=${db}`, { resourceMetrics: [{ scopeMetrics }] });
}

async function csv({ server, db, tag, readings }: Write): Promise<void> {
  const rows = readings.map(({ room, value }) => `${msOf(value)},${room},7,${value}`);
  const summary = await importCsv({
    async *open() {
      yield Buffer.from([`ts,${tag},floor,value`, ...rows].join('\n'));
    },
    target: { db, name: 'm' },
    options: parseImportOptions({}),
    zone: timeZone('UTC'),
    maxSqlBytes: 65_000,
    database: {
      async query(text) {
        const { head, data, desc } = await server.sql(text);
        if (data === undefined) throw new Error(desc);
        return data.map((row) => Object.fromEntries(head!.map((name, i) => [name, row[i]])));
      },
      execute: async (text) => Number((await sql(server, text))[0]![0]),
    },
  });
  expect(summary.stopped).toBeUndefined();
}

async function postgres({ server, db, tag, readings }: Write): Promise<void> {
  const rows = readings.map(({ room, value }) => `(${msOf(value)}, ${value}, 7, '${room}')`);
  const insert = `insert into ${db}.m (ts, value, floor, ${tag}) values ${rows.join()}`;
  // Two writes of a step may pick the same session, whose client has one reader.
  const sent = (lastInserts.get(server) ?? Promise.resolve()).then(() =>
    sessions.get(server)!.rows(insert),
  );
  lastInserts.set(server, sent);
  await sent;
}

async function mqtt(write: Write): Promise<void> {
  await broker.publish(write.db, linesOf(write));
  const values = write.readings.map(({ value }) => value);
  const query = `select value from ${write.db}.m where value in (${values.join()})`;
  await until(async () => (await sql(write.server, query)).length === values.length);
}

const sessions = new Map<Server, WireClient>();
const lastInserts = new Map<Server, Promise<unknown>>();
let broker: Mosquitto;
let cluster: TestCluster;

beforeAll(async () => {
  const ports = await reservePorts();
  broker = new Mosquitto(ports.port);
  if (hasMosquitto) await broker.start();
  const mqttBroker = `plant ${broker.url}`;
  cluster = new TestCluster({
    ...WITH_POSTGRES,
    mqttBroker,
    numOfMnodes: 1,
    mnodeEqualVnodeNum: 0,
    balance: 0,
    smlMaxSeries: MAX_SERIES,
  });
  await cluster.join({ httpWorkers: 2 });
  await cluster.join();
  for (const dnode of cluster.dnodes)
    sessions.set(dnode, await WireClient.open(dnode.postgresPort, {}));
  return async () => {
    for (const { socket } of sessions.values()) socket.destroy();
    await cluster.dispose();
    await broker.stop('SIGKILL');
    rmSync(broker.dir, { recursive: true });
    ports.release();
  };
});

const run = (...statements: string[]): Promise<unknown[][]> =>
  new ProtocolClient(cluster.first).sql(...statements);

function createDatabase(db: string, vgroups = 2): Promise<unknown> {
  return run(
    `create database ${db} vgroups ${vgroups}`,
    `create table ${db}.m (ts timestamp, value double) tags (floor int, room nchar(16))`,
  );
}

test('writes through all interfaces, between changes of tags and tables, fill one table per series', async () => {
  await createDatabase('d');
  const writers = [line, openTsdb, prometheus, otlp, csv, postgres];
  if (hasMosquitto) {
    writers.push(mqtt);
    await run("create source s from plant topic 'd' into d.`{measurement}` format line");
    const status = 'select status from information_schema.ins_sources';
    await until(async () => expect(await run(status)).toEqual([['running']]));
  }
  const random = seededRandom(SEED);
  const pick = <T>(list: readonly T[]): T => list[Math.floor(random.next() * list.length)]!;
  /** The values in each room's table. */
  const model = new Map<string, number[]>();
  let tag = 'room';
  let serial = 0;
  const tableOf = async (room: string): Promise<string> =>
    `d.${String((await run(`select tbname from d.m where ${tag} = '${room}'`))[0]![0])}`;
  const write = (rooms: readonly string[]): Promise<void> => {
    const readings = rooms.map((room) => ({ room, value: ++serial }));
    for (const { room, value } of readings) model.set(room, [...(model.get(room) ?? []), value]);
    return pick(writers)({ server: pick(cluster.dnodes), db: 'd', tag, readings });
  };
  /** Moves a table to another room, whose table, if it has one, takes its place. */
  const exchange = async (room: string): Promise<void> => {
    const other = pick(ROOMS.filter((one) => one !== room));
    const statements = [`alter table ${await tableOf(room)} set tag ${tag} = '${other}'`];
    const displaced = model.get(other);
    if (displaced)
      statements.push(`alter table ${await tableOf(other)} set tag ${tag} = '${room}'`);
    const swapped = `case when ${tag} = '${room}' then '${other}' else '${room}' end`;
    const update = `update d.m set ${tag} = ${swapped} where ${tag} in ('${room}', '${other}')`;
    await run(...pick([statements, [update]]));
    model.set(other, model.get(room)!);
    if (displaced) model.set(room, displaced);
    else model.delete(room);
  };
  const drop = async (room: string): Promise<void> => {
    await run(`drop table ${await tableOf(room)}`);
    model.delete(room);
  };
  const create = async (room: string): Promise<void> => {
    await run(`create table d.own${++serial} using d.m (floor, ${tag}) tags (7, '${room}')`);
    model.set(room, []);
  };
  const rename = async (room: string): Promise<void> => {
    await run(`alter table ${await tableOf(room)} rename to renamed${++serial}`);
  };
  const renameTag = async (): Promise<void> => {
    await run(`alter table d.m rename tag ${tag} room${++serial}`);
    tag = `room${serial}`;
  };
  const addAndDropTag = async (room: string): Promise<void> => {
    await run('alter table d.m add tag extra int');
    await write([room]);
    await run(
      `alter table ${await tableOf(room)} set tag extra = 1`,
      'alter table d.m drop tag extra',
    );
  };
  for (let step = 0; step < STEPS; step++) {
    const room = pick(ROOMS);
    const changes = [
      exchange,
      exchange,
      exchange,
      drop,
      drop,
      drop,
      rename,
      renameTag,
      addAndDropTag,
    ];
    await (model.has(room) ? pick(changes) : create)(room);
    const rooms = [pick(ROOMS), pick(ROOMS)];
    await Promise.all([write(rooms), write(rooms)]);
    const place = `seed ${SEED}, step ${step}`;
    const rows = [...model].flatMap(([one, values]) => values.map((value) => `${one},${value}`));
    const stored = await run(`select ${tag}, value from d.m`);
    expect(stored.map(String).sort(), place).toEqual(rows.sort());
    expect(await run('select count(tbname) from d.m'), place).toEqual([[model.size]]);
  }
});

test('of tables with equal tags, each writer keeps its own, and others take the oldest', async () => {
  await createDatabase('equal');
  const write = (server: Server, room: string, value: number): Write => {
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
  const page = readFileSync(
    new URL('../../../../docs/start/data-model.md', import.meta.url),
    'utf8',
  );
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
  await createDatabase('limited');
  const writes = Array.from({ length: 8 }, (_, writer) => {
    const lines = Array.from({ length: 7 }, (__, i) => `m,floor=${writer},room=${i} value=1`);
    return new ProtocolClient(cluster.dnodes[writer % 2]!).write('limited', lines);
  });
  expect((await Promise.all(writes)).flat()).toHaveLength(8 * 7 - MAX_SERIES);
  expect(await run('select count(tbname) from limited.m')).toEqual([[MAX_SERIES]]);
});

test('an offline vgroup stops only the new series that it may have under another name', async () => {
  await createDatabase('outage', ROOMS.length);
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
