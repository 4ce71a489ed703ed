/** What `connect()` sends again, against dnodes that fail in chosen ways. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { encode } from '@tdnode/codec';
import {
  DIALECT_HEADER,
  ErrorCode,
  SqlType,
  TaosError,
  encodeBatch,
  f64Vector,
} from '@tdnode/common';
import {
  SQL_HELLO_PATH,
  SQL_PATH,
  failureOf,
  failureShape,
  sqlHead,
  sqlWelcome,
} from '@tdnode/contracts';
import { until } from '@tdnode/testkit';
import { describe, expect, onTestFinished, test } from 'vitest';
import { FrameKind, frameHeader } from '../../../rpc/src/wire/stream-frame.ts';
import { RETRY_EVERYTHING, SqlClient } from '../sql/sql-client.ts';
import { connect } from './connect.ts';

const frame = (kind: FrameKind, payload: Uint8Array): Buffer =>
  Buffer.concat([frameHeader(kind, payload.length), payload]);
const columns = [{ name: 'v', type: SqlType.INT, bytes: 4 }];
const ONE_ROW = Buffer.concat([
  frame(FrameKind.head, encode(sqlHead, { kind: 'rows', columns, precision: 'ms' })),
  frame(FrameKind.item, encodeBatch({ rows: 1, columns: [f64Vector(Float64Array.of(7))] })),
]);
const END = frame(FrameKind.end, new Uint8Array(0));
const EXPIRED = encode(failureShape, failureOf(new TaosError(ErrorCode.SYN_CONFIRM_EXPIRED)));

// Otherwise, loading it would count as the first dnode's silence.
await import('undici');

type Answer = (response: ServerResponse) => unknown;
const succeed: Answer = (response) => response.end(Buffer.concat([ONE_ROW, END]));
const cutOff: Answer = (response) => response.end(ONE_ROW);
const hang: Answer = () => {};

/** That of releases up to 0.5.0. */
const oldWelcome: Answer = (response) =>
  response.end(encode(sqlWelcome, { version: '', timezone: 'UTC', endPoints: [] }));
const welcome: Answer = (response) => oldWelcome(response.setHeader(DIALECT_HEADER, '3'));

async function dnode(answer: Answer, greet = welcome) {
  const counts = { statements: 0, probes: 0 };
  const server = createServer(({ url }, response) => {
    response.setHeader('content-type', 'application/octet-stream');
    if (url === SQL_HELLO_PATH) greet(response);
    else if (url === SQL_PATH) {
      counts.statements++;
      answer(response);
    } else if (answer !== hang) {
      counts.probes++;
      response.end();
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const close = (): void => server.close().closeAllConnections();
  onTestFinished(close);
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, counts, close };
}

async function pair(answer: Answer) {
  const first = await dnode(answer);
  const second = await dnode(succeed);
  const db = await connect([first.url, second.url], { silenceTimeoutMs: 300 });
  onTestFinished(() => db.close());
  return { db, first, second };
}

describe.each<[string, Answer]>([
  ['closes the connection', (response) => response.destroy()],
  ['cuts off its result', cutOff],
  ['hangs', hang],
  ['has lost its quorum', (response) => response.writeHead(422).end(EXPIRED)],
  [
    'is lost by its proxy',
    (response) => response.writeHead(502, { 'content-type': 'text/html' }).end(),
  ],
])('if a dnode %s', (_, answer) => {
  test('a read is repeated on another', async () => {
    const { db } = await pair(answer);
    expect(await db.query('/* a comment */ select v from t')).toEqual([{ v: 7 }]);
  });

  test('a change is not repeated, and the next one goes to another', async () => {
    const { db, first, second } = await pair(answer);
    const update = '/* select */ update t set v = v + 1';
    await expect(db.execute(update)).rejects.toMatchObject({ isOutcomeUnknown: true });
    expect(second.counts.statements).toBe(0);
    await db.execute(update);
    expect([first.counts.statements, second.counts.statements]).toEqual([1, 1]);
  });

  test('a change that is marked as repeatable is repeated', async () => {
    const { db, second } = await pair(answer);
    await db.execute('update t set v = 1', [], { repeatable: true });
    expect(second.counts.statements).toBe(1);
  });
});

test('connecting skips a dnode that hangs, and one that is cut off from its cluster', async () => {
  const hung = await dnode(hang, hang);
  const isolated = await dnode(succeed, (response) => response.writeHead(422).end(EXPIRED));
  const healthy = await dnode(succeed);
  const db = await connect([hung.url, isolated.url, healthy.url], { silenceTimeoutMs: 300 });
  onTestFinished(() => db.close());
  await db.execute('update t set v = v + 1');
  expect(healthy.counts.statements).toBe(1);
});

test('a change that has not arrived goes to another dnode', async () => {
  const { db, first, second } = await pair(succeed);
  first.close();
  await db.execute('update t set v = v + 1');
  expect(second.counts.statements).toBe(1);
});

test('a stream fails instead of ending early or repeating rows', async () => {
  const { db } = await pair(cutOff);
  const rows = db.stream('select v from t');
  expect((await rows.next()).value).toEqual({ v: 7 });
  await expect(rows.next()).rejects.toThrow('truncated');
});

test('a statement may take any time while its dnode answers health checks', async () => {
  const { db, first, second } = await pair(async (response) => {
    await until(() => first.counts.probes > 12);
    succeed(response);
  });
  expect(await db.query('select v from t')).toEqual([{ v: 7 }]);
  expect(second.counts.statements).toBe(0);
});

test('close ends a statement that is being retried', async () => {
  const { db, first, second } = await pair(succeed);
  first.close();
  second.close();
  await Promise.all([
    expect(db.query('select 1')).rejects.toThrow('connection was closed'),
    db.close(),
  ]);
});

test('wrong arguments are named', async () => {
  const { url } = await dnode(succeed);
  await expect(connect(url.replace('http://', ''))).rejects.toThrow('takes a URL such as');
  await expect(connect(`${url}/rest/sql`)).rejects.toThrow('only a database may follow');
  await expect(connect([])).rejects.toThrow('empty');
  await expect(connect(url, { username: 'a' } as never)).rejects.toThrow('no option "username"');
  await expect(connect(url, { token: 'tdn.root.cut' })).rejects.toThrow('does not have the form');
  await expect(connect(url, { ca: 'pem' })).rejects.toThrow('needs an https: URL');
  await expect(connect(url, { retryTimeoutMs: NaN })).rejects.toThrow('not NaN');
});

describe('a server that is too old', () => {
  const refusal = { detail: expect.stringContaining('is too old for this client: upgrade it') };

  test('is refused by connect()', async () => {
    const { url, counts } = await dnode(succeed, oldWelcome);
    await expect(connect(url)).rejects.toMatchObject(refusal);
    expect(counts.statements).toBe(0);
  });

  test('is refused by a tool that discovers dnodes', async () => {
    const endPoint = new URL((await dnode(succeed, oldWelcome)).url).host;
    const login = { user: 'root', password: 'taosdata' };
    const client = new SqlClient({ ...RETRY_EVERYTHING, ...login, endPoint, dialect: 2 });
    onTestFinished(() => client.close());
    await expect(client.discover()).rejects.toMatchObject(refusal);
  });
});
