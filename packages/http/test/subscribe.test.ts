/** `/rest/subscribe`, and the APIs for complete results, which refuse the statement `subscribe`. */
import { createInterface } from 'node:readline';
import { startDnode } from '@tdnode/testcluster';
import { until, refusal, sql } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { SocketClient } from '../../websocket/test/websocket-client.ts';
import { HttpStream, StreamRefusal, requestStream, type StreamOptions } from './http-stream.ts';

const T0 = Date.now();
const dnode = await startDnode({ maxConnections: 40 });
const opened: HttpStream[] = [];

async function run(...statements: string[]): Promise<void> {
  for (const statement of statements) await sql(dnode, statement);
}

async function open(query: Record<string, string>, options?: StreamOptions): Promise<HttpStream> {
  const stream = await HttpStream.open(dnode.rest, query, options);
  opened.push(stream);
  return stream;
}

/** A database with the supertable `m`, its tables `a` and `b`, and a topic of the same name. */
function create(db: string): Promise<void> {
  return run(
    `create database ${db}`,
    `create table ${db}.m (ts timestamp, v int) tags (site binary(8))`,
    `create table ${db}.a using ${db}.m tags ('x') ${db}.b using ${db}.m tags ('y')`,
    `create topic ${db} as stable ${db}.m`,
  );
}

afterEach(() => {
  for (const stream of opened.splice(0)) stream.close();
});

test('a topic delivers its rows with their table, and a token resumes after them', async () => {
  await create('d1');
  await run('insert into d1.a values (now, 1)');
  const streams = [await open({ topic: 'd1' }), await open({ topic: 'd1' })];
  await run('insert into d1.b values (now, 2)');
  for (const stream of streams) {
    expect(stream.start).toMatchObject({ type: 'start', head: ['ts', 'v', 'tbname'] });
    expect(await stream.next()).toMatchObject({
      type: 'rows',
      topic: 'd1',
      db: 'd1',
      source: 'm',
      data: [[expect.any(String), 2, 'b']],
      rows: 1,
    });
  }
  await run('insert into d1.a values (now + 1s, 3)');
  const values = async (query: Record<string, string>, count: number): Promise<unknown[]> =>
    (await (await open({ topic: 'd1', ...query })).rows(count)).map(([, v]) => v);
  expect(await values({ resume: streams[0]!.token, from: 'earliest' }, 1)).toEqual([3]);
  expect(new Set(await values({ resume: streams[0]!.start.token! }, 2))).toEqual(new Set([2, 3]));
  expect(new Set(await values({ from: 'earliest' }, 3))).toEqual(new Set([1, 2, 3]));
});

test('values of a select print as REST prints them', async () => {
  await run(
    "create database d2 precision 'us'",
    'create table d2.m (ts timestamp, b bool, f float, n bigint, s nchar(9)) tags (j json)',
    `create table d2.t using d2.m tags ('{"k":\n"v"}')`,
  );
  const select = 'select ts, b, f, n, s, j from m';
  const cases = [
    [{}, '/rest/sql/d2'],
    [{ time: 'epoch' }, '/rest/sqlt/d2'],
    [{ time: 'utc', tz: 'Asia/Shanghai' }, '/rest/sqlutc/d2?tz=Asia/Shanghai'],
    [{ dialect: '3' }, '/rest/sql/d2?dialect=3'],
  ] as const;
  const streams: HttpStream[] = [];
  for (const [query] of cases) streams.push(await open(query, { db: 'd2', body: select }));
  await run(`insert into d2.t values (now, true, 1.5, null, '温\n"度')`);
  for (const [i, [, url]] of cases.entries())
    expect(await streams[i]!.rows(1)).toEqual((await dnode.sql(select, url)).data);
});

test('the topic of a database sends the columns of each source', async () => {
  await create('d3');
  await run(
    'create table d3.plain (ts timestamp, s binary(4))',
    'create topic all3 as database d3',
  );
  const stream = await open({ topic: 'all3', time: 'epoch' });
  expect(stream.start).toEqual({ type: 'start', token: expect.any(String) });
  await run(`insert into d3.plain values (${T0}, 'p')`);
  const data = [[T0, 'p', 'plain']];
  expect(await stream.next()).toMatchObject({ source: 'plain', head: ['ts', 's', 'tbname'], data });
  expect(await stream.next()).toEqual({ type: 'idle', token: expect.any(String) });
});

test('Server-Sent Events carry the token as id, and Last-Event-ID resumes', async () => {
  await create('d4');
  await run('insert into d4.a values (now, 1)');
  const query = { sql: 'select v from d4.a', from: 'earliest', u: 'root', p: 'taosdata' };
  const firstEvents = async (headers: Record<string, string>): Promise<string[]> => {
    const options = { auth: '', headers: { accept: 'text/event-stream', ...headers } };
    const response = await requestStream(dnode.rest, query, options);
    expect(response.headers['content-type']).toBe('text/event-stream');
    const lines: string[] = [];
    for await (const line of createInterface({ input: response }))
      if (lines.push(line) === 7) break;
    response.destroy();
    return lines;
  };
  const events = await firstEvents({});
  expect(events.join('\n')).toMatch(
    /^event: start\nid: \S+\ndata: \{.*\}\n\nid: (\S+)\ndata: \{"type":"rows","token":"\1".*"data":\[\[1\]\],"rows":1\}\n$/,
  );
  await run('insert into d4.a values (now + 1s, 2)');
  const resumed = await firstEvents({ 'last-event-id': events[4]!.slice('id: '.length) });
  expect(resumed[5]).toContain('"data":[[2]]');
});

