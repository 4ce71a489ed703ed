/**
 * Permanent loss of one of two hosts, with unreplicated data: errors name what is missing, a dump
 * saves the rest, and the lost vgroups can be abandoned.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { until, endPoint, sql, temporaryFolder } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';
import { attemptTool } from '../../cli/test/local-tools.ts';

const TABLES = 16;

const folder = temporaryFolder('lost-host');
const cluster = new LocalCluster({
  settings: {
    numOfMnodes: 1,
    mnodeEqualVnodeNum: 0,
    minTablesPerVnode: 4,
    tableIncStepPerVnode: 4,
    maxVgroupsPerDb: 4,
  },
});
let first: LocalDnode;
let lost: LocalDnode;
/** Vgroups of the lost host. */
let gone: number[] = [];

beforeAll(async () => {
  first = await cluster.join();
  lost = await cluster.join();
  await sql(first, 'create database d');
  await sql(first, 'create table d.s (ts timestamp, v int) tags (g int)');
  for (let t = 0; t < TABLES; t++)
    await sql(first, `insert into d.t${t} using d.s tags (${t}) values (now, ${t})`);
  await sql(first, 'create table d.sums as select sum(v) from d.s interval(1d)');
  await sql(first, "create user alice pass 'secret'");
  const vgroups = await sql(first, 'show d.vgroups');
  gone = vgroups.filter((row) => row[4] === 2).map(([vgId]) => Number(vgId));
  expect(gone.length).toBeGreaterThan(0);
  expect(gone.length).toBeLessThan(vgroups.length);
  await lost.kill();
});

/** Returns the names of the surviving child tables. */
async function living(): Promise<string[]> {
  const tables = await sql(first, 'show d.tables');
  return tables
    .filter((row) => row[3] === 's' && !gone.includes(Number(row[6])))
    .map(([name]) => String(name));
}

test('the killed host is shown as offline at once, also in show vgroups', async () => {
  await until(async () =>
    (await sql(first, 'show d.vgroups')).every(
      (row) => row[5] === (row[4] === 2 ? 'offline' : 'master'),
    ),
  );
});

test('surviving tables can be read by name, and a dump saves them and reports what is missing', async () => {
  const names = await living();
  const list = names.map((name) => `'${name}'`).join(',');
  expect(await sql(first, `select count(*) from d.s where tbname in (${list})`)).toEqual([
    [names.length],
  ]);
  const words = ['-h', 'localhost', '-P', String(first.port), '-o', 'left', 'd'];
  const { status, out, err } = await attemptTool('taosdump', words, folder);
  expect([status, err]).toEqual([2, expect.stringContaining(`on ${endPoint(lost)}`)]);
  for (const vgId of gone) expect(err).toContain(`of d in vgroup ${vgId}`);
  expect(out).toContain(`# total row count:          ${names.length}`);
  expect(out).toContain('users are only in a dump of all databases (-A): alice');
  const manifest = readFileSync(path.join(folder, 'left', 'manifest.json'), 'utf8');
  expect(JSON.parse(manifest)).toMatchObject({
    statements: [
      {
        db: 'd',
        name: 'd.sums',
        sql: 'create table d.sums as select sum(v) from d.s interval(1d)',
      },
    ],
  });
});

test('lost vgroups are abandoned by name, then the host is dropped and all queries succeed again', async () => {
  const names = await living();
  expect(await first.sql('drop dnode 2')).toMatchObject({ code: 820 });
  for (const vgId of gone) await sql(first, `drop vgroup ${vgId}`);
  expect(await sql(first, 'select count(*) from d.s')).toEqual([[names.length]]);
  await sql(first, 'drop dnode 2');
  expect(await sql(first, 'show dnodes')).toHaveLength(1);
});
