/** Timeouts, the memory cap per user and the usage of queries, as clients see them. */
import { ErrorCode } from '@tdnode/common';
import { startCluster } from '@tdnode/testcluster';
import { until, sql } from '@tdnode/testkit';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { HttpStream } from '../../http/test/http-stream.ts';
import { SocketClient } from '../../websocket/test/websocket-client.ts';

const ENDLESS = 'select count(*) from d.t a, d.t b, d.t c where a.v + b.v + c.v < 0';
/** What a query is charged for its merge thread. */
const THREAD_BYTES = 15 * 1024 * 1024;

const cluster = await startCluster({ settings: { userMemoryLimit: 40 } });
const server = cluster.first;
beforeAll(async () => {
  await sql(server, 'create database d keep 36500');
  await sql(server, 'create table d.t (ts timestamp, v int, s binary(1000))');
  await sql(server, "create user eve pass 'eve'");
  for (let from = 0; from < 4500; from += 900) {
    const rows = Array.from(
      { length: 900 },
      (_, i) => `(${1e12 + from + i}, ${i}, '${'x'.repeat(1000)}')`,
    );
    await sql(server, `insert into d.t values ${rows.join('')}`);
  }
});

async function ask(statement: string, parameters = '', signal?: AbortSignal) {
  const headers = { Authorization: `Basic ${btoa('root:taosdata')}` };
  const response = await fetch(`${server.rest}/rest/sql${parameters}`, {
    method: 'POST',
    body: statement,
    headers,
    signal,
  });
  const { code } = await response.json();
  return { code, detail: response.headers.get('X-Taos-Detail') };
}

async function expectNothingHeld(): Promise<void> {
  await until(async () => {
    expect(await sql(server, 'show queries')).toEqual([]);
    const metrics = await (await fetch(`${server.rest}/metrics`)).text();
    expect(metrics).toContain('tdnode_memory_used_bytes{part="buffers"} 0\n');
  });
  await cluster.advance(0); // never resolves while a plan still computes
}

test.each([100, 20_000])(
  'a query of %i bytes ends at the timeout of its request',
  async (bytes) => {
    expect(await ask(ENDLESS.padEnd(bytes), '?query_timeout=0.2')).toEqual({
      code: ErrorCode.TSC_QUERY_CANCELLED,
      detail: 'the query took more than 0.2 s (query_timeout)',
    });
    expect((await ask('select 1', '?query_timeout=soon')).detail).toContain(
      "'soon' must be a number",
    );
    await expectNothingHeld();
  },
);

test('show queries has the memory and CPU time of a query', async () => {
  const client = new AbortController();
  const running = ask(ENDLESS, '', client.signal).catch((error: Error) => error.name);
  await until(async () => {
    const [query] = await sql(server, 'show queries');
    expect(query?.[7]).toBeGreaterThan(0);
    expect(query?.[8]).toBeGreaterThan(200_000);
  });
  client.abort();
  expect(await running).toBe('AbortError');
  await expectNothingHeld();
});

test("open results may be larger than one user's cap, and freeing them unread gives all back", async () => {
  const eve = await SocketClient.open(server.rest);
  await eve.request('conn', { user: 'eve', password: 'eve' });
  const ids: unknown[] = [];
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 4; i++)
      ids.push((await eve.request('query', { sql: 'select * from d.t' }))['id']);
    await until(async () => (await sql(server, 'show queries')).every((query) => query[7] === 0));
  }
  expect(await eve.request('fetch', { id: ids.at(-1) })).toMatchObject({ code: 0 });
  expect(await sql(server, 'select * from d.t')).toHaveLength(4500);
  for (const id of ids) eve.post('free_result', { id });
  await expectNothingHeld();
  eve.close();
});

test('a query that waits is listed, and ends by kill, timeout or disconnect', async () => {
  const clients = new AbortController();
  onTestFinished(() => clients.abort());
  const outcomes: unknown[] = [];
  const waiting = "select kill_id from performance_schema.perf_queries where waits_for = 'buffers'";
  const placed = `${waiting} or memory_bytes >= ${THREAD_BYTES}`;
  // The user's memory has room for two threads at most. A query waits only for older ones, so each
  // must have asked for its thread before the next starts.
  const running: Promise<unknown>[] = [];
  for (let count = 1; count <= 4; count++) {
    const outcome = ask(ENDLESS, '', clients.signal).catch((error: Error) => error.name);
    running.push(outcome.then((value) => outcomes.push(value)));
    await until(async () => expect(await sql(server, placed)).toHaveLength(count));
  }
  const [id] = (await sql(server, waiting))[1]!;
  expect((await ask(ENDLESS, '?query_timeout=0.2')).detail).toContain('query_timeout');
  await sql(server, `kill query ${String(id)}`);
  await until(() => expect(outcomes).toMatchObject([{ code: ErrorCode.TSC_QUERY_CANCELLED }]));
  clients.abort();
  await Promise.all(running);
  await expectNothingHeld();
  expect((await server.metrics())['tdnode_memory_waiting{resource="buffers"}']).toBe(0);
});

test('an HTTP stream is listed and can be killed', async () => {
  const stream = await HttpStream.open(server.rest, { sql: 'select v from d.t' });
  const [query] = await sql(server, 'show queries');
  expect(query?.[6]).toBe('subscribe select v from d.t');
  await sql(server, `kill query ${String(query![0])}`);
  expect(await stream.last()).toMatchObject({ code: ErrorCode.TSC_QUERY_CANCELLED });
  await expectNothingHeld();
});