test.for([
  [{}, {}, /^400 512 .*has 0 sources/],
  [{ topic: 'd1' }, { body: 'select * from d1.m' }, /has 2 sources/],
  [{ topic: 'd1', from: 'now' }, {}, /from is 'now', it must be one of latest, earliest/],
  [{ topic: 'd1', resume: 'abc' }, {}, /invalid resume token/],
  [{ topic: 'd1', tz: 'Mars/Base' }, {}, /Mars\/Base/],
  [{ topic: 'none' }, {}, /^400 914/],
  [{ sql: 'select count(*) from d1.m' }, {}, /^400 512/],
  [{ sql: 'drop database d1' }, {}, /needs a select/],
  [{ topic: 'd1' }, { auth: '' }, /^401 4357/],
  [{ topic: 'd1', u: 'root', p: 'wrong' }, { auth: '' }, /^400 3 /],
] as const)('%j %j is refused before the start', async ([query, options, reason]) => {
  await expect(open(query, options)).rejects.toThrow(reason);
});

test('REST, Grafana and WebSocket queries point to /rest/subscribe', async () => {
  await create('all_rows');
  const statement = 'subscribe topic all_rows';
  for (const text of [
    statement,
    ' SUBSCRIBE select * from all_rows.m',
    `/* live */ -- now\n${statement}`,
  ])
    expect(await refusal(dnode, text)).toContain('/rest/subscribe');
  const panels = JSON.stringify([{ refId: 'A', sql: statement }]);
  expect((await dnode.sql(panels, '/grafana/query')).desc).toContain('/rest/subscribe');
  const socket = await SocketClient.open(dnode.rest);
  await socket.request('conn', { user: 'root', password: 'taosdata' });
  const answer = await socket.request('query', { sql: statement });
  socket.close();
  expect(answer).toMatchObject({ code: 512, message: expect.stringContaining('/rest/subscribe') });
});

test('a revoke, a new password, a dropped token and a dropped topic are the last message', async () => {
  await create('d5');
  await run("create user ann pass 'secret'", "create user bob pass 'secret'");
  await run(
    'grant read on d5.* to ann',
    'grant read on d5.* to bob',
    'create topic gone as stable d5.m',
  );
  const token = String((await sql(dnode, 'create token k from user root'))[0]![0]);
  const streams = [
    await open({ topic: 'd5' }, { auth: 'ann:secret' }),
    await open({ topic: 'd5' }, { auth: 'bob:secret' }),
    await open({ topic: 'd5', p: token }, { auth: '' }),
    await open({ topic: 'gone' }),
  ];
  const unaffected = await open({ topic: 'd5' });
  await run('revoke read on d5.* from ann', "alter user bob pass 'another'");
  await run('drop token k', 'drop topic gone');
  const last = await Promise.all(streams.map((stream) => stream.last()));
  expect(last).toMatchObject([771, 3, 3, 914].map((code) => ({ type: 'failure', code })));
  await run('insert into d5.a values (now, 1)');
  expect(await unaffected.rows(1)).toHaveLength(1);
});

test('streams are limited, leave connections for statements, and release their slot', async () => {
  await create('d6');
  const isAdmitted = async (): Promise<boolean> => {
    try {
      await open({ topic: 'd6' });
      return true;
    } catch (error) {
      if (error instanceof StreamRefusal && error.message.startsWith('421')) return false;
      throw error;
    }
  };
  while (await isAdmitted()) expect(opened.length).toBeLessThanOrEqual(20);
  await run('insert into d6.a values (now, 1)');
  expect(await opened[0]!.rows(1)).toHaveLength(1);
  for (const stream of opened.splice(0)) stream.close();
  await until(isAdmitted);
});

test('a stopping server ends its streams, also one that is not read, and a token survives it', async () => {
  await run('create database d7', 'create table d7.t (ts timestamp, s binary(1000))');
  await run('create topic d7 as select * from d7.t');
  const stalled = await requestStream(dnode.rest, { topic: 'd7' });
  const reading = await open({ topic: 'd7', time: 'epoch' });
  const delivered = reading.rows(20_000);
  for (let from = 0; from < 20_000; from += 500) {
    const rows = Array.from({ length: 500 }, (_, i) => `(${T0 + from + i}, '${'x'.repeat(1000)}')`);
    await run(`insert into d7.t values ${rows.join(' ')}`);
  }
  expect((await delivered).map(([ts]) => ts)).toEqual(
    Array.from({ length: 20_000 }, (_, i) => T0 + i),
  );
  await dnode.stop();
  expect(await reading.last()).toMatchObject({ code: 20, detail: 'this dnode is stopping' });
  // It is cut off, unless the kernel's buffers had room for all that it was sent.
  const end = await stalled
    .toArray()
    .then((chunks) => String(Buffer.concat(chunks).subarray(-100)), String);
  expect(end).toMatch(/aborted$|this dnode is stopping/u);
  await dnode.start();
  await run(`insert into d7.t values (${T0 - 1}, 'late')`);
  const resumed = await open({ topic: 'd7', time: 'epoch', resume: reading.token });
  expect(await resumed.rows(1)).toEqual([[T0 - 1, 'late']]);
});
