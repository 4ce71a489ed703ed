/**
 * Tests `SqlClient` against the SQL endpoint: results, errors, connection state and cancellation.
 */
import { SqlClient, type SqlClientOptions } from '@tdnode/client';
import { Account, ErrorCode, SqlType, TaosError, f64Vector, type Batch } from '@tdnode/common';
import type { SqlCallResult, SqlCaller, SqlWelcome } from '@tdnode/contracts';
import { afterEach, expect, test } from 'vitest';
import { listeningServer } from '../../../rpc/test/nodes.ts';
import { serveSqlClients, type SqlBackend } from './serve-sql.ts';

const closing: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

const batch: Batch = { rows: 2, columns: [f64Vector(new Float64Array([1, NaN]), 1)] };
const columns = [{ name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 }];

type Context = Parameters<SqlBackend['execute']>[1];

class Backend implements SqlBackend {
  readonly openAccount = (): Account => new Account();
  readonly answer: (sql: string, context: Context) => SqlCallResult;
  readonly events: string[] = [];
  welcome: SqlWelcome = { version: 'v', timezone: 'UTC', endPoints: [] };

  constructor(answer: Backend['answer'] = () => ({ kind: 'affected', rows: 0 })) {
    this.answer = answer;
  }

  admitDefaultPassword(): undefined {}

  async authenticate(user: string, password: string): Promise<void> {
    if (user !== 'root' || password !== 'a:ö') throw new TaosError(ErrorCode.RPC_AUTH_FAILURE);
  }

  async execute(sql: Uint8Array, context: Context): Promise<SqlCallResult> {
    return this.answer(new TextDecoder().decode(sql), context);
  }

  async dialectOf(): Promise<2> {
    return 2;
  }

  greet({ connection }: SqlCaller): SqlWelcome {
    this.events.push(`greet ${connection?.program}`);
    return this.welcome;
  }

  leave({ connection }: SqlCaller): void {
    this.events.push(`leave ${connection?.program}`);
  }
}

async function serve(
  backend: Backend,
): Promise<{ readonly endPoint: string; readonly close: () => Promise<void> }> {
  const { server, endPoint } = await listeningServer((it) => serveSqlClients(it, backend));
  const close = (): Promise<void> => server.close();
  closing.push(close);
  return { endPoint, close };
}

function shell(endPoint: string, options: Partial<SqlClientOptions> = {}): SqlClient {
  const made = new SqlClient({ endPoint, user: 'root', password: 'a:ö', ...options });
  closing.push(() => made.close());
  return made;
}

async function readBatches(answer: SqlCallResult): Promise<Batch[]> {
  const batches: Batch[] = [];
  if (answer.kind === 'rows') for await (const one of answer.batches) batches.push(one);
  return batches;
}

