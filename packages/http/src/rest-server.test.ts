/**
 * REST responses over a real socket with a stub service: recorded responses that need no data, byte
 * for byte, then limits and compression. See rest-clients.test.ts for slow, disconnecting and
 * numerous clients.
 */
import { readFileSync } from 'node:fs';
import http from 'node:http';
import type net from 'node:net';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  sendRequest,
  basic,
  listen,
  options,
  ownBatch,
  recordedSql,
  seen,
  type TestResponse,
} from './testing/rest-harness.ts';

let close: () => Promise<void>;
beforeAll(async () => {
  close = await listen();
});
afterAll(() => close());

interface Recorded {
  readonly id: string;
  readonly sql?: string;
  readonly sqlHex?: string;
  readonly sqlParts?: readonly [string, number][];
  readonly url?: string;
  readonly method?: string;
  readonly headers?: Record<string, string>;
  readonly auth?: null | { readonly header: string };
  readonly chunked?: boolean;
  readonly httpStatus: number;
  readonly httpHeaders: Record<string, string | null>;
  readonly raw: string;
  readonly bug?: string;
}

const corpus = new URL('../../../conformance/corpus/rest-format.jsonl', import.meta.url);
const recorded = readFileSync(corpus, 'utf8')
  .split('\n')
  .filter((line) => line.includes('"raw"'))
  .map((line) => JSON.parse(line) as Recorded)
  .filter((r) => r.bug === undefined && r.sqlHex === undefined)
  .filter((r) => r.id !== 'rest-format-0065') // disputed: it refuses `basic` in lower case
  .filter((r) => {
    const sql = r.sql ?? r.sqlParts?.map(([part]) => part).join('') ?? '';
    return ['select server_status()', '', 'x', 'select 1', ';'].includes(sql.trim());
  });

test('the corpus has the cases that need no data', () =>
  expect(recorded.length).toBeGreaterThan(45));

test.each(recorded.map((r) => [r.id, r] as const))('%s', async (_id, r) => {
  const sql = r.sqlParts?.map(([part, times]) => part.repeat(times)).join('') ?? r.sql;
  const headers: Record<string, string> = { ...r.headers };
  const authorization = r.auth === undefined ? basic : r.auth?.header;
  if (authorization !== undefined) headers['Authorization'] = authorization;
  const request = { headers, path: r.url ?? '/rest/sql', method: r.method ?? 'POST' };
  const answer = await sendRequest(sql, request, r.chunked);
  expect(answer.status).toBe(r.httpStatus);
  for (const [name, value] of Object.entries(r.httpHeaders)) {
    expect(answer.headers[name] ?? null, name).toBe(value);
  }
  const packed = answer.headers['content-encoding'] === 'gzip';
  const text = (packed ? gunzipSync(answer.body) : answer.body).toString();
  const plain = r.raw.startsWith('{"status":"succ","code"')
    ? text
    : text.replace('{"status":"succ","code":0,', '{"status":"succ",');
  expect(plain).toBe(r.raw);
});

test('an acknowledgement is one short response with Content-Length', async () => {
  const { status, headers, body } = await sendRequest('insert');
  expect(status).toBe(200);
  expect(headers['content-length']).toBe(String(body.length));
  expect(body.toString()).toBe(
    '{"status":"succ","code":0,"head":["affected_rows"],"column_meta":[["affected_rows",4,4]],"data":[[3]],"rows":1}',
  );
});

test("an error's detail is sent as a sanitized header", async () => {
  const { status, headers } = await sendRequest('nonsense');
  expect(status).toBe(400);
  expect(headers['x-taos-detail']).toBe('near "nonsense?" \\u00fc... (at 7)');
});

test('the connection stays open after an error', async () => {
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
  const ports = new Set<number | undefined>();
  agent.on('free', (socket: net.Socket) => ports.add(socket.localPort));
  for (const sql of ['nonsense', 'insert', 'x'.repeat(1_048_577), 'bug', 'insert']) {
    await sendRequest(sql, { agent });
  }
  await sendRequest('insert', { agent, headers: {} });
  expect((await sendRequest('insert', { agent })).status).toBe(200);
  expect(ports.size).toBe(1);
  agent.destroy();
});

