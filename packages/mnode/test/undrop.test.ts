/** `undrop`, `purge` and `show dropped`. */
import { startCluster, startDnode, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import {
  until,
  refusal,
  sql,
  expectEqualReplicas,
  contentsOf,
  createMeters,
} from '@tdnode/testkit';
import { expect, test } from 'vitest';

const DAY_MS = 86_400_000;
const SMALL_VGROUPS = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 2 };

const shared = await startDnode(SMALL_VGROUPS);

/** Six child tables in two vgroups and a normal table, with flushed rows and rows in memory. */
async function fill(dnode: LocalDnode, db: string, options = ''): Promise<Record<string, unknown>> {
  await sql(dnode, `create database ${db} ${options}`);
  await createMeters(dnode, db, 6);
  await sql(dnode, `create table ${db}.notes (ts timestamp, text binary(20))`);
  for (const days of [2, 1]) {
    const time = Date.now() - days * DAY_MS;
    await sql(dnode, `flush database ${db}`);
    for (let i = 0; i < 6; i++) {
      // Each table gets a time of its own: among rows of one time, `last` may return any.
      await sql(dnode, `insert into ${db}.t${i} values (${time + i}, ${i})`);
    }
    await sql(dnode, `insert into ${db}.notes values (${time}, '${days} days old')`);
  }
  return contentsOf(dnode, db);
}

async function dropped(db: string, dnode = shared): Promise<unknown[]> {
  return (await sql(dnode, 'show dropped'))
    .filter((row) => row[1] === db)
    .map(([kind, , name, tables]) => [kind, name, tables]);
}

function closedVnodes({ fs }: LocalDnode): string[] {
  const folder = '/data/vnode_bak';
  return fs.exists(folder) ? fs.list(folder).filter((name) => name.startsWith('vnode')) : [];
}

test.each([
  ['database', 'a', 'a', 7],
  ['stable', 'b', 'b.meters', 6],
  ['table', 'c', 'c.t1', 1],
  ['table', 'd', 'd.notes', 1],
])('undrop %s in %s brings back %s, across a crash', async (kind, db, name, tables) => {
  const before = await fill(shared, db);
  await sql(shared, `drop ${kind} ${name}`);
  await refusal(shared, `select * from ${kind === 'database' ? `${db}.meters` : name}`);
  await shared.kill();
  await shared.startServing();
  expect(await dropped(db)).toEqual([[kind, name.split('.').at(-1), tables]]);
  await sql(shared, `undrop ${kind} ${name}`);
  expect(await contentsOf(shared, db)).toEqual(before);
  expect(await dropped(db)).toEqual([]);
  await sql(shared, `insert into ${db}.t1 values (now, 100)`);
  await shared.stop();
  await shared.startServing();
  expect(await sql(shared, `select count(*), sum(v) from ${db}.meters`)).toEqual([[13, 130]]);
});

test('a dropped child table is left out of its supertable, and follows its schema changes', async () => {
  await fill(shared, 'child');
  await sql(shared, 'drop table child.t5');
  await sql(shared, 'compact database child');
  expect(await sql(shared, 'select count(*), max(v), last(v) from child.meters')).toEqual([
    [10, 4, 4],
  ]);
  expect(await sql(shared, 'select count(tbname) from child.meters')).toEqual([[5]]);
  await sql(shared, 'alter stable child.meters add column w int');
  await sql(shared, 'alter stable child.meters add tag site int');
  await sql(shared, 'insert into child.t5 using child.meters tags (50, 1) values (now, 50, 1)');
  expect(await refusal(shared, 'undrop table child.t5')).toMatch(/exist/);
  await sql(shared, 'undrop table child.t5 as old5');
  expect(await sql(shared, 'select v, w, g, site from child.old5')).toEqual([
    [5, null, 5, null],
    [5, null, 5, null],
  ]);
  expect(await sql(shared, 'select v from child.t5')).toEqual([[50]]);
  expect(await sql(shared, "select count(*) from child.meters where tbname = 'old5'")).toEqual([
    [2],
  ]);
});

test('a supertable comes back under another name while a schemaless writer has made its successor', async () => {
  await sql(shared, 'create database lines');
  const write = async (body: string): Promise<void> => {
    const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
    const { status } = await fetch(`${shared.rest}/influxdb/v1/write?db=lines`, {
      method: 'POST',
      headers,
      body,
    });
    expect(status).toBe(204);
  };
  await write('mem,h=a v=1\nmem,h=b v=2');
  const names = (await sql(shared, 'select tbname from lines.mem')).map(
    ([name]) => `old_${String(name)}`,
  );
  await sql(shared, 'drop stable lines.mem');
  await write('mem,h=a v=10');
  await sql(shared, 'undrop stable lines.mem as old');
  await write('mem,h=b v=20');
  expect((await sql(shared, 'select tbname from lines.old')).flat()).toEqual(names);
  expect(await sql(shared, `select v from lines.${names[1]}`)).toEqual([[2]]);
  expect(await sql(shared, 'select sum(v) from lines.mem')).toEqual([[30]]);
});

