import { Account, SqlType } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import { stringVector } from '@tdnode/query';
import { expect, test } from 'vitest';
import { parseStatement } from '@tdnode/sql';
import { readListing, type ListingEnvironment } from './system-databases.ts';

const TABLES = 20_000;

function listOf(name: string, values: readonly string[]): AdminResult {
  const texts = values.map((value) => Buffer.from(value));
  const batch = { rows: texts.length, columns: [stringVector(texts, texts.length)] };
  return { kind: 'rows', columns: [{ name, type: SqlType.BINARY, bytes: 10 }], batches: [batch] };
}

/**
 * The rows read for a query of `ins_tables`, and the statements that list its tables. The user has
 * no right on the whole database, so the tables come from `show`.
 */
async function read(rest: string, memoryBudgetBytes = 64 << 20) {
  const asked: string[] = [];
  const execute = async (text: string): Promise<AdminResult> => {
    if (text === 'show databases') return listOf('name', ['d']);
    if (!text.includes('.tables')) return listOf('table_name', []);
    asked.push(text);
    return listOf(
      'table_name',
      Array.from({ length: TABLES }, (_, i) => `t${i}`),
    );
  };
  const mnode = { execute, user: async () => ({ name: 'u', grants: [] }) };
  const environment = { mnode, memoryBudgetBytes };
  const listing = await readListing(
    { db: 'information_schema', name: 'ins_tables' },
    parseStatement(`select * from ${rest.replaceAll('$', 'information_schema.ins_tables')}`, {
      dialect: 2,
    }),
    { user: 'u' } as Session,
    environment as unknown as ListingEnvironment,
    new Account(),
  );
  return { asked, rows: listing!.rows.length };
}

test.each([
  ["$ where table_name like 'a_%'", ["show d.tables like 'a%%'"], TABLES],
  ["$ x where db_name = 'd' and x.table_name = 't1' limit 5", ["show d.tables like 't1'"], 1],
  ["$ where table_name in ('t1', 't2')", ['show d.tables'], 2],
  ["$ where db_name = 'e'", [], 0],
  ["$ where table_name = 't1' or uid = 1", ['show d.tables'], TABLES],
  [String.raw`$ where table_name like 'a\\_%'`, ['show d.tables'], TABLES],
  ["$ x, $ y where x.create_time = y.create_time and x.db_name = 'e'", ['show d.tables'], TABLES],
  [
    "$ x join $ y on x.create_time = y.create_time where x.db_name = 'e'",
    ['show d.tables'],
    TABLES,
  ],
  ["(select * from $ limit 1) where db_name = 'e'", ['show d.tables'], TABLES],
  ["$ where db_name = 'e' union all select * from $", ['show d.tables'], TABLES],
])('%s', async (rest, asked, rows) => {
  expect(await read(rest)).toEqual({ asked, rows });
});

test('rows beyond the memory budget cause an error instead of truncation', async () => {
  await expect(read('$', 1 << 20)).rejects.toMatchObject({
    code: 1803,
    detail: expect.stringContaining('information_schema.ins_tables has at least'),
  });
  expect((await read("$ where table_name = 't7'", 1 << 20)).rows).toBe(1);
});

/** The requests that a query of `ins_tables` sends for a user who may see all tables. */
async function requestsOf(sql: string) {
  const requests = [];
  const listTables = async (request) => {
    requests.push(request);
    const length = Math.min(request.limit, TABLES - request.afterUid);
    const tables = Array.from({ length }, (_, i) => ({ name: `t${i}`, supertable: 's' }));
    const last = request.afterUid + length;
    return { tables, next: last < TABLES ? last : undefined };
  };
  const mnode = {
    execute: async () => listOf('name', ['d']),
    user: async () => ({ name: 'root', privilege: 'super' }),
    directory: { listTables },
  };
  await readListing(
    { db: 'information_schema', name: 'ins_tables' },
    parseStatement(sql.replace('$', 'information_schema.ins_tables'), { dialect: 3 }),
    { user: 'root' },
    { mnode, memoryBudgetBytes: 64 << 20 },
    new Account(),
  );
  return requests;
}

const ALL_PAGES = 8;

test.each([
  ['select * from $ limit 10', 1],
  ["select table_name from $ where db_name = 'd' and stable_name in ('s', 'r') limit 128", 1],
  ['select * from $ limit 10 offset 200', 2],
  ['select * from $', ALL_PAGES],
  ['select * from $ order by table_name limit 10', ALL_PAGES],
  ['select count(*) from $ limit 10', ALL_PAGES],
  ['select distinct stable_name from $ limit 10', ALL_PAGES],
  ['select stable_name from $ group by stable_name limit 10', ALL_PAGES],
  ['select * from $ where uid > 19000 limit 10', ALL_PAGES],
  ["select * from $ where table_name like 't_' limit 10", ALL_PAGES],
  ["select * from $ where stable_name = 's' and stable_name = 'r' limit 10", ALL_PAGES],
])('%s reads %d pages', async (sql, pages) => {
  expect(await requestsOf(sql)).toHaveLength(pages);
});

test('conditions on names reach the mnode', async () => {
  const [byName] = await requestsOf(
    "select * from $ where table_name in ('a', 'b') and stable_name = 's'",
  );
  expect(byName).toMatchObject({ db: 'd', names: ['a', 'b'], supertables: ['s'] });
  const [byPattern] = await requestsOf("select * from $ where table_name like 'a%'");
  expect(byPattern).toMatchObject({ names: undefined, like: 'a%', supertables: undefined });
});
