/**
 * Connections and queries on one of three dnodes can be listed and killed from any other. All cases
 * share one cluster.
 */
import { SqlClient } from '@tdnode/client';
import { ErrorCode } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { startCluster, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import { until, endPoint, sql, expectEqualReplicas } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';

const START_MS = 1_600_000_000_000;
const TABLES = 40;
const ROWS = 2_500;

const cluster = await startCluster({ dnodes: 3 });
const [first, second, third] = cluster.dnodes as [LocalDnode, LocalDnode, LocalDnode];
beforeAll(async () => {
  await sql(first, 'create database d');
  await sql(first, 'create table d.s (ts timestamp, v int, w double) tags (g int)');
  for (let t = 0; t < TABLES; t++) {
    const rows = Array.from({ length: ROWS }, (_, i) => `(${START_MS + i}, ${i}, ${i / 7})`);
    await sql(third, `insert into d.t${t} using d.s tags (${t}) values ${rows.join(' ')}`);
  }
});

/** A query with a large result, which keeps running as long as its rows are not read. */
const LONG = 'select w, v, ts from d.s order by ts asc';

async function runningQueries(dnode: LocalDnode): Promise<readonly (readonly unknown[])[]> {
  return sql(dnode, 'show queries');
}

test('connections of all dnodes are listed by each, under the same ids', async () => {
  const clients = [second, third].map(
    (dnode) => new SqlClient({ endPoint: endPoint(dnode), user: 'root', password: 'taosdata' }),
  );
  for (const client of clients) await client.connect();
  const shells = async (dnode: LocalDnode): Promise<unknown[]> =>
    (await sql(dnode, 'show connections'))
      .filter((row) => row[2] === 'taos')
      .map(([id, user, , pid]) => [id, user, pid]);
  const listed = await shells(first);
  expect(listed).toEqual([
    [expect.any(Number), 'root', process.pid],
    [expect.any(Number), 'root', process.pid],
  ]);
  expect(new Set(listed.map((row) => (row as unknown[])[0])).size).toBe(2);
  expect(await shells(third)).toEqual(listed);
  for (const client of clients) await client.close();
  expect(await shells(second)).toEqual([]);
});

test('a query on one dnode is listed and killed from another', async () => {
  const client = new SqlClient({ endPoint: endPoint(third), user: 'root', password: 'taosdata' });
  const answer = await client.execute(LONG); // its rows are never read, so it runs until it is killed
  if (answer.kind !== 'rows') throw new Error('no rows');
  let id = '';
  await until(async () => {
    const found = (await runningQueries(second)).find((row) => row[6] === LONG);
    id = found === undefined ? '' : (found[0] as string);
    return found !== undefined;
  });
  expect(id).toMatch(/^2\d{6}:\d+$/); // of the third dnode
  await sql(second, `kill query ${id}`);
  await expect(
    (async () => {
      for await (const batch of answer.batches) if (batch.rows < 0) break;
    })(),
  ).rejects.toMatchObject({ code: ErrorCode.TSC_QUERY_CANCELLED });
  await until(async () => (await runningQueries(first)).length === 0);
  expect((await second.sql(`kill query ${id}`)).code).toBe(ErrorCode.MND_INVALID_CONN_ID);
  await client.close();
});

test('only superusers can list and kill the work of other users', async () => {
  await sql(first, "create user u pass 'p'");
  const client = new SqlClient({ endPoint: endPoint(second), user: 'u', password: 'p' });
  for (const statement of ['show connections', 'show queries', 'kill connection 1'])
    await expect(client.execute(statement)).rejects.toMatchObject({ code: 771 });
  await client.close();
});

test('a dnode without the mnode leader stops accepting a password that was changed elsewhere', async () => {
  const login = async (dnode: LocalDnode, password: string): Promise<number> => {
    const client = new SqlClient({ endPoint: endPoint(dnode), user: 'v', password });
    const code = await client.connect().then(
      () => 0,
      (error: { readonly code: number }) => error.code,
    );
    await client.close();
    return code;
  };
  await sql(first, "create user v pass 'one'");
  for (const dnode of cluster.dnodes) expect(await login(dnode, 'one')).toBe(0);
  await sql(second, "alter user v pass 'two'");
  expect(await login(second, 'one')).toBe(ErrorCode.RPC_AUTH_FAILURE);
  await until(async () => (await login(third, 'one')) === ErrorCode.RPC_AUTH_FAILURE);
  for (const dnode of cluster.dnodes) expect(await login(dnode, 'two')).toBe(0);
  await sql(third, 'drop user v');
  // The error does not reveal whether the user exists.
  expect(await login(third, 'two')).toBe(ErrorCode.RPC_AUTH_FAILURE);
  await until(async () => (await login(second, 'two')) === ErrorCode.RPC_AUTH_FAILURE);
});

test('concurrent creation of the same tables on several dnodes creates each once', async () => {
  const names = Array.from({ length: 20 }, (_, i) => `same${i}`);
  const insert = (at: number): string =>
    `insert into ${names.map((name) => `d.${name} using d.s tags (7) values (${START_MS + at}, ${at}, 0)`).join(' ')}`;
  await Promise.all([
    ...cluster.dnodes.map((dnode, at) => sql(dnode, insert(at))),
    ...cluster.dnodes.map((dnode) =>
      sql(dnode, 'create table if not exists d.normal (ts timestamp, v int)'),
    ),
  ]);
  for (const dnode of cluster.dnodes) {
    const counted = await sql(dnode, 'select count(*) from d.s where g = 7');
    expect(counted).toEqual([[names.length * 3 + ROWS]]); // and table t7's
    expect(await sql(dnode, "show d.tables like 'same%'")).toHaveLength(names.length);
    expect(await sql(dnode, 'select count(*) from d.normal')).toEqual([]);
  }
});

test('alter dnode reaches another dnode, and reports when it cannot', async () => {
  await sql(second, 'alter dnode 3 debugFlag 135');
  await waitForLog(third, 'debugFlag is 135 until');
  await sql(second, 'alter local debugFlag 143');
  await waitForLog(second, 'debugFlag is 143 until');
  await sql(first, 'create database e replica 3');
  await sql(first, 'create table e.t (ts timestamp, v int)');
  await third.kill();
  const answer = await second.sql('alter dnode 3 debugFlag 131');
  expect(answer).toMatchObject({ status: 'error', code: ErrorCode.RPC_NETWORK_UNAVAIL });
});

test('an offline dnode applies a database change when it returns', async () => {
  const [[vgId] = []] = await sql(first, 'show e.vgroups');
  const blocksOf = (dnode: LocalDnode): unknown => {
    const file = `/data/vnode/vnode${Number(vgId)}/config.json`;
    return (JSON.parse(Buffer.from(dnode.fs.readFile(file)).toString()) as VnodeConfig).options
      .blocks;
  };
  await sql(first, 'alter database e blocks 10');
  await until(async () => blocksOf(first) === 10 && blocksOf(second) === 10);
  expect(blocksOf(third)).toBe(6);
  await third.startServing();
  await until(async () => blocksOf(third) === 10);
  await expectEqualReplicas(first, 'e');
});

test('each debug flag was changed on its own dnode only', async () => {
  await Promise.all(cluster.dnodes.map((dnode) => dnode.stop()));
  const logs = cluster.dnodes.map((dnode) => dnode.log.text);
  expect(logs.map((log) => log.match(/debugFlag is \d+(?= until)/gu))).toEqual([
    null,
    ['debugFlag is 143'],
    ['debugFlag is 135'],
  ]);
});
