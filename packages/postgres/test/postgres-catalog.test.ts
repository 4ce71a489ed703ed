/** PostgreSQL's catalog, on a server in memory whose mnode the tests can watch. */
import { silentLogger } from '@tdnode/common';
import { createPostgresServer } from '@tdnode/postgres';
import { RunningWork } from '@tdnode/coordinator';
import { DirectServer } from '@tdnode/testcluster';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { Client } from 'pg';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { replay, SHOP, TOOL_STATEMENTS } from './modelled-tools.ts';

let server: DirectServer;
let port: number;
let root: Client;

beforeAll(async () => {
  const clock = new ManualClock(Date.UTC(2024, 5, 1));
  const work = new RunningWork(clock);
  const fs = new MemoryFileSystem();
  server = await DirectServer.open(fs, clock);
  await server.sql('create database shop');
  const listener = createPostgresServer({
    port: 0,
    host: '127.0.0.1',
    maxConnections: 10,
    certificate: undefined,
    isTlsRequired: false,
    service: server.newCoordinator({ work }),
    work,
    logger: silentLogger,
  });
  port = await listener.listen();
  root = await connect('root', 'shop');
  await root.query(SHOP);
  await root.query(`create database other; create table other.base (ts timestamptz, v int);
    create view other.costly as select v from other.base`);
  return async () => {
    await root.end();
    await listener.close();
    await server.close();
  };
});

async function connect(user: string, database: string): Promise<Client> {
  const client = new Client({ host: '127.0.0.1', port, user, password: 'taosdata', database });
  await client.connect();
  return client;
}

async function ask(text: string, client = root): Promise<string> {
  return (await client.query({ text, rowMode: 'array' })).rows.join(';');
}

test.each(TOOL_STATEMENTS)('modelled on $name', async (statement) => {
  expect(await replay(root, statement)).toEqual(statement.rows);
});

const ATTRIBUTES = 'attname from pg_attribute a';
const JOINED = `${ATTRIBUTES} join pg_class c on c.oid = attrelid`;
const COLUMNS = 'column_name from information_schema.columns';

test.each([
  [`${ATTRIBUTES} where attrelid = 'recent'::regclass`, 'n'],
  [`${ATTRIBUTES} where attrelid = to_regclass('shop.public.recent')::oid`, 'n'],
  [`${ATTRIBUTES} where attrelid in (select oid from pg_class where relname = 'recent')`, 'n'],
  [`${JOINED} and relname like 'rec\\ent'`, 'n'],
  [
    `${JOINED}, pg_namespace s where s.oid = relnamespace and nspname = 'public' and relkind = 'v'`,
    'n',
  ],
  [`${ATTRIBUTES}, pg_index where indrelid = attrelid`, ''],
  [`${ATTRIBUTES}, pg_type where typrelid = attrelid`, ''],
  [`${COLUMNS} where table_name = 'recent'`, 'n'],
  [`${COLUMNS} where case when true then quote_ident(table_name) = 'recent' end`, 'n'],
  [`${JOINED} where relkind = 'v' and (relname = 'recent' or attnum = 1)`, 'n;v'],
  [`${JOINED} where relkind = 'v' and not relname = 'recent'`, 'v'],
  [
    `${ATTRIBUTES} left join pg_class c on c.oid = attrelid and relname = 'recent' where attname = 'v'`,
    'v;v',
  ],
  [`${ATTRIBUTES}, pg_class where relname = 'recent' and attname = 'v'`, 'v;v'],
  [`${JOINED} where relname = 'recent' union select ${JOINED} where relname = 'costly'`, 'n;v'],
])('a view is planned only for its own columns: %s', async (rest, columns) => {
  // A cached lookup would not be seen.
  await server.dnode.core.dnode.mnode.invalidate([{ db: 'other', table: undefined }]);
  const lookUp = vi.spyOn(server.environment.mnode, 'lookUp');
  onTestFinished(() => lookUp.mockRestore());
  expect(await ask(`select ${rest} order by 1`)).toBe(columns);
  expect(lookUp.mock.calls.some(([db]) => db === 'other')).toBe(columns.includes('v'));
});

test('relations whose names have the same hash get different oids', async () => {
  await root.query(`create table other.t15419 (ts timestamptz, a int);
    create table other.t19310 (ts timestamptz, b int) comment 'second'`);
  expect(
    await ask(`select attname, obj_description(c.oid) from pg_class c join pg_attribute on attrelid = c.oid
      where relname in ('t15419', 't19310') and attnum = 2 order by 1`),
  ).toBe('a,;b,second');
});

test("privileges are the user's rights on the database", async () => {
  await root.query(
    `create user clerk pass 'taosdata'; revoke all on *.* from clerk; grant read on shop.* to clerk`,
  );
  const clerk = await connect('clerk', 'shop');
  onTestFinished(() => clerk.end());
  const tests = `select has_table_privilege('recent', 'SELECT'), has_table_privilege('"Orders"', 'insert, update'),
    has_column_privilege('other.base', 'v', 'select'), has_schema_privilege('public', 'create'),
    has_database_privilege('shop', 'connect')`;
  expect(await ask(tests)).toBe('true,true,true,true,true');
  expect(await ask(tests, clerk)).toBe('true,false,false,false,true');
  await expect(ask("select has_table_privilege('clerk', 'recent', 'select')")).rejects.toThrow(
    'current_user',
  );
});

test('a name may begin with its catalog', async () => {
  await root.query("insert into other.public.base values ('2024-05-01', 7)");
  expect(await ask('select other.public.base.v from other.public.base')).toBe('7');
  expect(await ask('select v from shop.other.base')).toBe('7');
  expect(await ask("select oid from shop.pg_catalog.pg_type where typname = 'bool'")).toBe('16');
});

test("a user's table hides an empty one of the catalog", async () => {
  await root.query(
    "create table pg_locks (ts timestamptz, n int); insert into pg_locks values ('2024-05-01', 3)",
  );
  expect(await ask('select (select n from pg_locks), count(*) from pg_catalog.pg_locks')).toBe(
    '3,0',
  );
});

test('the catalog has the types of the results of a view', async () => {
  await root.query(
    'create view other.days as select ts::date as day, now() - ts as age from other.base',
  );
  expect(
    await ask("select udt_name from information_schema.columns where table_name = 'days'"),
  ).toBe('date;interval');
});

test('an oid has its own type, and four bytes', async () => {
  const text =
    'select oid, coalesce(typelem, 0) as item, tableoid::regclass from pg_type where oid = $1::oid';
  const query = { text, values: [16], binary: true };
  const { fields, rows } = await root.query(query);
  expect(fields.map(({ dataTypeID }) => dataTypeID)).toEqual([26, 26, 1043]);
  expect(rows).toEqual([{ oid: 16, item: 0, tableoid: 'pg_type' }]);
});

test('functions take objects whose names come from a row', async () => {
  await root.query(`create table other."Noted" (ts timestamptz, n int) comment 'a note'`);
  const table = "(schemaname || '.' || quote_ident(tablename))::regclass";
  expect(
    await ask(`select obj_description(${table}::oid, 'pg_class'), has_table_privilege(${table}, 'select')
    from pg_tables where tablename = 'Noted'`),
  ).toBe('a note,true');
  expect(
    await ask(
      "select f.oid::regproc from pg_proc f, pg_type where typreceive::oid = f.oid and typname = 'bool'",
    ),
  ).toBe('boolrecv');
});
