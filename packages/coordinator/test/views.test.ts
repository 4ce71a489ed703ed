/** Views with rights, limits, restarts and other statements, on a server in memory. Queries are in packages/query/testdata/views.txt. */
import { Account, StopController, errorMessageOf } from '@tdnode/common';
import { listViews } from '@tdnode/coordinator';
import { parseStatement } from '@tdnode/sql';
import { DirectServer, openWithTables, rowsOf } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test } from 'vitest';

const clock = new ManualClock();
const SESSION = { user: 'root', db: 'd', timezone: 'UTC', dialect: 2 } as const;
let server: DirectServer;
let fs: Awaited<ReturnType<typeof openWithTables>>['fs'];

beforeEach(async () => {
  ({ server, fs } = await openWithTables(clock));
  await run(
    'insert into a (ts, v) values (now, 1) b (ts, v) values (now, 2)',
    'create view w as select * from m',
  );
});
afterEach(() => server.close());

async function run(...texts: string[]): Promise<void> {
  for (const text of texts) await server.sql(text);
}

const refusal = (text: string, user = 'root') =>
  server.sql(text, user).then(() => 'accepted', errorMessageOf);

test('a reader needs rights on every database on the way', async () => {
  await run(
    'create database e',
    'create view e.total as select sum(v) as n from w',
    'create table e.t (ts timestamp, n int)',
    "create user ann pass 'x'",
    'revoke all on *.* from ann',
    'grant all on e.* to ann',
  );
  for (const text of [
    'select * from e.total',
    'select (select n from e.total)',
    'explain select * from e.total',
    'describe e.total',
    'insert into e.t select now, n from e.total',
    'create alert r every 1m as select n from e.total',
    'create view e.x as select * from e.total',
    'restore statement as create view e.x as select * from e.total',
    'show create view w',
  ])
    expect(await refusal(text, 'ann'), text).toContain('may not read database d');
  expect(await server.sql('show d.views', 'ann')).toEqual([]);
  await run('grant read on d.* to ann');
  expect(await server.sql('select * from e.total', 'ann')).toEqual([[3]]);
  for (const text of ['drop view w', 'create or replace view w as select 2'])
    expect(await refusal(text, 'ann')).toContain('may not write to database d');
  await run('revoke all on e.* from ann');
  expect(await refusal('select * from e.total', 'ann')).toContain('may not read database e');
});

test('views outlast a restart', async () => {
  await run(
    'create view x as select 2',
    'drop view x',
    'create or replace view w as select v from b',
  );
  await server.close();
  server = await DirectServer.open(fs, clock);
  expect(await server.sql('show views')).toHaveLength(1);
  expect(await server.sql('select * from w')).toEqual([[2]]);
});

test('a view keeps its name from points and from undrop', async () => {
  await expect(server.writeLines('w,k=1 v=1\nother,k=1 v=1')).rejects.toThrow('d.w is a view');
  const [[child]] = await server.sql('select tbname from other');
  const name = `\`${String(child)}\``;
  await run(`drop table ${name}`, `create view ${name} as select 2`);
  await server.writeLines('other,k=1 v=5');
  expect(await server.sql('select v from other')).toEqual([[5]]);
  expect(await refusal(`undrop table ${name}`)).toContain('choose another name');
});

test('an alert rule has its labels and its needs through a view', async () => {
  const text = 'create alert r every 1m as select g, v from w where v > 1';
  await run(text);
  const rule = parseStatement(text, { dialect: 2 });
  if (rule.kind !== 'createAlert') throw new Error(rule.kind);
  const { columns, result } = await server.coordinator.queryAlert(
    { source: rule.source, text },
    SESSION,
    new StopController(),
  );
  const rows: unknown[][] = [];
  for await (const batch of result.batches) rows.push(...rowsOf(batch));
  expect(rows).toEqual([[2, 2]]);
  expect(columns.map(({ isLabel }) => isLabel)).toEqual([true, false]);
  expect(await refusal('alter table m drop column v')).toContain('alert r reads v of d.m');
});

test('nesting and growth are limited', async () => {
  await run('create view n1 as select v from a', 'create view g0 as select v from a');
  for (let i = 2; i <= 16; i++) await run(`create view n${i} as select v from n${i - 1}`);
  expect(await server.sql('select * from n16')).toEqual([[1]]);
  expect(await refusal('create view n17 as select v from n16')).toContain('16 levels of views');
  await run(`create view tall as select v${' + 1'.repeat(400)} as v from a`);
  expect(await refusal(`select (select v from tall)${' + 1'.repeat(400)}`)).toContain(
    'levels of operators',
  );
  // From the top down, so that each is small when it is created.
  for (let i = 9; i >= 2; i--)
    await run(
      `restore statement as create view g${i} as ${`select v from g${i - 1} union all `.repeat(9)} select 2`,
    );
  expect(await refusal('select * from g9')).toContain('exceed 100000 syntax nodes');
  expect(await refusal('alter table m drop column f')).toBe('accepted');
});

test('the list has columns for the views that can be read', async () => {
  await run(
    'create view broken as select v from b',
    'drop table b',
    'create view own as select table_name from information_schema.columns',
  );
  const views = await listViews('d', SESSION, server.environment, new Account());
  expect(views[0]).toMatchObject({ name: 'w', owner: 'root' });
  expect(views[0]!.select()).toBe('select * from m');
  const columns = await Promise.all(views.map((view) => view.columns()));
  expect(columns.map((all) => all.map(({ name }) => name).join())).toEqual([
    'ts,v,f,s,g',
    '',
    'table_name',
  ]);
});
