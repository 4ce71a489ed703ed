/** `ins_stable_disk_usage`, against the sizes of the files. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { VnodeService } from '@tdnode/contracts';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const TABLE = 'information_schema.ins_stable_disk_usage';

/** Besides `m` with `a` and `b`, there is a supertable `twin` of the same columns, with `c`. */
async function open(options = 'vgroups 1') {
  const clock = new ManualClock();
  const { server, fs } = await openWithTables(clock, options);
  onTestFinished(() => server.close());
  await server.sql('create table twin (ts timestamp, v int, f double, s nchar(8)) tags (g int)');
  await server.sql('create table c using twin tags (1)');
  const insert = (table: string, length: number): Promise<unknown> => {
    const rows = Array.from({ length }, (_, i) => `(${clock.now() - i}, ${(i * i) % 9973})`);
    return server.sql(`insert into ${table} (ts, v) values ${rows.join('')}`);
  };
  /** The values of a column by owner, without zeros. */
  const usage = async (column: string): Promise<Record<string, number>> => {
    const rows = await server.sql(
      `select coalesce(tsma_name, stable_name, type), ${column} from ${TABLE}`,
    );
    return Object.fromEntries(rows.filter(([, value]) => value !== 0) as [string, number][]);
  };
  const fileBytes = (): number =>
    fs
      .list('/data/vnode/vnode2/tsdb')
      .filter((name) => name.endsWith('.seg'))
      .reduce((sum, name) => sum + fs.readFile(`/data/vnode/vnode2/tsdb/${name}`).length, 0);
  return { server, insert, usage, fileBytes };
}

test('rows move from memory to files, and shared blocks are divided by rows', async () => {
  const { server, insert, usage, fileBytes } = await open();
  await server.sql('create table n (ts timestamp, v int)');
  for (const [table, rows] of Object.entries({ a: 10, b: 20, c: 10, n: 5 }))
    await insert(table, rows);
  const rows = { m: 30, twin: 10, NORMAL_TABLES: 5 };
  expect(await usage('unflushed_rows')).toEqual(rows);
  expect(await usage('disk_bytes')).toEqual({});
  await server.sql('flush database d');
  expect(await usage('unflushed_rows')).toEqual({});
  expect(await usage('disk_rows')).toEqual(rows);
  const { m, twin, NORMAL_TABLES: normal } = await usage('disk_bytes');
  expect(m! + twin! + normal!).toBe(fileBytes());
  expect(m! / twin!).toBeCloseTo(3, 1);
  expect(await usage('shared_bytes')).toEqual({ m, twin });
});

test('a supertable takes about what its file would take without the others', async () => {
  const { server, insert, usage, fileBytes } = await open('vgroups 1 maxrows 200');
  await insert('a', 30_000);
  await insert('c', 20_000);
  await server.sql('flush database d');
  const { m, twin } = await usage('disk_bytes');
  expect(m! + twin!).toBe(fileBytes());
  expect(await usage('disk_rows')).toEqual({ m: 30_000, twin: 20_000 });
  const alone = await open('vgroups 1 maxrows 200');
  await alone.insert('c', 20_000);
  await alone.server.sql('flush database d');
  expect(await alone.usage('disk_bytes')).toEqual({ twin: alone.fileBytes() });
  expect(Math.abs(twin! / alone.fileBytes() - 1)).toBeLessThan(0.01);
});

test.each([1, 3])('drops, undrops and renames show at once, in %i vgroups', async (vgroups) => {
  const { server, insert, usage } = await open(`vgroups ${vgroups}`);
  for (const [table, rows] of Object.entries({ a: 1, b: 2, c: 4 })) await insert(table, rows);
  for (const [statement, rows] of [
    ['flush database d', { m: 3, twin: 4 }],
    ['drop table a', { m: 2, twin: 4, DROPPED_TABLES: 1 }],
    ['drop table twin', { m: 2, DROPPED_TABLES: 5 }],
    ['undrop table a', { m: 3, DROPPED_TABLES: 4 }],
    ['alter stable m rename to meters', { meters: 3, DROPPED_TABLES: 4 }],
  ] as const) {
    await server.sql(statement);
    expect(await usage('disk_rows'), statement).toEqual(rows);
  }
});

test('a rollup is listed under its own name and that of its source', async () => {
  const { server, insert, usage } = await open();
  await insert('a', 1);
  await insert('b', 1);
  await server.sql('create tsma minutes on m function(sum(v)) interval(1m)');
  await server.advanceUntil(60_000, async () => {
    expect(await usage('unflushed_rows')).toEqual({ m: 2, minutes: 2 });
  });
  expect(await server.sql(`select stable_name from ${TABLE} where type = 'TSMA'`)).toEqual([['m']]);
  await server.sql('drop tsma minutes');
  expect(await usage('unflushed_rows')).toEqual({ m: 2, DROPPED_TABLES: 2 });
});

test('every row names a vgroup that does not answer, and none claims to be empty', async () => {
  const { server, insert } = await open('vgroups 2');
  await insert('a', 1);
  await insert('b', 1);
  const original = server.vnodes.diskUsage;
  const diskUsage: VnodeService['diskUsage'] = (request) =>
    request.vgId === 2
      ? Promise.reject(new TaosError(ErrorCode.VND_INVALID_VGROUP_ID))
      : original(request);
  Object.assign(server.vnodes, { diskUsage });
  const columns = "stable_name, unflushed_rows, missing_vgroups, note like 'vgroup 2: %'";
  expect(
    await server.sql(`select ${columns} from ${TABLE} where type = 'SUPER_TABLE' order by 1`),
  ).toEqual([
    ['m', 1, 1, 1],
    ['twin', null, 1, 1],
  ]);
});

test('a user sees only the databases of their grants', async () => {
  const { server } = await open();
  await server.sql('create database other');
  await server.sql("create user app pass 'a'");
  await server.sql('grant read on other.* to app');
  expect(await server.sql(`select distinct db_name from ${TABLE}`, 'app')).toEqual([['other']]);
});
