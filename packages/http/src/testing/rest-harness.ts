/** A REST server on loopback with a stub service, and HTTP and raw socket clients for it. */
import http from 'node:http';
import net from 'node:net';
import {
  Account,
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
import type { RequestContext, SqlResult, SqlService } from '@tdnode/coordinator';
import type { RestOptions } from '../rest-server.ts';
import { RestServer } from '../rest-server.ts';

/** Statements as they reached the service. */
export const seen: { sql: string; db: string | undefined }[] = [];
const number = (name: string) => ({ name, type: SqlType.INT, bytes: 4 });
const batchOf = (rows: number): Batch => ({
  rows,
  columns: [f64Vector(Float64Array.from({ length: rows }, (_, i) => i))],
});
/** The result of the statement `own memory`: a batch that owns its buffer. */
export const ownBatch = decodeOwnBatch(encodeBatch(batchOf(1000)));
/** Batches consumed from the statement `endless`. */
export const consumed = { batches: 0 };
/** Statements that the server logged. */
export const recordedSql: string[] = [];
/** Warnings that the server logged. */
export const warnings: string[] = [];

/** About 2 MB of JSON per batch, so that socket buffers fill before the row limit is reached. */
const wide: Batch = {
  rows: 4096,
  columns: Array.from({ length: 40 }, () => batchOf(4096).columns[0]!),
};
const wideColumns = wide.columns.map((_, i) => ({ name: `d${i}`, type: SqlType.DOUBLE, bytes: 8 }));

async function* endless(): AsyncGenerator<Batch> {
  for (;;) {
    consumed.batches++;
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

/** A stub that picks its result by the statement's text. */
export const service: SqlService = {
  openAccount: () => new Account(),
  execute(sql: Uint8Array, context: RequestContext) {
    const text = Buffer.from(sql).toString().trim();
    seen.push({ sql: text, db: context.pathDb });
    return run(text);
  },
  admitDefaultPassword: () => undefined,
  async authenticate(user: string, password: string) {
    if (user !== 'root') throw new TaosError(ErrorCode.MND_INVALID_USER);
    if (password !== 'taosdata') throw new TaosError(ErrorCode.RPC_AUTH_FAILURE);
    return { name: user, privilege: 'super' as const, passwordId: '1' };
  },
};

/** The options of the test server. */
export const options: RestOptions = {
  service,
  logger: {
    ...silentLogger,
    info: (_module, text) => void recordedSql.push(text),
    warn: (_module, text) => void warnings.push(text),
  },
  recordSql: true,
  zone: () => timeZone('UTC'),
  results: () => ({ rowLimit: 100_000 }),
  maxSqlLength: 1_048_576,
  port: 0,
  host: '127.0.0.1',
  maxConnections: 100,
  headersTimeoutMs: 300,
  requestTimeoutMs: 600,
};
const server = new RestServer(options);
let port = 0;

/** Starts the server and returns a function that closes it. */
export async function listen(): Promise<() => Promise<void>> {
  port = await server.listen();
  return () => server.close();
}

/** A fully read response. */
export interface TestResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

/** A valid `Authorization` header. */
export const basic = `Basic ${Buffer.from('root:taosdata').toString('base64')}`;

/** Sends one request to the server, or to another port. */
export function sendRequest(
  body: Buffer | string | undefined,
  options: http.RequestOptions = {},
  chunked = false,
): Promise<TestResponse> {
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

/** Opens a raw TCP connection to the server. */
export function connect(): Promise<net.Socket> {
  return new Promise((resolve, reject) => {
    const socket = net.connect(port, '127.0.0.1', () => resolve(socket));
    socket.on('error', reject);
  });
}

/** Reads from a socket until `done` returns true or the socket closes. */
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

/** Returns a raw HTTP request for a statement. */
export const post = (sql: string): string =>
  `POST /rest/sql HTTP/1.1\r\nHost: h\r\nAuthorization: ${basic}\r\nContent-Length: ${sql.length}\r\n\r\n${sql}`;
