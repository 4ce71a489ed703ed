/** A REST port on loopback with a service of the test's own, and clients from sockets up. */
import http from 'node:http';
import net from 'node:net';
import {
  ErrorCode,
  SqlType,
  TaosError,
  decodeOwnBatch,
  encodeBatch,
  f64Vector,
  silentLogger,
  syntaxError,
  timeZone,
} from '@tdnode/common';
import type { Batch } from '@tdnode/common';
import type { RequestContext, SqlResult, SqlService } from '@tdnode/taosc';
import type { RestOptions } from '../rest-server.ts';
import { RestServer } from '../rest-server.ts';

/** Statements as they reached the service. */
export const seen: { sql: string; db: string | undefined }[] = [];
const number = (name: string) => ({ name, type: SqlType.INT, bytes: 4 });
const batchOf = (rows: number): Batch => ({
  rows,
  columns: [f64Vector(Float64Array.from({ length: rows }, (_, i) => i))],
});
/** What `own memory` answers: its bytes are nobody else's. */
export const ownBatch = decodeOwnBatch(encodeBatch(batchOf(1000)));
/** Batches of `endless` that were drawn. */
export const drawn = { batches: 0 };
/** What the log was told of statements. */
export const recordedSql: string[] = [];
/** Warnings of the log. */
export const warnings: string[] = [];

/** Two megabytes of text a batch: more than sockets hold before the limit of rows is reached. */
const wide: Batch = {
  rows: 4096,
  columns: Array.from({ length: 40 }, () => batchOf(4096).columns[0]!),
};
const wideColumns = wide.columns.map((_, i) => ({ name: `d${i}`, type: SqlType.DOUBLE, bytes: 8 }));

async function* endless(): AsyncGenerator<Batch> {
  for (;;) {
    drawn.batches++;
    await new Promise((resolve) => setImmediate(resolve));
    yield wide;
  }
}

function* breaking(): Generator<Batch> {
  for (let i = 0; i < 20; i++) yield batchOf(4096);
  throw new TaosError(ErrorCode.RPC_APP_ERROR);
}

function rows(name: string, batches: Iterable<Batch> | AsyncIterable<Batch>): SqlResult {
  return { kind: 'rows', columns: [number(name)], precision: 'ms', batches };
}

async function run(text: string): Promise<SqlResult> {
  if (text === 'select server_status()') {
    const batch: Batch = { rows: 1, columns: [f64Vector(Float64Array.of(1))] };
    return rows('server_status()', [batch]);
  }
  if (text === 'endless') {
    return { kind: 'rows', columns: wideColumns, precision: 'ms', batches: endless() };
  }
  if (text === 'own memory') return rows('n', [ownBatch]);
  if (text === 'breaking') return rows('n', breaking());
  const count = /^rows (\d+)$/u.exec(text);
  if (count !== null) return rows('n', [batchOf(Number(count[1]))]);
  if (text === 'bug') throw new Error('a bug');
  if (text.startsWith('slow')) await new Promise((resolve) => setImmediate(resolve));
  if (text.startsWith('insert') || text.startsWith('slow')) return { kind: 'affected', rows: 3 };
  throw syntaxError(`near "${text}\n" ü… at character 8`, 7);
}

/** Answers by the text of the statement. */
export const service: SqlService = {
  execute(sql: Uint8Array, context: RequestContext) {
    const text = Buffer.from(sql).toString().trim();
    seen.push({ sql: text, db: context.pathDb });
    return run(text);
  },
  async authenticate(user: string, password: string) {
    if (user !== 'root') throw new TaosError(ErrorCode.MND_INVALID_USER);
    if (password !== 'taosdata') throw new TaosError(ErrorCode.RPC_AUTH_FAILURE);
    return { name: user, privilege: 'super' as const, passwordId: '1' };
  },
};

/** What the server is made with. */
export const options: RestOptions = {
  service,
  logger: {
    ...silentLogger,
    info: (_module, text) => void recordedSql.push(text),
    warn: (_module, text) => void warnings.push(text),
  },
  recordSql: true,
  zone: timeZone('UTC'),
  rowLimit: 100_000,
  maxSqlLength: 1_048_576,
  port: 0,
  host: '127.0.0.1',
  maxConnections: 100,
  headTimeoutMs: 300,
  requestTimeoutMs: 600,
};
const server = new RestServer(options);
/** Where it listens. */
let port = 0;

/** Opens it; returns the way to close it. */
export async function listen(): Promise<() => Promise<void>> {
  port = await server.listen();
  return () => server.close();
}

/** A whole answer. */
export interface Answer {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

/** The header of a user who is known. */
export const basic = `Basic ${Buffer.from('root:taosdata').toString('base64')}`;

/** Sends one request to the server, or to another port. */
export function ask(
  body: Buffer | string | undefined,
  options: http.RequestOptions = {},
  chunked = false,
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const { headers = { Authorization: basic }, ...rest } = options;
    const length =
      chunked || body === undefined ? {} : { 'Content-Length': Buffer.byteLength(body) };
    const request = http.request(
      {
        port,
        host: '127.0.0.1',
        method: 'POST',
        path: '/rest/sql',
        agent: false,
        ...rest,
        headers: { ...length, ...(headers as http.OutgoingHttpHeaders) },
      },
      (response) => {
        const parts: Buffer[] = [];
        response.on('data', (part: Buffer) => parts.push(part));
        response.on('aborted', () => reject(new Error('aborted')));
        response.on('end', () =>
          resolve({
            status: response.statusCode!,
            headers: response.headers,
            body: Buffer.concat(parts),
          }),
        );
      },
    );
    request.on('error', reject);
    if (chunked) request.write('');
    request.end(body);
  });
}

/** A bare connection to the server. */
export function connect(): Promise<net.Socket> {
  return new Promise((resolve, reject) => {
    const socket = net.connect(port, '127.0.0.1', () => resolve(socket));
    socket.on('error', reject);
  });
}

/** What a socket gives until it is `done` or closed. */
export function readUntil(socket: net.Socket, done: (text: string) => boolean): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    socket.on('data', (part) => {
      text += part.toString('latin1');
      if (done(text)) resolve(text);
    });
    socket.on('close', () => resolve(text));
  });
}

/** A whole request as bytes. */
export const post = (sql: string): string =>
  `POST /rest/sql HTTP/1.1\r\nHost: h\r\nAuthorization: ${basic}\r\nContent-Length: ${sql.length}\r\n\r\n${sql}`;
