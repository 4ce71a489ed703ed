/** Format selection for request headers recorded from real clients. */
import { tableFromIPC } from 'apache-arrow';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { responseFormatOf } from '../responses/response-format.ts';
import { sendRequest, basic, listen, type TestResponse } from '../testing/rest-harness.ts';

let close: () => Promise<void>;
beforeAll(async () => {
  close = await listen();
});
afterAll(() => close());

/** What JDBC-RESTful 3.9.0 sends; 2.0.42 sends the same with `gzip,deflate`. */
const jdbc3 = {
  'Content-Type': 'text/plain',
  Accept: 'application/json',
  'Accept-Encoding': 'gzip, deflate',
  Connection: 'Keep-Alive',
  Authorization: basic,
  'User-Agent': 'Apache-HttpClient/4.5.14 (Java/17.0.15)',
};

test('drivers that send req_id get the TDengine 3 format', () => {
  const headers = { 'user-agent': 'Go-http-client/1.1', 'accept-encoding': 'gzip' };
  expect(responseFormatOf({ headers, url: '/rest/sql/power?app=x&req_id=72058' })).toBe(3);
  expect(responseFormatOf({ headers, url: '/rest/sql/power' })).toBe(2);
});

async function inPlain(sql: string, headers: Record<string, string>): Promise<TestResponse> {
  const answer = await sendRequest(sql, {
    headers: { ...headers, 'Accept-Encoding': headers['Accept-Encoding']! },
  });
  const { gunzipSync } = await import('node:zlib');
  const isPacked = answer.headers['content-encoding'] === 'gzip';
  return { ...answer, body: isPacked ? gunzipSync(answer.body) : answer.body };
}

test("TDengine 3's JDBC driver gets type names, and errors with status 200", async () => {
  const rows = await inPlain('rows 2', jdbc3);
  expect(rows.body.toString()).toBe(
    '{"code":0,"column_meta":[["n","INT",4]],"data":[[0],[1]],"rows":2}',
  );
  const changed = await inPlain('insert', jdbc3);
  expect(changed.body.toString()).toBe(
    '{"code":0,"column_meta":[["affected_rows","INT",4]],"data":[[3]],"rows":1}',
  );
  const refused = await inPlain('nonsense', jdbc3);
  expect(refused.status).toBe(200);
  expect(JSON.parse(refused.body.toString())).toEqual({
    code: 534,
    desc: expect.stringContaining('near "nonsense'),
  });
  const anonymous = await inPlain('rows 1', { ...jdbc3, Authorization: `Basic ${btoa('root:x')}` });
  expect([anonymous.status, JSON.parse(anonymous.body.toString())]).toMatchObject([
    401,
    { code: 3 },
  ]);
});

test('the 2.x JDBC driver gets the 2.1 format', async () => {
  const answer = await inPlain('rows 1', { ...jdbc3, 'Accept-Encoding': 'gzip,deflate' });
  expect(answer.body.toString()).toBe(
    '{"status":"succ","code":0,"head":["n"],"column_meta":[["n",4,4]],"data":[[0]],"rows":1}',
  );
});

test('CSV and Arrow are exempt from the row limit', async () => {
  const headers = { Authorization: basic };
  const json = await sendRequest('rows 100001', { headers });
  expect(json.body.toString().endsWith('"rows":100000,"truncated":true}')).toBe(true);
  const csv = await sendRequest('rows 100001', { headers: { ...headers, Accept: 'text/csv' } });
  expect(csv.headers['content-type']).toBe('text/csv;charset=utf-8');
  const lines = csv.body.toString().split('\r\n');
  expect([lines[0], lines[1], lines.at(-2), lines.length]).toEqual(['n', '0', '100000', 100_003]);
  const Accept = 'application/vnd.apache.arrow.stream';
  const arrow = await sendRequest('rows 100001', { headers: { ...headers, Accept } });
  expect(arrow.headers['content-type']).toBe(Accept);
  const table = tableFromIPC(arrow.body);
  expect([table.numRows, String(table.schema.fields[0])]).toEqual([100_001, 'n: Int32']);
  expect(table.get(100_000)!.toJSON()).toEqual({ n: 100_000 });
});

test('a request can name its response format', () => {
  expect(responseFormatOf({ headers: {}, url: '/rest/sql?tz=UTC&response_format=2' }, '3')).toBe(2);
  expect(responseFormatOf({ headers: {}, url: '/rest/sql?response_format=3' }, '2')).toBe(3);
});

test.each([
  ['text/csv;q=0', 'application/json'],
  ['text/csv; header=present; q=0.000, */*', 'application/json'],
  ['application/vnd.apache.arrow.stream;Q=0, text/csv;q=0.1', 'text/csv'],
  ['Text/CSV, application/json;q=0', 'text/csv'],
  ['text/*', 'application/json'],
])('Accept: %s gives %s', async (Accept, type) => {
  const { headers } = await sendRequest('rows 1', { headers: { Authorization: basic, Accept } });
  expect(headers['content-type']).toContain(type);
});

test.each([
  ['*', 'gzip'],
  ['br;q=0, GZIP', 'gzip'],
  ['gzip;q=0, *', undefined],
  ['identity, *;q=0', undefined],
  ['*/*', undefined],
  ['x-gzip', undefined],
])('Accept-Encoding: %s gives %s', async (accepted, encoding) => {
  const headers = { Authorization: basic, 'Accept-Encoding': accepted };
  expect((await sendRequest('rows 1', { headers })).headers['content-encoding']).toBe(encoding);
});
