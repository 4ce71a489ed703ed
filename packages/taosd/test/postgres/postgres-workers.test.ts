/** PostgreSQL's sessions on two HTTP workers, which share one limit, one list and their cancel keys. */
import { WITH_POSTGRES, sql, until } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { logIn, outcome, responseTo } from '../../../postgres/test/logins.ts';
import { newTaosd, type Taosd } from '../harness.ts';

const THREADS = 3;
const MAX_SESSIONS = 9;
const CANCEL_REQUEST = 80_877_102;

type Session = Awaited<ReturnType<typeof logIn>>;

let server: Taosd;

beforeAll(async () => {
  server = await newTaosd({ ...WITH_POSTGRES, httpWorkers: THREADS, maxConnections: MAX_SESSIONS });
  await server.startOnFreePorts();
  await sql(server, 'create database d');
  await sql(server, 'create table d.t (ts timestamp, v int)');
});
afterAll(() => server.dispose());

/** A session's id in `show connections`. Threads take turns in numbering, so it tells the thread. */
async function idOf({ client }: Session): Promise<number> {
  const { localPort } = client.connection.stream as unknown as { localPort: number };
  const rows = await sql(server, 'show connections');
  return Number(rows.find((row) => row.includes(`127.0.0.1:${localPort}`))![0]);
}

/** Opens a session on each worker. The main thread serves those that come before they are ready. */
async function sessionPerWorker(): Promise<Session[]> {
  const byThread = new Map<number, Session>();
  await until(async () => {
    const session = await logIn(server, 'root', 'taosdata');
    const thread = ((await idOf(session)) - 1) % THREADS;
    if (thread === 0 || byThread.has(thread)) await session.client.end();
    else byThread.set(thread, session);
    return byThread.size === THREADS - 1;
  });
  return [...byThread.values()];
}

test('a cancel request reaches a session of either worker', async () => {
  // Both requests go to the same worker, so one of them crosses to the other.
  for (const { client, key } of await sessionPerWorker()) {
    const request = Int32Array.of(16, CANCEL_REQUEST, key.processID, key.secretKey);
    const ended = new Promise((resolve) =>
      client.query({
        submit: () => client.connection.query('copy d.t from stdin'),
        handleCopyInResponse: () => responseTo(server, Buffer.from(request.buffer).swap32()),
        handleError: resolve,
        handleReadyForQuery: () => {},
      }),
    );
    expect(await ended).toMatchObject({ code: '57014' });
  }
});

test('the limit covers both workers, and a killed session frees its place', async () => {
  const sessions = await sessionPerWorker();
  while (sessions.length < MAX_SESSIONS) sessions.push(await logIn(server, 'root', 'taosdata'));
  expect(await outcome(server, 'root', 'taosdata')).toBe('53300');
  await sql(server, `kill connection ${await idOf(sessions[0]!)}`);
  expect(await sessions[0]!.ended).toMatchObject({ code: '57P01' });
  await until(async () => expect(await outcome(server, 'root', 'taosdata')).toBe('SCRAM'));
});

test("a worker reads the other's rows, and a shutdown ends the sessions of both", async () => {
  const [first, second] = (await sessionPerWorker()) as [Session, Session];
  await first.client.query('insert into d.t values (now(), $1)', [7]);
  expect((await second.client.query('select v from d.t')).rows).toEqual([{ v: 7 }]);
  expect(await server.stop()).toBe(0);
  for (const { ended } of [first, second]) expect(await ended).toMatchObject({ code: '57P01' });
});