test('a table that was alone in its vgroup comes back under another name', async () => {
  await sql(shared, 'create database alone');
  await createMeters(shared, 'alone', 5);
  await sql(shared, 'insert into alone.t4 values (now, 4)');
  await sql(shared, 'drop table alone.t4');
  await sql(shared, 'alter stable alone.meters add column w int');
  await sql(shared, 'undrop table alone.t4 as back');
  expect(await sql(shared, 'select tbname, v, w from alone.meters')).toEqual([['back', 4, null]]);
});

test('a database comes back under another name beside its successor, the last drop first', async () => {
  const first = await fill(shared, 'twice');
  await sql(shared, 'drop database twice');
  const second = await fill(shared, 'twice');
  await sql(shared, 'drop database twice');
  const third = await fill(shared, 'twice');
  expect(await refusal(shared, 'undrop database twice')).toMatch(/exist/);
  await sql(shared, 'undrop database twice as second');
  await sql(shared, 'undrop database twice as first');
  expect(await contentsOf(shared, 'first')).toEqual(first);
  expect(await contentsOf(shared, 'second')).toEqual(second);
  expect(await contentsOf(shared, 'twice')).toEqual(third);
});

test('all tables of a database are dropped and come back in another order', async () => {
  const before = await fill(shared, 'emptied');
  const tables = ['notes', 't0', 't1', 't2', 't3', 't4', 't5'].map(
    (name) => `table emptied.${name}`,
  );
  for (const table of tables) await sql(shared, `drop ${table}`);
  await sql(shared, 'drop stable emptied.meters');
  expect(await sql(shared, 'show emptied.vgroups')).toEqual([]);
  await sql(shared, 'drop database emptied');
  await sql(shared, 'undrop database emptied');
  expect(await refusal(shared, 'undrop table emptied.t0')).toMatch(/undrop failed/);
  for (const object of ['stable emptied.meters', ...tables]) await sql(shared, `undrop ${object}`);
  expect(await contentsOf(shared, 'emptied')).toEqual(before);
});

test('purge is final, frees the files and is logged', async () => {
  await fill(shared, 'gone');
  await sql(shared, 'drop table gone.t0');
  await sql(shared, 'purge table gone.t0');
  await refusal(shared, 'undrop table gone.t0');
  const others = closedVnodes(shared);
  await sql(shared, 'drop database gone');
  expect(closedVnodes(shared)).toHaveLength(others.length + 2);
  await sql(shared, 'purge database gone');
  expect(closedVnodes(shared)).toEqual(others);
  await refusal(shared, 'undrop database gone');
  await waitForLog(shared, 'purged gone, which can no longer be undropped');
});

test('drops become final after dropGrace', async () => {
  const brief = await startDnode({ ...SMALL_VGROUPS, dropGrace: 1 });
  await fill(brief, 'd');
  await sql(brief, 'drop table d.t0');
  await until(async () => (await dropped('d', brief)).length === 0);
  await refusal(brief, 'undrop table d.t0');
  await sql(brief, 'drop database d');
  await until(async () => (await dropped('d', brief)).length + closedVnodes(brief).length === 0);
});

test('a short disk makes drops final, and the log names the limit', async () => {
  const full = await startDnode(SMALL_VGROUPS);
  for (const db of ['d', 'e']) await fill(full, db);
  await sql(full, 'drop table d.t0');
  await sql(full, 'drop database e');
  await full.stop();
  full.change({ minimalDataDirGB: 10_000_000 });
  await full.startServing();
  await waitForLog(
    full,
    'purged d.t0, which can no longer be undropped: the disk of dnode 1 has 102400 MiB free, less than minimalDataDirGB',
  );
  await until(() => expect(closedVnodes(full)).toEqual([]));
  await until(async () => expect(await sql(full, 'show dropped')).toEqual([]));
  await waitForLog(full, 'purged e, which');
});

test('a replicated database comes back after a failover, with one dnode offline', async () => {
  const cluster = await startCluster({ dnodes: 3, settings: { ...SMALL_VGROUPS, numOfMnodes: 3 } });
  const [first, second] = cluster.dnodes as [LocalDnode, LocalDnode];
  await until(
    async () =>
      (await sql(first, 'show mnodes')).filter(([, , role]) => role === 'slave').length === 2,
  );
  const before = await fill(first, 'd', 'replica 3 quorum 2');
  await sql(first, 'drop table d.t2');
  await sql(first, 'drop database d');
  await first.kill();
  await until(async () => (await second.sql('undrop database d')).status === 'succ');
  await sql(second, 'undrop table d.t2');
  expect(await contentsOf(second, 'd')).toEqual(before);
  await first.startServing();
  await expectEqualReplicas(first, 'd');
  expect(await contentsOf(first, 'd')).toEqual(before);
});
