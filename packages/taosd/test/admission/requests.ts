/** Ordinary requests of every client protocol. Each resolves with a result that is the same every time. */
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { SqlClient, connect } from '@tdnode/client';
import { SqlType } from '@tdnode/common';
import { endPoint, sql } from '@tdnode/testkit';
import { Client } from 'pg';
import { expect } from 'vitest';
import type { Server } from '../harness.ts';
import { runCopy } from '../../../postgres/test/copy.ts';
import { ProtocolClient, type Reply } from '../../../protocols/test/protocol-client.ts';
import { TmqClient } from '../../../websocket/test/tmq-client.ts';
import { SocketClient, bindMessage } from '../../../websocket/test/websocket-client.ts';

/** Their passwords are their names. */
export const USERS = ['ann', 'bob'];

const MS = 1_700_000_000_000;
const TABLES = 6;
const ROWS = 1000;
const SORT = 'select v, s from d.st order by x, v';

const range = <T>(length: number, item: (i: number) => T): T[] =>
  Array.from({ length }, (_, i) => item(i));
const INSERT = `insert into d.sink values ${range(1000, (i) => `(${MS + i}, '${'y'.repeat(600)}')`).join()}`;

/** Creates what the requests use. Long values take much memory for little CPU time. */
export async function createData(server: Server): Promise<void> {
  for (const user of USERS) await sql(server, `create user ${user} pass '${user}'`);
  await sql(server, 'create database d keep 36500 update 1');
  await sql(server, 'create table d.st (ts timestamp, v int, x int, s binary(900)) tags (g int)');
  await sql(server, 'create topic tp as select * from d.st');
  for (let table = 0; table < TABLES; table++) {
    const row = (v: number): string =>
      `(${MS + v}, ${v}, ${(v * 7919) % 1009}, '${String(v).padEnd(800, 'x')}')`;
    const rows = range(ROWS, (i) => row(table * ROWS + i)).join('');
    await sql(server, `insert into d.t${table} using d.st tags (${table}) values ${rows}`);
  }
  await sql(server, 'create table d.sink (ts timestamp, s binary(900))');
  await sql(
    server,
    `create table d.wide (ts timestamp, ${range(1000, (i) => `c${i} int`).join()})`,
  );
  await sql(
    server,
    `insert into d.wide values ${range(100, (row) => `(${MS + row},${range(1000, (i) => (row * i) % 97).join()})`).join('')}`,
  );
  await sql(server, 'flush database d');
}

type Request = (server: Server, user: string) => Promise<unknown>;

function digest(content: string | Buffer): string {
  return createHash('md5').update(content).digest('hex');
}

function http(send: (client: ProtocolClient) => Promise<Reply>): Request {
  return async (server, user) => {
    const { status, headers, bytes, text } = await send(
      new ProtocolClient(server, `${user}:${user}`),
    );
    expect(status, `${text.slice(0, 300)} ${headers.get('x-taos-detail')}`).toBeLessThan(300);
    expect(text).not.toContain('"error"');
    return digest(bytes);
  };
}

const rest = (statement: string): Request => http((client) => client.post('/rest/sql', statement));

function postgresSession(talk: (client: Client) => Promise<unknown>): Request {
  return async (server, user) => {
    const client = new Client(server.postgresUrl('d', `${user}:${user}`));
    await client.connect();
    return talk(client).finally(() => client.end());
  };
}

function postgres(...statements: string[]): Request {
  return postgresSession(async (client) => {
    const results: unknown[] = [];
    for (const statement of statements) {
      const { rowCount, rows } = await client.query(statement);
      results.push(rowCount, digest(JSON.stringify(rows)));
    }
    return results;
  });
}

function webSocket(
  talk: (ask: SocketClient['request'], socket: SocketClient) => Promise<unknown>,
): Request {
  return async (server, user) => {
    const socket = await SocketClient.open(server.rest);
    const ask: SocketClient['request'] = async (action, args) => {
      const response = await socket.request(action, args);
      expect(response['code'], String(response['message'])).toBe(0);
      return response;
    };
    try {
      await ask('conn', { user, password: user, db: 'd' });
      return await talk(ask, socket);
    } finally {
      socket.close();
    }
  };
}

