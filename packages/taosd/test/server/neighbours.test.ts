/**
 * Heavy statements either succeed or are refused with the reason, and release their resources.
 * `npm run bench:limits` checks how long they block the main thread.
 */
import { existsSync, readdirSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { until } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';

const TABLES = 20;
const ROWS = 10_000;
const FIRST_MS = 1_600_000_000_000;
const ALL = TABLES * ROWS;

let taosd: Taosd;

beforeAll(async () => {
  taosd = await startTaosd({ restfulRowLimit: 10_000_000, queryBufferSize: 64 });
  await taosd.sql('create database g keep 36500');
  await taosd.sql('create table g.m (ts timestamp, a int, b int) tags (k int)');
  for (let t = 0; t < TABLES; t++) {
    const rows = Array.from(
      { length: ROWS },
      (_, i) => `(${FIRST_MS + i * 1000},${i},${(i * 7 + t * 1009) % 100_003})`,
    );
    const answer = await taosd.sql(
      `insert into g.t${t} using g.m tags(${t}) values ${rows.join('')}`,
    );
    expect(answer.desc).toBeUndefined();
  }
});
afterAll(() => taosd.dispose());

/** Returns the memory and disk space that queries hold. */
async function taken(): Promise<readonly [memory: number, disk: number]> {
  const metrics = await taosd.metrics();
  return [metrics['tdnode_query_memory_bytes']!, metrics['tdnode_query_disk_bytes']!];
}

async function untilAllIsFree(): Promise<void> {
  await until(async () => expect(await taken()).toEqual([0, 0]));
}

test.each([
  ['select count(*) from g.m group by tbname, a', ALL],
  ['select count(*), sum(a) from g.m interval(1s) group by tbname', ALL],
  ['select count(*) from g.m interval(1s) group by tbname limit 1', TABLES],
  [
    `select count(*) from g.m where ts >= ${FIRST_MS} and ts < ${FIRST_MS + ROWS * 500} interval(1s) fill(prev) group by tbname`,
    ALL / 2,
  ],
  ['select * from g.m order by b', ALL],
  ['select * from g.m order by ts desc', ALL],
  ['select max(s) from (select sum(a) s from g.m interval(1s) group by tbname)', 1],
  ['select x.a, y.b from g.t1 x, g.t2 y where x.ts = y.ts', ROWS],
  [`select ${Array.from({ length: 500 }, () => 'a').join()} from g.t0 limit 2000`, 2000],
])('%s', async (sql, rows) => {
  const answer = await taosd.sql(sql);
  expect([answer.desc, answer.rows]).toEqual([undefined, rows]);
  await untilAllIsFree();
});

/** It makes a result too large for the buffers of a socket. */
const PADDING = `'${'x'.repeat(200)}'`;
/** Its groups exceed the 32 MiB of one query. */
const GROUPS = `select count(*), ${PADDING} from g.m group by tbname, a`;

/** Sends a query and leaves the body of its response unread, so that the query keeps what it holds. */
async function stall(sql: string): Promise<IncomingMessage> {
  const options = { method: 'POST', auth: 'root:taosdata', agent: false };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(`${taosd.rest}/rest/sql`, options, resolve).on('error', reject).end(sql);
  });
  onTestFinished(() => void response.destroy());
  return response;
}

test('queries share one memory budget: groups that do not fit go to disk, and both are released', async () => {
  const responses: IncomingMessage[] = [];
  for (let i = 0; i < 2; i++) responses.push(await stall(GROUPS));
  expect((await taken())[1]).toBeGreaterThan(0);
  expect(JSON.parse(await text(responses[1]!))).toMatchObject({ rows: ALL });
  for (const response of responses) response.destroy();
  await untilAllIsFree();
});

test.each([
  ['groups', GROUPS],
  ['a sort that does not fit in memory', `select *, ${PADDING} from g.m order by b`],
])('%s: a client that disconnects releases its resources', async (_name, sql) => {
  const response = await stall(sql);
  expect((await taken())[1]).toBeGreaterThan(2 ** 20);
  response.destroy();
  await untilAllIsFree();
  const sorted = `${taosd.dataDir}/tmp`;
  expect(existsSync(sorted) ? readdirSync(sorted) : []).toEqual([]);
});

test('a client that disconnects before the first row also releases everything', async () => {
  const leaving = new AbortController();
  const answer = taosd.sql(
    Array(200)
      .fill('select count(*) from (select count(*) from g.m group by tbname, a)')
      .join(' union all '),
    '/rest/sql',
    leaving.signal,
  );
  await until(async () => (await taken())[0] > 2 ** 20);
  leaving.abort();
  await expect(answer).rejects.toThrow('aborted');
  await until(async () => (await taosd.sql('show queries')).rows === 0);
  await untilAllIsFree();
});
