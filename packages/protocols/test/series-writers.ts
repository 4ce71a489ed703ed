/** The interfaces that write by tags, and a seeded mix of their writes with changes of tags and tables. */
import { SqlClient } from '@tdnode/client';
import { seededRandom, timeZone } from '@tdnode/common';
import { importCsv, parseImportOptions } from '@tdnode/importer';
import { endPoint, sql, isFull, type ServerClient } from '@tdnode/testkit';
import { expect } from 'vitest';
import { WireClient } from '../../postgres/test/wire-client.ts';
import { ProtocolClient, type Reply } from './protocol-client.ts';

const SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const STEPS = isFull ? 300 : 30;
export const ROOMS = ['lab', 'office', 'hall', 'küche', 'attic'];
const START_MS = Date.UTC(new Date().getUTCFullYear() - 1);

/** A row of the supertable `m`. Its value is unique, and gives its time. */
interface Reading {
  readonly room: string;
  readonly value: number;
}

/** `tag` is the current name of the room's tag. The INT tag `floor` is always 7. */
export interface Write {
  readonly server: ServerClient;
  readonly db: string;
  readonly tag: string;
  readonly readings: readonly Reading[];
}

const msOf = (value: number): number => START_MS + value * 1000;

async function accepted(sending: Promise<Reply>): Promise<void> {
  const { status, text } = await sending;
  expect(status, text).toBeLessThan(300);
}

function postJson(server: ServerClient, path: string, body: unknown): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  return accepted(new ProtocolClient(server).post(path, JSON.stringify(body), headers));
}

export function linesOf({ tag, readings }: Write): string {
  return readings
    .map(({ room, value }) => `m,${tag}=${room},floor=07 value=${value} ${msOf(value)}000000`)
    .join('\n');
}

export function line(write: Write): Promise<void> {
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

export async function csv({ server, db, tag, readings }: Write): Promise<void> {
  const rows = readings.map(({ room, value }) => `${msOf(value)},${room},7,${value}`);
  const client = new SqlClient({ endPoint: endPoint(server), user: 'root', password: 'taosdata' });
  const summary = await importCsv({
    async *open() {
      yield Buffer.from([`ts,${tag},floor,value`, ...rows].join('\n'));
    },
    target: { db, name: 'm' },
    options: parseImportOptions({}),
    zone: timeZone('UTC'),
    nowMs: Date.now(),
    maxWriteBytes: 65_000,
    database: {
      async query(text) {
        const { head, data, desc } = await server.sql(text);
        if (data === undefined) throw new Error(desc);
        return data.map((row) => Object.fromEntries(head!.map((name, i) => [name, row[i]])));
      },
      createDatabase: async (text) => {
        await sql(server, text);
      },
      execute: async (text) => {
        await sql(server, text);
      },
      write: async (imported) => (await client.importRows(imported))!,
    },
  }).finally(() => client.close());
  expect(summary.stopped).toBeUndefined();
}

async function postgres({ server, db, tag, readings }: Write): Promise<void> {
  const rows = readings.map(({ room, value }) => `(${msOf(value)}, ${value}, 7, '${room}')`);
  const insert = `insert into ${db}.m (ts, value, floor, ${tag}) values ${rows.join()}`;
  const client = await WireClient.open(server.postgresPort, {});
  try {
    await client.rows(insert);
  } finally {
    client.socket.destroy();
  }
}

/** Creates a database with the supertable `m`. */
export async function createDatabase(server: ServerClient, db: string, vgroups = 2): Promise<void> {
  await sql(server, `create database ${db} vgroups ${vgroups}`);
  await sql(
    server,
    `create table ${db}.m (ts timestamp, value double) tags (floor int, room nchar(16))`,
  );
}

/** Runs the mix on an empty database, and compares it with a model after each step. `more` are further writers. */
export async function expectOneTablePerSeries(
  servers: readonly ServerClient[],
  db: string,
  more: readonly ((write: Write) => Promise<void>)[] = [],
): Promise<void> {
  const run = (...statements: string[]) => new ProtocolClient(servers[0]!).sql(...statements);
  const writers = [line, openTsdb, prometheus, otlp, csv, postgres, ...more];
  const random = seededRandom(SEED);
  const pick = <T>(list: readonly T[]): T => list[Math.floor(random.next() * list.length)]!;
  /** The values in each room's table. */
  const model = new Map<string, number[]>();
  let tag = 'room';
  let serial = 0;
  const tableOf = async (room: string): Promise<string> =>
    `${db}.${String((await run(`select tbname from ${db}.m where ${tag} = '${room}'`))[0]![0])}`;
  const write = (rooms: readonly string[]): Promise<void> => {
    const readings = rooms.map((room) => ({ room, value: ++serial }));
    for (const { room, value } of readings) model.set(room, [...(model.get(room) ?? []), value]);
    return pick(writers)({ server: pick(servers), db, tag, readings });
  };
  /** Moves a table to another room, whose table, if it has one, takes its place. */
  const exchange = async (room: string): Promise<void> => {
    const other = pick(ROOMS.filter((one) => one !== room));
    const statements = [`alter table ${await tableOf(room)} set tag ${tag} = '${other}'`];
    const displaced = model.get(other);
    if (displaced)
      statements.push(`alter table ${await tableOf(other)} set tag ${tag} = '${room}'`);
    const swapped = `case when ${tag} = '${room}' then '${other}' else '${room}' end`;
    const update = `update ${db}.m set ${tag} = ${swapped} where ${tag} in ('${room}', '${other}')`;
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
    await run(
      `create table ${db}.own${++serial} using ${db}.m (floor, ${tag}) tags (7, '${room}')`,
    );
    model.set(room, []);
  };
  const rename = async (room: string): Promise<void> => {
    await run(`alter table ${await tableOf(room)} rename to renamed${++serial}`);
  };
  const renameTag = async (): Promise<void> => {
    await run(`alter table ${db}.m rename tag ${tag} room${++serial}`);
    tag = `room${serial}`;
  };
  const addAndDropTag = async (room: string): Promise<void> => {
    await run(`alter table ${db}.m add tag extra int`);
    await write([room]);
    await run(
      `alter table ${await tableOf(room)} set tag extra = 1`,
      `alter table ${db}.m drop tag extra`,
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
    const stored = await run(`select ${tag}, value from ${db}.m`);
    expect(stored.map(String).sort(), place).toEqual(rows.sort());
    expect(await run(`select count(tbname) from ${db}.m`), place).toEqual([[model.size]]);
  }
}