/** A write comes before the reads of its rows. */
export const REQUESTS: Readonly<Record<string, Request>> = {
  'short select': rest('select last(v) from d.t0'),
  'wide read': rest('select * from d.wide'),
  sort: rest(SORT),
  groups: rest('select count(*) from (select s, max(x) from d.st group by s)'),
  join: rest('select count(*) from d.st a join d.st b on a.s = b.s'),
  window: rest('select max(r) from (select rank() over (order by s) r from d.st)'),
  'long select': rest(`select count(*) from d.t0 where s <> 'a' /* ${'z'.repeat(600_000)} */`),
  insert: rest(INSERT),
  'insert select': rest('insert into d.sink select ts, s from d.t1'),
  'PostgreSQL insert': postgres(INSERT),
  'PostgreSQL copy': postgresSession(async (client) => {
    const rows = await runCopy(client, 'copy (select ts, s from t2) to stdout');
    await runCopy(client, 'copy sink from stdin', rows);
    return digest(rows);
  }),
  'PostgreSQL long sort': postgres(
    `select /* ${'z'.repeat(400_000)} */ max(s) from (${SORT} limit 5000) t`,
  ),
  'PostgreSQL cursor': postgres(
    'begin',
    `declare c cursor for ${SORT}`,
    'fetch 10 from c',
    'fetch 2000 from c',
  ),
  'WebSocket read': webSocket(async (ask) => {
    const { id } = await ask('query', { sql: 'select * from st' });
    for (let total = 0; ;) {
      const { completed, rows } = await ask('fetch', { id });
      if (completed === true) return total;
      total += Number(rows);
    }
  }),
  'WebSocket bind': webSocket(async (ask, socket) => {
    const { stmt_id } = await ask('stmt2_init', {});
    await ask('stmt2_prepare', { stmt_id, sql: 'insert into ? values (?, ?)' });
    const columns = [
      [SqlType.TIMESTAMP, 8, range(2000, (i) => MS + i)],
      [SqlType.BINARY, 0, range(2000, () => 'b'.repeat(800))],
    ] as const;
    await socket.send(9, Number(stmt_id), bindMessage([{ name: 'sink', tags: [], columns }]));
    return (await ask('stmt2_exec', { stmt_id }))['affected'];
  }),
  async 'native read'(server, user) {
    const client = new SqlClient({ endPoint: endPoint(server), user, password: user });
    try {
      const result = await client.execute('select * from d.st order by ts');
      let rows = 0;
      if (result.kind === 'rows') for await (const batch of result.batches) rows += batch.rows;
      return rows;
    } finally {
      await client.close();
    }
  },
  async "the library's writer"(server, user) {
    const db = await connect(server.rest, { user, password: user, silenceTimeoutMs: Infinity });
    try {
      const writer = await db.writer('d.sink');
      await writer.write(range(1000, (i) => ({ ts: MS + i, s: 'w'.repeat(800) })));
      await writer.close();
      return writer.writtenRows;
    } finally {
      await db.close();
    }
  },
  async consumer(server, user) {
    const group = crypto.randomUUID();
    const client = await TmqClient.subscribe(server, {
      group,
      topics: ['tp'],
      user,
      password: user,
    });
    try {
      let rows = 0;
      while (rows < TABLES * ROWS) rows += (await client.poll()).length;
      return rows;
    } finally {
      client.close();
    }
  },
  'line protocol': http((client) => {
    const lines = range(3000, (i) => `lines,host=a s="${'l'.repeat(600)}" ${MS + i}`).join('\n');
    return client.post('/write?db=d&precision=ms', gzipSync(lines), { 'content-encoding': 'gzip' });
  }),
  InfluxQL: http((client) => client.post('/query', 'db=d&q=select s from lines')),
  OpenTSDB: http((client) => {
    const points = range(2000, (i) => ({
      metric: 'put',
      timestamp: MS + i,
      value: i,
      tags: { host: 'a' },
    }));
    return client.post('/api/put?db=d', JSON.stringify(points));
  }),
  OTLP: http((client) => {
    const dataPoints = range(2000, (i) => ({ timeUnixNano: `${MS + i}000000`, asDouble: i }));
    const metrics = [{ name: 'otlp', gauge: { dataPoints } }];
    const body = JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] });
    return client.post('/v1/metrics?db=d', body, { 'content-type': 'application/json' });
  }),
  'remote write': http((client) =>
    client.remoteWrite('d', 1, {
      labels: { __name__: 'up' },
      samples: range(5000, (i) => [i, MS + i]),
    }),
  ),
  async 'remote read'(server, user) {
    const series = await new ProtocolClient(server, `${user}:${user}`).remoteRead('d', [
      '__name__',
      '=',
      'up',
    ]);
    expect(series).toHaveLength(1);
    return digest(JSON.stringify(series));
  },
};