test('recorded statements show no password and are bounded', async () => {
  await sendRequest(`create user u PASS 'secret' ${'x'.repeat(9000)}`);
  expect(recordedSql.at(-1)).toMatch(/^user:root sql:create user \(/u);
  await sendRequest(`insert ${'x'.repeat(9000)}`);
  expect(recordedSql.at(-1)).toMatch(/^user:root sql:insert x{4089}$/u);
});

test("the queries of Grafana's panels are recorded", async () => {
  const body = JSON.stringify([{ refId: 'A', sql: 'insert panel' }]);
  await sendRequest(body, { path: '/grafana/query' });
  expect(recordedSql.at(-1)).toBe('user:root sql:insert panel');
});

test('401 names the scheme, and a bug is 500', async () => {
  expect((await sendRequest('insert', { headers: {} })).headers['www-authenticate']).toBe('Basic');
  const browser = await sendRequest('insert', { headers: { Accept: 'text/html,*/*' } });
  expect([browser.status, browser.headers['www-authenticate']]).toEqual([401, undefined]);
  expect((await sendRequest('bug')).status).toBe(500);
});

test('the database of the path reaches the service, the query string does not', async () => {
  await sendRequest('insert 1', { path: '/rest/sql/my%64b/more?x=1' });
  await sendRequest('insert 2', { path: '/rest/sqlt/?x=/a' });
  expect(seen.slice(-2)).toEqual([
    { sql: 'insert 1', db: 'mydb' },
    { sql: 'insert 2', db: undefined },
  ]);
});

test('gzip bodies are decompressed; corrupt, truncated and other encodings are rejected', async () => {
  const headers = { Authorization: basic, 'Content-Encoding': 'gzip' };
  const packed = gzipSync('insert packed');
  expect((await sendRequest(packed, { headers })).status).toBe(200);
  expect(seen.at(-1)?.sql).toBe('insert packed');
  const cut = await sendRequest(packed.subarray(0, 20), { headers });
  expect([cut.status, JSON.parse(cut.body.toString()).code]).toEqual([406, 0x1131]);
  const foreign = { ...headers, 'Content-Encoding': 'br' };
  expect((await sendRequest(packed, { headers: foreign })).status).toBe(415);
});

test('a body over 8 MiB gets 413, whether declared, chunked or decompressed', async () => {
  const large = Buffer.alloc(8 * 1024 * 1024 + 1, 32);
  const code = async (answer: Promise<TestResponse>) => {
    const { status, body } = await answer;
    return [status, JSON.parse(body.toString()).code];
  };
  const headers = { Authorization: basic, 'Content-Encoding': 'gzip' };
  expect(await code(sendRequest(gzipSync(large), { headers }))).toEqual([413, 4356]);
  expect(await code(sendRequest(large))).toEqual([413, 4356]);
  expect(await code(sendRequest(large, {}, true))).toEqual([413, 4356]);
});

test('rows beyond the limit are dropped and the response is marked as truncated', async () => {
  const { body } = await sendRequest('rows 100001');
  const { data, rows, truncated } = JSON.parse(body.toString());
  expect([data.length, rows, truncated]).toEqual([100_000, 100_000, true]);
  const whole = JSON.parse((await sendRequest('rows 100000')).body.toString());
  expect([whole.data.at(-1), whole.rows, whole.truncated]).toEqual([[99_999], 100_000, undefined]);
});

test('a request can lower the row limit, but not raise it', async () => {
  const ask = async (sql: string, limit: string) => {
    const { body } = await sendRequest(sql, { path: `/rest/sql?row_limit=${limit}` });
    return JSON.parse(body.toString());
  };
  expect(await ask('rows 5', '3')).toMatchObject({ rows: 3, truncated: true });
  expect(await ask('rows 3', '3')).not.toHaveProperty('truncated');
  expect(await ask('rows 100001', '200000')).toMatchObject({ rows: 100_000, truncated: true });
  expect(await ask('rows 5', '0')).toMatchObject({ code: 512 });
});

test('the queries of a Grafana panel share a limit of memory', async () => {
  const ask = async (count: number) => {
    const queries = Array.from({ length: count }, () => ({ refId: 'A', sql: 'rows 100000' }));
    const { body } = await sendRequest(JSON.stringify(queries), { path: '/grafana/query' });
    return JSON.parse(body.toString());
  };
  expect(await ask(2)).toHaveLength(2);
  expect(await ask(20)).toMatchObject({ code: 512, desc: expect.stringContaining('64 MiB') });
});

test('a batch that owns its memory is freed once it is written', async () => {
  expect(ownBatch.memory!.length).toBeGreaterThan(8000);
  const { data } = JSON.parse((await sendRequest('own memory')).body.toString());
  expect(data).toEqual(Array.from({ length: 1000 }, (_, i) => [i]));
  expect(ownBatch.memory!.length).toBe(0);
});

test('long responses are compressed on request', async () => {
  const headers = { Authorization: basic, 'Accept-Encoding': 'deflate, gzip;q=0.5' };
  const answer = await sendRequest('rows 50000', { headers });
  expect(answer.headers['content-encoding']).toBe('gzip');
  expect(JSON.parse(gunzipSync(answer.body).toString()).rows).toBe(50_000);
  const { body: short } = await sendRequest('rows 100', { headers });
  expect(JSON.parse(gunzipSync(short).toString()).rows).toBe(100);
  expect(short.includes(gunzipSync(short))).toBe(true);
  const refused = { Authorization: basic, 'Accept-Encoding': 'gzip;q=0' };
  expect(
    (await sendRequest('rows 50000', { headers: refused })).headers['content-encoding'],
  ).toBeUndefined();
});

test('an error in mid-stream aborts the response', async () => {
  await expect(sendRequest('breaking')).rejects.toThrow();
});

test('a statement beyond maxSQLLength is 537, one of that length is not', async () => {
  const long = await sendRequest('x'.repeat(options.maxSqlLength + 1));
  expect([long.status, JSON.parse(long.body.toString()).code]).toEqual([400, 537]);
  const fitting = await sendRequest('x'.repeat(options.maxSqlLength));
  expect(JSON.parse(fitting.body.toString()).code).toBe(534);
});

test('an error has its cause in the body if the request names a dialect', async () => {
  const request = {
    headers: { Authorization: basic },
    path: '/rest/sql?dialect=3',
    method: 'POST',
  };
  const { body } = await sendRequest('x'.repeat(1_100_000), request);
  expect(JSON.parse(body.toString())).toMatchObject({
    code: 537,
    detail: expect.stringContaining('maxSQLLength is'),
  });
});
