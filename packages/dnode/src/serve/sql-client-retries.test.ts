/** Tests `SqlClient` against two dnodes: load balancing and failover. */
import { RETRY_EVERYTHING, SqlClient, collectRows } from '@tdnode/client';
import { Account, ErrorCode, SqlType, TaosError, type Batch, type StrVector } from '@tdnode/common';
import type { SqlCallResult } from '@tdnode/contracts';
import { afterEach, expect, test } from 'vitest';
import { listeningServer } from '../../../rpc/test/nodes.ts';
import { serveSqlClients, type SqlBackend } from './serve-sql.ts';

const closing: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

function texts(values: readonly string[]): StrVector {
  const encoded = values.map((value) => Buffer.from(value));
  const offsets = new Uint32Array(values.length + 1);
  encoded.forEach((bytes, i) => (offsets[i + 1] = offsets[i]! + bytes.length));
  return {
    kind: 'str',
    offsets,
    bytes: new Uint8Array(Buffer.concat(encoded)),
    nulls: undefined,
    nullCount: 0,
  };
}

/** Builds a result of `show dnodes` from endpoints and their status. */
function dnodes(rows: readonly (readonly [string, string])[]): SqlCallResult {
  const column = (name: string) => ({ name, type: SqlType.BINARY, bytes: 134 });
  const batch: Batch = {
    rows: rows.length,
    columns: [texts(rows.map(([endPoint]) => endPoint)), texts(rows.map(([, status]) => status))],
  };
  return {
    kind: 'rows',
    columns: [column('end_point'), column('status')],
    precision: 'ms',
    batches: [batch],
  };
}

type Answer = (sql: string) => SqlCallResult;

interface FakeDnode {
  readonly endPoint: string;
  readonly asked: string[];
  readonly close: () => Promise<void>;
}

async function dnode(answer: Answer): Promise<FakeDnode> {
  const asked: string[] = [];
  const backend: SqlBackend = {
    openAccount: () => new Account(),
    admitDefaultPassword: () => undefined,
    authenticate: () => Promise.resolve(),
    execute(sql) {
      const text = new TextDecoder().decode(sql);
      asked.push(text);
      return Promise.resolve().then(() => answer(text));
    },
    dialectOf: () => Promise.resolve(2),
    greet: () => ({ version: '', timezone: 'UTC', endPoints: [] }),
    leave: () => {},
  };
  const { server, endPoint } = await listeningServer((it) => serveSqlClients(it, backend));
  const close = (): Promise<void> => server.close();
  closing.push(close);
  return { endPoint, asked, close };
}

function clientOf(endPoint: string, silent: string[], retryTimeoutMs = 2000): SqlClient {
  const client = new SqlClient({
    ...RETRY_EVERYTHING,
    endPoint,
    user: 'root',
    password: 'taosdata',
    program: 'test',
    retryTimeoutMs,
    onUnreachable: (one) => silent.push(one),
  });
  closing.push(() => client.close());
  return client;
}

const stored: SqlCallResult = { kind: 'affected', rows: 1 };

/** Starts two dnodes whose `show dnodes` also lists an offline and an unreachable one. */
async function cluster(answer: Answer): Promise<readonly [FakeDnode, FakeDnode, FakeDnode]> {
  const all: FakeDnode[] = [];
  const stopped = await dnode(answer);
  const each: Answer = (sql) =>
    sql === 'show dnodes'
      ? dnodes([
          ...all.map(({ endPoint }) => [endPoint, 'ready'] as const),
          [stopped.endPoint, 'ready'],
          ['127.0.0.1:1', 'offline'],
        ])
      : answer(sql);
  all.push(await dnode(each), await dnode(each));
  await stopped.close();
  return [all[0]!, all[1]!, stopped];
}

test('dnodes are discovered and used round-robin, and one that went down is skipped', async () => {
  const [one, other, stopped] = await cluster(() => stored);
  const silent: string[] = [];
  const client = clientOf(one.endPoint, silent);
  expect(await client.discover()).toEqual([stopped.endPoint]);
  expect(client.endPoints).toEqual([one.endPoint, other.endPoint]);
  for (let dnodeIndex = 0; dnodeIndex < 4; dnodeIndex++)
    await client.execute(`insert ${dnodeIndex}`, { dnodeIndex });
  const inserts = ({ asked }: FakeDnode): string[] =>
    asked.filter((sql) => sql.startsWith('insert'));
  expect([inserts(one), inserts(other)]).toEqual([
    ['insert 0', 'insert 2'],
    ['insert 1', 'insert 3'],
  ]);
  await other.close();
  await client.execute(new TextEncoder().encode('insert 5'), { dnodeIndex: 5 });
  await client.execute('insert 7', { dnodeIndex: 7 });
  expect(inserts(one)).toEqual(['insert 0', 'insert 2', 'insert 5', 'insert 7']);
  expect(silent).toEqual([other.endPoint]);
});

test('transient errors are retried, and permanent ones are thrown immediately', async () => {
  let isReady = false;
  const [one] = await cluster((sql) => {
    if (sql === 'wrong') throw new TaosError(ErrorCode.TSC_SQL_SYNTAX_ERROR);
    if (sql === 'never' || (!isReady && sql === 'soon')) {
      isReady = true;
      throw new TaosError(ErrorCode.VND_NOT_SYNCED);
    }
    return stored;
  });
  const client = clientOf(one.endPoint, []);
  expect(await client.execute('soon')).toEqual(stored);
  await expect(client.execute('wrong')).rejects.toMatchObject({
    code: ErrorCode.TSC_SQL_SYNTAX_ERROR,
  });
  expect(one.asked.filter((sql) => sql === 'wrong')).toHaveLength(1);
  const hasty = clientOf(one.endPoint, [], 50);
  await expect(hasty.execute('never')).rejects.toMatchObject({ code: ErrorCode.VND_NOT_SYNCED });
});

test('a small result is converted to rows', async () => {
  expect((await collectRows(dnodes([['a:1', 'ready']]))).rows).toEqual([['a:1', 'ready']]);
  expect((await collectRows(stored)).rows).toEqual([]);
});