/** An infinite stream of batches. */
async function* endless(): AsyncGenerator<Batch> {
  for (;;) {
    yield batch;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

test('a client gets row counts, rows and errors, and needs the right password', async () => {
  const backend = new Backend((sql) => {
    if (sql === 'bad') throw new TaosError(534, undefined, { detail: 'near bad', position: 0 });
    if (sql === 'insert') return { kind: 'affected', rows: 3 };
    return { kind: 'rows', columns, precision: 'ns', batches: [batch, batch] };
  });
  const { endPoint } = await serve(backend);
  const client = shell(endPoint);
  expect(await client.execute('insert')).toEqual({ kind: 'affected', rows: 3 });
  const answer = await client.execute('select', { db: 'd1', timezone: 'UTC' });
  expect(answer).toMatchObject({ kind: 'rows', columns, precision: 'ns' });
  expect(await readBatches(answer)).toEqual([batch, batch]);
  await expect(client.execute('bad')).rejects.toMatchObject({
    code: 534,
    detail: 'near bad',
    position: 0,
  });
  const wrongPassword = shell(endPoint, { password: 'wrong' });
  await expect(wrongPassword.execute('insert')).rejects.toMatchObject({ code: 3 });
  await expect(wrongPassword.connect()).rejects.toMatchObject({ code: 3 });
});

test('an error after the first rows is thrown to the reader', async () => {
  const backend = new Backend(() => ({
    kind: 'rows',
    columns,
    precision: 'ms',
    batches: (async function* () {
      yield batch;
      throw new TaosError(ErrorCode.TSC_QUERY_CANCELLED, undefined, { detail: 'kill query 1:1' });
    })(),
  }));
  const { endPoint } = await serve(backend);
  const answer = await shell(endPoint).execute('select');
  await expect(readBatches(answer)).rejects.toMatchObject({
    code: ErrorCode.TSC_QUERY_CANCELLED,
    detail: 'kill query 1:1',
  });
});

test('a connection has its own database, time zone and program name', async () => {
  const asked: unknown[] = [];
  const backend = new Backend((sql, { pathDb, timezone, connection }) => {
    asked.push([pathDb, timezone, connection?.program, connection?.pid]);
    return { kind: 'affected', rows: 0, ...(sql === 'use d2' ? { db: 'd2' } : {}) };
  });
  const { endPoint } = await serve(backend);
  const client = shell(endPoint, { db: 'd1', timezone: 'UTC-8', program: 'taosdump' });
  for (const sql of ['insert', 'use d2', 'insert']) await client.execute(sql);
  await client.execute('insert', { db: 'd3', timezone: 'UTC' });
  await client.execute('insert');
  expect(client.db).toBe('d2');
  expect(asked.map((one) => (one as unknown[])[0])).toEqual(['d1', 'd1', 'd2', 'd3', 'd2']);
  expect(asked[0]).toEqual(['d1', 'UTC-8', 'taosdump', process.pid]);
  expect(asked[3]).toEqual(['d3', 'UTC', 'taosdump', process.pid]);
});

test('a connection registers with the server, and deregisters on close', async () => {
  const backend = new Backend();
  const { endPoint } = await serve(backend);
  backend.welcome = { version: '2.1.2.0', timezone: 'UTC', endPoints: [endPoint, 'h2:6030'] };
  const client = shell(endPoint);
  expect(await client.connect()).toMatchObject(backend.welcome);
  expect(client.endPoints).toEqual([endPoint, 'h2:6030']);
  await client.close();
  expect(backend.events).toEqual(['greet taos', 'greet taos', 'leave taos']);
});

test('the client fails over when its dnode goes down', async () => {
  const first = await serve(new Backend());
  const second = await serve(new Backend(() => ({ kind: 'affected', rows: 2 })));
  const welcome = { version: 'v', timezone: 'UTC', endPoints: [first.endPoint, second.endPoint] };
  const backend = new Backend();
  backend.welcome = welcome;
  const third = await serve(backend);
  const client = shell(third.endPoint, { db: 'd1' });
  await client.connect();
  await third.close();
  await first.close();
  expect(await client.execute('select 1')).toEqual({ kind: 'affected', rows: 2 });
});

test('a client that stops reading cancels its statement', async () => {
  let onAbort = (): void => {};
  const cancelled = new Promise<void>((resolve) => (onAbort = resolve));
  const backend = new Backend((_sql, { signal }) => {
    signal?.addEventListener('abort', onAbort);
    return { kind: 'rows', columns: [], precision: 'ms', batches: endless() };
  });
  const { endPoint } = await serve(backend);
  const answer = await shell(endPoint).execute('select');
  if (answer.kind === 'rows') for await (const one of answer.batches) if (one.rows === 2) break;
  await cancelled;
});

test('an aborted statement ends on both client and server', async () => {
  let onAbort = (): void => {};
  const cancelled = new Promise<void>((resolve) => (onAbort = resolve));
  const backend = new Backend((_sql, { signal }) => {
    signal?.addEventListener('abort', onAbort);
    return { kind: 'rows', columns: [], precision: 'ms', batches: endless() };
  });
  const { endPoint } = await serve(backend);
  const controller = new AbortController();
  const answer = await shell(endPoint).execute('select', { signal: controller.signal });
  const reading = readBatches(answer);
  controller.abort();
  await expect(reading).rejects.toMatchObject({ code: ErrorCode.TSC_QUERY_CANCELLED });
  await cancelled;
  const late = shell(endPoint).execute('select', { signal: AbortSignal.abort() });
  await expect(late).rejects.toMatchObject({ code: ErrorCode.TSC_QUERY_CANCELLED });
});
